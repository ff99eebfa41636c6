libinternal_la_SOURCES += \
	%D%/diagonal_sketch.c %D%/diagonal_sketch.h \
	%D%/displacement_test.c %D%/displacement_test.h \
	%D%/final_test.c %D%/final_test.h \
	%D%/lbfgs_memory.h \
	%D%/lbfgs_replica.c %D%/lbfgs_replica.h \
	%D%/lbfgs_verdict.c %D%/lbfgs_verdict.h \
	%D%/rate_monitor.c %D%/rate_monitor.h \
	%D%/restart_point.c %D%/restart_point.h \
	%D%/sketch_schedule.c %D%/sketch_schedule.h \
	%D%/step_probe.c %D%/step_probe.h \
	%D%/trip_terms.c %D%/trip_terms.h

# These loop over the entries in every trip.
libkernels_la_SOURCES += \
	%D%/local_terms.c %D%/local_terms.h \
	%D%/shared_model.c %D%/shared_model.h \
	%D%/sketched_inverse.c %D%/sketched_inverse.h \
	%D%/trip_message.c %D%/trip_message.h
