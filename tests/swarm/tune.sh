#!/bin/sh
# p2popt tune, which compares settings in simulated trials: its choices, their agreement with real runs, and its
# errors. In a simulated network, "bandwidth" limits each link, and "line" all links of a node together.
. "$SRCDIR/tests/lib/swarm_lib.sh"

problem="--nodes 4 --topology ring --problem ridge:lambda=1e-1 --data sample:heart --seed 3"

# The time limit is never reached, and no CPU time is measured. The results thus do not depend on the machine.
tune() { "$P2POPT" tune --seconds 600 --transport sim:latency=0.03,line=1e5 "$@" 2>tune.err; }
# both NAME OPTION...: tune twice, with JSON output in NAME.json and text in NAME.out.
both() {
    name=$1
    shift
    tune "$@" --json >"$name.json" && tune "$@" >"$name.out"
}

decided() { both best $problem --goal gap=1e-6 && said best.out reached costlier "best of" "p2popt run --nodes 4 --topology ring"; }
check "some candidates reach the gap, and others end when they cannot win" decided
again() { tune $problem --goal gap=1e-6 --json | cmp - best.json; }
check "the same trials with the same ends" again

# best_of NAME KEY: print this number of the best trial in NAME.json.
best_of() { sed -n 's/.*"best":{[^}]*"'"$2"'":\([0-9.e+-]*\).*/\1/p' "$1.json"; }
# as_promised NAME: on real processes, the command printed in NAME.out takes the rounds and bits of the best trial.
as_promised() {
    eval "\"$P2POPT\" $(sed -n 's/^  p2popt //p' "$1.out") --json" >real.json 2>real.err || { cat real.err; return 1; }
    is "$(json rounds <real.json)" "$(best_of "$1" rounds)" rounds &&
        is "$(json bits_per_node <real.json)" "$(best_of "$1" bits_per_node)" bits
}
as_printed() { as_promised best && awk -v gap="$(json gap <real.json)" 'BEGIN { exit !(gap <= 1e-6) }'; }
check "the printed command reaches the gap on processes, with the bits that were promised" as_printed
check "the rounds for a gap do not limit a run with a tolerance" "$P2POPT" run --tuned best.json --tolerance 1e-12 --transport sim
older_file() {
    sed 's/,"tolerance":"0"//' best.json >older.json && ! cmp -s best.json older.json &&
        "$P2POPT" run --tuned older.json --tolerance 1e-12 --transport sim &&
        "$P2POPT" init --tuned older.json --tolerance 1e-12 --output older && ! grep '^rounds: "*[0-9]' older/swarm.yaml
}
check "nor do those in a file of 0.6.0, which has no tolerance" older_file

below() { awk -v a="$1" -v b="$2" 'BEGIN { if (a != "" && a + 0 < b + 0) exit 0; print a " is not below " b; exit 1 }'; }
tolerance() {
    both proven $problem --tolerance 1e-8 --trials 6 && as_promised proven &&
        "$P2POPT" run --tuned proven.json --transport sim:latency=0.03,line=1e5 --json >repeated.json 2>repeated.err &&
        is "$(json end <repeated.json)" tolerance end &&
        is "$(printf %.9f "$(json virtual_rounds_seconds <repeated.json)")" "$(printf %.9f "$(best_of proven seconds)")" seconds
}
check "--tuned ends at the tolerance after the promised seconds" tolerance
# Within 1 %, because a run sends about 60 bytes more per neighbour, however many rounds it has.
near() { awk -v a="$1" -v b="$2" 'BEGIN { print a, b; exit !(a > 0.99 * b && a < 1.01 * b) }'; }
by_default() {
    both usual $problem --trials 1 && said usual.out "rounds to convergence" && ! grep -e --tolerance usual.out || return 1
    for settings in "$problem" "--tuned usual.json"; do
        "$P2POPT" run $settings --transport sim:latency=0.03,line=1e5 --json >plain.json 2>plain.err &&
            is "$(json rounds <plain.json)" "$(best_of usual rounds)" rounds &&
            near "$(json bytes_per_node <plain.json)" "$(best_of usual bytes_per_node)" || return 1
    done
}
check "without a goal, a trial has the rounds and the traffic of a plain run" by_default
# unchecked OPTION...: the tuned run is as accurate as the plain one, within the margin of 2 %.
unchecked() {
    tune $problem "$@" --trials 12 --json >floor.json && said tune.err "the goal is --goal gap" &&
        "$P2POPT" run $problem "$@" --tolerance 0 --transport sim:latency=0.03,line=1e5 --json >plain.json 2>plain.err &&
        "$P2POPT" run --tuned floor.json --transport sim --json >tuned.json 2>tuned.err &&
        below "$(json gap <tuned.json)" "$(json gap <plain.json | awk '{ print 1.021 * $1 }')"
}
for setting in "--batch 16" "--method dgd" "--topology complete --max-byzantine 1"; do
    check "with $setting, the default goal is the gap of a plain run" unchecked $setting
done

