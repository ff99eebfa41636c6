check_PROGRAMS += check_judge
TESTS += check_judge
check_judge_SOURCES = \
	%D%/check_attempts.c \
	%D%/check_decisions.c \
	%D%/check_extrapolation.c \
	%D%/check_factor_code.c \
	%D%/check_judge.c \
	%D%/check_restart_cycles.c \
	%D%/check_terms.c \
	%D%/check_walk_sums.c \
	%D%/pooled.c \
	%D%/pooled.h
check_judge_CPPFLAGS = $(unit_cppflags)
check_judge_CFLAGS = $(unit_cflags)
check_judge_LDADD = $(unit_ldadd)
