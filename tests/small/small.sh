#!/bin/sh
# The small build: its configure, its installation, a new project with CMake, and swarms beside the full library.
. "$SRCDIR/tests/lib/swarm_lib.sh"
root=$work/root
export OPENBLAS_NUM_THREADS=1

# unless REASON TITLE COMMAND...: skips the test if there is a reason.
unless() {
    if [ -z "$1" ]; then shift && check "$@"; else check "$2 # SKIP $1" true; fi
}

# ---- configure on a machine that has only three packages

mkdir packages
for name in libzmq libsodium libutf8proc; do
    printf 'Name: %s\nDescription: -\nVersion: %s\nLibs: %s\n' $name "$(pkg-config --modversion $name)" \
        "$(pkg-config --libs $name)" >packages/$name.pc
done
# configure finds KLU without pkg-config, so a wrong library name hides it.
configures() {
    mkdir -p tree && (cd tree && PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$work/packages "$SRCDIR/configure" -C -n \
        KLU_LIBS=-lmissing "$@") >out 2>&1
}
names_all_missing() {
    ! configures && said out "libopenblas-dev, or configure with --without-blas" \
        "libyaml-dev, or configure with --without-yaml" "libczmq-dev, or configure with --disable-tool" \
        "libmicrohttpd-dev, or configure with --disable-web" "libsuitesparse-dev, or configure with --without-klu" || return 1
    for package in libjansson-dev libexpat1-dev zlib1g-dev libminizip-dev; do
        said out "$package, or configure with --disable-formats" || return 1
    done
}
needs_only_three() { configures --enable-small && said out "BLAS: no, KLU: no, YAML: no, formats: no, tool: no, web page: no"; }
adds_needed_parts() { ! configures --enable-small --enable-web && said out libczmq-dev libyaml-dev libjansson-dev && ! grep openblas out; }
refuses() { message=$1 && shift && ! configures "$@" && said out "$message"; }
[ ! -e "$SRCDIR/config.status" ] && in_tree= || in_tree="the source folder is configured"
unless "$in_tree" "the default names all missing packages at once" names_all_missing
unless "$in_tree" "--enable-small needs only libzmq, libsodium and utf8proc" needs_only_three
unless "$in_tree" "a part turns on the parts that it needs" adds_needed_parts
unless "$in_tree" "a part without its needs is refused" refuses "the tool needs the formats" --enable-tool --disable-formats
unless "$in_tree" "a value other than yes and no is refused" refuses "--with-blas=mkl: expected yes or no" --with-blas=mkl

# This machine may have the other headers, so the compiler would not notice them.
includes_no_other_package() {
    ar t "$BUILDDIR/.libs/libinternal.a" | sed 's|\(.*\)\.o$|/\1.Plo|' >linked &&
        find "$BUILDDIR/src" -name '*.Plo' | grep -Ff linked | xargs cat >headers && said headers /zmq.h &&
        ! grep -E '/(cblas|klu|jansson|yaml|expat|zlib|unzip|zip|czmq|microhttpd)\.h' headers
}
check "the sources include no header of another package" includes_no_other_package

# ---- the installation

check "make install succeeds" env MAKEFLAGS= make -s -C "$BUILDDIR" install DESTDIR="$root"
folder_of() { dirname "$(find "$root" -name "$1")"; }
lib=$(folder_of libp2popt.la) man7=$(folder_of p2popt-build.7)
names_three_libraries() {
    readelf -d "$lib/libp2popt.so" | sed -n 's/.*NEEDED.*\[lib\([^.]*\).*/-l\1/p' >linked
    for file in linked "$lib/pkgconfig/p2popt.pc" "$lib/cmake/p2popt/p2popt-config.cmake"; do
        is "$(tr ' "' '\n\n' <"$file" | sed -n 's/^-l//p' | grep -vxE 'p2popt|c|m|dl|pthread|gcc_s' | sort | xargs)" "sodium utf8proc zmq" "$file" || return 1
    done
}
check "the library, pkg-config and CMake name only libzmq, libsodium and utf8proc" names_three_libraries
has_no_tool() { ! find "$root" -name bin -o -name '*.service' -o -name '*.claim' -o -name '*.js' | grep .; }
check "no file of the tool is installed" has_no_tool

localises() {
    mkdir robots || return 1
    "$SRCDIR/tests/docs/page-checks/extract-code" "$man7/p2popt-build.7" CMakeLists.txt >robots/CMakeLists.txt || return 1
    "$SRCDIR/tests/docs/page-checks/extract-code" "$man7/p2popt-coupled.7" examples/localise.c >robots/localise.c || return 1
    cmake -S robots -B robots/build -DCMAKE_PREFIX_PATH="${lib%/lib*}" || return 1
    MAKEFLAGS='' cmake --build robots/build || return 1
    env -u LD_LIBRARY_PATH ldd robots/build/localise | grep -F "$root" || return 1
    env -u LD_LIBRARY_PATH robots/build/localise >positions || return 1
    awk -f "$SRCDIR/tests/small/robot_positions.awk" positions
}
command -v cmake >/dev/null && no_cmake= || no_cmake="no cmake"
unless "$no_cmake" "a new project from the manual pages finds the least-squares positions of the robots" localises

# ---- one program with both libraries

[ -n "${FULL_BUILD-}" ] && no_full= || no_full="FULL_BUILD is not set"
check "a program links" cc -I"$(folder_of p2popt.h)" "$SRCDIR/tests/small/gossip_swarm.c" -o gossip_swarm -L"$lib" -lp2popt
small() { LD_LIBRARY_PATH=$lib timeout 120 ./gossip_swarm "$@"; }
full() { LD_LIBRARY_PATH=$FULL_BUILD/.libs timeout 120 ./gossip_swarm "$@"; }