# best NETWORK OPTION...
best() { network=$1 && shift && tune --quiet --transport "sim:$network" "$@"; }
# High latency favours few rounds, and thus a complete graph without compression. Low bandwidth rules that out.
links() {
    set -- --nodes 8 --problem consensus:dim=200 --goal gap=1e-3
    best latency=0.1,line=1e9 "$@" >far.out && said far.out "--topology complete" "--compressor identity" &&
        best latency=0.001,line=1e4 "$@" >thin.out && ! grep -e "complete.*identity" thin.out
}
check "the answer depends on the links" links
# first NETWORK OPTION...: print the simulated seconds of a single trial of gd.
first() {
    network=$1 && shift
    tune --trials 1 --goal gap=1e-6 --json --nodes 5 --problem quadratic:dim=500 --method gd --transport "sim:$network" "$@" >first.json &&
        best_of first seconds
}
# Each of four connections gets 1e4 / 4 = 2500, so the time lies between those for links of 3000 and 2200.
shared() { below "$(first bandwidth=3000)" "$(first line=1e4)" && below "$(first line=1e4)" "$(first bandwidth=2200)"; }
check "four connections share the line of a node" shared
headers() { set -- --nodes 2 --problem quadratic:dim=2 && below "$(first latency=0.01 "$@")" "$(first line=1e4 "$@")"; }
check "short messages fill a line with their headers" headers
# The slow node takes 10 * 0.01 s per gradient, which delays the rounds more than 0.09 s at every node.
slow() { below "$(first compute=0.09)" "$(first compute=0.01,slow=10)" && below 0 "$(first cpu=1)"; }
check "a slow node and the CPU time count" slow
# If only latency costs time, compression can save bits but no seconds.
bits() {
    set -- $problem --method cold --compressor identity --compressor topk:k=3
    best latency=1 "$@" >seconds.out && said seconds.out identity &&
        best latency=1 "$@" --minimise bits >bits.out && said bits.out topk:k=3
}
check "seconds and bits have different winners" bits
faults() {
    best latency=0.03,churn=3,churn-every=0.3,churn-for=0.3 $problem --goal gap=1e-6 --method cold --trials 1 --rounds 1000000000 >faults.out
}
check "a trial ends at its goal after nodes have rejoined" faults
check "an inexact method gets a smaller step size" tune --nodes 4 --problem quadratic --topology directed-ring \
    --method sgp --goal gap=1e-2 --rounds 1000
# At this rate, even one TCP segment takes longer than the default round-timeout of 10 s. tune repeats a
# trial that fails in this way with a fixed timeout of 600 s, which the printed command must then include.
patient() {
    for graph in complete star; do
        best latency=0.1,line=150 --nodes 3 --problem quadratic:dim=2000 --topology $graph --method gd --trials 2 \
            --goal gap=1e-6 >long.out && said long.out "--round-timeout 600" || return 1
    done
}
check "a line that is too slow for one segment gets a longer timeout" patient
attack() {
    tune --nodes 5 --problem ridge:lambda=0.1 --data sample:heart --attack sign-flip@3 --goal gap=1e-2 --trials 3 >attack.out &&
        said attack.out "--aggregator 'arc|trimmed-mean'" "--attack sign-flip@3"
}
check "an attack gets a robust aggregator" attack

named() {
    tune $problem --method lead --method nids --method gd --compressor identity >named.out &&
        said named.out lead nids "refused   gd" && ! grep -v refused named.out | grep -q cold
}
check "only named methods and compressors are tried" named
none() {
    tune $problem --method lead --compressor identity --rounds 10 --goal gap=1e-12 >none.out
    is $? 1 status && said none.out "none of 2 trials reached f - f* <= 1e-12"
}
check "no trial reaches the gap: status 1" none

network="--nodes 2 --topology star --problem mlp:hidden=3 --data sample:heart --compressor identity"
improved() {
    set -- $network --method adam:step=0.001 --batch 16 --json
    tune "$@" --trials 1 >start.json && said tune.err "the goal is --goal loss" "incomplete" && tune "$@" >end.json &&
        below "$(best_of end rounds)" $(($(best_of start rounds) / 10))
}
check "a network without a goal gets one, and a better step size" improved
check "a problem without L gets a step size" tune $network --problem mlp:hidden=3,loss=squares --method heavy-ball
loss() { both loss $network --goal loss=0.5 --method adam && as_promised loss && below "$(json objective <real.json)" 0.5; }
check "the printed command reaches a loss" loss
accuracy() {
    both right $network --goal accuracy=0.85 --method adam && as_promised right && below 0.85 "$(json accuracy <real.json)"
}
check "the printed command reaches an accuracy" accuracy
game() { tune --nodes 4 --problem quadratic-game:dim=6 --goal gap=1e-6 --trials 5 >game.out && said game.out "|z - z*|"; }
check "a game by the distance to its solution" game

# refuses TEXT OPTION...
refuses() {
    text=$1
    shift
    tune $problem "$@"
    is $? 2 status && said tune.err "$text"
}
check "all trials are refused" refuses nids --method nids --compressor topk
check "a gap without an optimum" refuses "is not known" --optimum none --goal gap=1e-3
check "a gap below 0" refuses "--goal gap" --goal gap=-1
check "two goals" refuses "more than one goal" --goal gap=1 --goal loss=1
check "an accuracy without classes" refuses "has no classes" --goal accuracy=0.5
check "two networks" refuses "expected only one of them" --links 1mbit,1ms
check "a network without time" refuses "simulates no delay" --transport sim
check "a real transport" refuses "expected sim" --transport tcp
plan
