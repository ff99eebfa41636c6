check_PROGRAMS += check_statistics
TESTS += check_statistics
check_statistics_SOURCES = %D%/check_statistics.c $(failing_memory_sources)
check_statistics_CPPFLAGS = $(unit_cppflags)
check_statistics_CFLAGS = $(unit_cflags)
check_statistics_LDFLAGS = $(failing_memory_ldflags)
check_statistics_LDADD = $(unit_ldadd)
