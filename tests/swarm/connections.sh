#!/bin/sh
# Real connections through forwarders: their bytes, and their failures.
. "$SRCDIR/tests/swarm_lib.sh"
mkdir bin && ln -s "$P2POPT" bin && PATH=$work/bin:$PATH
helpers=$SRCDIR/tests/swarm/connections

counts() { python3 -B "$helpers/counted_bytes.py" --method cold --search no --report-every 1000 "$@"; }
for security in curve none; do
    check "security $security: the bytes of short messages are counted" \
        counts --security $security --problem quadratic:dim=10 --compressor qinf:bits=2 --rounds 1000
    check "security $security: the bytes of long messages are counted" \
        counts --security $security --problem quadratic:dim=40000 --compressor identity --rounds 3
done
for way in relay forwarder; do
    check "a node rejoins through a $way that keeps its dead connections" python3 -B "$helpers/power_cut.py" $way
done
plan
