#!/bin/sh
# A run that resumes from checkpoints gives the result of an uninterrupted run, byte for byte. The later tests cover
# checkpoints that are damaged, missing or from another run, and a full disk.
. "$SRCDIR/tests/lib/swarm_lib.sh"

run() { "$P2POPT" run --nodes 4 --seed 3 --quiet --json "$@"; }
# whole NAME OPTION...: run 40 rounds without interruption, with the results in the folder NAME.
whole() {
    name=$1
    shift
    run "$@" --rounds 40 --tolerance 0 --output "$name" --force >"$name.json" 2>"$name.err"
}
# halves NAME OPTION...: stop after 17 rounds and resume up to round 40, with the results in NAME.resumed.
halves() {
    name=$1
    shift
    run "$@" --rounds 17 --tolerance 0 --checkpoint "$name.saved" >"$name.first" 2>"$name.err" &&
        run "$@" --rounds 40 --tolerance 0 --checkpoint "$name.saved" --resume --output "$name.resumed" >"$name.second" 2>"$name.err"
}
key_results() { for key in rounds objective gap bits_per_node consensus_distance; do json $key <"$1" || echo none; done; }
equal_results() {
    cmp "$1/solution.npy" "$1.resumed/solution.npy" || return 1
    key_results "$1.json" >"$1.a" || return 1
    key_results "$1.second" >"$1.b" || return 1
    cmp "$1.a" "$1.b"
}
# resumes_exactly NAME OPTION...
resumes_exactly() {
    whole "$@" || return 1
    halves "$@" || return 1
    equal_results "$1"
}

# Test $method with the first combination of topology, compressor and problem that it accepts.
one_method() {
    while read -r topology compressor problem data; do
        set -- --transport sim --topology "$topology" --method "$method" --compressor "$compressor" --problem "$problem"
        [ -z "$data" ] || set -- "$@" --data "$data"
        if whole "m-$method" "$@"; then
            halves "m-$method" "$@" || { cat "m-$method.err"; return 1; }
            equal_results "m-$method"
            return
        fi
    done <<EOF
ring qinf:bits=4 quadratic:dim=60
ring identity quadratic:dim=60
ring binary quadratic:dim=60
star qinf:bits=4 quadratic:dim=60
star topk:k=4 quadratic:dim=60
star auto quadratic:dim=60
one-peer identity quadratic:dim=60
ring qinf:bits=4 consensus sample:heart
star topk:k=10 logistic:lambda=1e-2 sample:heart
star auto logistic:lambda=1e-2 sample:heart
ring powersgd:rank=1 quadratic:dim=60
star randk:k=4,scale=0,shared=1 quadratic:dim=60
star threshold:lambda=0.1 quadratic:dim=60
ring qinf:bits=4 quadratic-game
ring identity quadratic-game
ring binary quadratic-game
star qinf:bits=4 quadratic-game
star identity quadratic-game
star permk quadratic-game
EOF
    cat "m-$method.err"
    return 1
}
"$P2POPT" list methods | awk '{ print $1 }' | grep -v -e admm -e '^$' -e : >methods
# A change in the format of the list must not silently drop the tests.
[ "$(wc -l <methods)" -ge 60 ] || echo "Bail out! only $(wc -l <methods) methods"
while read -r method; do
    check "$method resumes" one_method </dev/null
done <methods

# The safeguard reduces the momentum before and after the checkpoint.
safeguard_resumes() {
    resumes_exactly guarded --transport sim --topology ring --method acold:step=0.2,mu=0.01 --problem quadratic:dim=60
}
check "the safeguard of acold resumes" safeguard_resumes

# graph_resumes TOPOLOGY METHOD
graph_resumes() { resumes_exactly "$1-$2" --transport sim --topology "$1" --method "$2" --problem quadratic:dim=60; }
check "acold resumes on a schedule" graph_resumes matchings acold
check "push-pull resumes" graph_resumes directed-ring cgt

