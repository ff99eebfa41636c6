libcore_la_SOURCES += \
	%D%/bound.c %D%/bound.h \
	%D%/built_in.c %D%/built_in.h %D%/built_in_parts.c \
	%D%/call_checks.c %D%/call_checks.h \
	%D%/consensus.c \
	%D%/curvature.c \
	%D%/domain.c %D%/domain.h \
	%D%/entry_prox.c %D%/entry_prox.h \
	%D%/evaluation.c %D%/evaluation.h \
	%D%/gradient_check.c \
	%D%/linear.c \
	%D%/linear_losses.c %D%/linear_losses.h \
	%D%/local_evidence.c %D%/local_evidence.h \
	%D%/local_problem.c \
	%D%/matfac.c \
	%D%/matrix_games.c \
	%D%/minibatch.c \
	%D%/mlp.c \
	%D%/predictor.c %D%/predictor.h \
	%D%/problem.c %D%/problem_parts.c %D%/problems.h %D%/problems.def \
	%D%/prox.c %D%/prox.h %D%/prox_kernels.inc \
	%D%/random_network.c %D%/random_network.h \
	%D%/regression.c %D%/regression.h \
	%D%/residual.c %D%/residual.h \
	%D%/ridge.c %D%/ridge.h \
	%D%/robust_ls.c \
	%D%/rvfl.c \
	%D%/saddle.c \
	%D%/sensing.c \
	%D%/separation.c \
	%D%/set_summary.c %D%/set_summary.h \
	%D%/softmax.c \
	%D%/tiny_gan.c

# The passes through a network, and other long loops.
libkernels_la_SOURCES += \
	%D%/dense_net.c %D%/dense_net.h %D%/dense_net_passes.inc \
	%D%/quadratic.c
