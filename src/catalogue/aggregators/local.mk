libinternal_la_SOURCES += \
	%D%/covariance_filter.c \
	%D%/krum_rules.c \
	%D%/nearest_rules.c \
	%D%/subset_rules.c
