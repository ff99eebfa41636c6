# `make check-abi` is a part of tools/setup check-all. CONTRIBUTING.md explains when to run `make record-abi`.
dist_check_SCRIPTS += %D%/abi.sh
EXTRA_DIST += %D%/libp2popt.abi

.PHONY: check-abi record-abi
check-abi:
	CC='$(CC)' $(MAKE) test T=%D%/abi.sh TESTS=%D%/abi.sh
record-abi: libp2popt.la
	CC='$(CC)' $(srcdir)/tools/abi record .libs/libp2popt.so $(srcdir)/include $(srcdir)/%D%/libp2popt.abi
