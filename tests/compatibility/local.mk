# Files and handshakes of the releases.
dist_check_SCRIPTS += %D%/compatibility.sh %D%/study_results.sh
TESTS += %D%/compatibility.sh %D%/study_results.sh
EXTRA_DIST += %D%/releases %D%/stored %D%/studies

check_PROGRAMS += recorded_swarm
recorded_swarm_SOURCES = %D%/recorded_swarm.c
recorded_swarm_LDADD = $(internal_ldadd)
recorded_swarm_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=p2p_random_normal,--wrap=p2pi_hello_compare
%D%/compatibility.log: recorded_swarm$(EXEEXT)

.PHONY: record-release
record-release: all-am recorded_swarm$(EXEEXT)
	$(AM_TESTS_ENVIRONMENT) $(SHELL) $(top_srcdir)/%D%/compatibility.sh --record $(PACKAGE_VERSION)
	$(AM_TESTS_ENVIRONMENT) $(SHELL) $(top_srcdir)/tests/python/python.sh --record $(PACKAGE_VERSION)
