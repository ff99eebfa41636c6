#!/bin/sh
# invite --into: further sites join a swarm that has ended, or that still runs. Site RANK has the folder RANK.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/sites_lib.sh"
. "$SRCDIR/tests/meeting_lib.sh"
pidnew='' # `start` sets it
guest_host=$here

pooled_fit 5 write || exit 99

# guest RANK INVITER NUMBER-OF-THE-TICKET [OPTION]...
guest() {
    rank=$1 line=$(ticket "$3" "$2.log") || show_logs || return 1
    shift 3
    start "$rank" "$rank" p2popt join "$line" mine.csv --yes --name "site$rank" $guest_host "$@"
}
# three OPTION...: the first generation. Its guests have the options $first and $second.
three() {
    start 0 0 p2popt invite --nodes 3 mine.csv --label outcome --yes --name site0 "$@"
    guest 1 0 1 $first && guest 2 0 2 $second
}
all_exit() { for name; do exits "$name" 0 || return 1; done; }
# is_optimum SITES: all sites have the pooled fit, and the same files.
is_optimum() {
    pooled_fit "$1" check 0/mine-model/coefficients.csv || return 1
    for rank in $(seq $(($1 - 1))); do cmp 0/mine-model/model.json "$rank/mine-model/model.json" || return 1; done
    said 0/mine-model/model.json "\"site$(($1 - 1))\""
}

# One member is early, and runs its command in another directory.
after_the_end() {
    first="--limits rows=85 --web --allow-missing --log-level notice" second=
    scene ended && three $here && all_exit 0 1 2 &&
        is_optimum 3 && code=$(sed -n 's/.*swarm code \([a-z2-7-]*\).*/\1/p' 0.log) || return 1
    start 1 . p2popt join --into 1/mine-model --yes && logs 1 "waiting for an invitation" &&
        start 0 0 p2popt invite --into mine-model --yes && guest 3 0 1 && exits 3 2 &&
        said 3.log "this site is new in this generation" "--allow-unmasked" || return 1
    guest 3 0 2 --allow-unmasked && logs 0 "the member node 1 (site1) has agreed" &&
        start 2 2 p2popt join --into mine-model --yes && all_exit 0 1 2 3 && is_optimum 4 &&
        said 3/mine-model/swarm.yaml "previous: \"3:$code\"" && said 2.log "new site: node 3 (site3)" "after masked sums" &&
        said 1.log "--web=127.0.0.1" "web page at" "--allow-missing --log-level notice" &&
        said 1.log "--limits rows=85" &&
        pooled_fit 3 check 1/mine-model/earlier-1/coefficients.csv && test -f 1/mine-model/swarm-3.yaml
}
check "a fourth site joins after the end, with its consent, and all have the optimum of the four" after_the_end

fifth() {
    start 0 0 p2popt invite --into mine-model --yes
    for rank in 1 2 3; do start $rank $rank p2popt join --into mine-model --yes; done
    guest 4 0 1 --allow-unmasked && all_exit 0 1 2 3 4 && is_optimum 5
}
check "a generation has a next one" fifth

# refuses STATUS TEXT ARGUMENT...
refuses() {
    wanted=$1 text=$2
    shift 2
    timeout 60 "$P2POPT" "$@" --yes 2>err
    is $? "$wanted" status && said err "$text"
}
mistakes() {
    refuses 1 "expected the folder of an earlier" invite --into 0 &&
        refuses 2 "only node 0 (site0) invites" invite --into 1/mine-model &&
        refuses 2 "this site is node 0" join --into 0/mine-model &&
        refuses 2 "expected more than the 5 members" invite --into 0/mine-model --nodes 5 &&
        refuses 2 "--into keeps the tables" invite --into 0/mine-model 0/mine.csv &&
        refuses 2 "--name does nothing with --into" join --into 1/mine-model --name other && test -f 1/mine-model/site.cert
}
check "a mistake gives one line, and keeps the key" mistakes

other_description() {
    sed -i 's/^seed: .*/seed: 9/' 1/mine-model/swarm.yaml && start 0 0 p2popt invite --into mine-model --yes &&
        refuses 1 "different descriptions" join --into 1/mine-model && kill -INT $pid0 && exits 0 1 && is_optimum 5
}
check "a member with another description is refused" other_description

# The first generation has no end. The next one gets a method that has.
endless="--method nids --compressor identity --topology complete --rounds 4000000000 --tolerance 0 --report-every 500"
while_running() {
    first="--allow-unmasked --follow" second=--allow-unmasked
    three $endless --allow-unmasked "$@" && together && start new 0 p2popt invite --into mine-model --yes --allow-unmasked &&
        guest 3 new 1 --allow-unmasked && logs new "the member node 1 (site1) has agreed" && together || return 1
    start approval 2 p2popt join --into mine-model --yes --allow-unmasked && all_exit 0 2 &&
        logs 3 "3 of 3 neighbours" && logs 1 "3 of 3 neighbours" || return 1
    is "$(grep -h '^stopped after round' 0.log 1.log 2.log | cut -d: -f1 | uniq -c | awk '{ print $1 }')" 3 "equal ends" &&
        mv new.log 0.log && pid0=$pidnew || return 1
    start new 0 p2popt invite --into mine-model --yes --method proximal-newton --tolerance auto --rounds 100 --allow-unmasked &&
        guest 4 new 1 --allow-unmasked && logs 1 "follow does not agree.* changes the key method" || return 1
    for rank in 1 2 3; do start "next$rank" $rank p2popt join --into mine-model --yes --allow-unmasked; done
    all_exit 0 1 approval 3 new next1 next2 next3 4 && is_optimum 5 &&
        said next1.log "changes method from" "the model to start from has 4 of the 4 features"
}
running() { scene running && while_running $here; }
check "a running swarm goes on until all agree, and --follow agrees only to new sites" running

robust() {
    scene robust && set -- --allow-unmasked --allow-missing &&
        start 0 0 p2popt invite --nodes 4 mine.csv --label outcome --yes $here --tolerate 1 \
            --problem logistic:lambda=0.1 --rounds 4000000000 --report-every 500 "$@" &&
        guest 1 0 1 --follow "$@" && guest 2 0 2 "$@" && guest 3 0 3 "$@" && together &&
        said 1.log "follow does nothing in a robust swarm" || return 1
    start new 0 p2popt invite --into mine-model --yes --rounds 20 --allow-unmasked && guest 4 new 1 "$@" || return 1
    for rank in 1 2 3; do start "next$rank" $rank p2popt join --into mine-model --yes --allow-unmasked; done
    all_exit new next1 next2 next3 4 && said next1.log "the model to start from has" && said 4.log "4 of 4 neighbours"
}
check "each site of a robust swarm approves, and stops its own node" robust

at_relay() { scene relay && guest_host='' && local_relay && while_running --relay "127.0.0.1:$port" && ! grep tcp:// 4/mine-model/swarm.yaml; }
check_with_relay "so does a swarm whose sites reach only a relay" at_relay
plan
