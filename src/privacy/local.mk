libcore_la_SOURCES += \
	%D%/disclosure.c %D%/disclosure.h \
	%D%/heavy_rows.c %D%/heavy_rows.h \
	%D%/site_consent.c %D%/site_consent.h \
	%D%/site_limits.c %D%/site_limits.h \
	%D%/site_record.c %D%/site_record.h
