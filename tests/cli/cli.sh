#!/bin/sh
# Runs the folders of tests/cli/cases: `cmd` is a shell script that runs $P2POPT or $P2POPT_LAB in a fresh folder.
# Compared where present: stdout, stderr (exact text), stdout.has, stderr.has (each line must occur), exit (default 0).
# The output must not depend on the speed of the machine.
# The cases that optimise take most of the time. They form the suite cli-runs, which gives the argument "runs".
# CLI_CASES='run-advice-* tolerate-refusals' runs only the cases of the suite that match these patterns.
export P2POPT_PROGRESS=never
selected=${1:-others}
set --
for name in $(cd "$SRCDIR/tests/cli/cases" && echo ${CLI_CASES:-*}); do
    folder=$SRCDIR/tests/cli/cases/$name/
    case $name in
    acold-* | auto-* | claim-* | compare-* | gof* | run-* | simulation-* | sweep-* | tolerate-* | tune-* | works-*) kind=runs ;;
    *) kind=others ;;
    esac
    [ $kind != "$selected" ] || set -- "$@" "$folder"
done
echo "1..$#"
n=0
failed=0
for folder; do
    n=$((n + 1))
    name=$(basename "$folder")
    work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-cli-XXXXXX")
    (cd "$work" && CASE=$folder timeout 600 sh "$folder/cmd" >"$work/.stdout" 2>"$work/.stderr" </dev/null)
    status=$?
    # The leak checker prints this if `run` kills a node that is just ending.
    sed -i '/^==[0-9]*==Unable to get registers from thread/d' "$work/.stderr"
    wanted=0
    [ -f "$folder/exit" ] && wanted=$(cat "$folder/exit")
    why=
    [ "$status" = "$wanted" ] || why="exit status $status, expected $wanted"
    for stream in stdout stderr; do
        if [ -f "$folder/$stream" ] && ! cmp -s "$folder/$stream" "$work/.$stream"; then
            why="$why; $stream differs"
        fi
        if [ -f "$folder/$stream.has" ]; then
            while IFS= read -r line; do
                grep -qF -e "$line" "$work/.$stream" || why="$why; $stream lacks: $line"
            done <"$folder/$stream.has"
        fi
    done
    if [ -z "$why" ]; then
        echo "ok $n - $name"
    else
        failed=1
        echo "not ok $n - $name: $why"
        sed 's/^/# out: /' "$work/.stdout" | head -40
        sed 's/^/# err: /' "$work/.stderr" | head -40
    fi
    rm -rf "$work"
done
exit $failed
