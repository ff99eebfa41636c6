libinternal_la_SOURCES += \
	%D%/churn.c %D%/churn.h \
	%D%/one_call.c \
	%D%/sim_run.c %D%/sim_run.h \
	%D%/simulator.c \
	%D%/swarm_run.c
