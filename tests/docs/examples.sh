#!/bin/sh
# Runs the programs in examples/, and compares their output with the solutions of the problems that they state.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# The columns of the four rows sum to 12, 12 and 20.
embed() { "$BUILDDIR/embed" >embed.out && said embed.out "3.000000 3.000000 5.000000" converged; }
check "embed.c finds the mean of its rows" embed

classify() {
    "$BUILDDIR/classify" >classify.out || return 1
    said classify.out "converged: f - f* is at most" "13 features, 2 classes" || return 1
    said classify.out "accuracy 0.833" || return 1
    "$P2POPT" predict --model model.json sample:heart >table 2>summary || return 1
    said summary "accuracy 0.833"
}
check "classify.c reaches the optimum, and the tool reads its model" classify

# The payoff matrix times (3, 1, 2) / 6 is zero, so no move gains against this strategy.
game() { "$BUILDDIR/game" >game.out && said game.out "rock 0.5000, paper 0.1667, scissors 0.3333" "duality gap"; }
check "game.c finds how often to play what" game

# Plant 0 is at its limit of 4. The others supply the remaining 6 units at equal marginal costs: 2 * 4 = 4 * 2 = 8.
constraint() {
    "$BUILDDIR/constraint" >constraint.out && said constraint.out "outputs 4.000 4.000 2.000, price 8.000; converged"
}
check "constraint.c meets the demand at the least cost" constraint

# Gauss-Newton in SciPy, on the pooled measurements, gives an error of 0.26678.
posegraph() { "$BUILDDIR/posegraph" >posegraph.out && said posegraph.out "3.162 m from odometry, 0.267 m after"; }
check "posegraph.c finds the least-squares trajectory" posegraph

# Field 8 is node 0's largest error on the wave that it has learnt. The limit is empirical.
network() {
    "$BUILDDIR/network" >network.out && awk '/at most/ { good = $8 < 0.02 } END { exit !good }' network.out
}
check "network.c trains a network that knows what others have measured" network

# The custom rule gives the mean of the seven sound stations. Two faulty ones raise the plain mean by 2 * 30 / 9.
rule() {
    "$BUILDDIR/rule" >rule.out || return 1
    said rule.out "my-near:width=2: 20.1429 12.0857" || return 1
    awk '$1 == "mean:" { exit !($2 > 26 && $3 > 18) }' rule.out
}
check "rule.c keeps to what honest stations measure" rule

# The four sensors measure 0 to 3 at first, and later 10 to 13.
sensors() {
    "$BUILDDIR/sensors" >sensors.out || return 1
    [ "$(grep -c 'average is 1.500' sensors.out)" = 4 ] || return 1
    [ "$(grep -c 'average is 11.500' sensors.out)" = 4 ]
}
check "sensors.c follows the average of all measurements in one thread" sensors

fit_line() { "$BUILDDIR/line" >line.out && [ "$(grep -c ': 1.0000 + 2.0000 t$' line.out)" = 4 ]; }
check "line.c fits one line in four processes" fit_line

dispatch() {
    "$BUILDDIR/dispatch" >dispatch.out &
    pid=$!
    wait $pid || return 1
    said dispatch.out "midnight 28.96 EUR/MWh, one o'clock 50.91" || return 1
    ! ls /tmp/dispatch-$pid-* 2>/dev/null
}
# Asset 0 is at its cap. For each of the others, mean return - risk * weight has the same value, 0.01.
portfolio() { "$BUILDDIR/portfolio" >portfolio.out && said portfolio.out "0.3500 0.2500 0.3000 0.1000"; }
# These programs are built only if there is a C++ compiler.
if test -x "$BUILDDIR/dispatch"; then
    check "dispatch.cc finds the prices of a day" dispatch
    check "portfolio.cc keeps its caps" portfolio
    check "an exception of a callback leaves no lock and no flushed denormals" "$BUILDDIR/throwing"
fi
# Entry i of the optimum is i mod 7.
federated() { "$BUILDDIR/federated" >federated.out && said federated.out "1.0000 2.0000 3.0000"; }
check "federated.c uses a compressor and an aggregator without nodes" federated

# local_swarm FOLDER OPTION...: configure a swarm on Unix sockets, so that it needs no free ports.
local_swarm() {
    "$P2POPT" init --output "$@" >/dev/null && sed -i "s|tcp://[^\"]*:|ipc://$1/|" "$1/swarm.yaml"
}
embed_nodes() {
    local_swarm rows --nodes 4 || return
    for i in 0 1 2 3; do
        "$BUILDDIR/embed" rows/swarm.yaml rows/node-$i.cert_secret >>rows.out &
    done
    wait
    is "$(grep -cx '3.000000 3.000000 5.000000' rows.out)" 4 means
}
check "embed.c also runs as the nodes of a real swarm" embed_nodes

# All nodes print the same line, in which the number of rounds has at most three digits.
early_stop() {
    local_swarm patient --nodes 4 || return
    for i in 0 1 2 3; do
        { "$BUILDDIR/early-stop" patient/swarm.yaml patient/node-$i.cert_secret && echo success; } >>early.out &
    done
    wait
    is "$(grep -cx success early.out)" 4 successes && is "$(grep -E '^[0-9]{1,3} rounds' early.out | sort -u | wc -l)" 1 models
}
check "early-stop.c ends four nodes long before their 2000 rounds, with one model" early_stop

