libinternal_la_SOURCES += \
	%D%/channel.c %D%/channel.h \
	%D%/channel_method.c %D%/channel_method.h \
	%D%/channel_swarm.c %D%/channel_swarm.h
