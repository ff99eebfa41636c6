#!/bin/sh
# Sites whose tables disagree, have unequal sizes, or identify people.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table SITE ROWS [AWK]: the statements may change the cells of row j.
table() {
    mkdir -p $1 && awk -v site=$1 -v rows=$2 'BEGIN {
        print "patient,sex,glucose,ill"
        for (j = 0; j < rows; j++) {
            patient = "P" site "-" int(j / 2)
            sex = j % 2 ? "female" : "male"
            glucose = 4 + (7 * j + 3 * site) % 31 / 10
            ill = glucose + j % 5 / 2 + site / 2 > 7 ? "yes" : "no"
            '"$3"'
            print patient "," sex "," glucose "," ill
        }
    }' >$1/mine.csv
}
# tables [AWK]: the statements apply only to site 1.
tables() { table 0 40 && table 1 40 "$1" && table 2 40; }

# swarm PROBLEM [OPTION]...: run three nodes with these options, until $ends has their statuses.
swarm() {
    rm -rf s ?/out
    "$P2POPT" init --nodes 3 --output s --security none --shard own --tolerance auto --problem "$1" \
        --data "csv:label=ill,missing=${missing:-mean},scale=standard,${columns:-skip=patient}:mine.csv" >hints || return 1
    shift
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
    pids='' ends=''
    for i in 0 1 2; do
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank $i --output out --allow-disclosure "$@") >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    [ -z "$waits" ] || return 0
    for pid in $pids; do
        ends "$pid" 60
        ends="$ends$status"
    done
}
# If this is set, `swarm` returns while the nodes are still running.
waits=
# withdraws CAUSE: node 1 exits, and the others learn the cause.
withdraws() {
    waits=yes && swarm logistic
    waits='' && cause="node 1 has withdrawn until it is restarted: its data set $1"
    # shellcheck disable=SC2086 # It is a list.
    set -- $pids
    ends "$2" 60 && is "$status" 2 status && wait_for 60 said 0.err "$cause" && wait_for 60 said 2.err "$cause"
    result=$?
    kill -9 "$1" "$3" && wait "$1" "$3"
    return $result
}
all_said() { said 0.err "$@" && said 1.err "$@" && said 2.err "$@"; }

warns() { # AWK WARNING
    tables "$1" || return 1
    swarm logistic && is "$ends" 000 statuses || return 1
    all_said "warning: $2" || return 1
    cmp 0/out/model.json 1/out/model.json && cmp 0/out/model.json 2/out/model.json || return 1
    json warnings <0/out/model.json | tr -d '\\' >kept && said kept "$2" || return 1
    "$P2POPT" predict --model 0/out/model.json 0/mine.csv >/dev/null 2>err && said err "see warnings"
}
check "all sites and the model name a column with other spellings" \
    warns 'sex = j % 2 ? "F" : "M"' 'column "sex": node 1 has different levels or codes'
check "and one that a site has not measured" warns 'glucose = ""' 'column "glucose": node 1 has few or no values'

labels() { # AWK WARNING
    tables "$1" && swarm logistic && ! echo "$ends" | grep 0 && ! grep softmax ?.err &&
        all_said "warning: column \"ill\": node 1 $2" "expected the same spelling at all sites"
}
check "all sites are warned if the labels of one site give too many classes" \
    labels 'sub(/yes/, "y-es", ill)' "has a level that differs"
check "also if only that site can notice it" labels 'sub(/yes/, "ja", ill)' "has different levels"

empty() { # MISSING AWK COLUMN
    tables "$2" && missing=$1 && withdraws "lacks a column, or has invalid values in it: $3"
    result=$? missing=''
    is $result 0 result && said 1.err "column \"$3\" has no values at this site"
}
check "all sites learn of an empty column with missing=error" empty error 'glucose = ""' glucose
check "and with missing=drop" empty drop 'sex = "NA"' sex
check "and of a site without labels" empty mean 'ill = ""' ill
init_refuses() {
    "$P2POPT" init --nodes 3 --output e --shard own --data csv:label=ill,skip=patient:1/mine.csv 2>err
    is $? 2 status && said err 'column "ill" has no values'
}
check "init refuses such a file" init_refuses

