#!/bin/sh
# All files name the version of configure.ac, and one interface number; see "Compatibility" in CONTRIBUTING.md.
. "$SRCDIR/tests/swarm_lib.sh"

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
check "make record-release has recorded $version" test -d "$SRCDIR/tests/compatibility/releases/$version"

has src/wire/header.h "P2PI_PROTOCOL = $number "
has debian/control "Package: libp2popt$number"
has "debian/libp2popt$number.install" libp2popt.so
has python/p2popt/_library.py "\"libp2popt.so.$number\""
has setup.py "lib/libp2popt.so.$number\""
has include/p2popt/plugin.h "define P2P_PLUGIN_ABI $number"
has tests/abi/libp2popt.abi "soname='libp2popt.so.$number'"
has CONTRIBUTING.md "libp2popt$number"

has_soname() { readelf -d "$BUILDDIR/.libs/libp2popt.so" | grep "SONAME.*libp2popt\.so\.$number]"; }
[ ! -e "$BUILDDIR/.libs/libp2popt.so" ] || check "the soname has the number $number" has_soname

# with PROGRAM WHAT ARGUMENT...
with() {
    program=$1
    what=$2
    shift 2
    if command -v "$program" >/dev/null; then
        check "$what" "$program" "$@"
    else
        echo "ok $((n += 1)) - $what # SKIP no $program"
    fi
}
with actionlint "the workflows are valid" "$SRCDIR"/.github/workflows/*.yml
with cffconvert "CITATION.cff is valid" --validate --infile "$SRCDIR/CITATION.cff"
plan
