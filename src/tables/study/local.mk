libinternal_la_SOURCES += \
	%D%/design.c %D%/design.h \
	%D%/empty_levels.c %D%/empty_levels.h \
	%D%/formula.c %D%/formula.h \
	%D%/study_plan.h \
	%D%/site_values.h \
	%D%/study_fit.c %D%/study_fit.h \
	%D%/disclosure_filter.h \
	%D%/study_levels.c %D%/study_levels.h \
	%D%/study_run.c %D%/study_run.h \
	%D%/study_site.c %D%/study_site.h \
	%D%/study_source.c \
	%D%/study_tables.c %D%/study_tables.h \
	%D%/study_terms.c %D%/study_terms.h \
	%D%/study_text.c \
	%D%/study_vectors.c \
	%D%/table1.c %D%/table1.h \
	%D%/unit_check.c %D%/unit_check.h

if WITH_YAML
libinternal_la_SOURCES += %D%/study_yaml.c
else
libinternal_la_SOURCES += %D%/study_left_out.c
endif
