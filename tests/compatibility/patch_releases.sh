#!/bin/sh
# Patch releases share swarms, checkpoints and plug-ins, whereas the nodes of two minor releases refuse each other.
. "$SRCDIR/tests/lib/swarm_lib.sh"
built=$BUILDDIR/.libs
[ -e "$built/libp2popt.so" ] || { echo "1..0 # SKIP no shared library in this build" && exit 0; }

version=$("$P2POPT" --version | cut -d ' ' -f 2)
minor=${version%.*}

# Make another patch release, by changing the last digit of the version wherever it occurs in the command and the
# library. This covers the strings that were compiled in, and the symbol versions.
patch=${version%?}$(((${version##*.} + 1) % 10))
mkdir other || exit 99
for file in "$built/p2popt" "$built"/libp2popt.so.?; do
    LC_ALL=C sed "s/$(echo "$version" | sed 's/\./\\./g')/$patch/g" "$file" >"other/${file##*/}" || exit 99
done
chmod +x other/p2popt
this_release() { exec "$P2POPT" "$@"; }
patch_release() { LD_LIBRARY_PATH=$work/other exec other/p2popt "$@"; }
announcing() { LD_PRELOAD=$work/version.so exec "$P2POPT" "$@"; }

is_another_release() { is "$(patch_release --version)" "p2popt $patch" version; }
check "the copy is release $patch" is_another_release

# The command calls internal functions, which may change in a patch release.
needs_its_own_library() { ! LD_LIBRARY_PATH=$built other/p2popt --version 2>err && said err "P2POPT_INTERNAL_$patch"; }
check "its command does not start with the library of $version" needs_its_own_library

# describe OPTION...: write a new swarm of two nodes that use local sockets.
describe() {
    rm -rf swarm ./?.log saved-? &&
        "$P2POPT" init --nodes 2 --data sample:heart --output swarm "$@" >/dev/null &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/$n-|" swarm/swarm.yaml
}
# node RELEASE RANK OPTION...: start a node with one of the three functions above.
node() {
    release=$1 rank=$2
    shift 2
    $release node --swarm swarm/swarm.yaml --key "swarm/node-$rank.cert_secret" "$@" >"$rank.log" 2>&1 &
    track "$rank"
}
both_succeed() { expect_exit 0 "$pid0" "$pid1" || { cat 0.log 1.log && false; }; }

converge_together() {
    describe && node this_release 0 && node patch_release 1 && both_succeed || return 1
    is "$(outcome_in swarm/result-1/model.json)" converged outcome && cmp swarm/result-0/node-0.npy swarm/result-1/node-1.npy
}
check "nodes of $version and $patch converge to one model" converge_together

# The releases change places after round 5, so that each resumes a checkpoint of the other.
resume_each_other() {
    describe --method cold --rounds 5 --tolerance 0 || return 1
    node this_release 0 --checkpoint saved-0 && node patch_release 1 --checkpoint saved-1 && both_succeed || return 1
    sed -i 's/^rounds:.*/rounds: 9/' swarm/swarm.yaml
    node patch_release 0 --checkpoint saved-0 --resume && node this_release 1 --checkpoint saved-1 --resume || return 1
    both_succeed && said 0.log "resuming from round 5" && said 1.log "resuming from round 5"
}
check "each resumes a checkpoint of the other" resume_each_other

# The example defines a method, so it also needs the unstable symbols.
share_a_plugin() {
    cc -shared -fPIC -I"$SRCDIR/include" -o plugin.so "$SRCDIR/examples/plugin.c" -L"$built" -lp2popt &&
        describe --plugin plugin.so --method my-ef21 --compressor my-block-max --topology star --rounds 5 --tolerance 0 &&
        node this_release 0 --plugin plugin.so && node patch_release 1 --plugin plugin.so && both_succeed
}
check "both use a plug-in that was linked with $version" share_a_plugin

# refuses_a_minor_release MAJOR.MINOR
refuses_a_minor_release() {
    echo "const char *p2p_version(void) { return \"$1.0\"; }" | cc -shared -fPIC -x c -o version.so - &&
        describe && node this_release 0 && node announcing 1 || return 1
    for rank in 0 1; do
        wait_for 60 grep "release differs" $rank.log
        said $rank.log "release differs" "node 0 has \"$minor\"" "node 1 has \"$1\"" || return 1
    done
    kill -9 "$pid0" "$pid1" 2>/dev/null
    ends "$pid0" 60 && ends "$pid1" 60
}
# A comparison of prefixes or of decimal numbers would confuse 0.1 with 0.10.
for other in 0.1 0.9 0.99; do
    check "nodes of $minor and $other refuse each other, and name both" refuses_a_minor_release $other
done
plan
