#!/bin/sh
# A private installation has what a C programmer expects: headers, manual pages, a package for CMake, and the examples.
. "$SRCDIR/tests/lib/swarm_lib.sh"
root=$work/root
make_in_build() { MAKEFLAGS='' make -s -C "$BUILDDIR" "$1" DESTDIR="$root"; }
check "make install succeeds" make_in_build install
folder_of() { dirname "$(find "$root" -name "$1")"; }
man3=$(folder_of libp2popt.3) examples=$(folder_of sensors.c) package=$(folder_of p2popt-config.cmake)

# needs PROGRAM TITLE COMMAND...
needs() {
    if command -v "$1" >/dev/null; then shift && check "$@"; else check "$2 # SKIP no $1" true; fi
}

include=$(folder_of p2popt.h)
headers() { (cd "$include" && find . -type f | sed 's|^\./||' | sort); }
# Before you add an unstable header to this list, read "Change the public interface" in CONTRIBUTING.md.
has_intended_headers() {
    { (cd "$SRCDIR/include" && ls p2popt.h p2popt/*.h) &&
        printf 'p2popt/unstable/%s.h\n' averager invitation kernels loop_values method method_details oracle \
            simulator spec_traits; } | sort >intended &&
        headers | diff intended -
}
check "exactly the stable headers and the intended unstable ones are installed" has_intended_headers
# compiles COMPILER STANDARD FILE...: each file is a translation unit of its own.
compiles() { compiler=$1 standard=$2 && shift 2 && "$compiler" -std="$standard" -Wall -Wextra -Werror -fsyntax-only -I"$include" "$@"; }
# each_header_compiles COMPILER STANDARD SUFFIX
each_header_compiles() {
    for header in $(headers); do echo "#include <$header>" >"only-${header##*/}.$3"; done
    compiles "$1" "$2" -pedantic only-*."$3"
}
check "each installed header compiles on its own in C" each_header_compiles cc c11 c
needs c++ "and in C++" each_header_compiles c++ c++17 cc
check "the installed examples in C compile against them" compiles cc gnu2x "$examples"/*.c
needs c++ "and so do those in C++" compiles c++ c++23 "$examples"/*.cc

# The compiler and the linker name the functions, so this test does not depend on the generator.
functions() {
    nm -D --defined-only "$(folder_of libp2popt.la)"/libp2popt.so | sed -n 's/.* \(p2p_[^@]*\)@@P2POPT_[0-9].*/\1/p'
    cat "$SRCDIR"/include/p2popt/*.h | cc -E -P -I"$SRCDIR/include" - | grep -o '\<p2p_[a-z0-9_]*(' | tr -d '('
}
all_have_pages() {
    functions | sort -u >functions && said functions p2p_node_new p2p_view_of || return 1
    ! sed -n 's/^\.Fo //p' "$man3"/*.3 | grep -vxFf - functions | sed 's/$/ needs its own comment, in an installed header/' | grep .
}
check "each public function has a comment and a page" all_have_pages
names_header() { grep -qx ".In $2" "$man3/$1.3"; } # FUNCTION HEADER
audiences() {
    names_header p2p_solve p2popt.h && names_header p2p_compressor_register p2popt/extension.h &&
        names_header p2p_collective_send p2popt/unstable/method.h && names_header p2p_data_read p2popt/tables.h &&
        ! cc -E -P -I"$SRCDIR/include" "$SRCDIR/include/p2popt.h" | grep -w 'p2p_collective_send\|p2p_data_read'
}
check "there are separate headers for applications, custom methods and data sets" audiences
needs mandoc "the pages lint" mandoc -Tlint -Wwarning "$man3"/*.3
links_exist() {
    sed -n 's/^\.\(It \)\{0,1\}Xr \(p2p[^ ]*\) \([1357]\).*/man\3\/\2.\3/p' "$man3"/*.3 | sort -u | (cd "$man3/.." && xargs ls >/dev/null)
}
check "their references lead to pages" links_exist
shows() { # PAGE TEXT...
    MANWIDTH=400 man -M "$man3/.." "$1" | col -bx >page && shift && said page "$@"
}
needs man "man p2p_node_new has the prototype, the comment and the errors" shows p2p_node_new \
    'p2p_node_new(p2p_node **out, const p2p_node_config *config);' 'calls no callback' 'P2P_EIO (data, address in use)'
needs man "the page of a struct explains its members" shows p2p_node_config 'uint32_t report_every' 'rounds between reports'
needs man "the page of a header has its constants" shows p2popt-layer.h 'P2P_LAYER_DECAY = 1'
omits_uncommented() {
    printf '/* A header. */\n/** One. */\nP2P_API int p2p_one(void);\nP2P_API int p2p_two(void);\n' >new.h && mkdir new &&
        awk -v folder=new -f "$SRCDIR/man/header-pages.awk" new.h && [ -e new/p2p_one.3 ] && [ ! -e new/p2p_two.3 ]
}
check "a function without its own comment gets no page" omits_uncommented

has_all_examples() { (cd "$SRCDIR/examples" && find . -name '*.[ch]' -o -name '*.cc') | (cd "$examples" && xargs ls); }
check "all examples in C and C++ are installed" has_all_examples
has_named_files() {
    sed -n 's/^\.\(It \)\{0,1\}Pa share\/doc\/p2popt\/\([^ ]*\).*/\2/p' "$SRCDIR"/man/*.[1357] "$SRCDIR"/man/research/*.[1357] >named &&
        said named SECURITY.md && (cd "$examples/.." && xargs ls -d) <named
}
check "the documents and examples that the manual names are installed" has_named_files
builds_with_cmake() {
    cp -R "$examples" project && cmake -S project -B project/build -DCMAKE_PREFIX_PATH="${package%/lib*}" &&
        MAKEFLAGS='' cmake --build project/build && env -u LD_LIBRARY_PATH project/build/embed >embed.out &&
        said embed.out "3.000000 3.000000 5.000000" && ldd project/build/embed | grep -F "$root"
}
needs cmake "a project with CMake builds the installed examples, and one runs" builds_with_cmake
solves_in_cxx() { project/build/portfolio >portfolio.out && said portfolio.out "0.3500 0.2500 0.3000 0.1000"; }
if command -v c++ >/dev/null; then
    needs cmake "its program in C++ solves a portfolio with one call" solves_in_cxx
fi
builds_a_plugin() {
    flags=$(PKG_CONFIG_PATH=$(folder_of p2popt.pc) PKG_CONFIG_SYSROOT_DIR=$root pkg-config --cflags --libs p2popt) &&
        cc -shared -fPIC -O2 -o plugin.so "$examples/plugin.c" $flags && "$P2POPT" list --plugin plugin.so my-block-max
}
needs pkg-config "one command builds the installed plug-in" builds_a_plugin
finds() {
    mkdir -p request && printf 'cmake_minimum_required(VERSION 3.19)\nproject(a NONE)\nfind_package(p2popt %s REQUIRED)\n' "$1" \
        >request/CMakeLists.txt && cmake -S request -B request/build -Dp2popt_DIR="$package"
}
compares_versions() { finds '' && finds 0.9 && finds 0...99 && ! finds 99 && ! finds '0...<0.1'; }
needs cmake "find_package compares versions" compares_versions

# The path of the prefix may itself contain the name of the project.
leaves_nothing() {
    make_in_build uninstall && ! { find "$root" ! -type d; find "${package%/lib*}" -mindepth 1 -name '*p2p*'; } | grep .
}
check "make uninstall removes all files and own folders" leaves_nothing
plan
