libinternal_la_SOURCES += \
	%D%/all_to_all.c %D%/all_to_all.h \
	%D%/all_to_all_method.c %D%/all_to_all_method.h
