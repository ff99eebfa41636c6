#!/bin/sh
# What the operator of an unattended swarm relies on: its earlier models, its monitoring and the service manager.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# scenario FUNCTION: run a function of operator_scenarios.py, which has its setup and assertions.
scenario() { mkdir "$1" && (cd "$1" && "$PYTHON" "$SRCDIR/tests/swarm/operator_scenarios.py" "$1"); }

check "every site keeps one model for each change of the data" scenario archive
check "30 models are kept, and frequent changes do not displace the older ones" scenario bounded_archive
check "a refused reload is visible until it is resolved" scenario refusal
check "it is also visible in a model that this process has not written" scenario refusal_without_new_model
check "a new level needs no operator, unless it is rare, and a broken export is refused" scenario new_level
check "a stopped service reports its converged model" scenario clean_stop
check "the dashboard sees the clean end of a resting robust service" scenario watched_stop
check "it tells SIGTERM from a crash, and shows the verdict of the terminal" scenario watched_signal
check "a node whose run is over tells systemd that it is ready" scenario finished_run
check "a node announces its end only after it has waited for a crashed site" scenario late_stopping
check "a file that is cut off is refused, and the log counts the present rows" scenario cut_file
check "a site is warned that its last line is left out as unfinished" scenario unfinished_line
check "a restart does not bypass the test of a robust service's file" scenario robust_restart
check "excluded sites and failed fits are visible" scenario robust_troubles
check "a stop during the wait for a site reports the published model" scenario stop_while_waiting
check "a site that leaves succeeds, even if a member is absent" scenario leaving_site
plan
