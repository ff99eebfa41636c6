# A build that lacks a part runs only these suites. The others need the tool, the sample data, JSON, YAML, LAPACK
# or the catalogue. Within these suites, such a case has the tag "all-parts".
reduced_programs = check_base check_transport
reduced_scripts =
if WITH_CATALOGUE
reduced_programs += check_aggregate check_api check_api_runs
if HAVE_JANSSON
reduced_scripts += tests/golden/golden.sh
endif
else
if WITH_TOOL
reduced_scripts += tests/packaging/core-alone.sh
endif
endif

# The library without any part. small.sh compares it with the full library in the folder FULL_BUILD.
if WITH_NO_PART
check_PROGRAMS += check_left_out
TESTS += check_left_out %D%/small.sh
reduced_programs += check_left_out
reduced_scripts += %D%/small.sh
endif
check_left_out_SOURCES = %D%/check_left_out.c
check_left_out_CPPFLAGS = $(unit_cppflags)
check_left_out_CFLAGS = $(unit_cflags)
check_left_out_LDADD = libunit.la libp2popt.la $(CHECK_LIBS)
dist_check_SCRIPTS += %D%/small.sh
EXTRA_DIST += %D%/gossip_swarm.c %D%/robot_positions.awk
%D%/small.log: libp2popt.la

# If BUILT_SOURCES is defined, `make check` begins with a second make, in which these lists replace the long ones.
BUILT_SOURCES =
if !WITH_ALL
AM_TESTS_ENVIRONMENT += CK_EXCLUDE_TAGS="$$CK_EXCLUDE_TAGS all-parts"; export CK_EXCLUDE_TAGS;
AM_MAKEFLAGS = check_PROGRAMS='$(reduced_programs)' check_SCRIPTS= TESTS='$(reduced_programs) $(reduced_scripts)'
endif
