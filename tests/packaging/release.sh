#!/bin/sh
# All files name the version of configure.ac, and one interface number; see "Compatibility" in CONTRIBUTING.md.
. "$SRCDIR/tests/lib/swarm_lib.sh"

version=$(sed -n 's/^AC_INIT(\[p2popt\], \[\([^]]*\)\].*/\1/p' "$SRCDIR/configure.ac")
number=$(($(sed -n 's/.*P2P_VERSION_INFO\], \[\([0-9]*\):[0-9]*:\([0-9]*\)\].*/\1 - \2/p' "$SRCDIR/configure.ac")))
date=$(sed -n 's/^date-released: //p' "$SRCDIR/CITATION.cff")

# has FILE TEXT
has() { check "$1 has $2" said "$SRCDIR/$1" "$2"; }
has include/p2popt/version.h "P2P_VERSION \"$version\""
has pyproject.toml "version = \"$version\""
has conda/recipe.yaml "version: $version"
has debian/changelog "p2popt ($version)"
has CITATION.cff "version: $version"
has NEWS "p2popt $version ($date)"
has tests/abi/recorded/p2popt/version.h "P2P_VERSION \"$version\"" # make record-abi
check "make record-release has recorded $version" test -d "$SRCDIR/tests/compatibility/releases/$version"

# lintian rejects the packages otherwise, but only at the end of tools/setup release.
changelog_dates_rise() {
    sed -n 's/^ -- .*>  //p' "$SRCDIR/debian/changelog" | head -n 2 | date -f - +%s >dates && sort -c -n -r -u dates
}
! command -v dpkg >/dev/null || check "the top entry of debian/changelog is newer than the previous one" changelog_dates_rise

protocol=$(sed -n 's/.*P2PI_PROTOCOL = \([0-9]*\).*/\1/p' "$SRCDIR/src/core/wire/header.h")
has doc/PROTOCOL.md "The protocol number is $protocol."

has debian/control "Package: libp2popt$number"
has "debian/libp2popt$number.install" libp2popt.so
has python/p2popt/_library.py "\"libp2popt.so.$number\""
has setup.py "lib/libp2popt.so.$number\""
has include/p2popt/plugin.h "define P2P_PLUGIN_ABI $number"
has tests/abi/recorded/p2popt/plugin.h "define P2P_PLUGIN_ABI $number"
has Makefile.am "P2POPT_$number {"
has CONTRIBUTING.md "libp2popt$number"

has_soname() { readelf -d "$BUILDDIR/.libs/libp2popt.so" | grep "SONAME.*libp2popt\.so\.$number]"; }
[ ! -e "$BUILDDIR/.libs/libp2popt.so" ] || check "the soname has the number $number" has_soname

# beside VERSION: start a swarm whose node 1 has a library with this version.
beside() {
    echo "const char *p2p_version(void) { return \"$1\"; }" | cc -shared -fPIC -x c -o version.so - &&
        "$P2POPT" init --nodes 2 --problem quadratic --method cold --rounds 5 --tolerance 0 --output swarm --force >/dev/null &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/$n-|" swarm/swarm.yaml || return 1
    "$P2POPT" node --swarm swarm/swarm.yaml --key swarm/node-0.cert_secret >0.log 2>&1 &
    pid0=$!
    LD_PRELOAD=$work/version.so "$P2POPT" node --swarm swarm/swarm.yaml --key swarm/node-1.cert_secret >1.log 2>&1 &
    pid1=$!
    started="$started $pid0 $pid1"
}
minor=${version%.*}
runs_with_a_patch_release() {
    beside "$minor.99" && ends "$pid0" 60 && is "$status" 0 "node 0" && ends "$pid1" 60 && is "$status" 0 "node 1"
}
# refuses_a_minor_release MAJOR.MINOR
refuses_a_minor_release() {
    rm -f 0.log 1.log
    beside "$1.0" || return 1
    for rank in 0 1; do
        wait_for 60 grep "release differs" $rank.log
        said $rank.log "release differs" "node 0 has \"$minor\"" "node 1 has \"$1\"" || return 1
    done
    kill -9 "$pid0" "$pid1" 2>/dev/null
    ends "$pid0" 60 && ends "$pid1" 60
}
if [ -e "$BUILDDIR/.libs/libp2popt.so" ]; then
    check "nodes of two patch releases form a swarm" runs_with_a_patch_release
    # A comparison of prefixes or of decimal numbers would confuse 0.1 with 0.10.
    for other in 0.1 0.9 0.99; do
        check "nodes of $minor and $other refuse each other, and name both" refuses_a_minor_release $other
    done
fi
plan
