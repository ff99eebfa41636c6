#!/bin/sh
# p2popt plot: the data in its script are those of the results, and gnuplot draws them in each format.
command -v gnuplot >/dev/null || { echo "1..0 # SKIP no gnuplot"; exit 0; }
. "$SRCDIR/tests/lib/swarm_lib.sh"

plot() { "$P2POPT" plot --script script --force "$@"; }
series() { sed -n "/^\$series$1 <</,/^END/ { /^[-0-9]/p; }" script; }
titles() { sed -n "s/^  .* title '\(.*\)'.*/\1/p" script | xargs; }
refuses() { # TEXT ARGUMENT...
    text=$1
    shift
    "$P2POPT" plot -o never.svg "$@" 2>err
    is $? 2 status && said err "$text" && ! test -e never.svg
}
heart="--nodes 3 --transport sim --data sample:heart --shard shuffled:validation=20% --rounds 40 --tolerance 0 --report-every 4"
"$P2POPT" run $heart --method cold --compressor qinf --seed 2 --output run --json >run.json 2>run.err

during_the_run() {
    said run.err "  accuracy " "  validation loss " || return 1
    for key in accuracy validation_loss validation_accuracy; do
        is "$(json $key <run/run.jsonl | grep -c '^0\.')" 10 "lines with $key" &&
            is "$(json $key <run/run.jsonl | tail -n 1)" "$(json $key <run.json)" "last $key" || return 1
    done
}
check "the progress line and run.jsonl have accuracy and validation loss" during_the_run

of_a_run() {
    plot run --y validation-loss &&
        is "$(series 0 | cut -d ' ' -f 1,2)" "$(json validation_loss <run/run.jsonl | awk '{ printf "%d %.9g\n", 4 * NR, $1 }')" data
}
check "the curve of a run has each line of run.jsonl" of_a_run
formats() {
    for format in svg png pdf; do plot run -x bits -o a.$format 2>err && is "$(cat err)" "" warnings || return 1; done
    said a.svg '</svg>' '(kbit)' && head -c 4 a.png | grep -q PNG && head -c 4 a.pdf | grep -q %PDF
}
check "SVG, PNG and PDF" formats
in_plain_locale() { LC_ALL=C "$P2POPT" plot run -o plain.svg 2>err && is "$(cat err)" "" warnings; }
check "the locale C causes no warning" in_plain_locale
script() { plot run -o b.svg && mv b.svg first.svg && gnuplot script && cmp first.svg b.svg; }
check "the script draws the same picture" script
commands() {
    text="a_b'; system('touch broken') # \`touch broken\` @x <b>"
    plot run --title "$text" --legend "$text" -o '|touch broken #.svg' && gnuplot script && ! test -e broken &&
        said '|touch broken #.svg' "a_b'; system" '&lt;b>'
}
check "labels and names run no command" commands
apostrophes() {
    for text in "'90s cohort" "''" "a\\" "\"'\\n"; do
        plot run --title "$text" --legend "$text" -o "'a.svg" && said "'a.svg" ">$text<" && gnuplot script || return 1
    done
}
check "a text may begin with an apostrophe" apostrophes

of_a_sweep() {
    "$P2POPT_LAB" sweep --quiet --output table $heart --compressor qinf --compressor sign --seed 1 --seed 2 &&
        cmp run/run.jsonl table.runs/qinf_2_*/run.jsonl && plot table && is "$(titles)" "qinf sign" curves
}
check "sweep stores complete curves" of_a_sweep
seeds() {
    printf '{"round":%d,"gap":%d}\n' 2 8 4 4 6 1 >"$(echo table.runs/qinf_1_*)/run.jsonl"
    printf '{"round":%d,"gap":%d}\n' 2 2 3 2 >"$(echo table.runs/qinf_2_*)/run.jsonl"
    plot table && is "$(series 0 | xargs)" "2 5 2 8 3 4 2 6" "round, mean, minimum and maximum"
}
check "seeds become a mean and a band" seeds
missing() { rm -r table.runs/sign_* && plot table 2>err && said err "table:5: skipping this row" && is "$(titles)" qinf curves; }
check "a row without a curve causes a notice" missing
diverged() {
    "$P2POPT_LAB" sweep --quiet --output steps --nodes 3 --problem ridge --data sample:heart --rounds 300 --report-every 1 \
        --method dgd:step=0.1 --method dgd:step=10 && plot steps &&
        is "$(titles)" "dgd:step=0.1 dgd:step=10 (failed)" curves &&
        series 1 | awk 'NR == 1 { first = $2 } { last = $2 } END { exit !(last > 1000 * first) }'
}
check "a run that diverges keeps its curve" diverged

