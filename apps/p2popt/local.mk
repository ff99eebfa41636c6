bin_PROGRAMS += p2popt
p2popt_SOURCES = \
	%D%/commands.def \
	%D%/list_command.c \
	%D%/main.c \
	%D%/claim/claim.h \
	%D%/claim/claim_command.c \
	%D%/claim/claim_experiment.c %D%/claim/claim_experiment.h \
	%D%/claim/claim_file.c %D%/claim/claim_file.h \
	%D%/claim/claim_formula.c %D%/claim/claim_formula.h \
	%D%/claim/claim_plot.c %D%/claim/claim_plot.h \
	%D%/claim/claim_report.c %D%/claim/claim_report.h \
	%D%/claim/claim_trial.c %D%/claim/claim_trial.h \
	%D%/codec/compress_command.c \
	%D%/codec/compress_measure.c %D%/codec/compress_measure.h \
	%D%/codec/compress_report.c %D%/codec/compress_report.h \
	%D%/codec/compress_vector.c %D%/codec/compress_vector.h \
	%D%/codec/compressor_class.c %D%/codec/compressor_class.h \
	%D%/codec/frame_file.c %D%/codec/frame_file.h \
	%D%/common/command.c %D%/common/command.h \
	%D%/common/data_file.c %D%/common/data_file.h \
	%D%/common/job.c %D%/common/job.h \
	%D%/common/json_number.h \
	%D%/common/json_output.c %D%/common/json_output.h \
	%D%/common/method_choice.c %D%/common/method_choice.h \
	%D%/common/output_file.c %D%/common/output_file.h \
	%D%/common/progress.c %D%/common/progress.h \
	%D%/common/saving_arguments.c %D%/common/saving_arguments.h \
	%D%/common/side_thread.c %D%/common/side_thread.h \
	%D%/common/swarm_arguments.c %D%/common/swarm_arguments.h \
	%D%/common/swarm_part.c %D%/common/swarm_part.h \
	%D%/graph/topology_attackers.c %D%/graph/topology_attackers.h \
	%D%/graph/topology_command.c \
	%D%/graph/topology_draw.c %D%/graph/topology_draw.h \
	%D%/model/model_file.h %D%/model/model_reader.c %D%/model/model_writer.c \
	%D%/model/predict_command.c \
	%D%/model/predictions.c %D%/model/predictions.h \
	%D%/operate/admit_command.c \
	%D%/operate/certificate.c %D%/operate/certificate.h \
	%D%/operate/control_socket.c %D%/operate/control_socket.h \
	%D%/operate/doctor_command.c \
	%D%/operate/host_list.c %D%/operate/host_list.h \
	%D%/operate/init_command.c \
	%D%/operate/keygen_command.c \
	%D%/operate/log_file.c %D%/operate/log_file.h %D%/operate/log_level.c %D%/operate/log_level.h \
	%D%/operate/metrics_server.c %D%/operate/metrics_server.h \
	%D%/operate/node_command.c \
	%D%/operate/node_health.c %D%/operate/node_health.h \
	%D%/operate/node_model.c %D%/operate/node_model.h \
	%D%/operate/node_validation.c %D%/operate/node_validation.h \
	%D%/operate/service_notify.c %D%/operate/service_notify.h \
	%D%/operate/status_command.c \
	%D%/operate/status_page.c %D%/operate/status_page.h \
	%D%/optima/equilibrium.c %D%/optima/equilibrium.h \
	%D%/optima/known_optimum.c %D%/optima/known_optimum.h \
	%D%/optima/objective.c %D%/optima/objective.h \
	%D%/optima/optimum.c %D%/optima/optimum.h \
	%D%/optima/proximal_optimum.c %D%/optima/proximal_optimum.h \
	%D%/optima/solve_command.c \
	%D%/optima/solver_limits.h \
	%D%/plot/curve_chart.c %D%/plot/curve_chart.h \
	%D%/plot/curve_set.c %D%/plot/curve_set.h \
	%D%/plot/plot.c %D%/plot/plot.h \
	%D%/plot/plot_command.c \
	%D%/run/failed_sites.c %D%/run/failed_sites.h \
	%D%/run/failure_reasons.c %D%/run/failure_reasons.h \
	%D%/run/folder_lock.c %D%/run/folder_lock.h \
	%D%/run/iterates.c %D%/run/iterates.h \
	%D%/run/local_swarm.c %D%/run/local_swarm.h \
	%D%/run/monitor.c %D%/run/monitor.h \
	%D%/run/progress_line.c %D%/run/progress_line.h \
	%D%/run/report_pipe.c %D%/run/report_pipe.h \
	%D%/run/run_command.c \
	%D%/run/run_plan.c %D%/run/run_plan.h \
	%D%/run/run_profile.c %D%/run/run_profile.h \
	%D%/run/run_results.c %D%/run/run_results.h \
	%D%/run/slow_run.c %D%/run/slow_run.h \
	%D%/run/tolerated_nodes.c %D%/run/tolerated_nodes.h \
	%D%/study/gof_command.c \
	%D%/study/gof_domain.c %D%/study/gof_domain.h \
	%D%/study/gof_poll.c %D%/study/gof_poll.h \
	%D%/study/gof_statistic.c %D%/study/gof_statistic.h \
	%D%/study/gof_table.c %D%/study/gof_table.h \
	%D%/study/gof_test.c %D%/study/gof_test.h \
	%D%/study/gof_users.c %D%/study/gof_users.h \
	%D%/study/plan_answer.c %D%/study/plan_answer.h \
	%D%/study/plan_command.c \
	%D%/study/plan_costs.c %D%/study/plan_costs.h \
	%D%/study/plan_device.c %D%/study/plan_device.h \
	%D%/study/plan_profile.c %D%/study/plan_profile.h \
	%D%/study/plan_quantity.c %D%/study/plan_quantity.h \
	%D%/study/plan_search.c %D%/study/plan_search.h \
	%D%/study/plan_timing.c %D%/study/plan_timing.h \
	%D%/study/probe_command.c \
	%D%/study/step_model.c %D%/study/step_model.h \
	%D%/study/sweep_command.c \
	%D%/study/sweep_ratio.c %D%/study/sweep_ratio.h \
	%D%/study/sweep_table.c %D%/study/sweep_table.h \
	%D%/tune/tune_candidates.c %D%/tune/tune_candidates.h \
	%D%/tune/tune_choice.c %D%/tune/tune_choice.h \
	%D%/tune/tune_command.c \
	%D%/tune/tune_goal.c %D%/tune/tune_goal.h \
	%D%/tune/tune_report.c %D%/tune/tune_report.h \
	%D%/tune/tune_request.c %D%/tune/tune_request.h \
	%D%/tune/tune_trial.c %D%/tune/tune_trial.h \
	%D%/tune/tuner.c %D%/tune/tuner.h \
	%D%/web/dashboard.c %D%/web/dashboard.h \
	%D%/web/event_stream.c %D%/web/event_stream.h \
	%D%/web/http_server.c %D%/web/http_server.h \
	%D%/web/swarm_poll.c %D%/web/swarm_poll.h \
	%D%/web/swarm_view.c %D%/web/swarm_view.h \
	%D%/web/web_access.c %D%/web/web_access.h \
	%D%/web/web_files.c %D%/web/web_files.h \
	%D%/web/web_page.c %D%/web/web_page.h
