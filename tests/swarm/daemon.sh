#!/bin/sh
# A node as those who operate it see it: its log and how that is rotated, signals, exit status.
. "$SRCDIR/tests/lib/swarm_lib.sh"

"$P2POPT" init --nodes 2 --method cold --output s --topology path --data sample:heart --rounds 4000000 --tolerance 0 --round-timeout 60 >hints ||
    exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml

# node RANK [OPTION]...: start it; $pid is its process.
node() {
    rank=$1
    shift
    "$P2POPT" node --swarm swarm.yaml --rank "$rank" --key "s/node-$rank.cert_secret" --log "$rank.log" "$@" \
        >"$rank.out" 2>"$rank.err" &
    pid=$!
    started="$started $pid"
}
runs() { wait_for 60 grep -q "the rounds begin" 0.log; }

node 0 --report-every 20
first=$pid
node 1 --control control
second=$pid

rotated() {
    runs && mv 0.log 0.log.1 && kill -HUP $first &&
        wait_for 60 grep -q "^20[0-9-]*T[0-9:]*Z round [0-9]*0 .*of 1 neighbours" 0.log &&
        grep -q "^20[0-9-]*T[0-9:]*Z node 0: notice: the rounds begin$" 0.log.1 && is "$(cat 0.err)" "" "standard error"
}
check "SIGHUP opens the log again" rotated
orderly() {
    "$P2POPT" stop control >stop.out && said stop.out "control: node 1 is stopping the swarm" || return 1
    for pid in $first $second; do
        ends $pid 60
        is "$status" 0 status || return 1
    done
    said 0.out "stopped after" && said 0.log "node 1 has asked the swarm to stop" &&
        said 1.log "node 1 has asked the swarm to stop"
}
check "p2popt stop at one node ends the swarm in order, and all logs name that node" orderly

# The neighbour stands still, so the node cannot complete its round.
twice() {
    rm 0.log
    node 0 --output "twice-$1"
    first=$pid
    node 1
    wait_for 60 grep -q "Z round" 0.log && kill -STOP $pid || return 1
    kill -INT $first && kill -"$1" $first
    ends $first 30
    kill -KILL $pid && wait $pid
    { [ "$status" = 130 ] || is "$status" 143 status; } && said 0.out "left the swarm after" && test -s "twice-$1/model.json"
}
check "a second signal does not cost the model" twice INT
check "nor does another one" twice TERM

# ended OPTION...: two nodes do 20 rounds, node 0 with the options; $status is its exit status.
ended() {
    node 1 --swarm short.yaml
    second=$pid
    node 0 --swarm short.yaml "$@"
    ends $second 60
    ends $pid 60
}
sed -e 's/^rounds:.*/rounds: 20/' -e '/^tolerance:/d' -e '1a tolerance: 1e-12' swarm.yaml >short.yaml
missed() {
    ended && is "$status" 1 status && said 0.out "not converged after 20 rounds"
}
check "a tolerance that is not met is exit status 1" missed
managed() {
    NOTIFY_SOCKET=$work/nobody && export NOTIFY_SOCKET
    ended
    unset NOTIFY_SOCKET
    is "$status" 1 status && said 0.out "not converged"
}
check "under a service manager it is 1, too" managed
unconfirmed() {
    sed -e '1a problem: logistic-nc' -e 's/^tolerance:.*/tolerance: 0.1/' short.yaml >flat.yaml
    node 1 --swarm flat.yaml
    second=$pid
    node 0 --swarm flat.yaml
    ends $second 60
    ends $pid 60
    is "$status" 1 status && said 0.out "not converged: the accuracy was not checked" && said 0.log "cannot check the tolerance"
}
check "without convexity, a node does not claim the tolerance" unconfirmed
sed -i 's/^tolerance:.*/tolerance: 0/' short.yaml

