libinternal_la_SOURCES += \
	%D%/distributions.c %D%/distributions.h \
	%D%/families.c %D%/families.h \
	%D%/term_numbers.h %D%/term_text.c \
	%D%/triangular.c %D%/triangular.h

if WITH_FORMATS
libinternal_la_SOURCES += %D%/dependent_terms.c %D%/dependent_terms.h %D%/term_table.c %D%/term_table.h
endif
