check_PROGRAMS += check_monitor
TESTS += check_monitor
check_monitor_SOURCES = %D%/check_monitor.c
check_monitor_CPPFLAGS = $(unit_cppflags)
check_monitor_CFLAGS = $(unit_cflags)
check_monitor_LDADD = $(unit_ldadd)
