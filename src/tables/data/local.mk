libinternal_la_SOURCES += \
	%D%/class_shares.c %D%/class_shares.h \
	%D%/classes.c %D%/classes.h \
	%D%/codes.c %D%/codes.h \
	%D%/column_sizes.c %D%/column_sizes.h \
	%D%/confirmed_profile.c %D%/confirmed_profile.h \
	%D%/contradictions.c %D%/contradictions.h \
	%D%/data_read.c %D%/data_read.h \
	%D%/data_summary.c %D%/data_summary.h \
	%D%/dataset.c %D%/dataset.h \
	%D%/differences.c %D%/differences.h \
	%D%/empty_columns.c %D%/empty_columns.h \
	%D%/feature_map.c %D%/feature_map.h \
	%D%/feature_range.c %D%/feature_range.h \
	%D%/guesses.c %D%/guesses.h \
	%D%/label_sums.h \
	%D%/new_rows.c %D%/new_rows.h \
	%D%/added_levels.c %D%/added_levels.h \
	%D%/recoded_rows.c %D%/recoded_rows.h \
	%D%/reloaded_rows.c %D%/reloaded_rows.h \
	%D%/origin.c %D%/origin.h \
	%D%/partition.c %D%/partition.h \
	%D%/passes.c %D%/passes.h \
	%D%/profile.c %D%/profile.h \
	%D%/profile_bytes.c %D%/profile_bytes.h \
	%D%/profile_sum.c %D%/profile_sum.h \
	%D%/records.h \
	%D%/reference_levels.c %D%/reference_levels.h \
	%D%/robust_table.c %D%/robust_table.h \
	%D%/row_checksum.c %D%/row_checksum.h \
	%D%/scan.c %D%/scan.h \
	%D%/schemas.c %D%/schemas.h \
	%D%/shard_file.c \
	%D%/site_options.c %D%/site_options.h \
	%D%/site_comparison.c %D%/site_comparison.h \
	%D%/site_fit.c %D%/site_fit.h \
	%D%/sites_in_file.c %D%/sites_in_file.h \
	%D%/split.c \
	%D%/formats/byte_stream.h \
	%D%/formats/csv.c \
	%D%/formats/expansion.h \
	%D%/formats/csv_header.c %D%/formats/csv_header.h \
	%D%/formats/data_format.h \
	%D%/formats/foreign_formats.c %D%/formats/foreign_formats.h \
	%D%/formats/libsvm.c \
	%D%/formats/lines.c %D%/formats/lines.h \
	%D%/formats/memory_columns.c \
	%D%/formats/npy_arrays.c %D%/formats/npy_arrays.h \
	%D%/formats/npy_rows.c \
	%D%/table/auxiliary_columns.c %D%/table/auxiliary_columns.h \
	%D%/table/cells.c %D%/table/cells.h \
	%D%/table/column_gaps.c %D%/table/column_gaps.h \
	%D%/table/column_names.c %D%/table/column_names.h \
	%D%/table/column_roles.c %D%/table/column_roles.h \
	%D%/table/column_survey.c %D%/table/column_survey.h \
	%D%/table/column_verdict.c %D%/table/column_verdict.h \
	%D%/table/levels.c %D%/table/levels.h \
	%D%/table/markers.c %D%/table/markers.h \
	%D%/table/missing_codes.c %D%/table/missing_codes.h \
	%D%/table/site_column.c %D%/table/site_column.h \
	%D%/table/table_rows.c %D%/table/table_rows.h

# Row products.
libkernels_la_SOURCES += %D%/rows.c %D%/rows.h

if WITH_FORMATS
libinternal_la_SOURCES += %D%/formats/gzip_stream.c %D%/formats/npz_arrays.c
else
libinternal_la_SOURCES += %D%/formats/plain_stream.c %D%/formats/npz_left_out.c
endif
