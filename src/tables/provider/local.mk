libinternal_la_SOURCES += \
	%D%/column_statistics.c %D%/column_statistics.h \
	%D%/guarding.c \
	%D%/honest_optimum.c %D%/honest_optimum.h \
	%D%/loading.c \
	%D%/preflight.c \
	%D%/robust_columns.c %D%/robust_columns.h \
	%D%/rows_digest.c %D%/rows_digest.h \
	%D%/tables.c %D%/tables.h
