libcore_la_SOURCES += \
	%D%/averager.c \
	%D%/averager_message.c %D%/averager_message.h \
	%D%/averager_swarm.c %D%/averager_swarm.h \
	%D%/conference.c %D%/conference.h \
	%D%/handover.c %D%/handover.h \
	%D%/roll.c %D%/roll.h \
	%D%/slices.c %D%/slices.h \
	%D%/slicing.c %D%/slicing.h
