#!/bin/sh
# Starts with P2POPT_MEET, which need no launcher: the Kubernetes Job, signals, failures, and wrong variables.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/launch/launch_lib.sh"

# The port is below those that the system hands out.
meet=localhost:$((20000 + $$ % 8000)) secret=0123456789abcdef

# rank RANK NODES [OPTION]...: start a node. $pidRANK is its process. torchrun runs within each site, and must not count.
rank() {
    rank=$1 nodes=$2
    shift 2
    : >"$rank.log"
    P2POPT_MEET=$meet P2POPT_SECRET=$secret P2POPT_RANK=$rank P2POPT_NODES=$nodes \
        RANK=0 WORLD_SIZE=8 MASTER_ADDR=localhost MASTER_PORT=9 p2popt node "$@" >"$rank.log" 2>&1 &
    eval "pid$rank=$!"
    started="$started $!"
}
three() { for r in 2 1 0; do rank $r 3 "$@"; done; }
show() { tail -n 8 ./*.log; return 1; }
# end_with STATUS PROCESS...
end_with() {
    expected=$1
    shift
    for pid; do ends "$pid" 120 && is "$status" "$expected" "status" || show || return 1; done
    started=
}
logs() { wait_for 120 grep -q -e "$2" "$1.log" || { echo "rank $1 does not log: $2"; show; }; }

job=$SRCDIR/examples/launch/kubernetes-job.yaml
field() { sed -n "s/^ *$1: *\([^#]*[^# ]\).*/\1/p" "$job"; }
variable() { sed -n "/name: $1\$/{n;s/.*value: //p;}" "$job" | tr -d '"'; }
kubernetes() {
    enter kubernetes && is "$(field completionMode) $(field completions) $(field parallelism)" \
        "Indexed $(variable P2POPT_NODES) $(variable P2POPT_NODES)" "the pods" || return 1
    # Only a cluster resolves the name of pod 0, which consists of the names of the Job and of the Service.
    set -- $(field name)
    is "$(variable P2POPT_MEET)" "$2-0.$1:5600" address && is "$(field subdomain) $(field job-name)" "$1 $2" names &&
        said "$job" "name: P2POPT_SECRET" || return 1
    pods='' pod=$(echo $(field command) $(field args) | tr -d '[],"')
    for index in $(seq 0 $(($(field completions) - 1))); do
        https_proxy=http://127.0.0.1:9 JOB_COMPLETION_INDEX=$index P2POPT_MEET=$meet P2POPT_SECRET=$secret \
            P2POPT_NODES=$(variable P2POPT_NODES) $pod >"$index.log" 2>&1 &
        pods="$pods $!" started="$started $!"
    done
    end_with 0 $pods && is_optimal model/model.json && is "$(cat 1.log 2.log)" "" "the output of the other ranks"
}
check "the command and the variables of the Kubernetes Job find the optimum, and ignore a proxy" kubernetes

other_paths() {
    enter paths && mv site-1.csv bonn.txt || return 1
    rank 1 3 csv:bonn.txt --label outcome --shard own --allow-disclosure --output 'at-{rank}' --log-level notice --seed 5
    rank 2 3 --data site-2.csv --label outcome --shard own --allow-disclosure
    rank 0 3 site-0.csv --label outcome --shard own --allow-disclosure --seed 50
    end_with 0 $pid0 $pid1 $pid2 && is_optimal at-1/model.json &&
        said 1.log "rank 1 was given --seed 5, but uses 50 from rank 0" "Result files    at-1"
}
check "each rank keeps its own path, and takes the other settings from rank 0" other_paths

described() {
    enter described && printf 'data: csv:label=outcome,missing=drop,scale=standard:site-{rank}.csv\n' >settings.yaml &&
        printf 'problem: logistic\nmethod: proximal-newton\ntopology: complete\ntolerance: auto\n' >>settings.yaml &&
        three --swarm settings.yaml --allow-disclosure --output model && end_with 0 $pid0 $pid1 $pid2 &&
        is_optimal model/model.json
}
check "a configuration without nodes supplies the settings" described

shared_file() {
    enter shared && printf '0,-2,1\n2,0,-3\n-1,3,0\n' >payoff.csv && printf 'data: payoff.csv\nproblem: matrix-game\n' >settings.yaml &&
        three --swarm settings.yaml && end_with 0 $pid0 $pid1 $pid2
}
check "ranks need neither consent nor limits for a file that they share" shared_file
author_as_member() {
    enter author && p2popt init --nodes 2 --data sample:heart >hints 2>&1 && rm swarm/*.cert* &&
        rank 0 2 --swarm swarm/swarm.yaml && end_with 2 $pid0 && said 0.log "--key is missing"
}
check "a configuration that lists nodes is not launched" author_as_member

saved="site-{rank}.csv --label outcome $crawl --checkpoint saved --resume-if-any --output model"
# resumes ROUND: from this round, and with the result of a run without interruptions.
resumes() {
    three $saved --rounds $(($1 + 30)) --tolerance 0 && end_with 0 $pid0 $pid1 $pid2 && logs 0 "resuming from round $1\$" &&
        three 'site-{rank}.csv' --label outcome $crawl --rounds $(($1 + 30)) --tolerance 0 --output whole &&
        end_with 0 $pid0 $pid1 $pid2 && same_results model whole
}
signalled() {
    enter signalled && three $saved $endless && logs 0 '^round 20 ' && kill $pid1 && end_with 1 $pid0 $pid1 $pid2 &&
        resumes "$(rounds_in 0.log 'stopped after')"
}
check "SIGTERM at one rank stops all ranks, and they resume with new keys" signalled

killed() {
    enter killed || return 1
    for r in 0 1; do rank $r 3 $saved $endless; done
    rank 2 3 $saved $endless --kill-after 5
    end_with 137 $pid2 && end_with 1 $pid0 $pid1 && said 0.log "stopping all ranks because one has failed" && resumes 1
}
check "a rank that is killed before its periodic checkpoint stops the others, and all resume" killed

other_secret() {
    enter secret && rank 0 2 --data sample:heart && secret=fedcba9876543210 && rank 1 2 --data sample:heart &&
        secret=0123456789abcdef && end_with 1 $pid1 && said 1.log secret && rank 1 3 --data sample:heart &&
        end_with 1 $pid1 && rank 1 2 --data sample:heart && end_with 0 $pid0 $pid1
}
check "a wrong secret or number of ranks is refused, and the meeting continues" other_secret

# A refusal shows that the other process has the place. Rank 2 arrives while the dead one still has it.
# restarted NAME SECONDS COMMAND...: in these seconds, the live process agrees again. The command precedes the restart.
# The checks also hold if a slow process has not agreed again.
restarted() {
    enter "$1" && rank 0 3 --data sample:heart && rank 1 3 --data sample:heart && mv 1.log twin.log && twin=$pid1 &&
        rank 1 3 --data sample:heart && wait_for 120 grep -q "another process has the same rank" 1.log twin.log ||
        show || return 1
    sleep "$2" && shift 2
    kill -9 $twin $pid1 2>/dev/null
    rank 2 3 --data sample:heart && "$@" && rank 1 3 --data sample:heart && end_with 0 $pid0 $pid1 $pid2
}
check "a rank replaces its dead self, and a second live process is refused" restarted early 0 true
check "no swarm starts with the key of a dead rank" restarted late 2 logs 0 "node 1.* does not answer$"

# refused TEXT VARIABLES [OPTION]...: one line, and status 2.
refused() {
    text=$1 variables=$2
    shift 2
    env $variables timeout 60 p2popt node --data sample:heart "$@" >out 2>&1
    is $? 2 "status with $variables" && is "$(wc -l <out)" 1 "lines with $variables" && said out "$text"
}
both="P2POPT_MEET=$meet P2POPT_SECRET=$secret"
wrong_variables() {
    refused "was not started by a launcher" "" &&
        refused "was not started by a launcher" "SLURM_PROCID=0 SLURM_NTASKS=3" &&
        refused "was not started by a launcher" "SLURM_PROCID=0 SLURM_STEP_NUM_TASKS=1" &&
        refused "srun started this rank without PMIx" "SLURM_PROCID=0 SLURM_STEP_NUM_TASKS=3" &&
        refused "PMI_RANK is set, but P2POPT_MEET is not" "PMI_RANK=0 PMI_SIZE=2" &&
        refused "PMIX_RANK is set, but PMIX_NAMESPACE is not" PMIX_RANK=0 &&
        refused "RANK is set, but WORLD_SIZE is not" RANK=0 &&
        refused "WORLD_SIZE is set, but RANK is not" WORLD_SIZE=2 &&
        refused "RANK is set, but MASTER_PORT is not" "RANK=0 WORLD_SIZE=2 MASTER_ADDR=a" &&
        refused "only Python can use torchrun's store" "RANK=0 WORLD_SIZE=2 MASTER_ADDR=a MASTER_PORT=1 PMIX_RANK=0" &&
        refused "P2POPT_MEET is set, but P2POPT_SECRET is not" "P2POPT_MEET=$meet P2POPT_RANK=0 P2POPT_NODES=2" &&
        refused "P2POPT_SECRET is set, but P2POPT_MEET is not" "P2POPT_SECRET=$secret" &&
        refused "P2POPT_SECRET has 4 characters" "$both P2POPT_SECRET=word" &&
        refused "P2POPT_MEET is set, but P2POPT_RANK is not" "$both P2POPT_NODES=2" &&
        refused "JOB_COMPLETION_INDEX is set, but P2POPT_NODES is not" "$both JOB_COMPLETION_INDEX=0" &&
        refused "P2POPT_RANK=2: expected a number from 0 to 1" "$both P2POPT_RANK=2 P2POPT_NODES=2" &&
        refused "P2POPT_NODES=3 and WORLD_SIZE=8 differ" "$both P2POPT_NODES=3 RANK=0 WORLD_SIZE=8" &&
        refused "P2POPT_MEET=host: expected HOST:PORT" "$both P2POPT_MEET=host P2POPT_RANK=0 P2POPT_NODES=2" &&
        refused 'interface "eth99" has no address' "$both P2POPT_RANK=0 P2POPT_NODES=2" --interface eth99 &&
        refused "--data applies only with a launcher" "" --rank 0 &&
        refused "--swarm cannot be combined with --data" "" --swarm swarm.yaml
}
check "incomplete variables and wrong options give one line" wrong_variables

no_network() {
    ! P2POPT_MEET=192.0.2.1:9 P2POPT_SECRET=$secret P2POPT_RANK=1 P2POPT_NODES=2 unshare -n p2popt node \
        --problem quadratic --connect-timeout 1 2>err && said err "this machine has no network address"
}
unshare -n true 2>/dev/null && check "a rank without a network does not announce loopback" no_network

quoted() { from_manual examples/launch/slurm.sbatch | diff "$SRCDIR/examples/launch/slurm.sbatch" -; }
check "the manual has the example for Slurm" quoted
plan
