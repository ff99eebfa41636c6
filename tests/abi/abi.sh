#!/bin/sh
# The stable interface only adds to its record, and programs that were compiled with the record still run.
. "$SRCDIR/tests/lib/swarm_lib.sh"
recorded=$SRCDIR/tests/abi/recorded
library=$BUILDDIR/.libs/libp2popt.so
cc=${CC:-gcc}
abi() { "$SRCDIR/tools/abi" "$@"; }

[ -e "$library" ] || { echo "1..0 # SKIP this build has no shared library" && exit 0; }
reason=$(abi compare "$recorded" "$recorded")
[ $? != 77 ] || { echo "1..0 # SKIP $reason" && exit 0; }
check "the headers only add to the record" abi compare "$SRCDIR/include" "$recorded"

exports_all() {
    nm -D --defined-only "$library" | sed -n 's/.* \(p2p_[^@]*\)@@P2POPT_7$/\1/p' >exported &&
        sed -n 's/^P2P_API [^(]*\(p2p_[a-z0-9_]*\)(.*/\1/p' "$recorded"/p2popt/*.h >functions && said functions p2p_solve &&
        ! grep -vxFf exported functions
}
check "the library exports each recorded function" exports_all

# old_program_runs INCLUDE-OPTION...
old_program_runs() {
    $cc "$@" -shared -fPIC "$SRCDIR/tests/abi/old_plugin.c" -o plugin.so "$library" &&
        $cc "$@" "$SRCDIR/tests/abi/old_program.c" -o program "$library" &&
        LD_LIBRARY_PATH=$BUILDDIR/.libs ./program ./plugin.so >out &&
        said out "tolerance=1e-9: 1.0000, 3 sites, converged" "tolerance=0: 1.0000, 3 sites" \
            "report: 5 entries, 0 missing, converged" "node: 0 neighbours, converged"
}
check "a program and a plug-in with the recorded headers run" old_program_runs -I"$recorded"
check "and with those of 0.11.0" old_program_runs -I"$recorded-0.11.0"

# One line for each struct of the stable headers: its name, and whether it grows or never changes.
kinds_of_structs() {
    awk '/^\/\*\*/ { comment = "" } /^\/\*\*|^ \*/ { sub(/^ \* /, " "); comment = comment $0 }
        /^typedef struct.*{/ { getline; kind = /size_t size;/ ? "grows" : comment ~ /never changes/ ? "value" : "unknown" }
        /^} p2p_/ && kind != "" { print substr($2, 1, length($2) - 1), kind } /^}/ { kind = comment = "" }' \
        "$SRCDIR"/include/p2popt/*.h
}
each_struct_has_a_kind() { kinds_of_structs >kinds && said kinds "p2p_verdict grows" "p2p_view value" && ! grep unknown kinds; }
check "each struct has a size, or says that it never changes" each_struct_has_a_kind
are_never_copied() {
    types=$(sed -n 's/ grows//p' kinds | paste -sd '|')
    ! grep -E "(^ +|P2P_API |[(,] ?)(const )?(struct )?($types) (\(|[a-z])" "$SRCDIR"/include/p2popt/*.h | grep -v ': \*'
}
check "no struct with a size is a member, an argument or a result" are_never_copied

# edit HEADER EDIT: the folder include has the recorded headers after this edit of sed.
edit() {
    rm -rf include && cp -R "$recorded" include && chmod -R u+w include && sed -i "$2" "include/p2popt/$1" &&
        ! cmp -s "include/p2popt/$1" "$recorded/p2popt/$1"
}
accepts() { edit "$1" "$2" && abi compare include "$recorded"; }
refuses() { edit "$1" "$2" && ! abi compare include "$recorded" >out && said out "$3"; }

check "a last member of the verdict is accepted" accepts verdict.h 's/^} p2p_verdict;/double added;\n&/'
check "and of a report and a config" accepts node.h 's/^} p2p_\(report\|node_config\);/double added;\n&/'
check "and a function" accepts version.h 's/^P2P_API.*/&\nP2P_API int p2p_added(void);/'
check "and a last constant" accepts verdict.h 's/P2P_REASON_ROUND_LIMIT$/&, P2P_ADDED/'
check "and a status" accepts status.h 's/X(P2P_ENONFINITE.*/& X(P2P_EADDED, -99, "")/'
check "a member in the middle is refused" refuses verdict.h 's/double tolerance;/double added;\n&/' \
    "p2p_verdict.tolerance at byte 32 is missing"
cannot_be_recorded() { cp -R "$recorded" copy && chmod -R u+w copy && ! abi record include copy && diff -r "$recorded" copy; }
check "and cannot be recorded" cannot_be_recorded
# No recorded struct ends with padding, so a first int creates some.
refuses_in_padding() {
    edit model.h 's/^} p2p_model_info;/int first;\n&/' && mv include padded &&
        (recorded=$PWD/padded && refuses model.h 's/^} p2p_model_info;/int added;\n&/' "is within the recorded struct")
}
check "a member in the padding is refused" refuses_in_padding
check "a member of a value type is refused" refuses layer.h 's/^} p2p_layer;/double added;\n&/' "has no member \`size\`"
check "a changed parameter is refused" refuses node.h \
    's/p2p_node_submit_layer(p2p_node \*self, size_t/p2p_node_submit_layer(p2p_node *self, int/' p2p_node_submit_layer
check "a changed callback is refused" refuses solve.h 's/size_t rank, const double/int rank, const double/' p2p_gradient_fn
check "a removed function is refused" refuses node.h '/p2p_node_fd/d' p2p_node_fd
check "a changed flag is refused" refuses layer.h 's/P2P_LAYER_MAXIMISE = 2/P2P_LAYER_MAXIMISE = 64/' P2P_LAYER_MAXIMISE
check "a changed macro is refused" refuses node.h 's/P2P_STILL_ABSENT UINT32_MAX/P2P_STILL_ABSENT 0/' P2P_STILL_ABSENT
check "a type that no prototype names is compared" refuses plugin.h 's/unsigned abi;/long abi;/' p2p_plugin
plan
