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

plan
