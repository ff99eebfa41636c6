libinternal_la_SOURCES += \
	%D%/model_point.h \
	%D%/model_scores.c %D%/model_scores.h \
	%D%/table_choice.c

if WITH_FORMATS
libinternal_la_SOURCES += \
	%D%/model.c %D%/model_state.h \
	%D%/model_decode.c %D%/model_decode.h \
	%D%/model_encode.c %D%/model_encode.h \
	%D%/model_json.c %D%/model_json.h \
	%D%/model_npz.c %D%/model_npz.h \
	%D%/model_point.c \
	%D%/model_rows.c \
	%D%/prediction.c \
	%D%/verdict_json.c %D%/verdict_json.h
else
libinternal_la_SOURCES += %D%/model_left_out.c
endif
