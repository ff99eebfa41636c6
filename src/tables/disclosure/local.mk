libinternal_la_SOURCES += \
	%D%/leverages.c %D%/leverages.h \
	%D%/noisy_shares.c \
	%D%/row_test.c \
	%D%/disclosure_control.h \
	%D%/table_marks.c %D%/table_marks.h \
	%D%/table_record.c %D%/table_record.h