# looks: the colour and the dash type of each series.
looks() { sed -n "s/^set style line .*'#\(.*\)' .* dashtype \([0-9]\).*/\1-\2/p" script | xargs; }
# in_panels: the title of each panel, and the numbers of its series.
in_panels() { sed -n "s/^set title '\(.*\)'.*/\1:/p; s/^ *\$series\([0-9]*\) .*linespoints.*/\1/p" script | xargs; }
legend() { sed -n "s/^ *keyentry .* title '\(.*\)'.*/\1;/p" script | xargs; }
panels() {
    "$P2POPT_LAB" sweep --quiet --output grid --data sample:heart --rounds 20 --nodes 3 --nodes 5 --method cold --method choco \
        --compressor identity --compressor qinf --seed 1 --seed 2 || return 1
    plot grid --panels nodes 2>err && is "$(cat err)" "" warnings || return 1
    is "$(in_panels)" "nodes 3: 0 1 2 3 nodes 5: 4 5 6 7" panels || return 1
    each="0072b2-1 0072b2-2 d55e00-1 d55e00-2"
    is "$(looks)" "$each $each" "colours and dashes" || return 1
    is "$(legend)" "cold, identity; cold, qinf; choco, identity; choco, qinf;" legend || return 1
    is "$(grep -c '>choco, qinf</text>' plot.svg) $(grep -c '>Rounds<' plot.svg)" "1 2" "entries and labels" || return 1
    plot grid --panels method --legend a --legend b --legend c --legend d -o grid.png || return 1
    is "$(in_panels) $(legend)" "cold: 0 1 4 5 choco: 2 3 6 7 a; b; c; d;" "by method"
}
check "panels follow one setting, colours the next, and line styles the others" panels
check "panels need a setting that varies" refuses "varies in grid: nodes, method, compressor, seed" grid --panels rounds
check "panels need a sweep" refuses '--panels nodes: "run" has no settings' grid run --panels nodes

marks() { sed -n "s/^set label at \([^,]*\),.* # \(.*\)/\2 \1/p" script | xargs; }
of_failures() {
    "$P2POPT" run --nodes 6 --data sample:heart --method cold --search no --rounds 600 --tolerance 0 --report-every 1 --allow-missing \
        --transport sim:latency=0.02,churn=1,churn-every=10,churn-for=10 --output churn --json >churn.json 2>err || return 1
    set -- $(sed -n 's/.*_round": \([0-9]*\).*/\1/p' churn.json) # the nodes notice an event within 3 rounds
    plot run churn || return 1
    said plot.svg '>failure<' '>return<' || return 1
    marks || return 1
    marks | awk "{ exit !(NF == 4 && \$1 \$3 == \"failurereturn\" && (\$2 - $1)^2 <= 9 && (\$4 - $2)^2 <= 9) }" || return 1
    plot run || return 1
    is "$(marks)" "" "marks without a failure"
}
check "the marks of a curve are the rounds of the failure and of the return" of_failures

of_compressors() {
    "$P2POPT" compress --compare --json --dim 1000 --seconds 0 topk:k=1% identity topk:k=50% topk:k=9%+qinf:bits=4 >compared || return 1
    plot - <compared 2>err && said err '"identity": the logarithmic axis omits 1 of 1' || return 1
    is "$(titles)" "topk topk+qinf" curves || return 1
    is "$(series 0 | wc -l)" 2 points || return 1
    plot compared --log-axes none && is "$(series 1)" "64.008 0 0 0" "identity: 1000 doubles and one byte"
}
check "compressors form a curve for each family" of_compressors

sed '3s/}//' run/run.jsonl >cut.jsonl
check "a damaged line" refuses "cut.jsonl:3: expected a line of run.jsonl" cut.jsonl
check "a missing quantity" refuses '--y bound: "run" has no such values: expected gap, loss' run --y bound
check "a simulation without time" refuses "all times are 0" run --x seconds
check "runs together with compressors" refuses "no common quantity" run compared
check "an unknown format" refuses "a.jpg: expected a name that ends with" run -o a.jpg
check "too many labels" refuses "found 2 labels: expected 1" run --legend a --legend b
check "an option of pictures with --web" refuses "--output applies only to an image" --web run
plan
