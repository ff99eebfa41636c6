#!/bin/sh
# The core needs no other part. examples/embed.c runs with the objects of src/core alone, and the tool runs with a
# library that is linked like that of configure --disable-catalogue.
. "$SRCDIR/tests/lib/swarm_lib.sh"

ar t "$BUILDDIR/.libs/libinternal.a" >members || exit 99
# An old build folder may still have the object of a source that has moved.
find "$BUILDDIR/src" -path '*/.libs/*.o' ! -path "$BUILDDIR/src/catalogue/*" |
    awk -F / 'NR == FNR { linked[$0]; next } $NF in linked' members - |
    while read -r object; do
        folder=${object%/.libs/*} name=${object##*[/-]}
        [ ! -e "$SRCDIR/${folder#"$BUILDDIR"/}/${name%.o}.c" ] || echo "$object"
    done >objects

# recompile LISTS OBJECTS: compile the files that include one of these lists again, and replace them in the file OBJECTS.
recompile() {
    for source in $(grep -rlE "^#include \"($1)\.def\"" "$SRCDIR/src/core"); do
        name=$(basename "$source" .c)
        $CORE_CC -fPIC -DP2PI_WITHOUT_CATALOGUE -I. -I"$SRCDIR/include" -I"$SRCDIR/src" -c "$source" -o "$name.o" || return
        sed -i "s|.*/$name\.o\$|$name.o|" "$2"
    done
}
# link OBJECTS ARGUMENT...
link() {
    list=$1 && shift
    $CORE_CC -I"$SRCDIR/include" -I"$SRCDIR/src" "$@" "$SRCDIR/src/core/base/assertion_aborts.c" $(cat "$list") $CORE_LIBS
}
links_library() {
    soname=$(readelf -d "$BUILDDIR/.libs/libp2popt.so" | sed -n 's/.*soname: \[\(.*\)\]/\1/p')
    recompile 'methods|compressors|aggregators' objects && mkdir lib &&
        link objects -shared -fPIC -o "lib/$soname" -Wl,--version-script="$BUILDDIR/libp2popt.map"
}
links_embed() {
    grep -e "^$BUILDDIR/src/core/" -e '^[^/]' objects >core && : >providers.def && recompile providers core &&
        link core -o embed "$SRCDIR/examples/embed.c"
}
lacks_other_parts() { nm embed >linked && ! grep -E ' (p2p_data_read|p2pi_method_marina)$' linked; }
solves() { ./embed >out && said out "3.000000 3.000000 5.000000" "converged"; }

check "the library links without the catalogue" links_library
check "examples/embed.c links with the core alone" links_embed
check "the program has no code of the other parts" lacks_other_parts
check "it finds the mean of the rows" solves

core() { LD_LIBRARY_PATH=$work/lib "$BUILDDIR/.libs/p2popt" "$@"; }
run() { core run --transport sim --nodes 5 --rounds 5 --tolerance 0 "$@"; }
names() { sed -n 's/^\([a-z0-9][^ :]*\) .*/\1/p'; }
for family in method compressor aggregator; do
    core list "${family}s" | names >"$family.core"
    "$P2POPT" list "${family}s" | names | grep -vxFf "$family.core" >"$family.omitted"
done

has_recommended() {
    "$P2POPT" list methods compressors | grep -F '(recommended)' >expected &&
        core list methods compressors | grep -F '(recommended)' | diff expected -
}
check "every recommended method and compressor is in the core" has_recommended

has_automatic() {
    sed -n '/ default_methods\[\] = {/,/^}/s/^ *{[^"]*"\([^":]*\).*/\1/p' "$SRCDIR/src/core/swarm/run_plan.c" >automatic &&
        said automatic acold diloco && ! grep -vxFf method.core automatic
}
check "every method that can be chosen automatically is in the core" has_automatic

# Methods also use compressors for their auxiliary messages, and some do so only for certain problems.
names_no_omitted_compressor() {
    sed 's/.*/"&:[a-z]*=/' compressor.omitted >specs && ! grep -rnf specs "$SRCDIR/src/core" "$SRCDIR/src/averager"
}
check "the core uses no compressor of the catalogue" names_no_omitted_compressor

# Each method but admm accepts at least one of these problems.
runs_methods() {
    grep -vx admm method.core >methods && said methods cold || return
    while read -r method; do
        run --method "$method" --problem quadratic:dim=4 >out 2>&1 ||
            run --method "$method" --problem quadratic-game >>out 2>&1 ||
            run --method "$method" --problem consensus >>out 2>&1 || { echo "$method:" && cat out && return 1; }
    done <methods
}
check "the methods of the core run" runs_methods
runs_admm() {
    $CORE_CC -I"$SRCDIR/include" -o localise "$SRCDIR/examples/localise.c" "lib/$soname" -lm &&
        LD_LIBRARY_PATH=lib ./localise
}
check "admm solves a coupled problem" runs_admm

# chooses METHOD OPTION...
chooses() {
    method=$1 && shift
    run "$@" >out && grep -E "^Method +${method}[:,]" out
}
timed='--round-duration 10ms --transport sim:compute=1ms'
check "a timed round runs fedcomgate" chooses fedcomgate --data sample:heart $timed
check "a timed round of a neural network runs diloco" chooses diloco --data sample:heart --problem mlp $timed
check "a robust star runs gd" chooses gd --problem quadratic --topology star --aggregator geomed --compressor identity
check "max-byzantine runs byz-ef21" chooses byz-ef21 --data sample:heart --nodes 8 --topology complete --max-byzantine 1
check "a directed average runs choco-gossip" chooses choco-gossip --problem consensus --topology directed-ring
check "a game over a channel runs d-eg" chooses d-eg --problem quadratic-game --topology complete --channel awgn

# refuses FAMILY
refuses() {
    while read -r name; do
        ! run --problem quadratic "--$1" "$name" 2>out && said out "$1 \"$name\"" --enable-catalogue || return
    done <"$1.omitted"
}
for family in method compressor aggregator; do
    check "the error for each omitted $family names the option of configure" refuses $family
done
tells_names_apart() {
    ! run --problem quadratic --method proxskip 2>out && said out --enable-catalogue &&
        ! run --problem quadratic --method nonesuch 2>out && said out unknown
}
check "so does that for an alias, but not that for an unknown name" tells_names_apart

tunes() { core tune --nodes 4 --problem quadratic:dim=4 --trials 12 --seconds 600 >out 2>&1 && ! grep -e catalogue -e opapc out; }
check "tune skips the candidates of the catalogue" tunes
plan
