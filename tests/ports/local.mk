# `NATIVE=FOLDER EMULATOR=COMMAND make check-arm64` in a cross build for arm64 is a part of tools/setup check-all.
# FOLDER is a build for x86-64 after `make test-programs`.
EXTRA_DIST += %D%/arm64.sh

check_PROGRAMS += decoded_messages
decoded_messages_SOURCES = %D%/decoded_messages.c tests/contract/compressor_specs.c tests/contract/compressor_specs.h
decoded_messages_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/tests/contract
decoded_messages_LDADD = $(internal_ldadd)

check_PROGRAMS += replayed_trips
replayed_trips_SOURCES = %D%/replayed_trips.c tests/unit/node/replica_pool.c tests/unit/node/replica_pool.h
replayed_trips_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/tests/unit/node
replayed_trips_LDADD = $(internal_ldadd)

# Only the kernels need the optimiser, because it could vectorise or contract them. The rest compiles faster without it.
arm64_tests = tests/golden/golden.sh %D%/arm64.sh
.PHONY: check-arm64
check-arm64:
	$(MAKE) libkernels.la CFLAGS=-O2
	$(MAKE) p2popt$(EXEEXT) decoded_messages$(EXEEXT) replayed_trips$(EXEEXT)
	$(MAKE) test T="$(arm64_tests)" TESTS="$(arm64_tests)" script_logs=
