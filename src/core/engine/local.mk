# The engine runs the stages of a method, and implements p2popt/unstable/method.h.
libinternal_la_SOURCES += \
	%D%/chunks.c %D%/chunks.h \
	%D%/collective_calls.c \
	%D%/collective_open.c \
	%D%/engine.h \
	%D%/engine_config.h \
	%D%/engine_edges.c \
	%D%/engine_report.c \
	%D%/engine_round.c \
	%D%/engine_start.c \
	%D%/engine_state.h \
	%D%/compatibility.c %D%/compatibility.h \
	%D%/gradients.c %D%/gradients.h \
	%D%/method_options.c %D%/method_options.h \
	%D%/method_state.c \
	%D%/divergence.c %D%/divergence.h \
	%D%/part.h \
	%D%/parts.c %D%/parts.h \
	%D%/slope_guard.c \
	%D%/stages.c %D%/stages.h \
	%D%/step_schedule.c %D%/step_schedule.h \
	%D%/windows.c %D%/windows.h
