check_PROGRAMS += check_gather
TESTS += check_gather
check_gather_SOURCES = %D%/check_gather.c
check_gather_CPPFLAGS = $(unit_cppflags)
check_gather_CFLAGS = $(unit_cflags)
check_gather_LDADD = $(unit_ldadd)

# `make check-launch` runs the real launchers. tools/setup check-all installs them.
launcher_tests = %D%/mpirun.sh %D%/slurm.sh %D%/ssh.sh %D%/torchrun.sh
dist_check_SCRIPTS += %D%/meeting_address.sh $(launcher_tests)
TESTS += %D%/meeting_address.sh
EXTRA_DIST += %D%/cluster_lib.sh %D%/launch_lib.sh %D%/mean_of_ranks.py
%D%/mpirun.log: ranks$(EXEEXT) $(python_DATA)
%D%/torchrun.log: $(python_DATA)

.PHONY: check-launch
check-launch:
	$(MAKE) test T="$(launcher_tests)" TESTS="$(launcher_tests)"
