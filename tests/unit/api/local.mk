check_PROGRAMS += check_api
TESTS += check_api
check_api_SOURCES = \
	%D%/check_api.c \
	%D%/check_averager.c \
	%D%/check_choice.c \
	%D%/check_host.c \
	%D%/check_local_variables.c \
	%D%/check_misuse.c \
	%D%/check_one_call.c \
	%D%/check_app_loop.c \
	%D%/check_preconditions.c \
	%D%/check_second_run.c \
	%D%/check_sets.c \
	%D%/check_signals.c \
	%D%/check_simulator.c \
	%D%/check_updates.c \
	%D%/applications.c \
	%D%/applications.h
check_api_CPPFLAGS = $(unit_cppflags)
check_api_CFLAGS = $(unit_cflags)
check_api_LDADD = $(unit_ldadd)

check_PROGRAMS += check_api_runs
TESTS += check_api_runs
check_api_runs_SOURCES = \
	%D%/check_api_runs.c \
	%D%/check_robust_sizes.c \
	%D%/check_saving.c \
	%D%/applications.c \
	%D%/applications.h
check_api_runs_CPPFLAGS = $(unit_cppflags)
check_api_runs_CFLAGS = $(unit_cflags)
check_api_runs_LDADD = $(unit_ldadd)

# tests/docs/examples.sh runs this program.
EXTRA_DIST += %D%/throwing.cc
if HAVE_CXX
check_SCRIPTS += throwing
CLEANFILES += throwing
endif
throwing: %D%/throwing.cc libp2popt.la
	$(link_cxx) -o $@ $(srcdir)/%D%/throwing.cc libp2popt.la -pthread
