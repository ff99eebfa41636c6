#!/bin/sh
# A site that cannot start withdraws, which means that it tells the others why before it exits. They would otherwise
# wait without explanation for the connect-timeout, which is two weeks in a swarm made from tickets. The tests share
# one swarm.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"
. "$SRCDIR/tests/lib/meeting_lib.sh"

pooled_fit 3 write || exit 99

# Site 0 has no port, so it gets all messages over its own connections.

scene sites && "$P2POPT" init --nodes 3 --output swarm --shard own --problem logistic --connect-timeout 14d \
    --data csv:label=outcome,missing=mean,scale=standard:mine.csv >hints 2>&1 || exit 99
awk -v work="$work" '/tcp:/ { sub(/tcp:[^" ]*/, seen++ ? "ipc://" work "/socket-" seen : "nat") } 1' swarm/swarm.yaml >swarm.yaml
node() {
    rank=$1
    shift
    start "$rank" "$rank" p2popt node mine.csv --swarm ../swarm.yaml --key "../swarm/node-$rank.cert_secret" --output out \
        --allow-disclosure "$@"
}
others_log() { logs 0 "node 2 has withdrawn until it is restarted: $1" && logs 1 "node 2 has withdrawn.*: $1"; }

no_consent() {
    cp 2/mine.csv whole.csv || return 1
    node 0 && node 1 && logs 0 "waiting for node 2" || return 1
    start 2 2 p2popt node mine.csv --swarm ../swarm.yaml --key ../swarm/node-2.cert_secret && exits 2 2 || return 1
    others_log "the run needs the consent" && logs 1 "waiting for node 2.*the run needs the consent"
}
check "the other sites learn that a site lacks the consent" no_consent

wrong_cell() {
    { cat whole.csv && echo 'secret,1'; } >2/mine.csv && node 2 && exits 2 2 && others_log "its data set cannot be read" &&
        ! grep secret 0.log 1.log
}
check "they learn that it cannot be read, and no cell" wrong_cell
cp whole.csv 2/mine.csv

# fails_by OPTION VALUE: node 2 fails because of this option, and node 0 must log one more withdrawal than before.
fails_by() {
    set -- "$@" "$(grep -c 'has withdrawn.*its disk may be full' 0.log)"
    node 2 "$1" "$2" && exits 2 1 && logs 0 "has withdrawn.*its disk may be full" &&
        wait_for 60 sh -c "[ \$(grep -c 'has withdrawn.*its disk may be full' 0.log) -gt $3 ]"
}
mkdir 2/full && ln -s /dev/full 2/full/sent.jsonl || exit 99
check "they learn of a sent log on a full disk" fails_by --output full
check "of a folder that cannot be made" fails_by --output /dev/full/out
check "and of a control socket that cannot be made" fails_by --control /dev/full/control

interrupted() {
    kill $pid1 && exits 1 143 && logs 0 "node 1 has withdrawn until it is restarted: it was interrupted"
}
check "a site that is interrupted before the rounds says so" interrupted

# A file size limit of 0 stands for a full disk. Node 2 hits it when it records its first statistics in the sent log.
# Its ordinary log is a pipe, to which the limit does not apply.
full_disk() {
    mkfifo pipe && start pipe . cat pipe && kill $pid0 && exits 0 143 || return 1
    start 2 2 sh -c 'trap "" XFSZ; exec "$@" 2>../pipe' sh p2popt node mine.csv --swarm ../swarm.yaml \
        --key ../swarm/node-2.cert_secret --output out --allow-disclosure
    logs pipe "waiting for node" || return 1
    prlimit --pid $pid2 --fsize=0 || return 1
    node 0 && node 1 || return 1
    exits 2 1 && logs pipe "cannot write the log of sent data" || return 1
    others_log "it cannot use a file"
}
check "so does a site whose disk fills up while it waits" full_disk

unwritable_model() {
    mkdir 2/out/model.json || return 1
    node 2 || return 1
    exits 0 0 && exits 1 0 && exits 2 1 || return 1
    said 2.log "copy model.json from another node" || return 1
    pooled_fit 3 check 0/out/coefficients.csv
}
check "its next start completes the run, and it says what to do if it cannot write the model" unwritable_model
plan
