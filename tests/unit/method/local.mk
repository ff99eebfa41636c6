# Whole swarms in lockstep: check_method tells what engines and methods do, check_hub
# those with a hub, check_rates how fast they converge.
trial_sources = %D%/trial.c %D%/trial.h tests/golden/lockstep.c tests/golden/lockstep.h
trial_cppflags = $(unit_cppflags) -I$(top_srcdir)/tests/golden -I$(top_srcdir)/tests/unit/method

check_PROGRAMS += check_hub check_method check_method_memory check_rates check_training
TESTS += check_hub check_method check_method_memory check_rates check_training
check_hub_SOURCES = %D%/check_hub.c %D%/check_attackers.c $(trial_sources)
check_hub_CPPFLAGS = $(trial_cppflags)
check_hub_CFLAGS = $(unit_cflags)
check_hub_LDADD = $(unit_ldadd)
check_method_SOURCES = \
	%D%/check_accelerated.c \
	%D%/check_acold.c \
	%D%/check_allreduce.c \
	%D%/check_channel.c \
	%D%/check_cohorts.c \
	%D%/check_byz_ef21.c \
	%D%/check_robust_step.c \
	%D%/check_ef21_sgdm.c \
	%D%/check_engine.c \
	%D%/check_filters.c \
	%D%/check_guards.c \
	%D%/check_measured.c \
	%D%/check_method.c \
	%D%/check_divergence.c \
	%D%/check_papers.c \
	%D%/check_parameters.c \
	%D%/check_parts.c \
	%D%/check_prox.c \
	%D%/check_rare_rules.c \
	%D%/check_search.c \
	%D%/check_storage.c \
	$(trial_sources)
check_method_CPPFLAGS = $(trial_cppflags)
check_method_CFLAGS = $(unit_cflags)
check_method_LDADD = $(unit_ldadd)
check_method_memory_SOURCES = %D%/check_method_memory.c tests/golden/lockstep.c tests/golden/lockstep.h \
	$(failing_memory_sources)
check_method_memory_CPPFLAGS = $(trial_cppflags)
check_method_memory_CFLAGS = $(unit_cflags)
check_method_memory_LDADD = $(unit_ldadd)
check_method_memory_LDFLAGS = $(failing_memory_ldflags)
check_rates_SOURCES = %D%/check_edges.c %D%/check_games.c %D%/check_rates.c %D%/check_rounds.c $(trial_sources)
check_rates_CPPFLAGS = $(trial_cppflags)
check_rates_CFLAGS = $(unit_cflags)
check_rates_LDADD = $(unit_ldadd)
check_training_SOURCES = %D%/check_control_variates.c %D%/check_fedp3.c %D%/check_training.c $(trial_sources)
check_training_CPPFLAGS = $(trial_cppflags)
check_training_CFLAGS = $(unit_cflags)
check_training_LDADD = $(unit_ldadd)

# Every method with every kind of compressor takes minutes. `make check` only builds the program.
check_PROGRAMS += check_matrix
check_matrix_SOURCES = %D%/check_matrix.c $(trial_sources)
check_matrix_CPPFLAGS = $(trial_cppflags)
check_matrix_CFLAGS = $(unit_cflags)
check_matrix_LDADD = $(unit_ldadd)
.PHONY: check-matrix
check-matrix: check_matrix$(EXEEXT)
	$(AM_TESTS_ENVIRONMENT) OPENBLAS_NUM_THREADS=1 ./check_matrix$(EXEEXT)
