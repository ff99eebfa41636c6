libcore_la_SOURCES += \
	%D%/churn.c %D%/churn.h \
	%D%/iterates.c %D%/iterates.h \
	%D%/last_reports.c %D%/last_reports.h \
	%D%/monitor.c \
	%D%/share_table.c %D%/share_table.h \
	%D%/sim_run.c %D%/sim_run.h \
	%D%/simulator.c \
	%D%/swarm_run.c
