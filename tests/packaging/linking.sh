#!/bin/sh
# Programs compile and link with the library alone, and may unload it.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# pkg-config finds no other package than p2popt here.
mkdir packages && cp "$BUILDDIR/p2popt.pc" packages/
flags_of() {
    PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$work/packages pkg-config --define-variable=includedir="$SRCDIR/include" \
        --define-variable=libdir="$BUILDDIR/.libs" "$@" p2popt
}
compiles() {
    flags=$(flags_of --cflags --libs) && cc "$SRCDIR/examples/embed.c" -o embed $flags &&
        LD_LIBRARY_PATH=$BUILDDIR/.libs ./embed >embed.out && said embed.out "3.000000 3.000000 5.000000"
}
check "a program needs no package but p2popt to compile and link" compiles
is_relocatable() {
    PKG_CONFIG_PATH=$work/packages pkg-config --define-variable=prefix=/moved --cflags --libs p2popt >moved.out &&
        said moved.out I/moved/include L/moved/lib
}
check "the paths follow the prefix of a moved installation" is_relocatable
links_statically() { flags_of --static --libs >static.out && said static.out -lzmq -lsodium -lutf8proc -ljansson && ! grep microhttpd static.out; }
check "static linking names the libraries that the library uses" links_statically
# The build may lack libp2popt.a, so the test requires the functions that the shared library imports instead. Those
# of ZeroMQ and of the C library have their own dependencies or symbol versions, and are left out.
links_archives() {
    needed=$(nm -Du "$BUILDDIR/.libs/libp2popt.so" |
        sed -nE 's/^ *U ((klu|yaml|XML|json|zip|unz|gz|crypto|sodium|utf8proc)[^@]*).*/-Wl,--require-defined=\1/p')
    archives=$(flags_of --static --libs | tr ' ' '\n' | grep -vx -e -lp2popt -e -lzmq -e -lm)
    echo 'int main(void) { return 0; }' >main.c && [ -n "$needed" ] && cc main.c -o main $needed -Wl,-Bstatic $archives -Wl,-Bdynamic -lm
}
has_archives() {
    for name in $(flags_of --static --libs-only-l | sed 's/-lp2popt//; s/-l//g'); do
        [ -f "$(cc -print-file-name="lib$name.a")" ] || return 1
    done
}
if has_archives; then
    check "the flags for static linking suffice for the archives of the dependencies" links_archives
else
    skip "the flags for static linking suffice for the archives of the dependencies" "some are not installed"
fi
cmake_agrees() { grep -F "\"$(sed -n 's/^Libs.private: //p' packages/p2popt.pc)\"" "$BUILDDIR/p2popt-config.cmake"; }
check "the static target of the CMake package has the same flags" cmake_agrees
# Threads of nodes that still run would crash without its code.
stays_loaded() { readelf -d "$BUILDDIR/.libs/libp2popt.so" >dynamic.out && said dynamic.out NODELETE; }
check "the library stays in memory when a program unloads it" stays_loaded
leaves_libzmq_alone() {
    flags=$(flags_of --cflags --libs) && cc "$SRCDIR/tests/packaging/libzmq_host.c" -o host $flags -ldl &&
        "$P2POPT" init --nodes 2 --method dgd:step=1 --output swarm >init.out &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" swarm/swarm.yaml >swarm.yaml &&
        LD_LIBRARY_PATH=$BUILDDIR/.libs ./host swarm.yaml swarm/node-0.cert_secret
}
check "an encrypted node leaves libzmq unchanged" leaves_libzmq_alone
plan
