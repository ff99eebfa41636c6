#!/bin/sh
# Failures that networks of hospitals report, at site 2. tests/simulation/check_hospitals.c has them on the virtual
# clock. `scaled SHORT LONG` selects the real duration only with FAULTS=long. `together` waits until all three sites
# exchange messages, and `succeeds` stops them and compares their results with a run without faults.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"

two_sites() { describe "$@" && use_local_sockets && site 0 && site 1; }
missed() { logs 0 "; failed: 2" && logs 1 "; failed: 2"; }
succeeds_and_reports() { succeeds && said 0.out "failed sites: " "node 2 at" && said 1.out "failed sites: " "node 2 at"; }
never_missed() { ! grep "; failed: " 0.log 1.log; }

slow() {
    two_sites slow --round-timeout 10 && site 2 && together || return 1
    for _ in $(seq "$(scaled 5 300)"); do
        kill -STOP $pid2 && sleep 0.18 && kill -CONT $pid2 && sleep 0.02 || return 1
    done
    never_missed && succeeds
}
check "one site has a tenth of the speed" slow

# By default, an isolated node gives up after five minutes, so a longer outage needs a longer return-timeout.
vpn() {
    describe vpn $hosts --return-timeout 600 && site_on_host 0 && site_on_host 1 && site_on_host 2 && together || return 1
    cut_off 2 add && missed && sleep "$(scaled 0 360)" && cut_off 2 del && succeeds_and_reports
}
check_as_root "the VPN of a site fails for six minutes" vpn

# A week has 10080 rounds of one minute, which are 504 reports.
is_later() { [ "$(grep -c '1 of 2 neighbours' 0.log)" -ge "$(scaled 50 504)" ]; }
old_model() {
    two_sites week || return 1
    site 2 && wait_for 60 test -s saved-2/node-2.checkpoint.previous || return 1
    kill -9 $pid2 && missed || return 1
    wait_for 120 is_later || return 1
    site 2 && logs 2 "continuing from the saved state" || return 1
    succeeds_and_reports
}
check "a site returns after a week with an old model" old_model

late() { two_sites late && logs 0 "waiting for.* node 2" && sleep "$(scaled 0 120)" && site 2 && succeeds; }
check "a site starts late" late

key_of() { sed -n 's/^ *public-key = "\(.*\)"$/\1/p' "$1"; }
admit_new_key() {
    KEY=$(key_of node-2.cert) awk '/^    key:/ && ++k == 3 { $0 = "    key: \"" ENVIRON["KEY"] "\"" } 1' swarm.yaml >new || return 1
    mv new swarm.yaml || return 1
    "$P2POPT" admit control-0 && "$P2POPT" admit control-1
}
new_key() {
    two_sites key && site 2 && together && "$P2POPT" keygen --rotate node-2.cert || return 1
    admit_new_key || return 1
    missed && logs 2 "refuses this node" || return 1
    kill -9 $pid2 && ends $pid2 60 || return 1
    site 2 || return 1
    succeeds_and_reports
}
check "a certificate is no longer accepted, and is replaced" new_key

# The checkpoint folder is a file system of one page, which a single file fills.
full_disk() {
    two_sites disk && mkdir saved-2 || return 1
    site 2 unshare -m sh -c 'mount -t tmpfs -o size=4k none saved-2 && echo >saved-2/full && exec "$@"' sh
    logs 2 "no checkpoint of round" && succeeds
}
check_as_root "the disk of a site is full" full_disk

# Only the time of day is wrong, and it is corrected during the run.
wrong_clock() {
    two_sites clock --round-timeout 10 && echo +1h >offset || return 1
    site 2 env LD_PRELOAD="$1" FAKETIME_TIMESTAMP_FILE=offset FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1
    together && echo +0 >new && mv new offset && together && never_missed && succeeds
}
set -- "the clock of a site is one hour wrong" wrong_clock /usr/lib/*/faketime/libfaketimeMT.so.1
if [ -e "$3" ]; then check "$@"; else skip "$1" "needs libfaketime"; fi

sleeps() {
    two_sites sleep && site 2 && together || return 1
    kill -STOP $pid2 && missed || return 1
    sleep "$(scaled 0 120)" && kill -CONT $pid2 || return 1
    succeeds_and_reports
}
check "a computer sleeps" sleeps

# The closed connections reveal the crash, so the timeout can be long. With gd, a spurious timeout in the last rounds
# would change the result.
root() {
    two_sites root --topology star --method gd --round-timeout 60 && site 2 && together || return 1
    kill -9 $pid0 && logs 1 "waiting for a neighbour" || return 1
    site 0 || return 1
    succeeds
}
check "the root of a star restarts" root
plan
