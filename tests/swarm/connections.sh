#!/bin/sh
# Real nodes whose connections pass through forwarders, which count the bytes or break the links. The scenarios and
# their assertions are in the Python scripts of connections/.
. "$SRCDIR/tests/lib/swarm_lib.sh"
mkdir bin && ln -s "$P2POPT" bin && PATH=$work/bin:$PATH
helpers=$SRCDIR/tests/swarm/connections

counts() { python3 -B "$helpers/counted_bytes.py" --method cold --search no --report-every 1000 "$@"; }
# A node may repeat a message on its other connection at the start or the end, which must stay within the margin.
for security in curve none; do
    check "security $security: the bytes of short messages are counted" \
        counts --security $security --problem quadratic:dim=10 --compressor qinf:bits=2 --rounds 1000 --tolerance 0
    check "security $security: the bytes of long messages are counted" \
        counts --security $security --problem quadratic:dim=40000 --compressor identity --rounds 60 --tolerance 0
done
for way in relay forwarder; do
    check "a node rejoins through a $way that keeps its dead connections" python3 -B "$helpers/power_cut.py" $way
done
cuts() { python3 -B "$helpers/cut_link.py" "$@"; }
check "one end of a broken link sits out, and the others have one model" cuts both method=diloco
check "so it does if the link is broken in one direction" cuts one method=diloco
check "with max-byzantine, the results list both ends as unconfirmed" cuts both max-byzantine=1
check "both halves of a divided swarm are partial, and end with status 1" python3 -B "$helpers/halves.py"
check "a slow link goes on standby, and all nodes write one model" python3 -B "$helpers/slow_link.py" keep
check "it returns when its detour is cut" python3 -B "$helpers/slow_link.py" cut
plan
