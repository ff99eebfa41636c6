libinternal_la_SOURCES += \
	%D%/linear/jl.c \
	%D%/linear/low_rank.c %D%/linear/low_rank.h \
	%D%/linear/low_rank_collective.c \
	%D%/linear/low_rank_products.c \
	%D%/linear/low_rank_svd.c \
	%D%/linear/lowrank.c \
	%D%/linear/powersgd.c \
	%D%/linear/projection.c %D%/linear/projection.h \
	%D%/linear/sketch.c \
	%D%/linear/sym_rank.c \
	%D%/quantisers/cnat.c \
	%D%/quantisers/dithering.c \
	%D%/quantisers/fosgd.c \
	%D%/quantisers/max_norm.c %D%/quantisers/max_norm.h \
	%D%/quantisers/max_norm_collective.c \
	%D%/quantisers/onebit.c \
	%D%/quantisers/sdither.c \
	%D%/quantisers/spherical.c \
	%D%/quantisers/terngrad.c \
	%D%/quantisers/threelc.c \
	%D%/sparsifiers/adacomp.c \
	%D%/sparsifiers/arand.c \
	%D%/sparsifiers/bernoulli.c \
	%D%/sparsifiers/blocks.c \
	%D%/sparsifiers/clt.c \
	%D%/sparsifiers/dgc.c \
	%D%/sparsifiers/fastsgd.c \
	%D%/sparsifiers/gap_classes.c %D%/sparsifiers/gap_classes.h \
	%D%/sparsifiers/mlmc.c \
	%D%/sparsifiers/perm.c \
	%D%/sparsifiers/permk.c \
	%D%/sparsifiers/rtopk.c \
	%D%/sparsifiers/sidco.c \
	%D%/sparsifiers/sym_threshold.c \
	%D%/sparsifiers/symwanda.c \
	%D%/sparsifiers/vgc.c \
	%D%/wrappers/induced.c \
	%D%/wrappers/lhc.c \
	%D%/wrappers/lhc_cells.c %D%/wrappers/lhc_cells.h \
	%D%/wrappers/lhc_collective.c %D%/wrappers/lhc_collective.h \
	%D%/wrappers/multipass.c \
	%D%/wrappers/peeling.c %D%/wrappers/peeling.h

libkernels_la_SOURCES += \
	%D%/linear/hdc.c \
	%D%/quantisers/max_norm_codes.c
