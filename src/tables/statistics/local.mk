libinternal_la_SOURCES += \
	%D%/csv_cell.c \
	%D%/families.c %D%/families.h \
	%D%/separated_terms.c %D%/separated_terms.h \
	%D%/separation.c \
	%D%/term_factor.c %D%/term_factor.h \
	%D%/term_text.c

if WITH_FORMATS
libinternal_la_SOURCES += %D%/dependent_terms.c %D%/dependent_terms.h %D%/term_table.c %D%/term_table.h
endif