# Of the library, the tool sees the installed headers and src/base/os only.
p2popt_CPPFLAGS = -I$(top_srcdir)/include -I$(top_srcdir)/apps/p2popt $(os_cppflags)
p2popt_CFLAGS = $(P2P_CFLAGS) $(BLAS_CFLAGS) $(SODIUM_CFLAGS) $(JANSSON_CFLAGS) $(CZMQ_CFLAGS) $(ZMQ_CFLAGS) $(LAPACKE_CFLAGS) $(MICROHTTPD_CFLAGS)
p2popt_LDADD = libp2popt.la libos.la $(BLAS_LIBS) $(SODIUM_LIBS) $(JANSSON_LIBS) $(CZMQ_LIBS) $(ZMQ_LIBS) $(LAPACKE_LIBS) $(MICROHTTPD_LIBS)

# Where systemd looks for the units of a package, below the same prefix.
systemdunitdir = $(prefix)/lib/systemd/system
systemdunit_DATA = %D%/p2popt@.service
sysusersdir = $(prefix)/lib/sysusers.d
dist_sysusers_DATA = %D%/operate/p2popt.conf
EXTRA_DIST += %D%/operate/p2popt@.service.in
CLEANFILES += %D%/p2popt@.service
%D%/p2popt@.service: %D%/operate/p2popt@.service.in
	$(AM_V_GEN)$(MKDIR_P) %D% && sed 's|@bindir[@]|$(bindir)|' '$(srcdir)/%D%/operate/p2popt@.service.in' >'$@'
