libcore_la_SOURCES += \
	%D%/cross_validation.c %D%/cross_validation.h \
	%D%/held_out.c %D%/held_out.h \
	%D%/score_bins.c %D%/score_bins.h
