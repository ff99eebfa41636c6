# Attacks for tests: filters for vectors, and a link for bytes.
libinternal_la_SOURCES += \
	%D%/attack.c %D%/attack.h \
	%D%/attack_filter.c %D%/attack_filter.h \
	%D%/board.c %D%/board.h \
	%D%/byzantine.c %D%/byzantine.h \
	%D%/false_post.c %D%/false_post.h \
	%D%/forgery.c %D%/forgery.h \
	%D%/hostile_link.c %D%/hostile_link.h