# A checkpoint includes the compressor's state. Test $compressor with the first number of inner compressors, and the first
# topology and method, that it accepts.
one_compressor() {
    for spec in "$compressor" "$compressor(topk:k=10%)" "$compressor(randk:k=10%)" \
        "$compressor(topk:k=10%,randk:k=10%)"; do
        for place in "star dcgd" "ring cold" "ring dyna-cold" "ring choco"; do
            name="c-$compressor"
            set -- --transport sim --topology "${place% *}" --method "${place#* }" --compressor "$spec" \
                --problem quadratic:dim=60
            if whole "$name" "$@"; then
                halves "$name" "$@" || { cat "$name.err"; return 1; }
                equal_results "$name"
                return
            fi
        done
    done
    cat "$name.err"
    return 1
}
# ef21 keeps a reference at its receivers, which methods do themselves.
"$P2POPT" list compressors | awk '{ print $1 }' | grep -v -e ef21 -e '^$' -e : >compressors
[ "$(wc -l <compressors)" -ge 40 ] || echo "Bail out! only $(wc -l <compressors) compressors"
while read -r compressor; do
    check "$compressor resumes" one_compressor </dev/null
done <compressors

# Minibatches, floats, packed messages; real processes.
common="--topology ring --method cold --compressor topk:k=20% --problem logistic:lambda=1e-2 --data sample:heart"
# variant NAME "OPTIONS": they override those in $common.
variant() { resumes_exactly "v-$1" $common $2; }
check "minibatches resume" variant batch "--transport sim --batch 4 --batch-shuffle yes --method cold:schedule=inv"
check "so does their step rule" variant noisy "--transport sim --batch 4 --method acold:schedule=inv --compressor qinf"
robust="--transport sim --batch 4 --compressor qinf --topology complete --aggregator trimmed-mean"
for method in byz-ef21 robust-choco; do
    check "so does the step rule of $method" variant $method "$robust --method $method:schedule=inv"
done
for attack in sign-flip alie equivocate; do
    check "a run with the attack $attack resumes" variant $attack \
        "--transport sim --topology complete --method choco --aggregator median --attack $attack@3"
done
check "floats resume" variant f32 "--transport sim --dtype f32"
check "processes resume" variant tcp "--transport tcp"
check "threads resume" variant inproc "--transport inproc"

kill_and_wait() { kill -9 "$1" && ends "$1" 60 && [ "$status" != none ]; }
# round_of CHECKPOINT: print its round, which is stored at offset 24.
round_of() { od -An -tu4 -j24 -N4 "$1" | tr -d ' '; }

# Each node keeps two checkpoints, so nodes that are killed in different rounds still have one round in common. The runs
# end 110 rounds after the older checkpoint of node 3, which is more than two intervals of 50, and so beyond any checkpoint.
killed() {
    "$P2POPT" run --nodes 4 --seed 3 $common --rounds 4000000 --tolerance 0 --checkpoint killed --checkpoint-every 50 --quiet \
        >killed.out 2>&1 &
    pid=$!
    started="$started $pid"
    wait_for 60 test -s killed/node-3.checkpoint.previous || return 1
    nodes=$(cat /proc/$pid/task/$pid/children)
    [ -n "$nodes" ] && kill_and_wait $pid || return 1
    # The nodes die with their starter.
    for node in $nodes; do
        wait_for 60 has_ended "$node" || return 1
    done
    # A node that is killed between its two renames has only the previous checkpoint.
    round=$(round_of killed/node-3.checkpoint.previous) || return 1
    run $common --rounds $((round + 110)) --tolerance 0 --checkpoint killed --resume --output killed.resumed >killed.json || return 1
    run $common --rounds $((round + 110)) --tolerance 0 --output killed.whole >whole.json || return 1
    cmp killed.resumed/solution.npy killed.whole/solution.npy
}
check "a swarm that was killed resumes" killed

# Fill the folder "saved" with the checkpoints of rounds 20 and 30.
saved() {
    rm -rf saved || return 1
    run $common --transport sim --rounds 30 --tolerance 0 --checkpoint saved --checkpoint-every 20 >saved.json || return 1
    [ "$(round_of saved/node-2.checkpoint)" = 30 ] || return 1
    [ "$(round_of saved/node-2.checkpoint.previous)" = 20 ]
}
resumed() { run $common --transport sim --rounds 40 --tolerance 0 --checkpoint saved --resume --output resumed --force >resumed.json 2>resumed.err; }
damaged() {
    saved || return 1
    whole straight $common --transport sim || return 1
    truncate -s 500 saved/node-2.checkpoint || return 1
    resumed || return 1
    said resumed.err "saved/node-2.checkpoint: offset 500: the file ends here" || return 1
    cmp resumed/solution.npy straight/solution.npy
}
check "a damaged one is told of, and the one before is used by all" damaged

