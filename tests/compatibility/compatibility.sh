#!/bin/sh
# This build reads the configurations, keys and models of all recorded releases. Within its own minor release, it also
# sends the same handshakes and resumes exactly. It continues from the model in any other checkpoint.
# python/tests/test_stored.py has the other formats.
# See "Compatibility" in CONTRIBUTING.md.
# `compatibility.sh --record VERSION` writes a folder of releases/. The files of a published release never change.
# The keys in these folders protect nothing.
releases=$SRCDIR/tests/compatibility/releases
. "$SRCDIR/tests/lib/swarm_lib.sh"
saved=2 rounds=4

# begin NAME ROUNDS FOLDER
begin() { mkdir "$3" && "$BUILDDIR/recorded_swarm" begin "$1.yaml" "$2" "$3"; }
resume() { "$BUILDDIR/recorded_swarm" resume "$1.yaml" "${2:-$rounds}" "$1"; }
lines() { sed -n "s/^$1 //p" "$2"; }

# ---- recording

# record_swarm NAME OPTION...
record_swarm() {
    name=$1
    shift
    "$P2POPT" init --output "$work/$name" "$@" >/dev/null && cp "$work/$name/swarm.yaml" "$name.yaml" &&
        begin "$name" $saved "$name" >"$work/out" && lines handshake "$work/out" >"$name.handshake"
}

record() {
    awk 'BEGIN {
        print "age,dose,ward,ill"
        for (i = 0; i < 18; i++)
            print 40 + i * 7 % 23 "," (i == 4 ? "NA" : i * 5 % 7) "," (i % 2 ? "east" : "west") "," (i % 3 ? "no" : "yes")
    }' >table.csv
    common="--data csv:label=ill,missing=mean,scale=standard:table.csv --problem logistic:lambda=0.1 --search no"
    record_swarm sites table.csv --label ill --nodes 3 || return 1
    record_swarm gossip $common --nodes 3 --topology path --method cold --compressor qinf:bits=4 || return 1
    record_swarm hub $common --nodes 2 --topology star --method ef21 --compressor topk:k=2 --batch 4 --seed 7 || return 1
    cp "$work/sites/node-0.cert" "$work/sites/node-0.cert_secret" . || return 1
    "$P2POPT" reference table.csv --label ill --output "$work/fit" >/dev/null && cp "$work/fit/model.json" . || return 1
    "$P2POPT" predict --model model.json table.csv --output predictions.csv
}

if [ "$1" = --record ]; then
    rm -rf "${releases:?}/$2" && mkdir -p "$releases/$2" && cd "$releases/$2" && record
    exit
fi

# ---- checking

# agree FILE FILE: the texts are equal, except for the last digits of their numbers.
agree() {
    [ -s "$1" ] && paste -d , "$1" "$2" | awk -F '[ ,]' '{
        for (i = 1; i <= NF / 2; i++) {
            a = $i; b = $(i + NF / 2)
            if (NF % 2 || (a "" != b "" && !(a ~ /^-?[0-9]/ && b ~ /^-?[0-9]/ && (a - b) ^ 2 < 1e-12))) {
                print "line " NR " differs: " $0
                exit 1
            }
        }
    }'
}

same_handshake() { begin "$1" $saved "$1.short" >out && lines handshake out | diff "$1.handshake" -; }

resumes() {
    begin "$1" $rounds "$1.whole" >unbroken && resume "$1" >resumed &&
        is "$(lines report resumed | head -n 1)" $((saved + 1)) "first round" &&
        lines solution unbroken | sort >expected && lines solution resumed | sort >found && agree expected found
}

still_runs() { begin "$1" $rounds "$1.new" >out && is "$(lines report out | tail -n 1)" $rounds "last round"; }

# The other release has made the same first steps, so node 0 has saved the model that it has today.
continues() {
    begin "$1" $rounds "$1.whole" >unbroken && resume "$1" $saved >resumed && diff -r "$folder/$1" "$1" || return 1
    lines "iterate $saved" unbroken >expected && lines "solution 0" resumed >found && agree expected found || return 1
    resume "$1" >resumed && is "$(lines report resumed | head -n 1)" $((saved + 1)) "first round"
}

reads_keys() {
    "$P2POPT" node --swarm sites.yaml --key node-0.cert_secret --dry-run &&
        "$P2POPT" init --site node-0.cert --problem quadratic --output again &&
        said again/swarm.yaml "$(grep -m 1 ' key:' sites.yaml)" "$(grep -m 1 signing-key: sites.yaml)"
}

predicts() { "$P2POPT" predict --model model.json table.csv >found && agree predictions.csv found; }

# A single tiny step leaves the predictions of the initial point unchanged.
warm_starts() {
    "$P2POPT" run table.csv --label ill --nodes 1 --transport sim --method gd:step=1e-12 --rounds 1 --tolerance 0 \
        --warm-start model.json --output warm &&
        "$P2POPT" predict --model warm/model.json table.csv >found && agree predictions.csv found
}

version=$("$P2POPT" --version | cut -d ' ' -f 2)
for folder in "$releases"/*; do
    release=${folder##*/}
    cp -R "$folder" "$work" && cd "$work/$release" && chmod -R u+w,go= . || exit 99
    for swarm_file in *.yaml; do
        name=${swarm_file%.yaml}
        if [ "${release%.*}" != "${version%.*}" ]; then
            check "$release: $swarm_file still runs" still_runs "$name"
        else
            check "$release: $name has the recorded swarm code and handshake" same_handshake "$name"
        fi
        [ -d "$name" ] || continue
        if [ "${release%.*}" != "${version%.*}" ]; then
            check "$release: $name continues from its model and round" continues "$name"
        elif [ "$(uname -m)" = x86_64 ]; then # a checkpoint has the arrays as they are in memory
            check "$release: $name resumes to the result of an unbroken run" resumes "$name"
        fi
    done
    check "$release: the keys are read" reads_keys
    check "$release: model.json gives the recorded predictions" predicts
    check "$release: model.json serves as a warm start" warm_starts
done
plan
