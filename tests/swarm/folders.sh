#!/bin/sh
# Locks on output folders, signals while data are being read, and core dumps. endless.csv is a named pipe without a
# writer, so a process that tries to read it blocks.
. "$SRCDIR/tests/lib/swarm_lib.sh"

mkfifo endless.csv
"$P2POPT" init --nodes 2 --topology path --method cold --output s --data sample:heart >hints || exit 99
sed "s|sample:heart|endless.csv|; s|tcp://127.0.0.1:|ipc://$work/|" s/swarm.yaml >swarm.yaml
run="run --nodes 2 --topology path --method cold --quiet"
node0="node --swarm swarm.yaml --rank 0 --key s/node-0.cert"
node1="node --swarm swarm.yaml --rank 1 --key s/node-1.cert"

start() {
    "$P2POPT" "$@" >first.out 2>first.err &
    pid=$!
    started="$started $pid"
}
# stops SIGNAL PID STATUS
stops() {
    kill -"$1" "$2"
    ends "$2" 60
    is "$status" "$3" status
}
refused() {
    timeout 60 "$P2POPT" "$@" 2>second.err
    is $? 1 status && said second.err "another run is using this directory"
}

two_runs() {
    start $run --data sample:heart --rounds 4000000 --tolerance 0 --output out --checkpoint saved
    wait_for 60 test -s out/run.jsonl.part || return 1
    refused $run --data endless.csv --output out || return 1
    refused $run --data endless.csv --checkpoint ./saved/ --transport sim || return 1
    refused $node0 --checkpoint saved || return 1
    stops INT $pid 0 && test -s out/solution.npy || return 1
    ! grep -v '^{"round":.*}$' out/run.jsonl
}
check "a second run in a folder is refused before it reads data, and the first is complete" two_runs

# NFS passes a write lock on a regular file to its server, but keeps a lock on a directory to itself.
lock_for_nfs() {
    start $run --data endless.csv --output shared
    wait_for 60 test -f shared/.p2popt-lock || return 1
    wait_for 60 grep -E "POSIX +ADVISORY +WRITE +$pid [0-9a-f:]+:$(stat -c %i shared/.p2popt-lock) " /proc/locks || return 1
    kill -9 $pid && ends $pid 60 || return 1
    "$P2POPT" $run --data sample:heart --transport sim --output shared && test ! -e shared/.p2popt-lock
}
check "the lock is a write lock on a file, and that of a killed run is no obstacle" lock_for_nfs

two_nodes() {
    start $node0 --output both --checkpoint both
    first=$pid
    start $node1 --output both --checkpoint both
    wait_for 60 test -e both/node-0.jsonl.part -a -e both/node-1.jsonl.part && refused $node1 --output both &&
        refused $run --data endless.csv --output both
}
check "nodes share a folder if their ranks differ" two_nodes
check "a node with a key cannot write a core dump" grep 'core file size  *0  *0 ' /proc/$pid/limits
reading_nodes() { stops INT $first 130 && stops TERM $pid 143 && is "$(ls -A both)" "" files; }
check "a signal ends a node that reads its data, and no file stays" reading_nodes

reading_run() {
    start $run --data endless.csv --transport "$1" --output "$1" ${2:+--tolerance "$2"}
    wait_for 60 test -d "$1" && kill -INT $pid && ends $pid 60 && is "$status" 1 status &&
        said first.err "stopped before the first round"
}
check "Ctrl-C ends a run of processes that reads its data" reading_run tcp
check "Ctrl-C ends a simulated run that reads its data" reading_run sim
check "that is a failure even if no check is required" reading_run inproc 0
plan