# The swarm goes back to round 20, and stops twice before it has passed round 30.
keeps_newer() {
    saved && rm saved/node-2.checkpoint && cp -r saved newer || return 1
    for last in 25 30; do
        run $common --transport sim --rounds $last --tolerance 0 --checkpoint saved --checkpoint-every 2 --resume >saved.json &&
            diff -r newer saved || return 1
    done
    resumed || return 1
    is "$(round_of saved/node-0.checkpoint) $(round_of saved/node-2.checkpoint)" "40 40" rounds
}
check "newer checkpoints stay until a later one exists" keeps_newer

# behind RANK OPTION...: the files of this rank are from round 2, and those of the others from rounds 6 and 8.
behind() {
    rank=$1
    shift
    set -- --transport sim --problem logistic:lambda=1e-2 --data sample:heart --tolerance 1e-12 --checkpoint behind \
        --checkpoint-every 2 --resume=auto "$@"
    rm -rf behind older && ! run "$@" --rounds 2 >behind.json && cp -r behind older || return 1
    ! run "$@" --rounds 8 >behind.json && rm behind/node-$rank.checkpoint* || return 1
    cp older/node-$rank.checkpoint behind || return 1
    run "$@" --rounds 5000 --tolerance 1e-9 --log-level notice >behind.json 2>behind.err || { cat behind.err; return 1; }
    said behind.json '"outcome": "converged"' || return 1
    is "$(grep -c "resuming from round 8" behind.err)" 3 "sites that resume" &&
        said behind.err "covers 2 rounds, so it rejoins the nodes that resume from round 8"
}
check "a site with old checkpoints does not set the swarm back" behind 2 --topology ring --method cold
check "nor does the middle of a path" behind 1 --topology path --method acold
check "nor does the root of a star" behind 0 --topology star --method ef21 --compressor topk:k=50%
check "nor does a site of the default method" behind 0

