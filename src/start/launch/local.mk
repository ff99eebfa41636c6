libinternal_la_SOURCES += \
	%D%/gather.c %D%/gather.h \
	%D%/launch.c \
	%D%/launcher.c %D%/launcher.h \
	%D%/meeting_address.c %D%/meeting_address.h \
	%D%/pmix_client.c %D%/pmix_client.h
