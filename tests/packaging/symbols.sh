#!/bin/sh
# The installed library exports only functions of the public headers, each with a version. It cannot abort.
library=$BUILDDIR/.libs/libp2popt.so
n=0
check() {
    n=$((n + 1))
    if [ "$2" = "$3" ]; then echo "ok $n - $1"; else printf 'not ok %d - %s\n# got: %s\n' "$n" "$1" "$2"; fi
}
if [ ! -e "$library" ]; then
    echo "1..0 # SKIP no shared library in this build"
    exit 0
fi
nm -D --defined-only "$library" | awk '{ print $3 }' | grep -v '^P2POPT_' >symbols.$$
trap 'rm -f symbols.$$ declared.$$' EXIT
check "every symbol begins with p2p_ and has a version" "$(grep -v '^p2p_[a-z0-9_]*@@P2POPT_[A-Z0-9_.]*$' symbols.$$)" ""
check "p2p_node_step is among them" "$(grep -c '^p2p_node_step@@' symbols.$$)" 1
# undeclared VERSION HEADER...: the symbols of a version that none of these headers declares.
undeclared() {
    version=$1 && shift
    grep -oh 'p2p_[a-z0-9_]*(' "$@" | tr -d '(' >declared.$$
    sed -n "s/@@$version\$//p" symbols.$$ | grep -vxFf declared.$$
}
check "every stable symbol is declared in a public header" "$(undeclared 'P2POPT_[0-9]*' "$SRCDIR"/include/p2popt/*.h)" ""
check "every other symbol is declared in an unstable or internal header" \
    "$(undeclared 'P2POPT_UNSTABLE_.*' "$SRCDIR"/include/p2popt/unstable/*.h)$(
        undeclared 'P2POPT_INTERNAL_.*' "$SRCDIR"/include/p2popt/internal/*.h)" ""
sed -n 's/^P2P_API [^(]*\(p2p_[a-z0-9_]*\)(.*/\1/p' "$SRCDIR"/include/p2popt/*/*.h >declared.$$
check "no function of those headers has the stable version" "$(sed -n 's/@@P2POPT_[0-9]*$//p' symbols.$$ | grep -xFf declared.$$)" ""
check "p2p_suggest is internal" "$(grep -c '^p2p_suggest@@P2POPT_INTERNAL_' symbols.$$)" 1
check "custom methods have the version of the minor release" \
    "$(grep -c '^p2p_method_register@@P2POPT_UNSTABLE_[0-9]*\.[0-9]*$' symbols.$$)" 1
check "no stable header includes an unstable or internal one" \
    "$(grep -l 'include <p2popt/[a-z]*/' "$SRCDIR"/include/p2popt.h "$SRCDIR"/include/p2popt/*.h)" ""
check "no example includes an internal header" "$(grep -rl 'include <p2popt/internal/' "$SRCDIR/examples")" ""
imports=$(nm -D --undefined-only "$library" | awk '{ sub(/@.*/, "", $2); print $2 }')
if echo "$imports" | grep -q '^__asan_'; then
    check "with sanitizers, a false assertion aborts" "$(echo "$imports" | grep -x abort)" abort
elif "$SRCDIR/tests/lib/has-counters"; then
    echo "ok $((n += 1)) - the library imports nothing that ends the program # SKIP the counters of gcov import abort"
else
    # Clang itself calls abort if a cleanup function throws during the unwinding of another exception.
    if $CORE_CC -dM -E - </dev/null | grep -q __clang__; then imports=$(echo "$imports" | grep -vx abort); fi
    check "the library imports malloc, but nothing that ends the program" \
        "$(echo "$imports" | grep -xE 'malloc|abort|__assert.*|exit|_exit|_Exit')" malloc
fi
echo "1..$n"
