#!/bin/sh
# On a complete graph, every node repeats the computation of the parameter server, so the iterates must equal those of
# a star bit for bit, in every round. The test covers one method from each family of gradient estimators.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# over TOPOLOGY METHOD COMPRESSOR: TOPOLOGY.rounds gets the reports, without the time and the fields from "optimality"
# on.
over() {
    "$P2POPT" run --transport ipc --security none --nodes 3 --topology "$1" --method "$2" --compressor "$3" --rounds 12 --tolerance 0 \
        --problem logistic:lambda=1e-2 --data sample:heart --report-every 1 --output "$1" --force --quiet >"$1.out" 2>&1 || {
        cat "$1.out"
        return 1
    }
    sed 's/"seconds":[^,]*,//; s/"optimality".*//' "$1/run.jsonl" >"$1.rounds"
    is "$(wc -l <"$1.rounds")" 12 rounds
}
equal_results() {
    over star "$@" && over complete "$@" && cmp star/solution.npy complete/solution.npy &&
        cmp star.rounds complete.rounds
}
while read -r family method compressor; do
    check "$family: $method over a complete graph is that over a star" equal_results "$method" "$compressor"
done <<END
plain dqsgd qinf:bits=4
feedback ef-sgd topk:k=3
feedback-and-shift ec-sgd-diana topk:k=3
shift ef21:init=grad topk:k=3
difference marina:p=0.5 randk:k=3
momentum dasha:init=zero qinf:bits=4
three-points adacgd:levels=topk:k=1 topk:k=3
predictor cafe topk:k=3
passes neolithic topk:k=3
hessian newton-3pc topk:k=20
accelerated canita qinf:bits=4
both-ways dore qinf:bits=4
owners compressed-scaffnew:p=0.5 auto
END
plan
