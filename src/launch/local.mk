libcore_la_SOURCES += \
	%D%/gather.c %D%/gather.h \
	%D%/launch.c \
	%D%/launcher.c %D%/launcher.h \
	%D%/pmix_client.c %D%/pmix_client.h
