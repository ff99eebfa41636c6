#!/bin/sh
# --warm-start: a run begins at the model of an earlier run, and checks its tolerance on its own data.
. "$SRCDIR/tests/lib/swarm_lib.sh"

cp "$SRCDIR/examples/plants/ulm/machines.csv" new.csv
head -n 150 new.csv >old.csv
# fit FOLDER DATA OPTION...
fit() {
    folder=$1 data=$2
    shift 2
    "$P2POPT" run --nodes 3 --data "csv:label=outcome,missing=mean,$data" --problem logistic:lambda=0.01 --transport sim \
        --output "$folder" --force --quiet "$@" >"$folder.out"
}
value() { json "$2" <"$1/model.json"; }
close() { awk -v a="$1" -v b="$2" -v e="$3" 'BEGIN { print a, b; exit !(a != "" && (a - b) ^ 2 < e * e) }'; }
fit old scale=standard:old.csv --method cold --tolerance 1e-12 --rounds 20000 || exit 99

# stays OPTION...: a tiny step leaves the model where it began, although the scaling differs.
stays() {
    fit still scale=range:new.csv --warm-start old/model.json --rounds 1 --tolerance 0 --compressor identity "$@" &&
        close "$(value still intercept)" "$(value old intercept)" 1e-6
}
check "the run begins at the model" stays --method nids:step=1e-12
check "so do processes" stays --method sgd:step=1e-12 --topology star --transport ipc
check "so does a robust swarm" stays --method gd:step=1e-12 --topology complete --aggregator median

other_data() {
    fit cold scale=standard:new.csv --method cold --tolerance 1e-12 --rounds 20000 &&
        fit warm scale=standard:new.csv --method cold --tolerance 1e-12 --rounds 20000 --warm-start old/model.json &&
        close "$(value warm objective)" "$(value cold objective)" 2e-12 && ! close "$(value warm objective)" "$(value old objective)" 1e-4
}
check "with other data it ends at their optimum" other_data
not_reached() {
    fit short scale=standard:new.csv --method cold --tolerance 1e-12 --rounds 2 --warm-start old/model.json
    is $? 1 status && is "$(outcome_in short/model.json)" "not converged" outcome
}
check "the tolerance of the old model does not count" not_reached

"$P2POPT" init --nodes 2 --output s --data csv:label=outcome,missing=mean,scale=range:new.csv --problem logistic:lambda=0.01 \
    --method nids:step=1e-12 --compressor identity --rounds 1 --tolerance 0 >hints 2>&1 || exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
# pair OPTION...: node 0 starts from the old model, and node 1 has these options.
pair() {
    "$P2POPT" node --swarm swarm.yaml --key s/node-0.cert --warm-start old/model.json --allow-disclosure >0.log 2>&1 &
    pid=$!
    started="$started $pid"
    timeout 60 "$P2POPT" node --swarm swarm.yaml --key s/node-1.cert --output second --force --allow-disclosure "$@" >1.log 2>&1
    ends $pid 60
}
first_counts() { pair --warm-start cold/model.json && close "$(value second intercept)" "$(value old intercept)" 1e-6; }
check "nodes with different models take the model of node 0" first_counts
only_one() { pair && close "$(value second intercept)" "$(value old intercept)" 1e-6; }
check "so does a node without a model" only_one

misfit() {
    "$P2POPT" run --nodes 2 --data sample:heart --problem ridge --warm-start old/model.json 2>err
    is $? 2 status && said err "it is a classifier: expected a regression"
}
check "a model of another problem is refused" misfit
plan
