libinternal_la_SOURCES += \
	%D%/games/inner_vi.c %D%/games/inner_vi.h \
	%D%/games/masha.c \
	%D%/games/optimistic_masha.c \
	%D%/games/svogs.c \
	%D%/games/three_pillars.c \
	%D%/gossip/choco_opt.c \
	%D%/gossip/compressed_tracking.c \
	%D%/gossip/deepsqueeze.c \
	%D%/gossip/extra.c \
	%D%/gossip/lead.c \
	%D%/gossip/msda.c \
	%D%/gossip/opapc.c \
	%D%/gossip/sppm_ball.c \
	%D%/local/a2sgd.c \
	%D%/local/compressed_scaffnew.c \
	%D%/local/fedp3.c \
	%D%/local/liec.c \
	%D%/local/scafflix.c \
	%D%/local/scaffnew.c \
	%D%/newton/hessians.c %D%/newton/hessians.h \
	%D%/newton/newton.c \
	%D%/newton/newton_both_ways.c \
	%D%/newton/newton_some_workers.c \
	%D%/newton/proximal_newton.c \
	%D%/outer/noloco.c \
	%D%/outer/streaming_diloco.c \
	%D%/parallel/accelerated.c \
	%D%/parallel/bidirectional.c \
	%D%/parallel/cafe.c \
	%D%/parallel/chunked_dct.c %D%/parallel/chunked_dct.h \
	%D%/parallel/compressed_training.c \
	%D%/parallel/corrected_feedback.c \
	%D%/parallel/custom.c \
	%D%/parallel/dasha.c \
	%D%/parallel/decoupled_momentum.c \
	%D%/parallel/deep_compression.c \
	%D%/parallel/ef21_sgdm.c \
	%D%/parallel/flat_onebit.c %D%/parallel/flat_onebit.h \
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
	%D%/parallel/three_point.c \
	%D%/parallel/variance.c
