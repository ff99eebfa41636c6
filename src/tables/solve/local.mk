libinternal_la_SOURCES += \
	%D%/equilibrium_solver.c %D%/equilibrium_solver.h \
	%D%/mean_problem.c %D%/mean_problem.h \
	%D%/objective.c %D%/objective_state.h \
	%D%/proximal_solver.c %D%/proximal_solver.h \
	%D%/smooth_solver.c %D%/smooth_solver.h \
	%D%/solve.c \
	%D%/solver_progress.h

libinternal_la_SOURCES += \
	%D%/iterates.c %D%/iterates.h \
	%D%/last_reports.c %D%/last_reports.h \
	%D%/monitor.c \
	%D%/share_table.c %D%/share_table.h
