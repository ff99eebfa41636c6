libinternal_la_SOURCES += \
	%D%/candidates.c \
	%D%/round_time.c %D%/round_time.h \
	%D%/sim_links.c \
	%D%/situation.c %D%/situation.h \
	%D%/swarm_choice.c
