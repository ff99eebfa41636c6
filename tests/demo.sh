#!/bin/sh
# p2popt demo: its story, its page, its commands and its failures.
. "$SRCDIR/tests/swarm_lib.sh"
mkdir bin && ln -s "$P2POPT" bin && PATH=$work/bin:$PATH
unset COLUMNS

p2popt demo --web --output steps >story 2>log &
started=$!
is_serving() { grep -q 'Ctrl-C' log || has_ended $started; }
serves_all_steps() {
    wait_for 900 is_serving && url=$(sed -n 's/.*web page at //p' log) && [ -n "$url" ] || { cat log; return 1; }
    python3 -c 'import sys, urllib.request as u; print(u.build_opener(u.ProxyHandler({})).open(sys.argv[1]).read())' \
        "${url}events" >events && said events '"opapc"' '"tree-lbfgs"' '"defended"' '"failure"' '"return"'
}
check "the page has the runs of the eight sites, and marks the failure and the return" serves_all_steps
kill $started
ends $started 60
check "the demo passes its own checks" is "$status" 0 status
check "it fits 80 columns" is "$(awk 'length > 80' story)" "" "long lines"
check "it says what is simulated, and what to do next" said story "is simulated" "are measured" "tools/setup install"
# row FAULT METHOD COLUMN
row() { awk -v fault="$1" -v method="$2" -v column="$3" '$1 == fault && $2 == method { print $column }' story; }
# Rounding, and with it the number of rounds, depends on the processor. Churn amplifies this difference.
readme_has_the_table() {
    sed -n '/^fault  *method/,/^attack  *byz/p' "$SRCDIR/README.md" | sed 1d >shown && is "$(wc -l <shown)" 9 rows || return 1
    while read -r fault method _ rounds sent _; do
        [ -n "$(row "$fault" "$method" 4)" ] || echo "no row for $fault $method"
        [ "$fault" != none ] || echo "$method $rounds $(row none "$method" 4) $sent $(row none "$method" 5)"
    done <shown | awk 'NF != 5 || $1 == "no" || ($2 / $3 - 1) ^ 2 > 0.2 ^ 2 || ($4 / $5 - 1) ^ 2 > 0.2 ^ 2 { print; exit 1 }'
}
check "the README has its rows, and without faults its rounds and bytes within 20 %" readme_has_the_table
check "the sites test their losses" said story "test their losses"

# command_of STEP: the command that the demo has printed.
command_of() { awk -v step="$1" '/^   \$ / { more = ++seen == step; sub(/\$/, "") } more { print; more = /\\$/ }' story; }
# repeats STEP FAULT METHOD
repeats() { sh -c "$(command_of "$1") --json --quiet" >again && is "$(json rounds <again)" "$(row "$2" "$3" 4)" rounds; }
check "a printed command repeats its row of the table" repeats 1 none acold
check "so does a command with churn" repeats 5 churn acold
# chooses STEP METHOD
chooses() { sh -c "$(command_of "$1" | sed 's/--rounds [0-9]*/--rounds 1/') --transport sim" >chosen 2>&1; said chosen "$2"; }
check "the table names the default method" chooses 1 acold
check "it names the method of --max-byzantine" chooses 9 byz-ef21

fails_without_data() {
    mkdir -p broken/data && : >broken/data/grants.svm.gz
    P2POPT_DATADIR=$work/broken:$P2POPT_DATADIR p2popt demo --web >story 2>error
    is $? 1 status && said error "step 1 has failed" && ! grep "checked" story && is "$(ls tmp)" "" "temporary files"
}
check "a step that fails ends the demo" fails_without_data
plan
