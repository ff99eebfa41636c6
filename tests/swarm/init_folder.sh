#!/bin/sh
# The folder of p2popt init needs no graph file outside it, and its nodes may start in different working folders.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# node FOLDER RANK CONFIGURATION: start a node in this working folder.
node() {
    (cd "$1" && exec "$P2POPT" node --swarm "$3" --key "$work/machine/node-$2.cert_secret") >"log-$2" 2>&1 &
    started="$started $!"
}
# travels OPTION...: init runs in the folder "office", which has the graph files. Its output is moved to "machine" and
# the office is deleted, so the nodes succeed only if init has copied the files.
travels() {
    rm -rf machine && mkdir -p office/other || return 1
    printf '0 1\n1 2\n' >office/net.txt
    printf '0 2\n' >office/other/net.txt
    printf '0 1 0.25\n1 2 0.5\n' >office/weights.edges
    printf '0 0\n1 0\n2 0\n' >office/places
    (cd office && "$P2POPT" init --nodes 3 --method dgd --problem quadratic --rounds 5 --tolerance 0 --port-base 28900 \
        --output swarm "$@") || return 1
    mv office/swarm machine && rm -r office
    node machine 0 swarm.yaml
    node . 1 machine/swarm.yaml
    node / 2 "$work/machine/swarm.yaml"
    for pid in $started; do
        ends "$pid" 60
        [ "$status" = 0 ] || ! cat log-* || return 1
    done
    started=
}

check "a topology file travels" travels --topology file:net.txt
check "so does one with an absolute path and a key" travels --topology "file:component=largest,path=$work/office/net.txt"
check "so does a mixing file" travels --topology path --mixing file:weights.edges
check "so do two files of one name" travels --topology periodic:net.txt+other/net.txt
check "so do positions" travels --topology geometric:file=places
check "so does the file of a nested spec" travels --topology 'matchings:graph=(file:net.txt,component=largest)'

printf '0 1\n1 2\n' >net.txt
mkdir taken && echo mine >taken/graph-0.txt
prepare() { "$P2POPT" init --nodes 3 --topology file:net.txt --problem quadratic "$@" 2>said; }
keeps_existing_file() {
    ! prepare --output taken || return 1
    said said "--force" && [ "$(ls taken)" = graph-0.txt ]
}
check "a copy replaces no file" keeps_existing_file
replaces_with_force() { prepare --output taken --force && cmp net.txt taken/graph-0.txt; }
check "unless --force is given" replaces_with_force
printf '0 1 0.25\n1 2 0.5\n' >weights.txt
keeps_its_input() {
    cp weights.txt taken/graph-0.txt && prepare --output taken --force --mixing file:taken/graph-0.txt &&
        cmp net.txt taken/graph-0.txt && cmp weights.txt taken/graph-1.txt
}
check "a file is copied before another copy replaces it" keeps_its_input
mkdir second && echo mine >second/graph-1.txt
# The topology could be copied to graph-0.txt, but the name for the mixing file is taken.
copies_nothing() { ! prepare --output second --mixing file:weights.txt && [ "$(ls second)" = graph-1.txt ]; }
check "a refused copy leaves no other one" copies_nothing
mv taken a,b
refuses_comma() {
    ! "$P2POPT" node --swarm a,b/swarm.yaml --key a,b/node-0.cert_secret 2>said || return 1
    said said "without a comma"
}
check "a folder that does not fit into a spec is named" refuses_comma
plan
