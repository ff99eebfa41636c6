fault_sources = %D%/processes.c %D%/processes.h %D%/relay.c %D%/relay.h \
	%D%/spoiler.c %D%/spoiler.h tests/unit/node/swarms.c tests/unit/node/swarms.h
fault_cppflags = $(unit_cppflags) -I$(top_srcdir)/tests/unit/node

check_PROGRAMS += check_swarms check_faults check_endurance check_quarantine
TESTS += check_swarms check_faults check_endurance check_quarantine
check_swarms_SOURCES = %D%/check_swarms.c $(fault_sources)
check_swarms_CPPFLAGS = $(fault_cppflags)
check_swarms_CFLAGS = $(unit_cflags)
check_swarms_LDADD = $(unit_ldadd)
check_faults_SOURCES = %D%/check_faults.c $(fault_sources)
check_faults_CPPFLAGS = $(fault_cppflags)
check_faults_CFLAGS = $(unit_cflags)
check_faults_LDADD = $(unit_ldadd)
check_endurance_SOURCES = %D%/check_endurance.c $(fault_sources)
check_endurance_CPPFLAGS = $(fault_cppflags)
check_endurance_CFLAGS = $(unit_cflags)
check_endurance_LDADD = $(unit_ldadd)
check_quarantine_SOURCES = %D%/check_quarantine.c $(fault_sources)
check_quarantine_CPPFLAGS = $(fault_cppflags)
check_quarantine_CFLAGS = $(unit_cflags)
check_quarantine_LDADD = $(unit_ldadd)

dist_check_SCRIPTS += %D%/packet_faults.sh
TESTS += %D%/packet_faults.sh
EXTRA_DIST += %D%/packet_faults.py

dist_check_SCRIPTS += %D%/hostile_peers.sh
TESTS += %D%/hostile_peers.sh
EXTRA_DIST += %D%/hostile_peers.py %D%/curve_peer.py

dist_check_SCRIPTS += %D%/shaped_lines.sh
TESTS += %D%/shaped_lines.sh

dist_check_SCRIPTS += %D%/address_changes.sh %D%/wide_area.sh
if LINUX
TESTS += %D%/address_changes.sh %D%/wide_area.sh
%D%/address_changes.log %D%/wide_area.log: bench/delay_line$(EXEEXT)
endif

dist_check_SCRIPTS += %D%/process_faults.sh
TESTS += %D%/process_faults.sh
EXTRA_DIST += %D%/process_faults.py

dist_check_SCRIPTS += %D%/interrupted_saves.sh
TESTS += %D%/interrupted_saves.sh
EXTRA_DIST += %D%/interrupted_saves.py %D%/fault_at_call.c
%D%/interrupted_saves.log: $(python_DATA)

# Drawn schedules of faults for several methods, and faults of full length: minutes.
.PHONY: check-faults
check-faults: check_faults$(EXEEXT) check_endurance$(EXEEXT) p2popt$(EXEEXT)
	FAULT_SEEDS=$${FAULT_SEEDS:-20} FAULTS=long $(MAKE) check \
		TESTS="check_faults check_endurance %D%/packet_faults.sh %D%/shaped_lines.sh %D%/process_faults.sh"
