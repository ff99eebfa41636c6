libinternal_la_SOURCES += \
	%D%/aggregator.c \
	%D%/aggregator_family.h %D%/aggregator_registry.c \
	%D%/chain.c %D%/chain.h \
	%D%/clip_rules.c \
	%D%/column_precond.c %D%/column_precond.h \
	%D%/attacker_weight.h \
	%D%/geometric_median.c \
	%D%/mean_rule.c \
	%D%/mixing_rules.c \
	%D%/rule.h \
	%D%/shares.c %D%/shares.h \
	%D%/trimmed_rules.c \
	%D%/weight_limit.c %D%/weight_limit.h

# Kernels over blocks of coordinates.
libkernels_la_SOURCES += \
	%D%/columns.c %D%/columns.h %D%/columns.inc \
	%D%/paired_columns.c %D%/paired_columns.h %D%/paired_columns.inc \
	%D%/sorted_columns.c %D%/sorted_columns.h %D%/sorted_columns.inc \
	%D%/sorting_network.def
