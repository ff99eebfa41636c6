#!/bin/sh
# On handwritten digits, compressed training is as accurate as uncompressed training, and sends far fewer bits.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# The script fails if a method loses more than one percentage point of accuracy. Field 7 of its output is the factor
# by which the method has reduced the traffic.
accurate() {
    ROUNDS=600 "$SRCDIR/bench/training/train-digits.sh" clan dgc >digits.out || { cat digits.out; return 1; }
    awk '$1 == "clan" && $7 > 40 || $1 == "dgc" && $7 > 20 { n++ } END { exit n != 2 }' digits.out ||
        { cat digits.out; return 1; }
}
check "clan and dgc are within a point of lans and heavy-ball" accurate
short_of_it() {
    # 100 rounds are too few for signSGD with majority vote, which the script must report.
    ! ROUNDS=100 "$SRCDIR/bench/training/train-digits.sh" signsgd-mv >votes.out && said votes.out "more than a point below"
}
check "train-digits.sh says who is more than a point below" short_of_it
plan