# The minima 0, 0, 0 and 10 have the curvatures 1, 1, 1 and 9, so the optimum is 90 / 12 = 7.5.
adam() {
    local_swarm parabolas --nodes 4 || return
    for i in 0 1 2 3; do
        "$BUILDDIR/adam" parabolas/swarm.yaml parabolas/node-$i.cert_secret >>adam.out &
    done
    wait
    is "$(grep -c '^x = 7\.[45].*, unchecked: the accuracy was not checked$' adam.out)" 4 results && is "$(sort -u adam.out | wc -l)" 1 models
}
check "adam.c finds the optimum on non-IID data with a custom optimiser" adam

five_statements() { [ "$(diff "$SRCDIR/examples/factorise-alone.c" "$SRCDIR/examples/factorise.c" | grep -c '^[<>].*[;>]$')" -le 5 ]; }
check "a training loop joins a swarm with five more statements" five_statements

# A shop that trains alone has an error above 0.3, whereas each shop of the swarm gets below 0.01.
factorise() {
    "$BUILDDIR/factorise-alone" 0 | awk '{ bad = $4 > 0.3 } END { exit !bad }' &&
        local_swarm shops --nodes 4 --dtype f32 --method cold:step=1 || return
    for i in 0 1 2 3; do
        "$BUILDDIR/factorise" $i shops/swarm.yaml shops/node-$i.cert_secret >>shops.out &
    done
    wait
    is "$(grep -c 'error 0.00' shops.out)" 4 "small errors"
}
check "factorise.c predicts the items of other shops" factorise

thermometer() { # RANK TEMPERATURE
    echo "$2" >temperature-$1
    : >average-$1
    "$BUILDDIR/thermometer" sensors/swarm.yaml $1 sensors/node-$1.cert_secret temperature-$1 >average-$1 &
}
# shows RANK AVERAGE: wait until the node's output has settled, with this value in its last five lines.
shows() { wait_for 60 has_settled "$@"; }
has_settled() { [ "$(tail -n 5 average-$1 | grep -cx "$2")" = 5 ]; }
averages_follow_the_sensors() {
    shows 0 21.00 || return 1 # (18 + 20 + 25) / 3

    echo 21 >temperature-0 || return 1
    shows 1 22.00 || return 1 # (21 + 20 + 25) / 3

    kill $third && wait $third || return 1
    shows 0 20.50 || return 1 # (21 + 20) / 2

    thermometer 2 28
    third=$!
    shows 2 23.00 || return 1 # (21 + 20 + 28) / 3
    head -n 1 average-2 | awk '{ exit !($1 >= 20.5) }' || return 1 # it did not start from 0

    rm temperature-0
    shows 0 24.00 || return 1 # (20 + 28) / 2
    echo 30 >temperature-0
    shows 0 26.00 # (30 + 20 + 28) / 3
}
thermometers() {
    local_swarm sensors --nodes 3 --rounds unlimited || return
    thermometer 0 18
    first=$!
    thermometer 1 20
    second=$!
    thermometer 2 25
    third=$!
    averages_follow_the_sensors
    followed=$?
    kill $first $second $third
    wait
    return $followed
}
check "thermometer.c follows changes, leaves, rejoins near the average, and copes with a missing reading" thermometers

listens() { # RANK TEXT: the last line of its output
    [ "$(tail -n 1 heard-$1)" = "$2" ]
}
# The descriptors 5 and 6 are the inputs of nodes 0 and 1.
averages_follow_the_input() {
    echo 4 >&5 && echo 7 >&6 || return 1
    wait_for 60 listens 0 5.500 || return 1 # (4 + 7) / 2
    echo 1 >&5 || return 1
    wait_for 60 listens 1 4.000 # (1 + 7) / 2
}
listeners() {
    local_swarm listeners --nodes 2 --rounds unlimited && mkfifo input-0 input-1 || return
    for rank in 0 1; do
        "$BUILDDIR/listen" listeners/swarm.yaml listeners/node-$rank.cert_secret <input-$rank >heard-$rank &
        started="$started $!"
    done
    last=$!
    averages_follow_the_input 5>input-0 6>input-1 || return 1
    expect_exit 0 "$last" # its input is now closed
}
check "listen.c follows its input in its own poll loop, and leaves at the end of the input" listeners

by_hand() {
    # The ports lie below those that the kernel gives to outgoing connections.
    PORT=$((20000 + $$ % 2000 * 4)) "$SRCDIR/examples/by-hand.sh" >hand.out &&
        said hand.out "finished after 300 rounds" node-3.npy
}
check "by-hand.sh" by_hand

own_method() {
    "$SRCDIR/examples/own-method.sh" >own.out 2>own.err || return 1
    said own.out "finished after 400 rounds" node-0.npy || return 1
    said own.err "compose:estimator=shift,rate=1,part=3"
}
check "own-method.sh runs a method that has no name" own_method

fashion() {
    ROUNDS=20 HIDDEN=4 DATA=sample:digits "$SRCDIR/examples/fashion.sh" >fashion.out || return 1
    is "$(grep -c 'validation accuracy' fashion.out)" 2 accuracies || return 1
    said fashion.svg fashion-plain fashion-compressed || return 1
    is "$(grep -c '^</svg>' fashion.svg)" 1 end
}
if command -v gnuplot >/dev/null; then
    check "fashion.sh draws the curves of two runs" fashion
else
    skip "fashion.sh draws the curves of two runs" "needs gnuplot"
fi
plan
