#!/bin/sh
# tools/changed-files finds the current work for `make lint TIDY=changed`, or fails if the history does not show it.
. "$SRCDIR/tests/lib/swarm_lib.sh"
command -v git >/dev/null || { echo "1..0 # SKIP needs git" && exit 0; }
export GIT_CONFIG_GLOBAL=/dev/null

commit() { echo "$1" >>"$1" && git add "$1" && git -c user.name=test -c user.email=test@localhost commit -qm "$1"; }
finds() { found=$("$SRCDIR/tools/changed-files") && is "$(echo "$found" | xargs)" "$1" files; }
fails() { ! "$SRCDIR/tools/changed-files"; }

git init -q -b main origin && cd origin && commit a && commit b && commit c || exit 99
mkdir archive && cd archive || exit 99
check "an archive has no history, also within another repository" fails
git clone -q --depth 1 "file://$work/origin" "$work/shallow" && cd "$work/shallow" || exit 99
check "nor has a clone of one commit" fails
git clone -q "$work/origin" "$work/clone" && cd "$work/clone" || exit 99
check "a new clone has the files of the last commit" finds c
commit d && commit e
check "main has the commits that origin lacks" finds "d e"
git checkout -qb topic && commit f && commit g
check "a branch has the commits that main lacks" finds "f g"
echo more >>a && : >new && rm b
check "edited and new files count, and deleted files do not" finds "a f g new"
plan
