if WITH_TOOL
bin_PROGRAMS += p2popt-lab
endif
p2popt_lab_SOURCES = \
	%D%/claim/claim.h \
	%D%/claim/claim_command.c \
	%D%/claim/claim_experiment.c %D%/claim/claim_experiment.h \
	%D%/claim/claim_file.c %D%/claim/claim_file.h \
	%D%/claim/claim_formula.c %D%/claim/claim_formula.h \
	%D%/claim/claim_plot.c %D%/claim/claim_plot.h \
	%D%/claim/claim_report.c %D%/claim/claim_report.h \
	%D%/compare/compare_command.c \
	%D%/compare/compare_figure.c %D%/compare/compare_figure.h \
	%D%/compare/compare_report.c %D%/compare/compare_report.h \
	%D%/compare/compare_request.c %D%/compare/compare_request.h \
	%D%/compare/compare_study.c %D%/compare/compare_study.h \
	%D%/gof/gof_command.c \
	%D%/gof/gof_domain.c %D%/gof/gof_domain.h \
	%D%/gof/gof_errors.c %D%/gof/gof_errors.h \
	%D%/gof/gof_poll.c %D%/gof/gof_poll.h \
	%D%/gof/gof_statistic.c %D%/gof/gof_statistic.h \
	%D%/gof/gof_test.c %D%/gof/gof_test.h \
	%D%/gof/gof_users.c %D%/gof/gof_users.h \
	%D%/lab_commands.h \
	%D%/lab_main.c \
	%D%/plan/plan_answer.c %D%/plan/plan_answer.h \
	%D%/plan/plan_command.c \
	%D%/plan/plan_costs.c %D%/plan/plan_costs.h \
	%D%/plan/plan_device.c %D%/plan/plan_device.h \
	%D%/plan/plan_profile.c %D%/plan/plan_profile.h \
	%D%/plan/plan_search.c %D%/plan/plan_search.h \
	%D%/plan/plan_timing.c %D%/plan/plan_timing.h \
	%D%/plan/step_model.c %D%/plan/step_model.h \
	%D%/sweep/sweep_command.c \
	%D%/sweep/sweep_ratio.c %D%/sweep/sweep_ratio.h \
	%D%/sweep/sweep_summary.c %D%/sweep/sweep_summary.h \
	%D%/trial/contest.c %D%/trial/contest.h \
	%D%/trial/trial_measure.c %D%/trial/trial_measure.h \
	%D%/trial/trial_outcome.c %D%/trial/trial_outcome.h \
	%D%/trial/trial_pool.c %D%/trial/trial_pool.h
p2popt_lab_CPPFLAGS = $(tool_cppflags) -I$(top_srcdir)/apps/p2popt-lab
p2popt_lab_CFLAGS = $(tool_cflags)
p2popt_lab_LDADD = $(tool_ldadd)