site() {
    rm -f "site-$1.err"
    "$P2POPT" node --swarm sites/local.yaml --key "sites/node-$1.cert_secret" --checkpoint crashed --checkpoint-every 20 \
        --resume=auto --output "site-$1" >/dev/null 2>"site-$1.err" &
    track "$1"
}
# Node 2 crashes early. The others train on until they pause for its return, and are then shut down.
crashed() {
    "$P2POPT" init --nodes 3 --output sites --data sample:heart --problem mlp:hidden=4 --rounds 1000 --round-duration 5ms >hints &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/site\1|" sites/swarm.yaml >sites/local.yaml || return 1
    site 0 && site 1 && site 2
    wait_for 60 test -s crashed/node-2.checkpoint && kill_and_wait $pid2 || return 1
    wait_for 90 grep "waiting for the return" site-0.err && wait_for 90 grep "waiting for the return" site-1.err || return 1
    kill $pid0 $pid1 && ends $pid0 60 && ends $pid1 60
    reached=$(round_of crashed/node-0.checkpoint.partial) || return 1
    site 0 && site 1 && site 2
    expect_exit 0 $pid0 $pid1 $pid2 || { cat site-?.err; return 1; }
    [ "$(sed -n "s/.*resuming from round //p" site-0.err site-1.err | sort -n | head -n 1)" -ge "$reached" ] &&
        said site-2.err "so it rejoins the nodes that resume"
}
check "a swarm keeps the rounds that it has run without a site" crashed

nothing() {
    saved || return 1
    rm saved/node-1.checkpoint* || return 1
    ! resumed || return 1
    said resumed.err "no checkpoint of node 1 in saved to resume from"
}
check "a node without any cannot resume" nothing

# With --resume=auto, the same options serve for the first start and for a restart.
if_any() {
    set -- $common --checkpoint any --resume=auto --checkpoint-every 0
    whole straight $common --transport sim || return 1
    run "$@" --transport sim --rounds 17 --tolerance 0 >any.json || return 1
    run "$@" --transport ipc --rounds 40 --tolerance 0 --output any.resumed --force >any.json || return 1
    cmp any.resumed/solution.npy straight/solution.npy || return 1
    [ "$(round_of any/node-3.checkpoint.previous)" = 17 ]
}
check "where there are none a swarm begins again if it may" if_any

# lost RANK OPTION...: a run stops unconverged after 12 rounds, and this rank loses its checkpoints. The other three sites
# resume, and the swarm converges.
lost() {
    rank=$1
    shift
    set -- --problem logistic:lambda=1e-2 --data sample:heart --tolerance 1e-9 --checkpoint lost --resume=auto "$@"
    rm -rf lost && ! run "$@" --rounds 12 >lost.json && rm lost/node-$rank.checkpoint* &&
        run "$@" --rounds 5000 --log-level notice >lost.json 2>lost.err || { cat lost.err; return 1; }
    said lost.json '"outcome": "converged"' || return 1
    is "$(grep -c "resuming from round 12" lost.err)" 3 "sites that resume" || return 1
    is "$(round_of lost/node-$rank.checkpoint)" "$(json rounds <lost.json)" "new checkpoint"
}
check "a site without its checkpoint joins the sites that resume" lost 1 --transport ipc --topology ring --method cold
check "so does the middle of a path" lost 1 --transport sim --topology path --method acold
check "so does the root of a star" lost 0 --transport sim --topology star --method ef21 --compressor topk:k=50%

# sgd ROUNDS OPTION...: a run without checks, whose verdict counts the rounds of each site.
sgd() { run --transport sim --data sample:heart --batch 8 --checkpoint sgd --resume=auto --rounds "$@" >sgd.json; }
# lost_late RANK OPTION...: it loses its checkpoints after 180 of 200 rounds.
lost_late() {
    rank=$1
    shift
    rm -rf sgd || return 1
    sgd 180 "$@" || return 1
    rm sgd/node-$rank.checkpoint* || return 1
    sgd 200 "$@" && said sgd.json '"unconfirmed_sites": []'
}
check "the rounds of a site count although it has lost its checkpoint" lost_late 1
check "so do those of site 0" lost_late 0 --method choco-sgd
check "the edges of a site that joins are not broken" lost_late 1 --method allreduce

# was_absent FROM UNTIL END: site 1 misses the rounds up to UNTIL, because a run of one round ends before it has joined.
was_absent() {
    rm -rf sgd || return 1
    sgd "$1" --topology star # a short run fails as untrained, but leaves its checkpoints
    is "$(round_of sgd/node-1.checkpoint)" "$1" "rounds with site 1" || return 1
    for round in $(seq $(($1 + 1)) "$2") "$3"; do
        rm -f sgd/node-1.checkpoint*
        sgd "$round" --topology star 2>sgd.err
    done
    said sgd.json '"outcome": "partial"' && said sgd.err "lacks node 1" "failed sites: node 1 (rounds"
}
check "a site that has missed most rounds stays missing" was_absent 1 20 36
check "so does a site that has missed many of the last ones" was_absent 100 114 125

# joins_at_end ROUNDS: site 1 skips to the last check. A neighbour drops it on learning that it must join, and once more
# if the site's new handshake cancels the first attempt to restore the link.
joins_at_end() {
    rm -rf sgd || return 1
    sgd 30 --topology ring || return 1
    rm sgd/node-1.checkpoint* || return 1
    sgd "$1" --topology ring --log-level notice 2>sgd.err || { cat sgd.err; return 1; }
    said sgd.err "node 0: notice: node 1 is back" "node 2: notice: node 1 is back" || return 1
    said sgd.err "node 2: warning: node 1 is absent from round 30: it dropped this node: not yet joined" || return 1
    is "$(grep -c quarantined sgd.err)" 0 quarantines || return 1
    [ "$(grep -c "node 0: warning: node 1 is absent" sgd.err)" -le 2 ] || { cat sgd.err; return 1; }
}
check "a site that joins after the last round restores all its links" joins_at_end 30
check "so does a site that joins in the last round" joins_at_end 31

keeps_complete_result() {
    rm -rf sgd || return 1
    sgd 30 --output complete || return 1
    cp -r complete first || return 1
    rm sgd/node-1.checkpoint* || return 1
    ! sgd 30 --output complete --return-timeout 0 || return 1
    said sgd.json '"outcome": "partial"' || return 1
    diff -r first complete/earlier-1
}
check "a partial result does not destroy a complete one" keeps_complete_result

foreign() {
    saved
    run $common --seed 4 --transport sim --rounds 40 --tolerance 0 --checkpoint saved --resume >foreign.out 2>foreign.err
    is $? 1 status && said foreign.err "saved/node-0.checkpoint: offset 16: written by a run with other settings"
}
check "those of another swarm are refused" foreign

swapped() {
    saved || return 1
    mv saved/node-0.checkpoint x || return 1
    mv saved/node-1.checkpoint saved/node-0.checkpoint || return 1
    ! resumed || return 1
    said resumed.err "offset 12: written by node 1: expected node 0"
}
check "those of another node are refused" swapped

usage() {
    "$P2POPT" run --nodes 4 --resume 2>usage.err
    is $? 2 status && said usage.err "--resume: requires --checkpoint DIR"
}
check "resuming needs a folder" usage

# A limit of 16 blocks per file stands for a full disk, because 2000 doubles alone need 16 kB.
resume_on_full_disk() (
    trap '' XFSZ
    ulimit -f 16 || exit 1
    run "$@" --rounds 90 --tolerance 0 --checkpoint full --checkpoint-every 10 --resume >full.json 2>full.err
)
full() {
    set -- --transport sim --topology ring --method cold --compressor qinf:bits=4 --problem quadratic:dim=2000
    whole straight "$@" || return 1
    run "$@" --rounds 20 --tolerance 0 --checkpoint full >full.json || return 1
    cp -r full before || return 1

    resume_on_full_disk "$@"
    is $? 0 status || return 1
    said full.err "no checkpoint of round 30" || return 1
    diff -r full before || return 1

    run "$@" --rounds 40 --tolerance 0 --checkpoint full --resume --output full.resumed >full.json 2>full.err || return 1
    cmp full.resumed/solution.npy straight/solution.npy
}
check "a full disk leaves those that were there, the run goes on, and they resume" full

# node RANK [OPTION]...: start it as $pidRANK.
node() {
    rank=$1
    shift
    rm -f "$rank.err" # a wait must not find the lines of an earlier start
    "$P2POPT" node --swarm swarm.yaml --rank "$rank" --allow-missing \
        --key "s/node-$rank.cert_secret" --checkpoint back \
        --checkpoint-every 100 --control "control-$rank" "$@" >"$rank.out" 2>"$rank.err" &
    track "$rank"
}
start_all_nodes() { for each in 0 1 2; do node $each; done; }
# sees RANK NEIGHBOUR: wait until their link is up.
sees() { wait_for 60 grep -q "node $2 is \(up\|back\)" "$1.err"; }
node_2_rejoins_from_its_checkpoint() {
    wait_for 60 test -s back/node-2.checkpoint.previous || return 1
    kill_and_wait $pid2 || return 1
    if [ -e back/node-2.checkpoint ]; then newest=checkpoint; else newest=checkpoint.previous; fi
    round=$(round_of back/node-2.$newest)
    node 2 --resume
    sees 2 0 && sees 2 1 || return 1
    said 2.err "joining a swarm that is already running" "continuing from the saved state after round $round"
}
# A service manager restarts a node with its original arguments. Its old checkpoints must not prevent it from rejoining.
node_1_rejoins_without_resume() {
    kill_and_wait $pid1 || return 1
    node 1
    sees 1 0 && sees 1 2
}
new_run_refuses_old_checkpoints() {
    start_all_nodes
    expect_exit 1 $pid0 $pid1 $pid2 || return 1
    said 0.err "back: contains checkpoints of an earlier run" "--resume"
}
back() {
    "$P2POPT" init --nodes 3 --output s $common --rounds 4000000 --tolerance 0 --round-timeout 60 >hints || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml || return 1
    start_all_nodes
    node_2_rejoins_from_its_checkpoint || return 1
    node_1_rejoins_without_resume || return 1
    "$P2POPT" stop control-1 >stop.out
    expect_exit 0 $pid0 $pid1 $pid2 || return 1
    new_run_refuses_old_checkpoints
}
check "a killed node comes back into the running swarm from its checkpoint" back
plan
