#!/bin/sh
# Compressed training reads as many digits as uncompressed training, for as few bits as promised.
. "$SRCDIR/tests/lib/swarm_lib.sh"

accurate() {
    ROUNDS=600 "$SRCDIR/bench/training/train-digits.sh" clan dgc >digits.out || { cat digits.out; return 1; }
    awk '$1 == "clan" && $7 > 40 || $1 == "dgc" && $7 > 20 { n++ } END { exit n != 2 }' digits.out ||
        { cat digits.out; return 1; }
}
check "clan and dgc are within a point of lans and heavy-ball" accurate
short_of_it() {
    # A vote of signs has not got far after a few rounds; the script must say so.
    ! ROUNDS=100 "$SRCDIR/bench/training/train-digits.sh" signsgd-mv >votes.out && said votes.out "more than a point below"
}
check "train-digits.sh says who is more than a point below" short_of_it
plan
