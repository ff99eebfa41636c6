tool_progress_sources = apps/p2popt/common/command.c apps/p2popt/common/topology_word.c apps/p2popt/common/json_output.c apps/p2popt/common/progress.c apps/p2popt/common/side_thread.c \
	apps/p2popt/common/command_table.c apps/p2popt/common/completion.c apps/p2popt/common/help.c \
	apps/p2popt/common/option_names.c apps/p2popt/common/plugin_arguments.c apps/p2popt/common/shell_word.c apps/p2popt/common/signals.c apps/p2popt/common/terminal.c \
	apps/p2popt/common/summary_field.c

# Parts of the tool, with the installed library alone.
check_PROGRAMS += check_tool
TESTS += check_tool
check_tool_SOURCES = %D%/check_tool.c %D%/check_dashboard.c %D%/check_gof.c %D%/check_failure_reasons.c %D%/check_output_file.c %D%/check_plan.c %D%/check_report_interval.c %D%/check_report_pipe.c \
	%D%/check_failed_sites.c %D%/check_log_file.c %D%/check_option_names.c \
	$(tool_progress_sources) \
	apps/p2popt/run/failed_sites.c apps/p2popt/run/failure_reasons.c \
	apps/p2popt-lab/gof/gof_domain.c apps/p2popt-lab/gof/gof_statistic.c apps/p2popt-lab/plan/plan_search.c apps/p2popt-lab/plan/step_model.c \
	apps/p2popt/operate/log_file.c apps/p2popt/operate/node_health.c apps/p2popt/operate/refused_reload.c \
	apps/p2popt/operate/service_result.c apps/p2popt/run/site_waits.c apps/p2popt/run/site_work.c \
	apps/p2popt/web/dashboard.c apps/p2popt/web/swarm_view.c \
	apps/p2popt/common/child.c apps/p2popt/common/plot.c apps/p2popt/web/share_view.c \
	apps/p2popt/common/output_file.c apps/p2popt/run/history_file.c apps/p2popt/run/report_pipe.c
check_tool_CPPFLAGS = $(unit_cppflags) $(tool_cppflags) -I$(top_srcdir)/apps/p2popt-lab
check_tool_CFLAGS = $(unit_cflags) $(JANSSON_CFLAGS)
check_tool_LDADD = libunit.la libp2popt.la libos.la $(JANSSON_LIBS) $(CHECK_LIBS)
