check_PROGRAMS += check_node
TESTS += check_node
check_node_SOURCES = \
	%D%/check_broken_links.c \
	%D%/check_byzantine.c \
	%D%/check_checkpoint.c \
	%D%/check_churn.c \
	%D%/check_control.c \
	%D%/check_adaptive_timeout.c \
	%D%/check_drive.c \
	%D%/check_shutdown.c \
	%D%/check_startup.c \
	%D%/check_events.c \
	%D%/check_fault_costs.c \
	%D%/check_grace.c \
	%D%/check_interrupted_checks.c \
	%D%/check_granularity.c \
	%D%/check_link_state.c \
	%D%/check_locale.c \
	%D%/check_members.c \
	%D%/check_precond_guards.c \
	%D%/check_node.c \
	%D%/check_noise.c \
	%D%/check_optimality.c \
	%D%/check_overhead.c \
	%D%/check_pace.c \
	%D%/check_parallel_probes.c \
	%D%/check_notices.c \
	%D%/check_stragglers.c \
	%D%/check_column_statistics.c \
	%D%/check_rare_states.c \
	%D%/check_rate_limit.c \
	%D%/check_recovery.c \
	%D%/check_requests.c \
	%D%/check_resync.c \
	%D%/check_rejoin.c \
	%D%/check_robust_columns.c \
	%D%/check_robust_rules.c \
	%D%/check_certificate.c \
	%D%/check_site_samples.c \
	%D%/check_sparse_certificate.c \
	%D%/check_plateau.c \
	%D%/check_second_order.c \
	%D%/check_sgd_faults.c \
	%D%/check_short_checks.c \
	%D%/check_sketch_guards.c \
	%D%/check_sketches.c \
	%D%/check_short_faults.c %D%/check_sim.c %D%/check_slow_lines.c \
	%D%/check_termination.c %D%/check_tree.c %D%/check_gossip_lbfgs.c \
	%D%/check_replicas.c %D%/replica_pool.c %D%/replica_pool.h \
	%D%/check_spellings.c %D%/check_swarm.c \
	%D%/post_office.c \
	%D%/post_office.h \
	%D%/swarms.c \
	%D%/swarms.h
EXTRA_DIST += %D%/sensor_rows.txt
check_node_CPPFLAGS = $(unit_cppflags)
check_node_CFLAGS = $(unit_cflags)
check_node_LDADD = $(unit_ldadd)

check_PROGRAMS += check_tree_waves
TESTS += check_tree_waves
check_tree_waves_SOURCES = %D%/check_tree_rules.c %D%/check_tree_waves.c %D%/stub_judge.c %D%/stub_judge.h \
	%D%/swarms.c %D%/swarms.h
check_tree_waves_CPPFLAGS = $(unit_cppflags)
check_tree_waves_CFLAGS = $(unit_cflags)
check_tree_waves_LDADD = $(unit_ldadd)
check_tree_waves_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=p2pi_judge_first_delay,--wrap=p2pi_judge_try_hurry \
	-Wl,--wrap=p2pi_judge_iterates,--wrap=p2pi_judge_gradients

check_PROGRAMS += check_newton_restarts
TESTS += check_newton_restarts
check_newton_restarts_SOURCES = %D%/check_affine_vi.c %D%/check_newton_restarts.c %D%/swarms.c %D%/swarms.h
check_newton_restarts_CPPFLAGS = $(unit_cppflags)
check_newton_restarts_CFLAGS = $(unit_cflags)
check_newton_restarts_LDADD = $(unit_ldadd)
check_newton_restarts_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=calloc,--wrap=p2pi_outbox_packet,--wrap=p2pi_jacobian_probes_new \
	-Wl,--wrap=p2pi_valley_test_new

check_PROGRAMS += check_dense_hessians
TESTS += check_dense_hessians
check_dense_hessians_SOURCES = %D%/check_dense_hessians.c %D%/swarms.c %D%/swarms.h
check_dense_hessians_CPPFLAGS = $(unit_cppflags)
check_dense_hessians_CFLAGS = $(unit_cflags)
check_dense_hessians_LDADD = $(unit_ldadd)
check_dense_hessians_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=p2pi_arena_try,--wrap=p2pi_dense_spectrum,--wrap=p2pi_outbox_packet \
	-Wl,--wrap=p2pi_plan_checks,--wrap=p2pi_terms_allow_trips,--wrap=p2pi_sparse_lu_factorise

# These have a program of their own, so that they run under the sanitizers even where check_node would take too long.
check_PROGRAMS += check_forgeries
TESTS += check_forgeries
check_forgeries_SOURCES = %D%/check_forgeries.c %D%/check_message_guards.c %D%/forged_checks.c %D%/forged_checks.h \
	%D%/swarms.c %D%/swarms.h
check_forgeries_CPPFLAGS = $(unit_cppflags)
check_forgeries_CFLAGS = $(unit_cflags)
check_forgeries_LDADD = $(unit_ldadd)

# Edges are restored after two faults that are up to RESYNC_DEPTH messages apart. This takes minutes.
.PHONY: check-resync
check-resync: check_node$(EXEEXT)
	CK_RUN_CASE=explored RESYNC_DEPTH=$${RESYNC_DEPTH:-40} ./check_node
