#!/bin/sh
# The library has the recorded ABI, and the comparison notices each kind of change.
. "$SRCDIR/tests/swarm_lib.sh"
library=$BUILDDIR/.libs/libp2popt.so
abi() { "$SRCDIR/tools/abi" "$1" "$library" "$2" "$3"; }

reason=$(abi record "$SRCDIR/include" now)
[ $? != 77 ] || { echo "1..0 # SKIP $reason" && exit 0; }
check "the ABI is the recorded one" abi compare "$SRCDIR/include" "$SRCDIR/tests/abi/libp2popt.abi"
has_no_path() { ! grep "path='[^']*/" now; }
check "a record has no path" has_no_path

# refuses COMMAND HEADER EDIT TEXT: after this edit of sed, the command fails with the text.
refuses() {
    rm -rf include && cp -R "$SRCDIR/include" . && chmod -R u+w include && sed -i "$3" "include/p2popt/$2" &&
        ! abi "$1" include now >out && said out "$4"
}
in_padding='s/^} p2p_layer;/int added;\n&/'
check "a member in the padding is noticed" refuses compare problem.h "$in_padding" "p2p_layer.added at byte"
check "and cannot be recorded" refuses record problem.h "$in_padding" "is in the padding"
after_end='s/^} p2p_layer;/double added;\n&/'
check "a member after the end is noticed" refuses compare problem.h "$after_end" "double added"
check "and can be recorded" abi record include "$(cp now renewed && echo renewed)"
check "a changed parameter is noticed" refuses compare node.h \
    's/p2p_node_layer(p2p_node \*self, size_t/p2p_node_layer(p2p_node *self, int/' p2p_node_layer
check "a changed flag is noticed" refuses compare problem.h 's/P2P_LAYER_MAX = 2/P2P_LAYER_MAX = 64/' P2P_LAYER_MAX
check "a type that no prototype names is compared" refuses compare method.h \
    's/double clip, clip_value/float clip; double clip_value/' p2p_method_options
plan
