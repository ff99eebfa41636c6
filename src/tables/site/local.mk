libinternal_la_SOURCES += \
	%D%/fixed_point.c %D%/fixed_point.h \
	%D%/masked_sums.c %D%/masked_sums.h \
	%D%/pair_masks.c %D%/pair_masks.h \
	%D%/study_admission.c %D%/study_admission.h \
	%D%/study_node.c \
	%D%/study_dry_run.c
