#!/bin/sh
# A real Slurm cluster of three machines: PMIx, plain srun, scancel and a requeue.
needs="slurmctld slurmd srun munged"
. "$SRCDIR/tests/launch/cluster_lib.sh"

# The sockets need short paths.
state=/run/cluster
export SLURM_CONF=$state/slurm.conf
mkdir $state $state/jobs $state/n1 $state/n2 $state/n3 || exit 99
echo CgroupPlugin=cgroup/v1 >$state/cgroup.conf
cat >"$SLURM_CONF" <<END
ClusterName=test
SlurmctldHost=head(198.51.100.1)
SlurmUser=root
AuthInfo=socket=$state/munge
StateSaveLocation=$state/jobs
SlurmdSpoolDir=$state/%n
TmpFS=$state/%n
SlurmctldPidFile=$state/head.pid
SlurmdPidFile=$state/%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SlurmdParameters=config_overrides
SchedulerParameters=sched_interval=1,batch_sched_delay=0
MessageTimeout=60
ReturnToService=2
NodeName=n[1-3] NodeAddr=198.51.100.[11-13] CPUs=2
PartitionName=all Nodes=ALL Default=YES State=UP
END
unset TMPDIR

is_idle() { [ "$(sinfo -h -o '%D %t')" = "3 idle" ]; }
starts() {
    mungekey -c -k $state/key || return 1
    munged -F -f --key-file $state/key --socket $state/munge --seed-file $state/seed --pid-file $state/munge.pid \
        >"$work/munge.log" 2>&1 &
    wait_for 60 munge -S $state/munge -n || { cat "$work/munge.log"; return 1; }
    slurmctld -D >"$work/head.log" 2>&1 &
    wait_for 60 sinfo
    for host in n1 n2 n3; do on $host slurmd -D -N $host >"$work/$host.log" 2>&1 & done
    wait_for 120 is_idle || { tail -n 8 "$work"/*.log; return 1; }
}
check "the cluster starts" starts
is_idle || { plan; exit; }

# submit [OPTION]...: the example. Sets $job.
submit() { job=$(sbatch --parsable --output job.log "$SRCDIR/examples/launch/slurm.sbatch" "$@"); }
has_left() { [ -z "$(squeue -h -j "$job")" ]; }
# ended STATE
ended() { wait_for 180 has_left && is "$(squeue -h -t all -j "$job" -o %T)" "$1" "the job" || { tail -n 20 job.log; return 1; }; }
logs() { wait_for 180 grep -q -e "$1" job.log || { echo "the job does not log: $1"; tail -n 20 job.log; return 1; }; }

example() {
    enter example && submit && ended COMPLETED && is_optimal model/model.json &&
        said job.log "3 ranks connected through PMIx; rank 0 is listening on tcp://198.51.100.11:" &&
        said model/model.json n1/0 n2/1 n3/2
}
check "the example finds the optimum of three tables" example

plain() {
    enter plain && ! timeout 120 srun -N 3 p2popt node --data sample:heart 2>log &&
        is "$(grep -c 'srun started this rank without PMIx' log)" 3 "errors" &&
        P2POPT_MEET=n1:5600 P2POPT_SECRET=0123456789abcdef timeout 180 srun -N 3 p2popt node 'site-{rank}.csv' \
            --label outcome --allow-disclosure && is_optimal model/model.json
}
check "plain srun needs a meeting address, and works with one" plain

reaches() { [ "$(rounds_in job.log "^round")" -gt "$1" ]; }
requeued() {
    enter requeued && submit $crawl $endless && wait_for 120 reaches 39 && scontrol requeue "$job" &&
        logs 'stopped after' && first=$(rounds_in job.log 'stopped after') || return 1
    # Slurm holds a requeued job for two minutes. It may start at any later second than that in which the old one has ended.
    wait_for 120 sh -c "squeue -h -j $job -o %T | grep PENDING" && scontrol update JobId="$job" StartTime=now+2 &&
        logs "resuming from round $first\$" && wait_for 120 reaches $((first + 40)) &&
        is "$(sed -n 's/.*is listening on//p' job.log | sort -u | wc -l)" 2 "ports of rank 0"
}
check "a requeued job resumes from the round at which it has stopped" requeued

cancelled() {
    scancel "$job" || return 1
    ended CANCELLED || return 1
    last=$(rounds_in job.log 'stopped after') || return 1
    [ "$last" -gt "$first" ] || return 1
    submit $crawl --rounds $((last + 50)) --tolerance 0 || return 1
    ended COMPLETED || return 1
    logs "resuming from round $last\$" || return 1
    timeout 180 srun --mpi=pmix -N 3 p2popt node 'site-{rank}.csv' --label outcome $crawl --rounds $((last + 50)) --tolerance 0 \
        --output whole >whole.log 2>&1 || return 1
    same_results model whole
}
check "a cancelled job resumes, and has the bytes of a run without interruptions" cancelled
plan
