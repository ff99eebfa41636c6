#!/bin/sh
# p2popt demo: its stories, its web page, its commands and its failures.
. "$SRCDIR/tests/lib/swarm_lib.sh"
mkdir bin && ln -s "$P2POPT" bin && PATH=$work/bin:$PATH
unset COLUMNS

p2popt demo --web --output steps >story 2>log &
started=$!
is_serving() { grep -q 'Ctrl-C' log || has_ended $started; }
serves_all_steps() {
    wait_for 900 is_serving && url=$(sed -n 's/.*web page at //p' log) && [ -n "$url" ] || { cat log; return 1; }
    python3 -c 'import sys, urllib.request as u; print(u.build_opener(u.ProxyHandler({})).open(sys.argv[1]).read())' \
        "${url%%\?*}events?${url#*\?}" >events && said events '"uncompressed"' '"default"' '"defended"' '"failure"' '"return"'
}
check "the page shows the runs, and marks the failure and the return" serves_all_steps
kill $started
ends $started 60
check "the demo passes its own checks" is "$status" 0 status
check "it fits 80 columns" is "$(awk 'length > 80' story)" "" "long lines"
check "it says what is simulated, and what to do next" said story "is simulated" "are measured" "tools/setup install"
check "it tells three stories" is "$(grep -o '^[0-9]\. [A-Za-z ]*' story | xargs)" "1. Compression 2. Faults 3. An attack" titles
# row RUN COLUMN
row() { awk -v run="$1" -v column="$2" '$1 == run && $2 ~ /^[0-9]/ { print $column }' story; }
# readme_agrees RUN NAME: the README's row for NAME has the rounds and bytes of this run.
# Rounding, and with it the number of rounds, depends on the processor, so they may differ by 20 %.
readme_agrees() {
    grep -F "| \`$2\` |" "$SRCDIR/README.md" | grep -F "| \`--" | head -n 1 |
        awk -F'|' -v rounds="$(row "$1" 3)" -v sent="$(row "$1" 4)" -v unit="$(row "$1" 5)" '
            function near(a, b) { return (a / b - 1) ^ 2 <= 0.2 ^ 2 }
            { print; agrees = near($(NF - 3), rounds) && near($(NF - 2), unit == "MB" ? sent : sent / 1000) }
            END { exit !agrees }'
}
check "the README agrees with the uncompressed run" readme_agrees uncompressed identity
check "the README agrees with the compressed run" readme_agrees compressed qinf:bits=4
check "the README agrees with the default run" readme_agrees default gossip-lbfgs
check "the nodes compare their losses after the attack" said story "constant"

# command_of STEP: the command that the demo printed.
command_of() { awk -v step="$1" '/^   \$ / { more = ++seen == step; sub(/\$/, "") } more { print; more = /\\$/ }' story; }
words_of() { command_of "$1" | tr -d '\\' | xargs; }
check "the first two runs differ only in the compressor" is "$(words_of 1 | sed 's/identity/qinf:bits=4/')" "$(words_of 2)" command
check "the last two differ only in the defence" is "$(words_of 5) --max-byzantine 1" "$(words_of 6)" command
# repeats STEP RUN
repeats() { sh -c "$(command_of "$1") --json --quiet" >again && is "$(json rounds <again)" "$(row "$2" 3)" rounds; }
check "a printed command reproduces its row of the table" repeats 2 compressed
# chooses STEP METHOD
chooses() { sh -c "$(command_of "$1" | sed 's/--rounds [0-9]*/--rounds 1/') --transport sim" >chosen 2>&1; said chosen "$2"; }
check "the text names the default method" chooses 5 acold
check "it names the method of --max-byzantine" chooses 6 byz-ef21

fails_without_data() {
    mkdir -p broken/data && : >broken/data/grants.svm.gz
    P2POPT_DATADIR=$work/broken:$P2POPT_DATADIR p2popt demo --web >story 2>error
    is $? 1 status && said error '"uncompressed" failed' && ! grep "expected results" story && is "$(ls tmp)" "" "temporary files"
}
check "a step that fails ends the demo" fails_without_data
plan
