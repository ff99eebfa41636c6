#!/bin/sh
# tools/upgrade-0.10 renames what belongs to p2popt, leaves everything else, and lists what needs a person.
. "$SRCDIR/tests/lib/swarm_lib.sh"

upgrade() { "$PYTHON" "$SRCDIR/tools/upgrade-0.10" "$@" >listed; }
# becomes FILE OLD NEW: also after a second run
becomes() {
    printf '%s\n' "$2" >"$1" && printf '%s\n' "$3" >expected &&
        upgrade "$1" && diff expected "$1" && upgrade "$1" && diff expected "$1"
}
stays() { becomes "$1" "$2" "$2"; }
lists() { stays "$1" "$2" && said listed "$3"; }
fails() { ! upgrade "$@"; }

check "a command, up to the pipe" becomes a.sh 'p2popt solve t.csv --start m.json | other --start 1' \
    'p2popt reference t.csv --warm-start m.json | other --start 1'
check "an option of one command" becomes a.sh 'p2popt topology check --byzantine 1; p2popt run --byzantine alie@1 --name a' \
    'p2popt topology check --max-byzantine 1; p2popt run --attack alie@1 --name a'
check "a continued line" becomes a.sh 'p2popt tune \
    --gap 1e-3' 'p2popt tune \
    --goal gap=1e-3'
check "values" becomes a.sh 'p2popt init --rounds never --own-entries=allow' \
    'p2popt init --rounds unlimited --allow-unprotected-variables=yes'
check "values before other words" becomes a.sh 'p2popt run --rounds never t.csv # the rounds never end' \
    'p2popt run --rounds unlimited t.csv # the rounds never end'
check "also in C" becomes a.c 'c.settings = "patience=never rounds=never topology=ring";' \
    'c.settings = "straggler-timeout=none rounds=unlimited topology=ring";'
check "a command in a variable is listed" lists a.sh '"$P" solve t.csv' 'a.sh:1: if this is a command of p2popt, write reference'
check "a swarm file" becomes a.yaml 'seats: 4
rounds: never
nodes: 2' 'max-nodes: 4
rounds: unlimited
nodes: 2'
check "another YAML file" stays a.yaml 'rows: 4'
check "settings in C" becomes a.c 'p2p_swarm_set(s, "layer", "b=sign"); c.settings = "topology=torus:rows=2 rows=1,2";' \
    'p2p_swarm_set(s, "layer-compressors", "b=sign"); c.settings = "topology=torus:rows=2 site-rows=1,2";'
check "names in C" becomes a.c '#include <p2popt/local.h>
p2p_problem_local(&p, &(p2p_local_vt){ 0 }); my_p2p_copy(); p2p_problem_new(&q);' '#include <p2popt/coupled.h>
p2p_problem_new_coupled(&p, &(p2p_coupled_definition){ 0 }); my_p2p_copy(); p2p_problem_new_builtin(&q);'
check "the links of a swarm" becomes a.c 'p2p_swarm_run(&c, "sim:loss=0.1,cut=1", NULL, NULL, NULL);' \
    'p2p_swarm_run(&c, "sim:loss=0.1,cut=1", NULL, NULL);'
check "a removed function is listed" lists a.c 'p2p_swarm_add_identity(s, e, &k);' 'a.c:1: call p2p_identity_peer'
check "a member in C is listed" lists a.c 'config.game = 1;' 'write kind, with P2P_VARIATIONAL_INEQUALITY for 1'
check "so is a retry" lists a.c 'while (next() == P2P_ETIMEDOUT);' 'write P2P_EAGAIN'
check "a log callback" becomes a.c 'void f(void *u, p2p_log_level level, size_t r, const char *s);' \
    'void f(void *u, p2p_log_level level, size_t r, const char *s);'
check "and so is a missing header" lists a.c 'p2p_averager *a;' 'a.c:1: include <p2popt/unstable/averager.h>'
new_names_exist() {
    sed -n 's/^    "[A-Za-z0-9_]*": "\([pP]2[pP]_[A-Za-z0-9_]*\)",$/\1/p' "$SRCDIR/tools/upgrade-0.10" >new &&
        said new p2p_peer && grep -rhowFf new "$SRCDIR/include" >declared && ! grep -vxFf declared new
}
check "the headers declare each new name" new_names_exist
check "settings in Python" becomes a.py 'p2popt.Swarm(4, seats=8), other(seats=8), p2popt.torch.Optimizer(o, every=4)' \
    'p2popt.Swarm(4, max_nodes=8), other(seats=8), p2popt.torch.Optimizer(o, every=4)'
check "names in Python" becomes a.py 'from p2popt import Averager, solve
solve(X, y, byzantine=a), p2popt.compare(X, byzantine=a), p2popt.Node(s, game=True, kept=b), np.linalg.solve(a)' 'from p2popt.averager import Averager
from p2popt import fit
fit(X, y, attack=a), p2popt.lab.compare(X, attack=a), p2popt.Node(s, kind="variational inequality", app_state=b), np.linalg.solve(a)'
check "a new name that is taken" becomes a.py 'from p2popt import solve
fit = solve(X, y)' 'from p2popt import fit as solve
fit = solve(X, y)'
check "a claim" becomes a.claim 'measure value value when residual <= 1
plot    round validation_value
note    The value is low.' 'measure value objective when optimality <= 1
plot    round validation_loss
note    The value is low.'
check "a verdict" becomes a.c 'puts(p2p_verdict_text(&v).s); return p2p_verdict_is_success(&v, 0) + P2P_PROOF_GIVEN;' \
    'puts(v.message); return v.success + P2P_CERTIFICATE_VALID;'
check "a JSON field is listed" lists a.sh 'jq .reached model.json' 'a.sh:1: if this is a JSON field of p2popt, write verdict.success'
check "a removed option is listed" lists a.sh 'p2popt node --delimiter tab' 'a.sh:1: if this is an option of p2popt node'
check "so is a doubtful setting" lists a.py 'dict(seats=4)' 'a.py:1: if seats is a swarm setting here, write max_nodes'
check "a missing file is an error" fails absent.sh
plan
