# A case is a folder of tests/cli/cases; cli.sh says what it may hold.
dist_check_SCRIPTS += %D%/cli.sh %D%/cli-runs.sh
TESTS += %D%/cli.sh %D%/cli-runs.sh
EXTRA_DIST += %D%/cases %D%/words.awk

check_PROGRAMS += json_value
json_value_SOURCES = %D%/json_value.c
json_value_CFLAGS = $(P2P_CFLAGS) $(JANSSON_CFLAGS)
json_value_LDADD = $(JANSSON_LIBS)

check_PROGRAMS += notify_listen
notify_listen_SOURCES = %D%/notify_listen.c
notify_listen_CFLAGS = $(P2P_CFLAGS)
%D%/cli.log: notify_listen$(EXEEXT)
%D%/cli-runs.log: simulation$(EXEEXT)
