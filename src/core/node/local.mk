libinternal_la_SOURCES += \
	%D%/any_thread.c \
	%D%/drive.c %D%/drive.h \
	%D%/failed_start.c %D%/failed_start.h \
	%D%/enquiry.c \
	%D%/node.c \
	%D%/own_loop.c %D%/own_loop.h \
	%D%/run_count.c %D%/run_count.h \
	%D%/snapshot.c %D%/snapshot.h \
	%D%/stepping.c %D%/stepping.h \
	%D%/verdict_text.c \
	%D%/turns.c %D%/turns.h \
	%D%/agreement/common_state.c %D%/agreement/common_state.h \
	%D%/agreement/means.c %D%/agreement/means.h \
	%D%/agreement/model_transfer.c %D%/agreement/model_transfer.h \
	%D%/agreement/roster.c %D%/agreement/roster.h \
	%D%/agreement/start_values.c %D%/agreement/start_values.h \
	%D%/agreement/termination.c %D%/agreement/termination.h \
	%D%/agreement/tree_reduce.c %D%/agreement/tree_reduce.h \
	%D%/byzantine/ballot.h \
	%D%/byzantine/bulletin.c %D%/byzantine/bulletin.h \
	%D%/byzantine/common_inputs.c %D%/byzantine/common_inputs.h \
	%D%/byzantine/final_stats.c %D%/byzantine/final_stats.h \
	%D%/byzantine/model_sync.c %D%/byzantine/model_sync.h \
	%D%/byzantine/phase_king.c %D%/byzantine/phase_king.h \
	%D%/byzantine/proposals.c %D%/byzantine/proposals.h \
	%D%/byzantine/plateau.c %D%/byzantine/plateau.h \
	%D%/byzantine/shortage.c %D%/byzantine/shortage.h \
	%D%/byzantine/stalls.c %D%/byzantine/stalls.h \
	%D%/byzantine/steepness.h \
	%D%/byzantine/witnesses.c %D%/byzantine/witnesses.h \
	%D%/checks/check_calls.c \
	%D%/checks/check_curvature.c \
	%D%/checks/check_differences.c \
	%D%/checks/check_end.c \
	%D%/checks/check_fit.c \
	%D%/checks/check_gradients.c \
	%D%/checks/check_judge.c \
	%D%/checks/check_kinds.c %D%/checks/check_kind.h \
	%D%/checks/check_message.c %D%/checks/check_message.h \
	%D%/checks/check_metric.c \
	%D%/checks/check_packets.c \
	%D%/checks/check_point.c \
	%D%/checks/check_rounding.c \
	%D%/checks/check_schedule.c %D%/checks/check_schedule.h \
	%D%/checks/check_scores.c %D%/checks/check_scores.h \
	%D%/checks/check_sketch.c \
	%D%/checks/check_state.c %D%/checks/check_state.h \
	%D%/checks/check_sums.c %D%/checks/check_sums.h \
	%D%/checks/drift.c %D%/checks/drift.h \
	%D%/checks/evidence.h \
	%D%/checks/evidence_backward.c \
	%D%/checks/evidence_bound.c \
	%D%/checks/evidence_gradient.c \
	%D%/checks/evidence_local.c \
	%D%/checks/evidence_newton.c \
	%D%/checks/evidence_residual.c \
	%D%/checks/factor_code.c %D%/checks/factor_code.h \
	%D%/checks/kind_game.c \
	%D%/checks/kind_last.c \
	%D%/checks/kind_local.c \
	%D%/checks/kind_minimisation.c \
	%D%/checks/last_questions.c \
	%D%/checks/optimality.c %D%/checks/optimality.h \
	%D%/checks/slope_test.c %D%/checks/slope_test.h \
	%D%/common/inbox.c %D%/common/inbox.h \
	%D%/common/node_state.c %D%/common/node_state.h \
	%D%/common/outbox.c %D%/common/outbox.h \
	%D%/common/quorum.c %D%/common/quorum.h \
	%D%/membership/absences.c %D%/membership/absences.h \
	%D%/membership/awaited.c %D%/membership/awaited.h \
	%D%/membership/round_count.c %D%/membership/round_count.h \
	%D%/membership/broken_edges.c %D%/membership/broken_edges.h \
	%D%/membership/card_exchange.c %D%/membership/card_exchange.h \
	%D%/membership/common_tree.c %D%/membership/common_tree.h \
	%D%/membership/deadline.c %D%/membership/deadline.h \
	%D%/membership/failure_detector.c %D%/membership/failure_detector.h \
	%D%/membership/fingerprint.c %D%/membership/fingerprint.h \
	%D%/membership/grace.c %D%/membership/grace.h \
	%D%/membership/handshake.c %D%/membership/handshake.h \
	%D%/membership/link_state.c %D%/membership/link_state.h \
	%D%/membership/link_state_quorum.c %D%/membership/link_state_quorum.h \
	%D%/membership/members.c %D%/membership/members.h \
	%D%/membership/notice_queue.c %D%/membership/notice_queue.h \
	%D%/membership/notices.c %D%/membership/notices.h \
	%D%/membership/quarantine.c %D%/membership/quarantine.h \
	%D%/membership/readmission.c %D%/membership/readmission.h \
	%D%/membership/redial.c %D%/membership/redial.h \
	%D%/membership/round_skip.c %D%/membership/round_skip.h \
	%D%/membership/presence.c %D%/membership/presence.h \
	%D%/protocol/arrivals.c \
	%D%/protocol/assembly.c \
	%D%/protocol/causes.c %D%/protocol/causes.h \
	%D%/protocol/changes.c %D%/protocol/changes.h \
	%D%/protocol/closing.c %D%/protocol/closing.h \
	%D%/protocol/components.h \
	%D%/protocol/delivery.c %D%/protocol/delivery.h \
	%D%/protocol/duties.c %D%/protocol/duties.h \
	%D%/protocol/ending.c %D%/protocol/ending.h \
	%D%/protocol/engine_setup.c %D%/protocol/engine_setup.h \
	%D%/protocol/estimating.c %D%/protocol/estimating.h \
	%D%/protocol/holding.c %D%/protocol/holding.h \
	%D%/protocol/inclusion.c %D%/protocol/inclusion.h \
	%D%/protocol/linger.c %D%/protocol/linger.h \
	%D%/protocol/machine.h \
	%D%/protocol/message_kinds.c %D%/protocol/message_kinds.h \
	%D%/protocol/node_verdict.c %D%/protocol/node_verdict.h \
	%D%/protocol/noise_test.c %D%/protocol/noise_test.h \
	%D%/protocol/opening.c %D%/protocol/opening.h \
	%D%/protocol/pacing.c %D%/protocol/pacing.h \
	%D%/protocol/proving.c %D%/protocol/proving.h \
	%D%/protocol/recording.c %D%/protocol/recording.h \
	%D%/protocol/requests.c %D%/protocol/requests.h \
	%D%/protocol/returning.c %D%/protocol/returning.h \
	%D%/protocol/round_ticks.c %D%/protocol/round_ticks.h \
	%D%/protocol/rounds.c %D%/protocol/rounds.h \
	%D%/protocol/seating.c %D%/protocol/seating.h \
	%D%/protocol/service.c %D%/protocol/service.h \
	%D%/protocol/sitting_out.c %D%/protocol/sitting_out.h \
	%D%/protocol/start_model.c %D%/protocol/start_model.h \
	%D%/protocol/starting.c %D%/protocol/starting.h \
	%D%/protocol/suspension.c %D%/protocol/suspension.h \
	%D%/protocol/ticks.c \
	%D%/protocol/waits.c %D%/protocol/waits.h \
	%D%/provider/moment_agreement.c %D%/provider/moment_agreement.h \
	%D%/provider/provider.c %D%/provider/provider.h \
	%D%/provider/repetition.h \
	%D%/provider/variables.c %D%/provider/variables.h \
	%D%/provider/weights.c %D%/provider/weights.h \
	%D%/state/checkpoint_file.c %D%/state/checkpoint_file.h \
	%D%/state/checkpoints.c %D%/state/checkpoints.h \
	%D%/state/health_record.c %D%/state/health_record.h \
	%D%/state/straggler.c %D%/state/straggler.h \
	%D%/state/state_file.c %D%/state/state_file.h \
	%D%/state/wait_clock.c %D%/state/wait_clock.h \
	%D%/state/work_clock.c %D%/state/work_clock.h
