libinternal_la_SOURCES += \
	%D%/all_shards.c %D%/all_shards.h \
	%D%/column_growth.c \
	%D%/column_statistics.c %D%/column_statistics.h \
	%D%/column_versions.c \
	%D%/site_policy.c \
	%D%/level_exchange.c %D%/level_exchange.h \
	%D%/loading.c \
	%D%/preflight.c \
	%D%/robust_columns.c %D%/robust_columns.h \
	%D%/rows_digest.c %D%/rows_digest.h \
	%D%/site_table.c \
	%D%/table_notes.c \
	%D%/table_provider.c %D%/table_provider.h \
	%D%/worst_push.c %D%/worst_push.h
