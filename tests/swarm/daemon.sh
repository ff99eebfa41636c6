#!/bin/sh
# A node from its operator's point of view: log rotation, signals, failures to write, and exit statuses.
# Status 1 means that the run failed, and status 2 that the options or the configuration are invalid.
. "$SRCDIR/tests/lib/swarm_lib.sh"

"$P2POPT" init --nodes 2 --method cold --output s --topology path --data sample:heart --rounds 4000000 --tolerance 0 --round-timeout 60 >hints ||
    exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml

# node RANK [OPTION]...: start it as $pidRANK. It writes RANK.log, RANK.out and RANK.err.
node() {
    rank=$1
    shift
    "$P2POPT" node --swarm swarm.yaml --rank "$rank" --key "s/node-$rank.cert_secret" --log "$rank.log" "$@" \
        >"$rank.out" 2>"$rank.err" &
    track "$rank"
}
timestamp='^20[0-9-]*T[0-9:]*Z'

# The first two tests share this swarm.
node 0 --report-every 20
node 1 --control control

# As logrotate does, rename the log and send SIGHUP. Later reports must go to a new file with the old name.
rotated() {
    wait_for 60 grep -q "the rounds begin" 0.log || return 1
    mv 0.log 0.log.1 || return 1
    kill -HUP $pid0 || return 1
    wait_for 60 grep -q "$timestamp round [0-9]*0 .*of 1 neighbours" 0.log || return 1
    grep -q "$timestamp node 0: notice: the rounds begin$" 0.log.1 || return 1
    is "$(cat 0.err)" "" "standard error"
}
check "SIGHUP opens the log again" rotated

orderly() {
    "$P2POPT" stop control >stop.out && said stop.out "control: node 1 is stopping the swarm" || return 1
    expect_exit 0 $pid0 $pid1 || return 1
    said 0.out "stopped after" || return 1
    said 0.log "node 1 has asked the swarm to stop" || return 1
    said 1.log "node 1 has asked the swarm to stop"
}
check "p2popt stop at one node ends the swarm in order, and all logs name that node" orderly

# twice SIGNAL: node 0 gets SIGINT and then this signal, while it cannot complete its round because node 1 is suspended.
twice() {
    rm 0.log
    node 0 --output "twice-$1"
    node 1
    wait_for 60 grep -q "Z round" 0.log && kill -STOP $pid1 || return 1
    kill -INT $pid0 && kill -"$1" $pid0
    ends $pid0 30
    kill -KILL $pid1 && wait $pid1
    [ "$status" = 130 ] || is "$status" 143 status || return 1 # 128 + SIGINT or SIGTERM
    said 0.out "left the swarm after" && test -s "twice-$1/model.json"
}
check "a second signal does not cost the model" twice INT
check "nor does another one" twice TERM

# run_pair CONFIGURATION [OPTION]...: run both nodes to their end. Node 0 gets the options, and sets $status.
run_pair() {
    node 1 --swarm "$1"
    node 0 --swarm "$@"
    ends $pid1 60
    ends $pid0 60
}
# Twenty rounds are too few for this tolerance.
sed -e 's/^rounds:.*/rounds: 20/' -e '/^tolerance:/d' -e '1a tolerance: 1e-12' swarm.yaml >short.yaml
missed() {
    run_pair short.yaml
    is "$status" 1 status && said 0.out "not converged after 20 rounds"
}
check "a tolerance that is not met is exit status 1" missed

# NOTIFY_SOCKET tells a process that systemd has started it.
managed() {
    NOTIFY_SOCKET=$work/nobody && export NOTIFY_SOCKET
    run_pair short.yaml
    unset NOTIFY_SOCKET
    is "$status" 1 status && said 0.out "not converged"
}
check "under a service manager it is 1, too" managed

# logistic-nc has a nonconvex penalty, so a small gradient does not bound f - f*.
unconfirmed() {
    sed -e '1a problem: logistic-nc' -e 's/^tolerance:.*/tolerance: 0.1/' short.yaml >flat.yaml
    run_pair flat.yaml
    is "$status" 1 status || return 1
    said 0.out "not converged: the accuracy was not checked" || return 1
    said 0.log "cannot check the tolerance"
}
check "without convexity, a node does not claim the tolerance" unconfirmed

