#!/bin/sh
# Minibatches with default settings give a good model, and the same one at all nodes. See p2popt-sgd(7). "gap" is f -
# f*. The limits on it and on the accuracy are empirical.
. "$SRCDIR/tests/lib/swarm_lib.sh"

run() { "$P2POPT" run -q --json --transport sim --report-every 0 --nodes 4 "$@" >run.json 2>run.log; }
result() { json "$1" <run.json; }
holds() { awk "BEGIN { exit !($1) }" || { echo "expected $1"; return 1; }; }
heart="--topology ring --data sample:heart --problem logistic:lambda=0.01 --batch 8"

sorted_network_learns() {
    run --data sample:fashion10k --problem mlp:hidden=16 --shard by-label:validation=20% --rounds 100 --tolerance 0 &&
        holds "$(result validation_accuracy) > 0.7"
}
check "a network learns from sorted shards" sorted_network_learns

more_rounds_help() {
    run $heart --rounds 200 "$@" && short=$(result gap) && run $heart --rounds 4000 "$@" &&
        holds "$(result gap) < $short / 2 && $(result gap) < 0.001"
}
for method in auto cold dyna-cold; do
    check "more rounds give a better model with $method" more_rounds_help --method $method
done

# The step size must decay over the 100 rounds. With `stays`, no such schedule may be added.
falls() { run $heart --rounds 100 "$@" && said run.json schedule=poly,total=100; }
stays() { run $heart --rounds 50 "$@" && ! grep schedule=poly run.json; }
check "the step size of byz-ef21 falls" falls --topology complete --max-byzantine 1 --tolerance 0.9
check "so does that of robust-choco" falls --method robust-choco
check "a given step size stays" stays --method cold --lr 0.1
check "a published method keeps its rule" stays --method lead
spans_the_run() { run $heart --rounds 70 "$@" && said run.json total=70; }
check "a schedule spans the run by default" spans_the_run --method cold:schedule=cosine
check "a schedule may end before the run" run $heart --rounds 50 --method cold:schedule=cosine,total=20

has_no_use() { "$P2POPT" "$@" --nodes 4 $heart --step 0.1 2>err; is $? 2 status && said err "step 0.1: "; }
check "a second step size is refused" has_no_use run --transport sim --method cold:step=1
check "tune refuses a fixed step size" has_no_use tune

learns_again() {
    rm -rf saved
    set -- $heart --checkpoint saved "$@"
    run "$@" --rounds 30 --tolerance 0 && short=$(result gap) && run "$@" --rounds 30 --tolerance 0 --resume && is "$(result gap)" "$short" gap &&
        run "$@" --rounds 1000 --tolerance 0 --resume && holds "$(result gap) < $short / 2"
}
check "a resumed run learns again" learns_again
check "also with cold" learns_again --method cold
check "and with a straggler timeout" learns_again --straggler-timeout auto

# customers UNIT: the income is in this unit.
customers() {
    awk -v unit="$1" 'function u() { seed = seed * 16807 % 2147483647; return seed / 2147483647 }
        BEGIN { seed = 1; print "age,income,calls,label"
            for (i = 0; i < 1000; i++) {
                age = 18 + int(60 * u()); income = 1e4 + 6e4 * u(); calls = int(21 * u())
                z = -0.05 * (age - 45) + 3e-5 * (income - 40000) + 0.25 * (calls - 10)
                print age "," income / unit "," calls "," (u() < 1 / (1 + exp(-z)))
            } }' >customers.csv
}
ignores_units() {
    for unit in 1000 1 0.001; do
        customers $unit && run --data customers.csv --batch 32 --problem "$@" && holds "$(result gap) < 0.002" || return
    done
}
for problem in logistic softmax ridge poisson; do
    check "minibatches of $problem ignore the units" ignores_units $problem:lambda=1e-3
done
check "also with cold" ignores_units logistic:lambda=1e-3 --method cold

# The noise in the labels alone gives a loss of 1.7e7, and the best linear model has 5e7. The network must get about
# halfway between them, which requires learning the product b c.
regresses() {
    awk 'function u() { seed = seed * 16807 % 2147483647; return 2 * seed / 2147483647 - 1 }
        BEGIN { seed = 1; print "a,b,c,label"
            for (i = 0; i < 1000; i++) {
                a = u(); b = u(); c = u()
                print a "," b "," c "," 250000 + 60000 * a + 25000 * b * c + 10000 * u()
            } }' >prices.csv
    run --data prices.csv --problem mlp:hidden=16,loss=squares && said run.json acold:local= &&
        holds "$(result objective) < 3.4e7"
}
check "a network for a regression gets the default SGD" regresses