exports() { nm -D --defined-only "$1/libp2popt.so" | awk '{ print $3 }'; }
has_all_functions() { exports "$lib" >exported && exports "$FULL_BUILD/.libs" | diff - exported; }
unless "$no_full" "the small library exports all functions" has_all_functions

# agree FILE FILE NODES: the lines of all nodes have equal rounds, and solutions that are equal up to rounding.
agree() {
    sort -n "$1" >first && sort -n "$2" | paste first - | awk -v nodes="$3" '
        /nan|inf/ || NF < 8 || NF % 2 { print; wrong = 1 }
        { for (k = 1; k <= NF / 2; k++) if (($k - $(k + NF / 2)) ^ 2 > 1e-20) { print $k, $(k + NF / 2); wrong = 1 } }
        END { exit wrong || NR != nodes }'
}
awk 'BEGIN {
    print "label,a,b,c,d"
    for (i = 0; i < 90; i++) print (sin(i) + sin(5 * i) > 0) "," sin(i) "," cos(3 * i) "," i / 45 "," sin(i * i)
}' >table.csv
# No formula gives the eigenvalues of this graph.
common="topology=edges:0-1/1-2/2-3/3-4/4-0/0-2 problem=logistic:lambda=0.05 data=table.csv rounds=60 tolerance=0"
gives_equal_results() { small 5 sim $common "$@" >small.out && full 5 sim $common "$@" >full.out && agree small.out full.out 5; }
# The eigenvalues of the two libraries differ in their last bits. With a quantiser, this difference can grow until it is
# as large as the compression error, and then falls with it. So acold is compared in its first rounds, and at the optimum.
# The preconditioner's finite differences also magnify rounding errors; chunked messages disable it.
while read -r settings; do
    unless "$no_full" "both libraries agree: $settings" gives_equal_results $settings
done <<END
method=cold compressor=qinf:bits=2 tolerance=1e-9 rounds=1000 chunk-size=1kB
method=cold compressor=topk:k=2 mixing=best-constant
method=dyna-cold:decay=0.99 compressor=binary
method=acold compressor=qinf:bits=4 mixing=lazy rounds=10
method=acold compressor=qinf:bits=4 mixing=lazy rounds=200
method=choco compressor=qsgd problem=mlp:hidden=4
method=cold aggregator=trimmed-mean:f=1 topology=complete
method=cold compressor=randk:k=3 batch=4
method=proximal-newton topology=star rounds=5
END
localises_equally() { LD_LIBRARY_PATH=$FULL_BUILD/.libs robots/build/localise | diff - positions; }
unless "$no_full$no_cmake" "both libraries agree: admm" localises_equally

cold="$common method=cold compressor=qinf:bits=4"
resumes_from_the_other() {
    mkdir saved && small 5 sim $cold checkpoint=saved rounds=20 && full 5 sim $cold checkpoint=saved rounds=40 &&
        small 5 sim $cold checkpoint=saved >resumed.out && full 5 sim $cold | awk '{ $2 = 40; print }' >straight.out &&
        agree resumed.out straight.out 5
}
unless "$no_full" "each library resumes the checkpoints of the other" resumes_from_the_other

# swarm_of SETTINGS BUILD...: runs one node with each build, in the order of the ranks. Each ends by itself.
swarm_of() {
    options=$1 rank=0 && shift && small $# keys >keys && rm -f node.* || return 1
    for build; do
        "$build" $# $rank $options round-timeout=100 standby=no >"node.$rank" 2>&1 &
        rank=$((rank + 1))
    done
    wait
    cat node.* >mixed.out
}
mixed() { swarm_of "$1" full small full small full; }
forms_one_swarm() {
    mixed "$cold mixing=best-constant" && full 5 sim $cold mixing=best-constant >full.out && agree mixed.out full.out 5
}
unless "$no_full" "small and full nodes form one encrypted swarm" forms_one_swarm
has_one_optimum() {
    accelerated="$common method=acold compressor=qinf:bits=4 mixing=lazy rounds=200"
    mixed "$accelerated" && full 5 sim $accelerated >full.out && agree mixed.out full.out 5
}
unless "$no_full" "they reach the optimum although their automatic parameters differ by rounding" has_one_optimum

# ---- ill-conditioned problems without KLU

# solves PROBLEM=DIM BUILD...: all nodes converge to the known solution. Gossip alone would need far more rounds.
solves() {
    problem=$1 && shift && swarm_of "$problem rounds=3000 tolerance=auto" "$@" && awk -v dim="${problem#*=}" -v nodes=$# '
        /nan|inf/ || NF != 3 + dim { print; wrong = 1; next }
        { for (k = 0; k < dim; k++) if (($(4 + k) - 1 - k / dim) ^ 2 > 1e-12) { print k, $(4 + k); wrong = 1; next } }
        END { exit wrong || NR != nodes }' mixed.out
}
# Node 0 is the root, which factorises the matrix.
for hard in chain=520 chain-vi=520; do
    check "small nodes solve $hard" solves $hard small small small
    unless "$no_full" "a small root with full nodes solves $hard" solves $hard small full full
    unless "$no_full" "a full root with small nodes solves $hard" solves $hard full small small
done
unless "$no_full" "only the root needs KLU for a large problem" solves chain-vi=6000 full small small
plan
