libinternal_la_SOURCES += \
	%D%/interface/judge.h \
	%D%/interface/terms.h \
	%D%/judge.c \
	%D%/judge_setup.c \
	%D%/kinds/check_kinds.h \
	%D%/kinds/descent_attempts.c %D%/kinds/descent_attempts.h \
	%D%/kinds/exact_zeros.c %D%/kinds/exact_zeros.h \
	%D%/kinds/kind_final.c \
	%D%/kinds/kind_local.c \
	%D%/kinds/kind_minimisation.c \
	%D%/kinds/kind_vi.c \
	%D%/kinds/krylov_attempts.c %D%/kinds/krylov_attempts.h \
	%D%/kinds/lbfgs_finish.c %D%/kinds/lbfgs_finish.h \
	%D%/kinds/newton_attempts.c %D%/kinds/newton_attempts.h \
	%D%/kinds/proximal_finish.c %D%/kinds/proximal_finish.h \
	%D%/kinds/stationary_points.c %D%/kinds/stationary_points.h \
	%D%/kinds/valley_walk.c %D%/kinds/valley_walk.h \
	%D%/kinds/walk_search.c %D%/kinds/walk_search.h \
	%D%/numerics/check_result.h \
	%D%/numerics/check_schedule.c %D%/numerics/check_schedule.h \
	%D%/numerics/check_scores.c %D%/numerics/check_scores.h \
	%D%/numerics/check_sums.c %D%/numerics/check_sums.h \
	%D%/numerics/drift.c %D%/numerics/drift.h \
	%D%/numerics/gradient_moments.c %D%/numerics/gradient_moments.h \
	%D%/numerics/gradient_trend.c %D%/numerics/gradient_trend.h \
	%D%/numerics/hotelling_test.c %D%/numerics/hotelling_test.h \
	%D%/numerics/loss_profile.c %D%/numerics/loss_profile.h \
	%D%/numerics/sampled_residual.c %D%/numerics/sampled_residual.h \
	%D%/numerics/sgd_finish.c %D%/numerics/sgd_finish.h \
	%D%/kinds/final_samples.c %D%/kinds/final_samples.h \
	%D%/numerics/stopping_rules.c %D%/numerics/stopping_rules.h \
	%D%/numerics/walk_test.c %D%/numerics/walk_test.h \
	%D%/numerics/walker.c %D%/numerics/walker.h \
	%D%/preconditioning/check_precond.h \
	%D%/preconditioning/fallback_point.c \
	%D%/preconditioning/precond_sketch.c \
	%D%/preconditioning/precond_staleness.c \
	%D%/preconditioning/precond_store.c \
	%D%/preconditioning/precond_update.c \
	%D%/state/check_kind.h \
	%D%/state/judge_state.c %D%/state/judge_state.h \
	%D%/stopping/check_decision.c \
	%D%/stopping/convexity_test.c \
	%D%/stopping/criteria.h \
	%D%/stopping/criterion_backward.c \
	%D%/stopping/criterion_bound.c \
	%D%/stopping/criterion_gradient.c \
	%D%/stopping/criterion_local.c \
	%D%/stopping/criterion_newton.c \
	%D%/stopping/criterion_residual.c \
	%D%/terms/check_rounding.c \
	%D%/terms/evaluation_point.c %D%/terms/evaluation_point.h \
	%D%/terms/hidden_slopes.c \
	%D%/terms/local_gradients.c \
	%D%/terms/merged_sums.c \
	%D%/terms/walk_terms.c
