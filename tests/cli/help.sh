#!/bin/sh
# The help of every command: its form, its colour and its defaults. The examples at its beginning are run.
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-help-XXXXXX") || exit 99
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 99
mkdir bin && ln -s "$P2POPT" "$P2POPT_LAB" bin
export PATH="$work/bin:$PATH" TERM=xterm
unset COLUMNS NO_COLOR

n=0
check() { # TITLE COMMAND...
    n=$((n + 1))
    title=$1
    shift
    (set -ex; "$@") >"$work/out" 2>&1 </dev/null # not in a condition, which would turn off -e
    if [ $? = 0 ]; then
        echo "ok $n - $title"
    else
        echo "not ok $n - $title"
        tail -n 20 "$work/out" | sed 's/^/# /'
    fi
}
in_terminal() { python3 "$SRCDIR/tests/lib/in_terminal.py" "$@"; }

has_form() { # PROGRAM [COMMAND]
    "$@" --help >help
    "$@" -h | cmp - help
    "$1" help ${2:-} | cmp - help
    [ "$*" = p2popt ] && examples=3 || examples=2
    [ "$(sed '/^Usage:/q' help | grep -c '^    \$ p2popt')" = $examples ]
    [ -z "$(awk 'length > 80' help)" ]
    [ -z "$("$@" --help-all | awk 'length > 80')" ]
    [ -z "$(COLUMNS=60 "$@" --help-all | awk 'length > 60')" ]
    [ $# = 2 ] || return 0
    [ -z "$(sed -n '/^Usage:/,$p' help | grep '^[A-Z][A-Za-z ]*:$' | grep -vx -e 'Common options:' -e Help:)" ]
    grep -e --help-all help
    [ -z "$("$@" --help-all | grep -vFxf - help)" ]
}

# The files and the nodes that the examples of a command assume.
start_node() { # CONTROL
    p2popt init --nodes 1 --port-base $((28740 + $(ls | wc -l))) --data sample:heart --method cold \
        --rounds 4000000000 --tolerance 0 --output "$1.swarm"
    p2popt node --swarm "$1.swarm/swarm.yaml" --rank 0 --key "$1.swarm/node-0.cert_secret" --control "$1" &
    nodes="$nodes $!"
    until p2popt status "$1" | grep running; do kill -0 $! && sleep 0.1; done
}
prepare() {
    case $1 in
    run) cp "$SRCDIR/examples/plants/ulm/machines.csv" . ;;
    init) cp "$SRCDIR/examples/plants/ulm/machines.csv" mine.csv ;;
    admit | status | stop) for name in node node-0 node-1; do start_node $name.control; done ;;
    node) p2popt init --nodes 1 --port-base 28738 --data sample:heart --rounds 20 --tolerance 0 --output . ;;
    probe)
        p2popt init --nodes 2 --port-base 28738 --output .
        p2popt probe --swarm swarm.yaml --key node-1.cert_secret &
        nodes=$!
        ;;
    plot) for run in first second; do p2popt run -n 2 -d sample:heart --transport sim -r 20 --tolerance 0 -o $run; done ;;
    predict) p2popt reference --problem logistic --data sample:heart --output model.json ;;
    plan) seq -f 'layer%g 1000 0.0002' 4 >layers.txt ;;
    gof)
        awk 'BEGIN { for (i = 0; i < 8; i++) print 1 / 8 }' >even.tsv
        awk 'BEGIN { for (i = 0; i < 4000; i++) print i, int(i / 8) % 8 }' >users.txt
        ;;
    esac
}
examples_of() { "$@" --help | sed -n '/^Usage:/q; s/^    \$ //p; s/^          //p'; }
run_examples() { # PROGRAM [COMMAND]
    nodes=
    trap 'kill $nodes 2>/dev/null || :; wait' EXIT
    mkdir "$*" && cd "$*"
    prepare "${2:-}"
    examples_of "$@" >examples
    sh -ex examples
}

for program in p2popt p2popt-lab; do
    for command in '' $($program --help | sed -n 's/^  \([a-z][a-z]*\)  .*/\1/p'); do
        check "$program $command: the help has its form" has_form $program $command
        case ${command:-$program} in
        demo | invite | join) ;; # demo.sh and swarm/tickets.sh run these examples
        p2popt) ;;               # begins_with_gossip runs these
        *) check "$program $command: the examples run" run_examples $program $command ;;
        esac
    done
done

begins_with_gossip() {
    [ "$(examples_of p2popt | sed -n 's/^p2popt \([a-z]*\).*/\1/p' | xargs)" = 'demo init node' ]
    p2popt --help | sed '1,/^Usage:/d' >commands
    [ "$(sed -n '2,6s/^ *\([A-Za-z]*\).*/\1/p' commands | xargs)" = 'Start demo init node' ]
    [ "$(grep -c '^[A-Z].*:$' commands)" = 5 ]
    examples_of p2popt | sed -n '2s/$/ --port-base 28736/p' | sh -ex
    examples_of p2popt | sed '1,2d; s/node-0/node-1/' >second
    timeout 300 sh -ex second &
    examples_of p2popt | sed 1,2d | timeout 300 sh -ex
    wait $!
}
check "p2popt --help begins with demo, init and node, whose examples run, and groups its commands" begins_with_gossip

