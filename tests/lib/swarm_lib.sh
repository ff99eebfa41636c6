# The fixture of the shell tests: TAP output, a temporary working folder, background processes, and assertions.
#
# A script sources this file, calls `check TITLE COMMAND...` for each test, and ends with `plan`. The tests run in the
# script's own shell, so they share its variables and files. `set -e` has no effect within `check`, and therefore each
# step of a test except the last needs `|| return 1`.
# shellcheck shell=sh disable=SC2034 # It shares variables with the script that sources it.
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-test-XXXXXX") || exit 99
# The output must not depend on the speed of the machine.
export P2POPT_PROGRESS=never
# The IDs of the background processes, which are killed when the script exits.
started=
# `track RANK` sets these variables. They are declared here for shellcheck.
pid0='' pid1='' pid2='' pid3='' pid5=''
finish() {
    for pid in $started; do
        kill -9 "$pid" 2>/dev/null
    done
    rm -rf "$work"
}
trap finish EXIT
trap 'exit 99' INT TERM HUP
cd "$work" || exit 99
# Private folders of `p2popt run` go here, so that a leftover is seen.
mkdir tmp && TMPDIR=$work/tmp && export TMPDIR

n=0 # the number of the current test
# check TITLE COMMAND...: one test; if it fails, the first and last 20 lines of its output are shown.
check() {
    n=$((n + 1))
    title=$1
    shift
    if "$@" >"$work/.said" 2>&1; then
        echo "ok $n - $title"
    else
        echo "not ok $n - $title"
        awk '{ line[NR] = $0 } END { for (k = 1; k <= NR; k++) if (k <= 20 || k > NR - 20) print "# " line[k] }' "$work/.said"
    fi
}
# skip TITLE REASON
skip() { n=$((n + 1)) && echo "ok $n - $1 # SKIP $2"; }
plan() { echo "1..$n"; }

# track NAME: store the ID of the latest background process in $pidNAME, and add it to $started.
track() {
    export "pid$1=$!" # unlike an assignment, export accepts a computed name
    started="$started $!"
}
# pid_of NAME: print $pidNAME.
pid_of() { printenv "pid$1"; }

# wait_for SECONDS COMMAND...: repeat the command until it succeeds, and fail if the time runs out. The clock is read
# before each attempt, so that a script that was suspended past the deadline still gets a last attempt.
wait_for() {
    wait_deadline=$(($(date +%s) + $1))
    shift
    while wait_now=$(date +%s) && ! "$@" >/dev/null 2>&1; do
        [ "$wait_now" -lt "$wait_deadline" ] || return 1
        sleep 0.1
    done
}

# ends PID SECONDS: wait for a process, and set $status to its exit status. If the time runs out, the process is killed
# and $status is "none". This function never fails, so the caller has to test $status.
ends() {
    if wait_for "$2" has_ended "$1"; then
        wait "$1"
        status=$?
    else
        kill -9 "$1"
        wait "$1" 2>/dev/null
        status=none
    fi
}
# expect_exit STATUS PID...: assert that each process exits with this status, within a minute.
expect_exit() {
    expected_status=$1
    shift
    for process; do
        ends "$process" 60
        is "$status" "$expected_status" "exit status of process $process" || return 1
    done
}
# has_ended PID: true for a zombie too, which `kill -0` would report as alive.
has_ended() { ! grep -q '^State:[[:space:]]*[^Z]' "/proc/$1/status" 2>/dev/null; }

# said FILE TEXT...: assert that the file contains each text literally.
said() {
    file=$1
    shift
    for text; do
        grep -qF -e "$text" "$file" || { echo "$file lacks: $text"; cat "$file"; return 1; }
    done
}
# is ACTUAL EXPECTED DESCRIPTION: assert that two strings are equal.
is() { [ "$1" = "$2" ] || { echo "$3: \"$1\", expected \"$2\""; return 1; }; }
# json KEY: print this member of the JSON object on standard input.
json() { "$BUILDDIR/json_value" "$1"; }
# outcome_in FILE: print the outcome of a model.json, or of the output of --json.
outcome_in() { json verdict <"$1" | json outcome; }

# data_of SWARM: the data file of a configuration, which the operator must name if it is in another folder.
data_of() { sed -n '/^data: "*sample:/d; s/^data:\(.*:\)\{0,1\} *"*\([^"]*\)"*$/\2/p' "$1"; }
