#!/bin/sh
# Starts with P2POPT_MEET, which need no launcher: the Kubernetes Job, signals, failures, and wrong variables.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/launch/launch_lib.sh"

# The port is below those that the system hands out.
meet=localhost:$((20000 + $$ % 8000)) secret=0123456789abcdef

# rank RANK NODES [OPTION]...: start a node as $pidRANK, with its output in RANK.log. It also gets the variables of a
# torchrun that runs within its site, which it has to ignore.
rank() {
    rank=$1 nodes=$2
    shift 2
    : >"$rank.log"
    P2POPT_MEET=$meet P2POPT_SECRET=$secret P2POPT_RANK=$rank P2POPT_NODES=$nodes \
        RANK=0 WORLD_SIZE=8 MASTER_ADDR=localhost MASTER_PORT=9 p2popt node "$@" >"$rank.log" 2>&1 &
    track "$rank"
}
start_three_ranks() { for r in 2 1 0; do rank $r 3 "$@"; done; }
show() { tail -n 8 ./*.log; return 1; }
# end_with STATUS PID...: assert that each process exits with this status.
end_with() {
    expected=$1
    shift
    for pid; do ends "$pid" 120 && is "$status" "$expected" "status" || show || return 1; done
    started=
}
all_end_with() { end_with "$1" $pid0 $pid1 $pid2; }
# logs RANK PATTERN: wait for a line in its log.
logs() { wait_for 120 grep -q -e "$2" "$1.log" || { echo "rank $1 does not log: $2"; show; }; }

job=$SRCDIR/examples/launch/kubernetes-job.yaml
# Print the values of a YAML key, and of an environment variable, in the example manifest.
field() { sed -n "s/^ *$1: *\([^#]*[^# ]\).*/\1/p" "$job"; }
variable() { sed -n "/name: $1\$/{n;s/.*value: //p;}" "$job" | tr -d '"'; }
job_has_a_pod_per_rank() {
    is "$(field completionMode) $(field completions) $(field parallelism)" \
        "Indexed $(variable P2POPT_NODES) $(variable P2POPT_NODES)" "the pods"
}
# Only a cluster resolves the name of pod 0, so the test compares it with the names of the Job and of the Service.
job_meets_at_pod_0() {
    set -- $(field name)
    service_name=$1 job_name=$2
    is "$(variable P2POPT_MEET)" "$job_name-0.$service_name:5600" address || return 1
    is "$(field subdomain) $(field job-name)" "$service_name $job_name" names
}
# Run the container's command once per index, with a proxy that does not answer. $pods lists the processes.
start_pods() {
    pods='' pod=$(echo $(field command) $(field args) | tr -d '[],"')
    for index in $(seq 0 $(($(field completions) - 1))); do
        https_proxy=http://127.0.0.1:9 JOB_COMPLETION_INDEX=$index P2POPT_MEET=$meet P2POPT_SECRET=$secret \
            P2POPT_NODES=$(variable P2POPT_NODES) $pod >"$index.log" 2>&1 &
        pods="$pods $!" started="$started $!"
    done
}
kubernetes() {
    enter kubernetes || return 1
    job_has_a_pod_per_rank || return 1
    job_meets_at_pod_0 || return 1
    said "$job" "name: P2POPT_SECRET" || return 1
    start_pods
    end_with 0 $pods || return 1
    is_optimal model/model.json || return 1
    is "$(cat 1.log 2.log)" "" "the output of the other ranks"
}
check "the command and the variables of the Kubernetes Job find the optimum, and ignore a proxy" kubernetes

other_paths() {
    enter paths && mv site-1.csv bonn.txt || return 1
    rank 1 3 csv:bonn.txt --label outcome --shard own --allow-disclosure --output 'at-{rank}' --log-level notice --seed 5
    rank 2 3 --data site-2.csv --label outcome --shard own --allow-disclosure
    rank 0 3 site-0.csv --label outcome --shard own --allow-disclosure --seed 50
    all_end_with 0 || return 1
    is_optimal at-1/model.json || return 1
    said 1.log "rank 1 was given --seed 5, but uses 50 from rank 0" "Result files    at-1"
}
check "each rank keeps its own path, and takes the other settings from rank 0" other_paths

described() {
    enter described || return 1
    cat >settings.yaml <<END || return 1
data: csv:label=outcome,missing=drop,scale=standard:site-{rank}.csv
problem: logistic
method: proximal-newton
topology: complete
tolerance: auto
END
    start_three_ranks --swarm settings.yaml --allow-disclosure --output model
    all_end_with 0 || return 1
    is_optimal model/model.json
}
check "a configuration without nodes supplies the settings" described

# All ranks read the same payoff matrix, so the run needs no --allow-disclosure.
shared_file() {
    enter shared || return 1
    printf '0,-2,1\n2,0,-3\n-1,3,0\n' >payoff.csv || return 1
    printf 'data: payoff.csv\nproblem: matrix-game\n' >settings.yaml || return 1
    start_three_ranks --swarm settings.yaml
    all_end_with 0
}
check "ranks need neither consent nor limits for a file that they share" shared_file

# `init` lists the nodes and their keys. The node therefore asks for its key instead of going to the meeting address.
author_as_member() {
    enter author || return 1
    p2popt init --nodes 2 --data sample:heart >hints 2>&1 || return 1
    rm swarm/*.cert* || return 1
    rank 0 2 --swarm swarm/swarm.yaml
    end_with 2 $pid0 || return 1
    said 0.log "--key is missing"
}
check "a configuration that lists nodes is not launched" author_as_member

saved="site-{rank}.csv --label outcome $crawl --checkpoint saved --resume=auto --output model"
# resumes ROUND: the ranks resume from this round, and 30 rounds later have the result of an uninterrupted run.
resumes() {
    start_three_ranks $saved --rounds $(($1 + 30)) --tolerance 0
    all_end_with 0 || return 1
    logs 0 "resuming from round $1\$" || return 1

    start_three_ranks 'site-{rank}.csv' --label outcome $crawl --rounds $(($1 + 30)) --tolerance 0 --output whole
    all_end_with 0 || return 1
    same_results model whole
}
signalled() {
    enter signalled || return 1
    start_three_ranks $saved $endless
    logs 0 '^round 20 ' || return 1
    kill $pid1 || return 1
    all_end_with 1 || return 1
    resumes "$(rounds_in 0.log 'stopped after')"
}
check "SIGTERM at one rank stops all ranks, and they resume with new keys" signalled

killed() {
    enter killed || return 1
    for r in 0 1; do rank $r 3 $saved $endless; done
    rank 2 3 $saved $endless --kill-after 5
    end_with 137 $pid2 || return 1 # 128 + SIGKILL
    end_with 1 $pid0 $pid1 || return 1
    said 0.log "stopping all ranks because one has failed" || return 1
    resumes 1 # launched ranks always save a checkpoint after round 1
}
check "a rank that is killed before its periodic checkpoint stops the others, and all resume" killed

wrong_secret_is_refused() {
    right_secret=$secret secret=fedcba9876543210
    rank 1 2 --data sample:heart
    secret=$right_secret
    end_with 1 $pid1 && said 1.log secret
}
wrong_size_is_refused() {
    rank 1 3 --data sample:heart
    end_with 1 $pid1
}
other_secret() {
    enter secret || return 1
    rank 0 2 --data sample:heart
    wrong_secret_is_refused || return 1
    wrong_size_is_refused || return 1
    rank 1 2 --data sample:heart
    end_with 0 $pid0 $pid1
}
check "a wrong secret or number of ranks is refused, and the meeting continues" other_secret

# Start two processes as rank 1, $twin and $pid1. Once either is refused, the other is known to be registered.
start_rank_1_twice() {
    rank 1 3 --data sample:heart
    mv 1.log twin.log || return 1
    twin=$pid1
    rank 1 3 --data sample:heart
    wait_for 120 grep -q "another process has the same rank" 1.log twin.log || show
}
# restarted FOLDER SECONDS COMMAND...: rank 1 registers and is killed after these seconds. Rank 2 arrives while the dead
# process is still registered, and rank 1 restarts when the command has returned. The pause lets the registered process
# confirm its place again, but the assertions also hold if it was too slow to do so.
restarted() {
    enter "$1" || return 1
    rank 0 3 --data sample:heart
    start_rank_1_twice || return 1
    sleep "$2"
    shift 2
    kill -9 $twin $pid1 2>/dev/null
    rank 2 3 --data sample:heart
    "$@" || return 1
    rank 1 3 --data sample:heart
    all_end_with 0
}
check "a rank replaces its dead self, and a second live process is refused" restarted early 0 true
check "no swarm starts with the key of a dead rank" restarted late 2 logs 0 "node 1.* does not answer$"

# refused TEXT VARIABLES [OPTION]...: in this environment, a node prints one line with the text, and exits with status 2.
refused() {
    text=$1 variables=$2
    shift 2
    env $variables timeout 60 p2popt node --data sample:heart "$@" >out 2>&1
    is $? 2 "status with $variables" || return 1
    is "$(wc -l <out)" 1 "lines with $variables" || return 1
    said out "$text"
}
both="P2POPT_MEET=$meet P2POPT_SECRET=$secret"
wrong_variables() {
    refused "was not started by a launcher" "" || return 1
    refused "was not started by a launcher" "SLURM_PROCID=0 SLURM_NTASKS=3" || return 1
    refused "was not started by a launcher" "SLURM_PROCID=0 SLURM_STEP_NUM_TASKS=1" || return 1
    refused "srun started this rank without PMIx" "SLURM_PROCID=0 SLURM_STEP_NUM_TASKS=3" || return 1
    refused "PMI_RANK is set, but P2POPT_MEET is not" "PMI_RANK=0 PMI_SIZE=2" || return 1
    refused "PMIX_RANK is set, but PMIX_NAMESPACE is not" PMIX_RANK=0 || return 1
    refused "RANK is set, but WORLD_SIZE is not" RANK=0 || return 1
    refused "WORLD_SIZE is set, but RANK is not" WORLD_SIZE=2 || return 1
    refused "RANK is set, but MASTER_PORT is not" "RANK=0 WORLD_SIZE=2 MASTER_ADDR=a" || return 1
    refused "only Python can use torchrun's store" "RANK=0 WORLD_SIZE=2 MASTER_ADDR=a MASTER_PORT=1 PMIX_RANK=0" || return 1
    refused "P2POPT_MEET is set, but P2POPT_SECRET is not" "P2POPT_MEET=$meet P2POPT_RANK=0 P2POPT_NODES=2" || return 1
    refused "P2POPT_SECRET is set, but P2POPT_MEET is not" "P2POPT_SECRET=$secret" || return 1
    refused "P2POPT_SECRET has 4 characters" "$both P2POPT_SECRET=word" || return 1
    refused "P2POPT_MEET is set, but P2POPT_RANK is not" "$both P2POPT_NODES=2" || return 1
    refused "JOB_COMPLETION_INDEX is set, but P2POPT_NODES is not" "$both JOB_COMPLETION_INDEX=0" || return 1
    refused "P2POPT_RANK=2: expected a number from 0 to 1" "$both P2POPT_RANK=2 P2POPT_NODES=2" || return 1
    refused "P2POPT_NODES=3 and WORLD_SIZE=8 differ" "$both P2POPT_NODES=3 RANK=0 WORLD_SIZE=8" || return 1
    refused "P2POPT_MEET=host: expected HOST:PORT" "$both P2POPT_MEET=host P2POPT_RANK=0 P2POPT_NODES=2" || return 1
    refused 'interface "eth99" has no address' "$both P2POPT_RANK=0 P2POPT_NODES=2" --interface eth99 || return 1
    refused "--data applies only with a launcher" "" --rank 0 || return 1
    refused "--swarm cannot be combined with --data" "" --swarm swarm.yaml
}
check "incomplete variables and wrong options give one line" wrong_variables

inherited_pmix() {
    outer="PMIX_RANK=0 PMIX_NAMESPACE=slurm.pmix.7.0"
    refused "PMI_RANK is set, but P2POPT_MEET is not" "$outer PMI_RANK=2 PMI_SIZE=3" || return 1
    refused "srun started this rank without PMIx" "$outer SLURM_PROCID=2 SLURM_STEP_NUM_TASKS=3"
}
check "a launcher without PMIx does not use that of an outer one" inherited_pmix

inner_numbering() {
    enter inner || return 1
    for r in 0 1 2; do
        env $both OMPI_COMM_WORLD_RANK=0 OMPI_COMM_WORLD_SIZE=1 PMI_RANK=$r PMI_SIZE=3 \
            p2popt node 'site-{rank}.csv' --label outcome --allow-disclosure >"$r.log" 2>&1 &
        track $r
    done
    all_end_with 0 && is_optimal model/model.json
}
check "an outer launcher of one rank does not number the ranks" inner_numbering

no_network() {
    ! P2POPT_MEET=192.0.2.1:9 P2POPT_SECRET=$secret P2POPT_RANK=1 P2POPT_NODES=2 unshare -n p2popt node \
        --problem quadratic --connect-timeout 1 2>err && said err "this machine has no network address"
}
unshare -n true 2>/dev/null && check "a rank without a network does not announce loopback" no_network

quoted() { from_manual examples/launch/slurm.sbatch | diff "$SRCDIR/examples/launch/slurm.sbatch" -; }
check "the manual has the example for Slurm" quoted
plan