common_options() { p2popt "$1" --help | sed -n '/^Common options:/,/^$/s/^  ... --\([a-z-]*\).*/\1/p' | xargs; }
begin_with_ten() {
    [ "$(common_options init)" = 'label data problem nodes output host method compressor topology rounds' ]
    [ "$(common_options run)" = 'label data problem nodes output web method compressor topology rounds' ]
    [ "$(common_options node)" = 'swarm key output web dry-run allow-disclosure listen control checkpoint resume' ]
}
check "init, run and node begin with ten common options" begin_with_ten

hides_internal_options() { p2popt node --help-all >node.help && ! grep -e '-fd' -e kill-after -e --restarted -e report-health node.help; }
check "node --help-all shows no internal option" hides_internal_options

help_of() { COLUMNS=300 p2popt "$1" --help-all 2>/dev/null || COLUMNS=300 p2popt-lab "$1" --help-all; }
has_default() { help_of "$1" | tr -s ' \n' ' ' | grep -o -e "--$2 [A-Zy][^]]*]" | tail -n 1 | grep -F "[$3]"; }
has_true_defaults() {
    has_default init connect-timeout '14 d'
    has_default run connect-timeout '60 s; --method auto raises it for slow links'
    for command in run init; do
        has_default $command round-timeout '10 s; --method auto raises it for slow links'
        has_default $command max-round-timeout '60 s; --method auto raises it for slow links'
        has_default $command batch '0; --method auto chooses 16 for neural networks'
    done
    p2popt init --nodes 2 --problem mlp:hidden=2 --data sample:heart --output chosen 2>&1 | grep -e '--batch 16'
    has_default tune batch 0
    has_default tune rounds '50000; for the default gap, as in run'
    has_default sweep method cold
    has_default run compressor auto
    has_default run search yes
}
check "the help has the defaults of its own command" has_true_defaults

help_wins() { p2popt run --nodes many --no-such-option -h | grep '^Usage: p2popt run'; }
check "the help wins over wrong options" help_wins

has_colour() { in_terminal 80 env "$@" p2popt run --help | grep -c "$(printf '\033')" || :; }
follows_the_terminal() {
    [ "$(has_colour)" -gt 0 ]
    [ "$(has_colour NO_COLOR=1)" = 0 ]
    [ "$(has_colour TERM=dumb)" = 0 ]
    [ "$(p2popt run --help | grep -c "$(printf '\033')")" = 0 ]
    [ "$(in_terminal 64 env NO_COLOR=1 p2popt run --help | wc -L)" -le 64 ]
    [ "$(in_terminal 120 env NO_COLOR=1 p2popt run --help | wc -L)" -gt 100 ]
}
check "colour and width follow the terminal" follows_the_terminal

# Notices are single lines, so only standard output counts.
fits() {
    in_terminal 80 sh -c 'NO_COLOR=1 "$@" 2>/dev/null' sh "$@" | tr -d '\r' >report
    [ -s report ] && [ "$(wc -L <report)" -le 80 ]
}
reports_fit() {
    fits p2popt list
    fits p2popt list --long methods compressors settings
    fits p2popt compress --compressor qinf:bits=2 --dim 1000 --seconds 0
    fits p2popt compress --dim 1000 --seconds 0 --compare topk:k=10% qinf:bits=2 sign
    fits p2popt topology describe --nodes 8 one-peer
    fits p2popt-lab plan --model "$SRCDIR/share/claims/inputs/vgg16.model" --bandwidth 100mbit
    fits p2popt-lab claim
    in_terminal 80 p2popt-lab sweep --nodes 4 --data sample:heart --seed 1 --seed 2 --rounds 5 --output rows.tsv >rows
    grep -e '--seed 2' rows && grep 'accuracy [0-9.]* %' rows || return 1
    [ "$(grep -c '[0-9]\{6\}' rows)" = 0 ]
    in_terminal 80 p2popt run --transport sim --nodes 40 --method cold --problem quadratic:dim=2 --rounds 50 \
        --tolerance 1e-10 --quiet | tr -d '\r' | grep '^slow:' >advice
    [ "$(wc -L <advice)" -le 80 ]
}
check "lists, reports and advice fit a terminal of 80 columns" reports_fit

shows_automatic_time() { p2popt init --help-all | tr -d '\n' | grep -e '--return-timeout TIME[^[]*\[auto\]'; }
check "the default of an automatic time is shown as auto" shows_automatic_time
describes_shard() { p2popt reference --help-all | grep -e '--shard RULE  *how to partition the rows'; }
check "the help of --shard describes the partitioning" describes_shard
echo "1..$n"
