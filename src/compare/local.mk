libinternal_la_SOURCES += \
	%D%/comparison.c \
	%D%/comparison_table.c %D%/comparison_table.h \
	%D%/grid_search.c %D%/grid_search.h \
	%D%/grid_text.c %D%/grid_text.h \
	%D%/seed_statistics.c \
	%D%/step_grid.c \
	%D%/student_t.c %D%/student_t.h
