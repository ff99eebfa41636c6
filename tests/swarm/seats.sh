#!/bin/sh
# Dynamic membership and continuous mode (a "service"). A seat is a rank that a member can take while the swarm runs.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# seats FUNCTION [ARGUMENT]...: run a scenario of meeting/seats.py, which has its setup and assertions.
seats() { python3 "$SRCDIR/tests/swarm/meeting/seats.py" "$@"; }

check "a swarm grows from 3 to 12, loses a member, and follows a restart and a new table" seats growth
check "a run with empty seats ends without a warning, and lists its members" seats founders
check "the status counts and names the present members" seats status
check "a member that joins later is no failed site" seats failed_sites
check "a SIGHUP is not lost while the node reads its table" seats hangup_while_reading
check "the last member makes models, and reads a new table once" seats last_member
check "a SIGHUP does not undo the removal of a key" seats removal_during_hangup
check "after SIGHUP, a node announces no end to systemd" seats hangup_under_a_manager
check "a SIGHUP does not revive a node after SIGTERM" seats hangup_after_termination
check "a guest's new column is refused, and its new level is added" seats other_columns
check "a removed key stays removed after a restart" seats removal
check "edited keys are refused, and a new ticket replaces a stolen key" seats stolen_key
check "a swarm that a removal has disconnected publishes no model, and names the remedy" seats cut_off
check "a power cut keeps the model, and a new name founds the service again" seats power_cut
check "a member behind NAT finds neighbours that have left and returned" seats reboot_before_nat
check "a bad table or address ends no other site" seats bad_site
check "each model is an optimum during random faults" seats chaos 1 6
check "max-byzantine and other settings refuse seats" seats refusals
plan
