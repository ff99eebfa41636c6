check_PROGRAMS += check_model_file
TESTS += check_model_file
check_model_file_SOURCES = %D%/check_model_file.c %D%/check_model_point.c
check_model_file_CPPFLAGS = $(unit_cppflags)
check_model_file_CFLAGS = $(unit_cflags)
check_model_file_LDADD = $(unit_ldadd)
