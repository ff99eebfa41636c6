# What every method needs: its table and list, automatic parameters.
libcore_la_SOURCES += \
	%D%/automatic.c %D%/automatic.h \
	%D%/first_step.c %D%/first_step.h \
	%D%/method_steps.c %D%/method_steps.h \
	%D%/restart.c %D%/restart.h \
	%D%/method_family.h %D%/method_registry.c %D%/method_tables.h %D%/methods.def

# Optimisers.
libcore_la_SOURCES += %D%/parallel/optimiser.c %D%/parallel/optimiser.h
libcore_la_SOURCES += %D%/parallel/orthogonalise.c %D%/parallel/orthogonalise.h

# Rounds of a fixed time.
libcore_la_SOURCES += %D%/parallel/paced_steps.c %D%/parallel/paced_steps.h

# Nodes that talk to their neighbours.
libcore_la_SOURCES += \
	%D%/gossip/acold.c \
	%D%/gossip/admm.c %D%/gossip/admm_edge.c %D%/gossip/admm_edge.h \
	%D%/gossip/admm_penalty.c %D%/gossip/admm_penalty.h \
	%D%/gossip/couplings.c %D%/gossip/couplings.h \
	%D%/gossip/chebyshev.c %D%/gossip/chebyshev.h \
	%D%/gossip/choco.c \
	%D%/gossip/choco_opt.c \
	%D%/gossip/cold.c \
	%D%/gossip/compressed_tracking.c \
	%D%/gossip/consensus_gossip.c \
	%D%/gossip/deepsqueeze.c \
	%D%/gossip/dgd.c \
	%D%/gossip/extra.c \
	%D%/gossip/gossiping.c %D%/gossip/gossiping.h \
	%D%/gossip/gradient_tracking.c \
	%D%/gossip/lead.c \
	%D%/gossip/nids.c \
	%D%/gossip/measured_mu.c %D%/gossip/measured_mu.h \
	%D%/gossip/measured_step.c %D%/gossip/measured_step.h \
	%D%/gossip/msda.c \
	%D%/gossip/opapc.c \
	%D%/gossip/robust.c \
	%D%/gossip/safeguard.c %D%/gossip/safeguard.h \
	%D%/gossip/sgp.c \
	%D%/gossip/sppm_ball.c

# Newton methods, and the solvers for their matrices.
libcore_la_SOURCES += \
	%D%/matrices.c %D%/matrices.h \
	%D%/newton/common_scale.c %D%/newton/common_scale.h \
	%D%/newton/hessians.c %D%/newton/hessians.h \
	%D%/newton/newton.c \
	%D%/newton/newton_both_ways.c \
	%D%/newton/newton_some_workers.c \
	%D%/newton/newton_tracking.c \
	%D%/newton/proximal_newton.c \
	%D%/newton/trust_region.c %D%/newton/trust_region.h

# Data-parallel methods: one composition of sources and links, and its rows.
libcore_la_SOURCES += \
	%D%/parallel/accelerated.c \
	%D%/parallel/bidirectional.c \
	%D%/parallel/byz_ef21.c \
	%D%/parallel/cafe.c \
	%D%/parallel/chunked_dct.c %D%/parallel/chunked_dct.h \
	%D%/parallel/common_shift.c \
	%D%/parallel/compose.c %D%/parallel/compose.h %D%/parallel/compose_parts.c \
	%D%/parallel/corrected_feedback.c \
	%D%/parallel/custom.c \
	%D%/parallel/dasha.c \
	%D%/parallel/decoupled_momentum.c \
	%D%/parallel/deep_compression.c \
	%D%/parallel/downlinks.c \
	%D%/parallel/ef21_sgdm.c \
	%D%/parallel/estimator_rows.c \
	%D%/parallel/flat_onebit.c %D%/parallel/flat_onebit.h \
	%D%/parallel/local_steps.c \
	%D%/parallel/majority.c \
	%D%/parallel/marina.c \
	%D%/parallel/momentum.c \
	%D%/parallel/neolithic.c \
	%D%/parallel/onebit_adam.c \
	%D%/parallel/over_channel.c \
	%D%/parallel/rosdhb.c \
	%D%/parallel/sampled_feedback.c \
	%D%/parallel/sketched_ams.c \
	%D%/parallel/smoothness_aware.c %D%/parallel/smoothness_aware.h \
	%D%/parallel/sources.h \
	%D%/parallel/sppm.c \
	%D%/parallel/step_guard.c %D%/parallel/step_guard.h \
	%D%/parallel/three_point.c \
	%D%/parallel/training_rows.c \
	%D%/parallel/uplinks.c \
	%D%/parallel/variance.c

# Methods with local steps and a separate model at each node.
libcore_la_SOURCES += \
	%D%/local/a2sgd.c \
	%D%/local/compressed_scaffnew.c \
	%D%/local/fedp3.c \
	%D%/local/liec.c \
	%D%/local/scafflix.c \
	%D%/local/scaffnew.c

# Local steps of an inner optimiser, and rounds of an outer optimiser.
libcore_la_SOURCES += \
	%D%/outer/diloco.c \
	%D%/outer/noloco.c \
	%D%/outer/streaming_diloco.c \
	%D%/outer/two_levels.c %D%/outer/two_levels.h

# L-BFGS on a spanning tree.
libcore_la_SOURCES += \
	%D%/tree/doubles.h \
	%D%/tree/eigenvectors.c %D%/tree/eigenvectors.h \
	%D%/tree/hessian_sketch.c %D%/tree/hessian_sketch.h \
	%D%/tree/inverse_hessian.c %D%/tree/inverse_hessian.h \
	%D%/tree/nystrom.c %D%/tree/nystrom.h \
	%D%/tree/tree_fields.c %D%/tree/tree_fields.h \
	%D%/tree/tree_root.c %D%/tree/tree_root.h \
	%D%/tree/tree_lbfgs.c

# Games: variational inequalities.
libcore_la_SOURCES += \
	%D%/games/block_weights.c %D%/games/block_weights.h \
	%D%/games/cold_vi.c \
	%D%/games/step_trials.c %D%/games/step_trials.h \
	%D%/games/measured_vi.c %D%/games/measured_vi.h \
	%D%/games/notes.c %D%/games/notes.h \
	%D%/games/extragradient.c \
	%D%/games/extragradient_gossip.c \
	%D%/games/inner_game.c %D%/games/inner_game.h \
	%D%/games/masha.c \
	%D%/games/svogs.c \
	%D%/games/three_pillars.c
