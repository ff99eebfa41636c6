#!/bin/sh
# Faults during a meeting, in which `p2popt invite` and `p2popt join` set up a swarm, and during the run that follows.
# With FAULTS=long, each fault is injected at each step, and 300 further runs have no fault.
. "$SRCDIR/tests/lib/swarm_lib.sh"

${CC:-cc} -shared -fPIC -o fault_at_step.so "$SRCDIR/tests/swarm/meeting/fault_at_step.c" -ldl || exit 99
export ASAN_OPTIONS="${ASAN_OPTIONS-}:verify_asan_link_order=0"
# meeting FUNCTION [ARGUMENT]...: run a scenario of meeting/meetings.py, which has its setup and assertions.
meeting() { python3 "$SRCDIR/tests/swarm/meeting/meetings.py" "$@"; }

check "a guest that reboots continues with the same command" meeting reboot returns
check "another site replaces a guest that never returns" meeting reboot replaced
check "a restarted inviter shows an unused ticket unchanged" meeting same_ticket
check "after the meeting, the same command restarts the node" meeting restart
check "a restart keeps the consent, except for one that 0.9.0 has saved" meeting saved_consent
check "the guests find the node of an inviter that has failed after its decision" meeting lost_decision
check "if a guest fails for good after its promise, the advice leads to a swarm" meeting lost_for_good
check "the model of an earlier swarm is kept, and does not end the next run" meeting second_swarm
check "a site writes its model before it waits for a site that lacks it" meeting result_comes_first
check "a restart without the table or the log withdraws the site" meeting failed_restart
check "a full disk at the end of the meeting withdraws the site" meeting full_folder
check "ranks that wait for long say how to end it" meeting missing_rank
check "no number leaves before the operator has confirmed the members" meeting consent
check "a script names the keys that it expects" meeting expected_keys
check "an edge that does not work is named, and costs no ticket" meeting blocked_edge
check "a wrong option of the node shows before the meeting" meeting early_options
check "a level of another site has no control characters" meeting plain_levels
if [ "${FAULTS-}" = long ]; then
    check "each fault of each party at each file and each message" meeting all_steps
    check "300 runs under load have no hang" meeting plain 300
else
    # Each argument is PARTY,FAULT,NAME:NUMBER. The fault begins at that write of the named file, or at that message.
    check "faults at some steps of a meeting and its run" meeting steps inviter,kill,meeting:3 \
        inviter,kill,model.json:1 guest,full,meeting:2 guest,cut,meeting:2 guest,kill,message:40 guest,full,model.json:1
fi
plan
