check_PROGRAMS += check_solve
TESTS += check_solve
check_solve_SOURCES = %D%/check_solve.c
check_solve_CPPFLAGS = $(unit_cppflags)
check_solve_CFLAGS = $(unit_cflags)
check_solve_LDADD = $(unit_ldadd)
