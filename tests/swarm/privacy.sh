#!/bin/sh
# A site's privacy controls: minimum counts for its data (--limits), its operator's consent (--allow-disclosure), the
# dry run, and the log of what it has sent (sent.jsonl). A level is a value of a categorical column. See
# p2popt-security(7).
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table SITE ROWS [AWK]: the statements may change the cells of row j.
table() {
    mkdir -p $1 && awk -v site=$1 -v rows=$2 'BEGIN {
        print "sex,glucose,treated,ill"
        for (j = 0; j < rows; j++) {
            sex = j % 2 ? "female" : "male"
            glucose = 4 + (7 * j + 3 * site) % 31 / 10
            treated = j % 3 == 0
            ill = glucose + j % 5 > 7.5 ? "yes" : "no"
            '"$3"'
            print sex "," glucose "," treated "," ill
        }
    }' >$1/mine.csv
}
# tables [AWK [ROWS]]: write 40 rows for each of three sites. The arguments apply only to site 1.
tables() { rm -rf ?/out && table 0 40 && table 1 "${2:-40}" "$1" && table 2 40; }

# describe NODES [OPTION]...
describe() {
    nodes=$1
    shift
    "$P2POPT" init --nodes $nodes --output s --force --security none --shard own --problem logistic:lambda=0.01 \
        --data csv:label=ill,missing=mean,scale=standard:mine.csv "$@" >hints &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
}
node() { # RANK [OPTION]...
    cd $1 && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --output out --rank "$@"
}
waits=
# swarm [OPTION]...: only site 1 gets these options, and all sites get $all. $ends has their statuses.
swarm() {
    pids='' ends=''
    for i in $(seq 0 $((nodes - 1))); do
        if [ $i = 1 ]; then node $i $all "$@"; else node $i $all; fi >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    [ -z "$waits" ] || return 0
    for pid in $pids; do
        ends "$pid" 60
        ends="$ends$status"
    done
}
alone() { (cd 1 && exec timeout 60 "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --output out --rank 1 "$@") >1.out 2>1.err; }
trains() { swarm "$@" && is "$(echo $ends | tr -d 0)" "" "statuses $ends" || { cat ?.err; return 1; }; }
# refuses CAUSE TEXT [OPTION]...: site 1 withdraws with this text, and the other sites wait with the cause.
refuses() {
    cause=$1 text=$2
    shift 2
    waits=yes && swarm "$@"
    waits=
    # shellcheck disable=SC2086 # It is a list.
    set -- $pids
    ends "$2" 60 && is "$status" 2 "status of site 1" && said 1.err "$text" &&
        wait_for 60 said 0.err "node 1 has withdrawn" "$cause" && ! ls ?/out/model.json 2>/dev/null
    result=$?
    kill -9 $1 $3 && wait $1 $3
    return $result
}
sent_no_sums() { ! grep -s '"from_rows":true' 1/out/sent.jsonl; }

# ---- limits

describe 3 || exit 99
all=--allow-disclosure
mixed='ill = j < 5 ? "yes" : "no"'
few_rows() {
    tables "$mixed" 10 || return 1
    refuses "its limits" "has 10 rows" || return 1
    sent_no_sums || return 1
    ! grep "10 rows" 0.err || return 1
    trains --limits rows=10 || return 1
    tables "$mixed" 11 || return 1
    trains
}
check "a site needs 11 rows, unless its own operator lowers the limit" few_rows
# Each sex has 20 rows, one fewer than site 1 demands.
raised() { tables && refuses "a level with too few rows" 'has fewer than 21 rows' --limits level-rows=21 && sent_no_sums; }
check "the strictest site decides for its own table" raised
rare_value() { tables "$1" && refuses "too few rows: $2" "\"$2\" has fewer than 3 rows" && sent_no_sums; }
check "each class needs 3 rows" rare_value 'ill = j < 2 ? "yes" : "no"' ill
zero() { tables 'treated = 0; sex = "male"; ill = "no"' && trains; }
check "a count of zero is allowed" zero
few_sites() { tables && refuses "its limits" "3 sites: expected at least 4" --limits sites=4 && sent_no_sums; }
check "a site can demand more sites" few_sites
weights() {
    tables 'treated = j < 5' && describe 3 --data csv:label=ill,weight=treated:mine.csv && alone --dry-run
    is $? 2 status && said 1.err "has 5 rows"
}
check "a configuration cannot give rows zero weight until too few are left" weights
# In a consensus problem, the only complete row of site 1 would be sent as its first vector.
values() {
    tables &&
        describe 3 --problem consensus --method choco-gossip --connect-timeout 4 --data csv:label=treated,use=glucose,missing=drop:mine.csv || return 1
    alone
    is $? 2 status && said 1.err "--allow-disclosure" || return 1
    tables 'if (j != 7) glucose = ""' && alone --allow-disclosure
    is $? 2 status && said 1.err "has 1 row"
}
check "the problem consensus, which sends a row, has the consent and the limits" values
no_key() {
    describe 3 && echo "limits: none" >>swarm.yaml && alone
    is $? 2 status && said 1.err '"limits"'
}
check "the limits cannot be set in the configuration" no_key
# The level "other" has just the required 3 rows before half of the rows are set aside for validation.
held_out() {
    tables 'sex = j < 3 ? "other" : sex' && describe 3 --shard own:validation=50% && waits=yes && swarm
    waits=
    wait_for 60 said 1.err "leaves a level with fewer than 3 training rows"
    result=$?
    kill -9 $pids
    wait
    [ $result = 0 ] && ! grep '"message":"data"' 1/out/sent.jsonl
}
check "a configuration cannot hold out rows until a level is rare" held_out
one_owner() { table 0 5 && "$P2POPT" run 0/mine.csv --label glucose --problem ridge --nodes 2 --output mine; }
check "one user who runs all nodes has no limits" one_owner

# ---- consent

needs_consent() { # TEXT
    alone
    is $? 2 status && said 1.err "$1" "--allow-disclosure" && alone --dry-run && said 1.out "$1" "requires --allow-disclosure"
}
is_refused_without_consent() { # NODES [OPTION]...
    tables && describe "$@" && needs_consent "neighbours receive this site's" && [ ! -e 1/out/sent.jsonl ]
}
check "a run of several sites needs the consent" is_refused_without_consent 3
check "a robust aggregator needs it" is_refused_without_consent 3 --method dgd --aggregator trimmed-mean:f=1 --topology complete
check "a sparse graph needs it" is_refused_without_consent 4 --topology ring
check "compression needs it" is_refused_without_consent 3 --compressor qinf:bits=4
sketched() { is_refused_without_consent 3 --method tree-lbfgs && needs_consent "and Hessian sketches"; }
check "the consent names the sketches of tree-lbfgs" sketched
check "two sites need it" is_refused_without_consent 2
agreed() { trains && said 1.err "accepted by the operator"; }
check "one option is enough for two sites" agreed
given_sites() { tables && refuses "its limits" "2 sites: expected at least 3" --limits sites=3; }
check "the consent does not lower a limit that the operator has given" given_sites

# Releases up to 0.9.0 protected the sites of a study by secure aggregation, so no study may turn into an ordinary run.
refuses_study() { # COMMAND...
    "$P2POPT" "$@" 2>err
    is $? 2 status && is "$(wc -l <err)" 1 lines && said err "0.9.0 was the last release with federated regression"
}
configured_study() {
    describe 3 && printf 'study: |\n  models:\n    main: logistic(ill) ~ glucose\n' >>swarm.yaml &&
        refuses_study node --swarm swarm.yaml --rank 1 $all && said err "swarm.yaml:$(grep -n ^study: swarm.yaml | cut -d: -f1):"
}
check "a configuration with a study is refused, with the last release that runs it" configured_study
check "so is invite --study" refuses_study invite --nodes 3 1/mine.csv --study study.yaml
check "so is run --study" refuses_study run --study=study.yaml 1/mine.csv
check "so is reference --study" refuses_study reference --study study.yaml 1/mine.csv

# ---- the dry run and the sent log

dry_run() {
    tables && describe 3 && alone --dry-run && [ ! -e 1/out ] &&
        said 1.out "node 0" "node 2" "rows: 40" 'levels "female", "male"' 'levels "no", "yes"' "warnings" "models, gradients or Hessians" \
            "rows=11,sites=1,level-rows=3"
}
check "the dry run lists the receivers, the readable facts and the limits" dry_run
dry_run_sums() {
    tables 'glucose = j' && describe 2 --data csv:label=ill,scale=range:mine.csv && alone --dry-run &&
        said 1.out "40 values, mean 19.5" "minimum 0, maximum 39" '20 x "female"' "may be able to reconstruct individual records"
}
check "it prints the sums themselves" dry_run_sums
covariances() {
    tables && describe 3 --batch 16 && alone --dry-run &&
        said 1.out "the mean and the covariance matrix" "may see the covariance matrix" || return 1
    describe 3 --batch 16 --second-order no && alone --dry-run && said 1.out "over all rows" && ! grep covariance 1.out
}
check "with minibatches, it and the consent name the covariances, unless second-order is no" covariances
log_starts_with_dry_run() {
    head -n 1 1/out/sent.jsonl >start || return 1
    said start "$(sed 's/"/\\"/g; s/$/\\n/' expected | tr -d '\n')" || return 1
    said start "\"endpoint\":\"ipc://$work/"
}
log_has_all_traffic() {
    ! grep -v '^{"time":"20[0-9-]*T[0-9:]*Z",' 1/out/sent.jsonl || return 1
    said 1/out/sent.jsonl '"first","to":0,"message":"columns","from_rows":true' '"total","to":0,"message":"columns"' || return 1
    [ "$(grep '"total","to":[0-9]' 1/out/sent.jsonl | json bytes | awk '{ sum += $1 } END { print sum }')" -ge \
        "$(json bytes_sent <1.out)" ]
}
record() {
    tables && describe 3 || return 1
    alone --dry-run || return 1
    grep -v "^The node requires\|^This was a dry" 1.out >expected || return 1
    trains --json || return 1
    log_starts_with_dry_run || return 1
    log_has_all_traffic
}
check "the sent log has the text of the dry run, and all bytes with receivers and times" record
unwritable() {
    ln -sf /dev/full 1/out/sent.jsonl && alone $all
    is $? 1 status && said 1.err "sent log out/sent.jsonl cannot be written"
}
check "a node that cannot write its sent log does not start" unwritable
plan
