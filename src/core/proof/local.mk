libinternal_la_SOURCES += \
	%D%/constant_loss.c %D%/constant_loss.h \
	%D%/hessian_factor.c %D%/hessian_factor.h \
	%D%/figure.c %D%/figure.h \
	%D%/loss_test.c %D%/loss_test.h \
	%D%/own_post.c %D%/own_post.h \
	%D%/row_terms.c %D%/row_terms.h \
	%D%/set_error.c %D%/set_error.h \
	%D%/site_post.c %D%/site_post.h
