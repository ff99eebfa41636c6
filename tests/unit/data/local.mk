check_PROGRAMS += check_data
TESTS += check_data
check_data_SOURCES = \
	%D%/check_data.c \
	%D%/check_random_tables.c \
	%D%/check_readers.c \
	%D%/check_row_products.c \
	%D%/check_shard_file.c \
	%D%/check_shards.c \
	%D%/check_spreadsheets.c \
	%D%/check_contradictions.c \
	%D%/check_site_comparison.c \
	%D%/check_table_reading.c \
	%D%/data_entries.h
check_data_CPPFLAGS = $(unit_cppflags)
check_data_CFLAGS = $(unit_cflags)
check_data_LDADD = $(unit_ldadd) $(ZLIB_LIBS)
