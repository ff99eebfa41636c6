#!/bin/sh
# Node processes that are killed, paused or cut off. EPISODES sets the number of random episodes, and SEED the first one.
. "$SRCDIR/tests/lib/swarm_lib.sh"

faults() { python3 -B "$SRCDIR/tests/fault/process_faults.py" "$@"; }
check "SGD waits for a site that is restarted in its last third" faults sgd-restart
if [ "${FAULTS-}" = long ]; then
    check "every process exits in time after a random fault, and the successful ones agree" \
        faults random "${SEED:-0}" "${EPISODES:-18}"
fi
plan
