libinternal_la_SOURCES += \
	%D%/averager.c \
	%D%/averager_message.c %D%/averager_message.h \
	%D%/averager_protocol.c %D%/averager_protocol.h \
	%D%/averager_swarm.c %D%/averager_swarm.h \
	%D%/state_transfer.c %D%/state_transfer.h \
	%D%/slices.c %D%/slices.h \
	%D%/slicing.c %D%/slicing.h \
	%D%/view_change.c %D%/view_change.h