full() {
    mkdir full && ln -s /dev/full full/node-0.jsonl.part && ended --output full || return 1
    is "$status" 1 status && said 0.err "full/node-0.jsonl: " && is "$(cd full && echo *)" "model.json node-0.npy" files
}
check "a progress file that does not fit on the disk does not cost the solution" full
occupied() {
    mkdir -p occupied/node-0.npy && ended --output occupied || return 1
    is "$status" 1 status && said 0.err "occupied/node-0.npy: cannot be written" && test -s occupied/node-0.jsonl
}
check "nor does the solution cost the progress file" occupied
# One block: no checkpoint fits. Nor does the model, which gives the status 1.
# The log is a pipe, because the notices of a slow start would fill its block.
limited() {
    mkfifo pipe || return 1
    cat pipe >limited.err &
    reader=$! started="$started $!"
    (ulimit -f 1 && exec "$P2POPT" node --swarm short.yaml --rank 1 --key s/node-1.cert_secret \
        --checkpoint saved --checkpoint-every 5 >limited.out 2>pipe) &
    pid=$!
    started="$started $pid"
    second=$pid
    node 0 --swarm short.yaml
    ends $pid 60
    ends $second 60
    wait $reader
    is "$status" 1 status && grep "no checkpoint of round.*File too large" limited.err && said limited.out "finished after"
}
check "beyond the file size limit checkpoints fail, and the node goes on" limited

unwritable() {
    node 0 --log /dev/null/log
    ends $pid 60
    is "$status" 1 status && said 0.err "log /dev/null/log: Not a directory"
}
check "a log that cannot be written is exit status 1" unwritable
last_words() {
    sed 's/^rounds:.*/rounds: no/' swarm.yaml >broken.yaml
    rm 0.log
    node 0 --swarm broken.yaml
    ends $pid 60
    is "$status" 2 status && said 0.err "broken.yaml" && grep "^20[0-9-]*T[0-9:]*Z p2popt node: .*broken.yaml" 0.log
}
check "the error that ends a node is in its log, with the time, and on standard error" last_words

# The wrapper script of libtool has children too, before it becomes the program.
has_nodes() { readlink /proc/$1/exe | grep -q 'p2popt$' && grep . /proc/$1/task/$1/children; }
early() {
    "$P2POPT" run --nodes 8 --method cold --problem quadratic --rounds 4000000 --tolerance 0 --transport ipc --quiet >early.out 2>early.err &
    pid=$!
    started="$started $pid"
    wait_for 60 has_nodes $pid && kill -TERM $pid || return 1
    ends $pid 60
    is "$status" 0 status && ! grep -e lost -e failed: -e warning early.err
}
check "a signal while the nodes start is an orderly end, too" early

# Each command line names one rank, and no two nodes share a key or the pipe of a report.
are_separate() {
    for node in $(cat /proc/$1/task/$1/children); do
        tr '\0' ' ' </proc/$node/cmdline | grep -o -e '--rank [0-9]*'
        find /proc/$node/fd \( -lname '/memfd:key*' -o -lname 'pipe:*' \) -exec stat -L -c '%d:%i' {} + | sort -u
    done | sort | uniq -c >held
    # All nodes inherit the pipes of this script.
    [ "$(grep -c ' 1 --rank' held)" = 8 ] && ! grep -v -e '^ *1 ' -e '^ *8 ' held
}
spawned() {
    "$P2POPT" run --nodes 8 --method dgd:step=0.01 --problem quadratic --rounds 4000000 --tolerance 0 --quiet >spawned.out 2>&1 &
    pid=$!
    started="$started $pid"
    wait_for 60 are_separate $pid && kill -TERM $pid || return 1
    ends $pid 120
    is "$status" 0 status
}
check "the nodes of a run have their own arguments and descriptors" spawned

# The run was killed before the node could ask to end with it. The node would wait for its neighbour.
too_late() {
    true &
    wait $! && export P2POPT_CHILD_OF=$! && node 0 && unset P2POPT_CHILD_OF || return 1
    ends $pid 20
    is "$status" 1 status && is "$(cat 0.err)" "" "standard error"
}
check "a node does not start if its run has ended" too_late
plan
