libinternal_la_SOURCES += \
	%D%/leverages.c %D%/leverages.h \
	%D%/noisy_shares.c \
	%D%/row_test.c \
	%D%/disclosure_control.h \
	%D%/table_digests.c %D%/table_digests.h \
	%D%/table_record.c %D%/table_record.h
