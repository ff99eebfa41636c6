#!/bin/sh
# examples/embed.c links and runs with the objects of src/core, and with lists that name only their members.
. "$SRCDIR/tests/lib/swarm_lib.sh"

ar t "$BUILDDIR/.libs/libinternal.a" >members || exit 99
# An old build folder may still have the object of a source that has moved.
find "$BUILDDIR/src/core" -path '*/.libs/*.o' | awk -F / 'NR == FNR { linked[$0]; next } $NF in linked' members - |
    while read -r object; do
        folder=${object%/.libs/*} name=${object##*[/-]}
        [ ! -e "$SRCDIR/${folder#"$BUILDDIR"/}/${name%.o}.c" ] || echo "$object"
    done >objects
nm -g --defined-only $(cat objects) | awk '{ print $3 }' >symbols

# The line P2P_METHOD(cold, ...) stays if the core defines p2pi_method_cold.
for list in "$SRCDIR"/src/*.def; do
    awk -F '[(,)]' 'NR == FNR { defined[$0]; next } tolower("p2pi_" substr($1, 5) "_" $2) in defined || /_ALIAS/' \
        symbols "$list" >"${list##*/}"
done

# Each file that includes a list is compiled again. Its object replaces that of the library.
links() {
    for source in $(grep -rlE '^#include "[a-z]+\.def"' "$SRCDIR/src/core"); do
        name=$(basename "$source" .c)
        $CORE_CC -I. -I"$SRCDIR/include" -I"$SRCDIR/src" -c "$source" -o "$name.o" || return
        sed -i "s|.*/$name\.o\$|$name.o|" objects
    done
    $CORE_CC -I"$SRCDIR/include" -o embed "$SRCDIR/examples/embed.c" "$SRCDIR/src/core/base/assertion_aborts.c" \
        -I"$SRCDIR/src" $(cat objects) $CORE_LIBS
}
lacks_other_parts() { nm embed >linked && ! grep -E ' (p2p_data_read|p2pi_method_diana)$' linked; }
solves() { ./embed >out && said out "3.000000 3.000000 5.000000" "converged"; }
has_cold_and_no_provider() { said methods.def "(cold," && [ ! -s providers.def ]; }

check "the core has COLD, and no provider of tables" has_cold_and_no_provider
check "examples/embed.c links with the core alone" links
check "the program has no code of the other parts" lacks_other_parts
check "it finds the mean of the rows" solves
plan
