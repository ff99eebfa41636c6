check_PROGRAMS += check_base
TESTS += check_base
check_base_SOURCES = \
	%D%/check_array.c \
	%D%/check_assertion.c \
	%D%/check_base.c \
	%D%/check_crc32.c \
	%D%/check_decimal.c \
	%D%/check_dense.c \
	%D%/check_fail.c \
	%D%/check_lanczos.c \
	%D%/check_os.c \
	%D%/check_random.c \
	%D%/check_save.c \
	%D%/check_spec.c \
	%D%/check_symmetric.c \
	%D%/check_units.c \
	%D%/check_vector.c \
	%D%/check_version.c
check_base_CPPFLAGS = $(unit_cppflags)
check_base_CFLAGS = $(unit_cflags)
check_base_LDADD = $(unit_ldadd)
