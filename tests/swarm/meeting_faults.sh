#!/bin/sh
# Meetings with faults. MEETING_STEPS=all tries each fault at each saved step, and MEETING_SENDS=1 at each message too.
. "$SRCDIR/tests/swarm_lib.sh"

${CC:-cc} -shared -fPIC -o fault_at_step.so "$SRCDIR/tests/swarm/meeting/fault_at_step.c" || exit 99
export ASAN_OPTIONS="${ASAN_OPTIONS-}:verify_asan_link_order=0"
meeting() { python3 "$SRCDIR/tests/swarm/meeting/meetings.py" "$@"; }

check "a guest that reboots continues with the same command" meeting reboot returns
check "another site replaces a guest that never returns" meeting reboot replaced
check "after the meeting, the same command restarts the node" meeting restart
check "no number leaves before the operator has confirmed the members" meeting consent
check "a script names the keys that it expects" meeting expected_keys
check "an edge that does not work is named, and costs neither masks nor tickets" meeting blocked_edge
check "a wrong option of the node shows before the meeting" meeting early_options
check "a level of another site has no control characters" meeting plain_levels
if [ "${MEETING_STEPS-}" = all ]; then
    for party in inviter guest into-inviter into-member into-guest; do
        check "$party: each fault at each step" meeting steps $party kill,cut,full
    done
else
    check "a crash or a full disk at some steps" meeting steps inviter,guest kill,full 4 3
    check "so in a new generation" meeting steps into-inviter,into-member kill 2 4
    check "a guest misses the last message" meeting steps guest cut 4 9
fi
plan
