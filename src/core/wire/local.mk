libinternal_la_SOURCES += \
	%D%/bundle.c %D%/bundle.h \
	%D%/control.c %D%/control.h \
	%D%/header.c %D%/header.h \
	%D%/hello.c %D%/hello.h \
	%D%/identity.c \
	%D%/kinds.def \
	%D%/short_hash.h \
	%D%/stats_input.h \
	%D%/short_header.c %D%/short_header.h \
	%D%/signing_keys.c %D%/signing_keys.h
