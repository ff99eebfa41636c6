# `make check-abi` is a part of tools/setup check-all. CONTRIBUTING.md explains when to run `make record-abi`.
dist_check_SCRIPTS += %D%/abi.sh
EXTRA_DIST += %D%/recorded %D%/recorded-0.11.0
EXTRA_DIST += %D%/old_program.c %D%/old_plugin.c

.PHONY: check-abi record-abi
check-abi:
	CC='$(CC)' $(MAKE) test T=%D%/abi.sh TESTS=%D%/abi.sh
record-abi:
	CC='$(CC)' $(srcdir)/tools/abi record $(srcdir)/include $(srcdir)/%D%/recorded
