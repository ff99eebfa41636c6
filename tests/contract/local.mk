# What every member of a family promises, over its registry.
check_PROGRAMS += check_contract_compressors
TESTS += check_contract_compressors
check_contract_compressors_SOURCES = \
	%D%/check_contract_compressors.c \
	%D%/check_message_digests.c %D%/message_digests.h %D%/message_digests.inc \
	%D%/compressor_specs.c %D%/compressor_specs.h
check_contract_compressors_CPPFLAGS = $(unit_cppflags)
check_contract_compressors_CFLAGS = $(unit_cflags)
check_contract_compressors_LDADD = $(unit_ldadd)

# Custom methods: this test sees only public headers and exported symbols. One method comes from the manual.
check_PROGRAMS += check_outside_methods
TESTS += check_outside_methods
check_outside_methods_SOURCES = %D%/check_outside_methods.c
nodist_check_outside_methods_SOURCES = my_method.c
check_outside_methods_CPPFLAGS = -I$(top_srcdir)/include -I$(top_srcdir)/tests/unit
check_outside_methods_CFLAGS = $(P2P_CFLAGS) $(CHECK_CFLAGS)
check_outside_methods_LDADD = libunit.la libp2popt.la $(CHECK_LIBS) $(BLAS_LIBS) -lm
CLEANFILES += my_method.c
my_method.c: man/research/p2popt-custom-method.7
	$(AM_V_GEN)$(top_srcdir)/tests/docs/page-checks/extract-code $(top_srcdir)/man/research/p2popt-custom-method.7 $@ >$@