# Adding 1900 to the ages gives a column whose mean is far larger than its spread.
warns_of_offset() {
    awk -F, -v OFS=, 'NR > 1 { $1 += 1900 } { print }' customers.csv >years.csv
    set -- --batch 8 --rounds 50 --method cold
    run --data years.csv "$@"
    said run.log "feature 1 varies little" && run --data csv:scale=standard:years.csv "$@" &&
        ! grep "varies little" run.log
}
check "with cold, a column of years gets a warning, whose advice ends it" warns_of_offset
centres() { run --data years.csv --batch 32 && holds "$(result gap) < 0.002" && ! grep "varies little" run.log; }
check "the default learns from that column" centres

fails_to_learn() {
    ! run $heart --rounds 3 --method cold --step 'auto*1000' && said run.json "not converged" &&
        ! run $heart --rounds 3 --method cold --step 1000 && said run.json "not converged" &&
        run $heart --rounds 3 --method cold --step 1000 --tolerance 0
}
check "a loss that has risen fails the run, except with a given step size and the tolerance 0" fails_to_learn

links_choose() {
    set -- --data sample:digits --problem mlp --rounds 20 --tolerance 0
    run "$@" --links 100Gbit,1us && said run.json local=4 && run "$@" --links 1Mbit,50ms && said run.json local=16 &&
        said run.json "cost accuracy on non-IID data"
}
check "slow links get more local steps, and learn their price" links_choose
few_nodes() { run --data sample:heart --batch 8 --nodes 4 --rounds 20 && said run.json "16 local steps save"; }
check "few nodes learn that price too" few_nodes
long_ring() { run $heart --nodes 16 --rounds 20 --tolerance 0 && said run.json local=4; }
check "a long ring gets few" long_ring
many_nodes() {
    set -- --data sample:heart --batch 8 --rounds 20 --tolerance 0
    run "$@" --nodes 16 && said run.json random-regular:degree=3 && said run.json local=4 &&
        run "$@" --nodes 9 && said run.json random-regular:degree=4
}
check "many nodes get few neighbours and few local steps" many_nodes

# Each site runs in its own folder.
nodes_agree() {
    "$P2POPT" init --force --nodes 4 --topology ring --output s "$@" >/dev/null 2>&1 &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/|" s/swarm.yaml || return
    for rank in 0 1 2 3; do
        (cd $rank && exec "$P2POPT" node --swarm ../s/swarm.yaml $(data_of ../s/swarm.yaml) --key ../s/node-$rank.cert_secret $consent \
            --force --json --output . >node.json 2>log) &
        started="$started $!"
    done
    wait
    started=
    for rank in 1 2 3; do
        cmp 0/node-0.npy $rank/node-$rank.npy && said $rank/log "local objective" && grep 'objective [^ ]* (4 sites)' $rank/log &&
            is "$(json validation_loss <$rank/node.json)" "$(json validation_loss <0/node.json)" validation || return
    done
}
mkdir 0 1 2 3

equals_run() {
    set -- --data sample:digits --problem mlp:hidden=16 --shard by-label:validation=20% --rounds 100 --tolerance 0
    consent=
    nodes_agree "$@" && run --topology ring "$@" && holds "$(result validation_accuracy) > 0.9" || return
    for quantity in objective accuracy validation_loss validation_accuracy; do
        holds "($(json $quantity <0/node.json) - $(result $quantity)) ^ 2 < 1e-20" || return
    done
}
check "real nodes end with the same model, loss and accuracy as run" equals_run

# The four sites get about 150, 150, 200 and 500 rows.
validates_own_tables() {
    customers 1
    awk 'NR == 1 { for (i = 0; i < 4; i++) print >(i "/t.csv"); next }
        { print >((NR > 150) + (NR > 300) + (NR > 500) "/t.csv") }' customers.csv
    consent=--allow-disclosure
    nodes_agree --data t.csv --problem logistic --shard own:validation=25% --batch 16 --rounds 100 &&
        holds "$(json validation_accuracy <0/node.json) > 0.7 && $(json validation_loss <0/node.json) != $(json objective <0/node.json)"
}
check "sites of unequal size combine the validation results of their local rows" validates_own_tables
plan