robust() { # AWK WARNING
    for i in 0 1 2 3 4; do
        table $i 60 "glucose -= 5.5; if (site == 1) { $1 }"
    done
    rm -rf s ?/out
    (cd 0 && "$P2POPT" init mine.csv --label ill --nodes 5 --max-byzantine 1 --rounds 5 --tolerance 0 --output ../s) || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
    pids=
    for i in 0 1 2 3 4; do
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank $i --output out --allow-disclosure \
            --key ../s/node-$i.cert_secret) >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 60
    done
    shift
    for i in 0 1 2 3 4; do
        said $i.err "$@" && said $i/out/model.json "node 1 has" || return 1
    done
}
check "the sites of a robust swarm are compared too" robust 'glucose *= 2.54; sex = j % 2 ? "F" : "M"' \
    'column "glucose": node 1 has values of a different magnitude' 'column "sex": node 1 has different levels'

# names OPTION: this data option replaces skip=patient, so the names become categories. Each has two rows, below the
# limit of three, so every site must refuse without sending them.
names() {
    tables && columns=$1 && swarm logistic
    columns=
    is "$ends" 222 statuses && all_said 'column "patient" has fewer than 3 rows' '--limits level-rows' &&
        said 2.err '"P2-0"' && ! grep P2- 0.err 0.out 1.err 1.out && ! ls ?/out/model.json
}
check "names with two visits stay at their site" names header=yes
check "the configuration cannot allow them" names text=patient
rare_level() {
    tables 'if (j == 0) sex = "diverse"' && withdraws "has a level with too few rows: sex" &&
        ! grep diverse 0.err 2.err &&
        swarm logistic:lambda=0.01 --limits level-rows=1 && is "$ends" 000 statuses && said 0/out/model.json sex=diverse
}
check "one rare level stops its site, unless its operator allows it" rare_level

# has MODEL GLUCOSE INTERCEPT: the model has these coefficients, to the four digits of the tolerance auto.
# sites/unequal.py computes them with scikit-learn.
has() {
    echo $(json coefficients <$1 | json glucose) $2 $(json intercept <$1) $3 |
        awk '{ print; exit NF != 4 || ($1 / $2 - 1) ^ 2 > 1e-8 || ($3 / $4 - 1) ^ 2 > 1e-8 }'
}
glucose=1.876001862 intercept=10.970348508
unequal() {
    table 0 300 && table 1 200 && table 2 25 || return 1
    swarm logistic:lambda=0.01 && is "$ends" 000 statuses || return 1
    has 2/out/model.json $glucose -$intercept || return 1
    all_said 'the positive class is "yes"' || return 1
    is "$(json warnings <0/out/model.json)" "[]" warnings
}
check "by default, each row has the same weight, and there is an intercept" unequal
one_file() {
    { echo site,patient,sex,glucose,ill && for i in 0 1 2; do sed "1d; s/^/$i,/" $i/mine.csv; done; } >all.csv
    "$P2POPT" "$@" --problem logistic:lambda=0.01 --shard column:site \
        --data csv:label=ill,skip=patient,scale=standard:all.csv 2>err &&
        has one/model.json $glucose -$intercept && said err 'the positive class is "yes"' && rm -r one
}
knows_gap() { one_file run --transport sim --tolerance auto --output one >out && said out "f - f* ="; }
check "run has the same defaults, and knows the optimum" knows_gap
mkdir one
check "reference has the same defaults" one_file reference --output one/model.json
positive() {
    swarm logistic:lambda=0.01,positive=no && has 0/out/model.json -$glucose $intercept &&
        all_said 'the positive class is "no"' && is "$(json classes <0/out/model.json)" '["yes","no"]' classes
}
check "an option chooses the positive class" positive
predicts() { # POSITIVE
    "$P2POPT" reference --problem logistic:positive=$1 --data csv:label=ill,skip=patient:0/mine.csv --output m.json --force >&2 &&
        "$P2POPT" predict --model m.json --json 0/mine.csv >p.json && json predictions <p.json && json accuracy <p.json
}
numbers() {
    table 0 40 'ill = ill == "yes" ? 1 : 2' && predicts 1 >first && predicts 2 >second && cmp first second &&
        ! predicts 0 2>err && said err 'positive=0: expected the class "1" or "2"'
}
check "the predictions do not depend on it" numbers
codes() {
    table 0 40 'ill = 2' && table 1 40 'ill = 10' && table 2 40 'ill = ill == "yes" ? 10 : 2' || return 1
    columns=skip=patient,text=ill || return 1
    swarm logistic && is "$ends" 000 statuses || return 1
    all_said 'the positive class is "10"'
}
check "the larger of two codes is positive, also at sites that have only one class" codes
plan