# Without a tolerance the short run succeeds, so that status 1 in the next tests comes from the failure to write.
sed -i 's/^tolerance:.*/tolerance: 0/' short.yaml

full() {
    mkdir full && ln -s /dev/full full/node-0.jsonl.part || return 1
    run_pair short.yaml --output full
    is "$status" 1 status || return 1
    said 0.err "full/node-0.jsonl: " || return 1
    is "$(cd full && echo *)" "model.json node-0.npy" files
}
check "a progress file that does not fit on the disk does not cost the solution" full

# A directory has taken the name of the solution file.
occupied() {
    mkdir -p occupied/node-0.npy || return 1
    run_pair short.yaml --output occupied
    is "$status" 1 status || return 1
    said 0.err "occupied/node-0.npy: cannot be written" || return 1
    is "$(ls -A occupied)" node-0.npy files
}
check "if the solution cannot be written, no other file is" occupied

# Node 1 may write only one block per file, so no checkpoint fits. Nor does the model, which gives status 1.
# The log is a pipe, because the notices of a slow start would fill its block.
limited() {
    mkfifo pipe || return 1
    cat pipe >limited.err &
    reader=$! started="$started $!"
    (ulimit -f 1 && exec "$P2POPT" node --swarm short.yaml --rank 1 --key s/node-1.cert_secret \
        --checkpoint saved --checkpoint-every 5 >limited.out 2>pipe) &
    track 1
    node 0 --swarm short.yaml
    ends $pid0 60
    ends $pid1 60
    wait $reader
    is "$status" 1 status || return 1
    grep "no checkpoint of round.*File too large" limited.err || return 1
    said limited.out "finished after"
}
check "beyond the file size limit checkpoints fail, and the node goes on" limited

unwritable() {
    node 0 --log /dev/null/log
    expect_exit 1 $pid0 && said 0.err "log /dev/null/log: Not a directory"
}
check "a log that cannot be written is exit status 1" unwritable

last_words() {
    sed 's/^rounds:.*/rounds: no/' swarm.yaml >broken.yaml
    rm 0.log
    node 0 --swarm broken.yaml
    expect_exit 2 $pid0 || return 1
    said 0.err "broken.yaml" || return 1
    grep "$timestamp p2popt node: .*broken.yaml" 0.log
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
    # The signal may arrive before or after the first round, and only a run with a result succeeds.
    is "$status" "$(grep -c 'before the first round' early.err)" status && ! grep -e lost -e failed: -e warning early.err
}
check "a signal while the nodes start is an orderly end, too" early

# Each command line names one rank, and no two nodes share a key or the pipe of a report.
are_separate() {
    for node in $(cat /proc/$1/task/$1/children); do
        tr '\0' ' ' </proc/$node/cmdline | grep -o -e '--rank [0-9]*'
        find /proc/$node/fd \( -lname '/memfd:key*' -o -lname 'pipe:*' \) -exec stat -L -c '%d:%i' {} + | sort -u
    done | sort | uniq -c >held
    # Each descriptor belongs to one node, or to all eight if they have inherited it from this script.
    [ "$(grep -c ' 1 --rank' held)" = 8 ] && ! grep -v -e '^ *1 ' -e '^ *8 ' held
}
# The signal waits for a report, because a run that ends before its first round fails.
spawned() {
    "$P2POPT" run --nodes 8 --method dgd:step=0.01 --problem quadratic --rounds 4000000 --tolerance 0 --quiet \
        --report-every 10 --output spawned >spawned.out 2>&1 &
    pid=$!
    started="$started $pid"
    wait_for 60 test -s spawned/run.jsonl.part && are_separate $pid && kill -TERM $pid || return 1
    ends $pid 120
    is "$status" 0 status
}
check "the nodes of a run have their own arguments and descriptors" spawned

# `p2popt run` passes its process ID to its nodes in P2POPT_CHILD_OF. Here that process has already exited, as if it was
# killed during the start. The node must exit silently instead of waiting for its neighbour.
too_late() {
    true &
    wait $! || return 1
    export P2POPT_CHILD_OF=$!
    node 0
    unset P2POPT_CHILD_OF
    ends $pid0 20
    is "$status" 1 status && is "$(cat 0.err)" "" "standard error"
}
check "a node does not start if its run has ended" too_late
plan
