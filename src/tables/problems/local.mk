libinternal_la_SOURCES += \
	%D%/best_constant.c %D%/best_constant.h \
	%D%/built_in.c %D%/built_in.h \
	%D%/built_in_parts.c \
	%D%/coefficient_bounds.c %D%/coefficient_bounds.h \
	%D%/column_moments.c %D%/column_moments.h \
	%D%/column_scales.c %D%/column_scales.h \
	%D%/consensus.c \
	%D%/gradient_error.c %D%/gradient_error.h \
	%D%/linear.c \
	%D%/linear_losses.c %D%/linear_losses.h \
	%D%/matfac.c \
	%D%/matrix_games.c \
	%D%/mlp.c \
	%D%/network_inputs.c %D%/network_inputs.h \
	%D%/predictor.c %D%/predictor.h \
	%D%/problems.def \
	%D%/random_network.c %D%/random_network.h \
	%D%/regression.c %D%/regression.h \
	%D%/ridge.c %D%/ridge.h \
	%D%/robust_ls.c \
	%D%/row_slices.c %D%/row_slices.h \
	%D%/rvfl.c \
	%D%/saddle.c \
	%D%/sensing.c \
	%D%/softmax.c \
	%D%/tiny_gan.c

libkernels_la_SOURCES += \
	%D%/dense_net.c %D%/dense_net.h \
	%D%/dense_net_passes.inc \
	%D%/quadratic.c
