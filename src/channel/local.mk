libcore_la_SOURCES += \
	%D%/channel.c %D%/channel.h \
	%D%/channel_method.c %D%/channel_method.h
