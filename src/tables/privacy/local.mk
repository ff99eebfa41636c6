libinternal_la_SOURCES += \
	%D%/disclosure.c %D%/disclosure.h \
	%D%/site_consent.c %D%/site_consent.h \
	%D%/hidden_names.c %D%/hidden_names.h \
	%D%/site_limits.c %D%/site_limits.h \
	%D%/sent_log.h

if WITH_FORMATS
libinternal_la_SOURCES += %D%/sent_log.c
else
libinternal_la_SOURCES += %D%/sent_log_left_out.c
endif
