libinternal_la_SOURCES += \
	%D%/candidates.c %D%/candidates.h \
	%D%/cost_model.c %D%/cost_model.h \
	%D%/ranking.c %D%/ranking.h \
	%D%/sim_links.c \
	%D%/situation.c %D%/situation.h \
	%D%/swarm_choice.c \
	%D%/tolerant_choice.c %D%/tolerant_choice.h
