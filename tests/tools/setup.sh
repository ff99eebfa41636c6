#!/bin/sh
# tools/setup names exactly the packages that are missing, and installs nothing unless it is root.
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-setup-XXXXXX") || exit 99
trap 'rm -rf "$work"' EXIT
mkdir "$work/tree" "$work/tree/tools" "$work/bin"
cp "$SRCDIR/tools/setup" "$SRCDIR/tools/checks.mk" "$SRCDIR/tools/summary" "$work/tree/tools/"
# A machine on which a few packages are missing, and a user who is not root.
cat >"$work/bin/dpkg-query" <<'SH'
#!/bin/sh
for package; do :; done
case $package in libzmq3-dev | libyaml-dev | python3-pytest | man-db | gnuplot-nox) printf 'not-installed' ;; *) printf 'installed' ;; esac
SH
printf '#!/bin/sh\necho 1000\n' >"$work/bin/id"
printf '#!/bin/sh\necho apt-get was called >&2\n' >"$work/bin/apt-get"
chmod +x "$work"/bin/*

n=0
check() {
    n=$((n + 1))
    if [ "$2" = "$3" ]; then
        echo "ok $n - $1"
    else
        echo "not ok $n - $1"
        echo "# got: $2"
        echo "# expected: $3"
    fi
}
said=$(PATH=$work/bin:$PATH "$work/tree/tools/setup" build 2>&1)
status=$?
check "a user is told one line for the build, the tests and the installation, without gnuplot" "$said" "tools/setup: packages are missing; as root: apt-get update && \
apt-get install -y --no-install-recommends libzmq3-dev libyaml-dev python3-pytest man-db"
check "and that is exit status 1" $status 1
cp -R "$work/tree" "$work/my tree"
said=$(PATH=$work/bin:$PATH "$work/my tree/tools/setup" demo 2>&1)
check "a blank in the path is explained in one line" "$? $(echo "$said" | wc -l) ${said%%,*}" \
    "1 1 tools/setup: the path '$work/my tree' contains a blank"
"$work/tree/tools/setup" frobnicate >/dev/null 2>&1
check "an unknown word is exit status 2" $? 2

mkdir "$work/results"
printf ':test-result: PASS a\n:test-result: SKIP b\n:test-result: PASS c\n' >"$work/results/a.trs"
check "a summary counts single tests" "$("$work/tree/tools/summary" "$work/results")" "2 passed, 0 failed, 1 skipped"
printf ':test-result: FAIL a\n:test-result: ERROR b\n' >"$work/results/b.trs"
check "failures and errors fail" "$("$work/tree/tools/summary" "$work/results")" "2 passed, 2 failed, 1 skipped"
rm "$work/results"/*
check "no results are a failure" "$("$work/tree/tools/summary" "$work/results")" "0 passed, 1 failed, 0 skipped"

# A tree with one test in each check. Its Makefile records the work, and finds Check only if configure has found it.
mkdir "$work/tree/.ci"
cp "$SRCDIR/.ci/run" "$work/tree/.ci/"
touch "$work/tree/configure.ac" "$work/tree/source.c"
cat >"$work/tree/configure" <<'SH'
#!/bin/sh
if [ -e "$work/has-check" ]; then result='ok   a 1 s 1 tests'; else result='FAIL a 1 s 1 tests, 1 failed'; fi
mkdir -p src tests/unit tests/python
echo "$*" >options
cat >Makefile <<MAKE
all test-programs: libinternal.la
a.o b.o:
	@echo "  CC      " \$@ && touch \$@
libinternal.la: a.o b.o
	echo "build ${PWD##*/}" >>$work/done && touch libinternal.la
check check-untrusted check-except-untrusted check-abi check-arm64 check-bench check-claims check-launch check-long check-portable check-quick check-valgrind: all
	echo "\$@ ${PWD##*/}\$\$AS" >>$work/done && [ ${PWD##*/} != "\$\$DIES" ] && echo "$result"
check-frameworks: all
	echo "\$@ \$\$FRAMEWORKS" >>$work/done && echo "ok 2 - b # SKIP no GPU" >tests/python/frameworks.log && echo "$result, 1 skipped"
lint:
	echo lint >>$work/done && [ lint != "\$\$DIES" ] && echo "ok 1 - a"
MAKE
printf '#!/bin/sh\n[ -e "$work/has-check" ] || touch "$work/demo-came-first"\n' >p2popt
chmod +x p2popt
SH
cat >"$work/bin/dpkg-query" <<'SH'
#!/bin/sh
for package; do :; done
if [ "$package" != check ] || [ -e "$work/has-check" ]; then printf installed; fi
SH
cat >"$work/bin/apt-get" <<'SH'
#!/bin/sh
case "$* " in install*\ check\ *) touch "$work/has-check" ;; esac
SH
# The other user shows in the variable AS, and cannot read the tree if PRIVATE is set.
cat >"$work/bin/setpriv" <<'SH'
#!/bin/sh
user=${1#--reuid=}
while [ "${1#--}" != "$1" ]; do shift; done
[ "$1" != test ] || [ -z "$PRIVATE" ] || exit 1
AS=" as $user" exec "$@"
SH
printf '#!/bin/sh\n' >"$work/bin/chown"
printf '#!/bin/sh\necho 0\n' >"$work/bin/id"
printf '#!/bin/sh\necho x86_64\n' >"$work/bin/uname"
printf '#!/bin/sh\nmkdir "$1"\n' >"$work/tree/tools/arm64-sysroot"
printf '#!/bin/sh\necho "ok 1 - a"\n' >"$work/tree/tools/check-systems"
chmod +x "$work/tree/configure" "$work"/bin/* "$work"/tree/tools/*
export work
unset FRAMEWORKS CONFIGURE_FLAGS AS PRIVATE
# The machine has all programs of this one, except micromamba.
mkdir "$work/system"
for folder in /usr/bin /bin; do ln -s "$folder"/* "$work/system" 2>/dev/null; done
rm -f "$work/system/micromamba"
# try COMMAND...: sets $status, $said, its last line $last, and the sorted list $done of the work.
try() {
    : >"$work/done"
    said=$(cd "$work/tree" && MAKEFLAGS='' PATH=$work/bin:$work/system "$@" 2>&1)
    status=$?
    last=$(echo "$said" | tail -n 1)
    done=$(LC_ALL=C sort "$work/done" | paste -s -d ,)
}

others="check small,check-abi gcc,check-arm64 arm64,check-bench gcc,check-claims gcc,check-except-untrusted sanitize,\
check-launch gcc,check-long gcc,check-portable clang,check-quick gcc,check-untrusted sanitize,check-valgrind gcc,lint"
try .ci/run
check "the demo runs without the packages of the tests" "$(cd "$work" && echo demo*)" "demo-came-first"
check "the tests find a package that was installed after the demo" "$status $last" "0 5 passed, 0 failed"
check "CI prints the seconds of the demo, of the builds and of each check" \
    "$(echo "$said" | sed -n 's/^== \([^:]*\):.* [0-9]\{1,3\} s$/\1/p' | paste -s -d ,)" \
    "make all,tools/setup demo,make all,quick,tools/setup check,make test-programs,quick,long,untrusted,lint,abi"
# Each build and check adds an entry to $done, with its build folder, so repeated work would appear twice. `id`
# reports root here, so .ci/run must run the quick suites as nobody (65534), to show that they need no privileges.
work_of_ci="build gcc,build sanitize,check-abi gcc,check-long gcc,check-quick gcc as 65534,check-untrusted sanitize,lint"
check "CI repeats no work, and runs only the quick suites without privileges" "$done" "$work_of_ci"
check "the build shows its progress" "$(echo "$said" | grep ' files)$' | paste -s -d , | tr -s ' ')" \
    " 50 % (1 of 2 files), 100 % (2 of 2 files)"
strict_builds() { (cd "$work/tree/build" && grep -l -e --enable-werror ./*/options | cut -d / -f 2 | paste -s -d ' '); }
check "CI treats warnings as errors" "$(strict_builds)" gcc
try env PRIVATE=yes .ci/run
check "CI checks a copy of a tree that the user cannot read" "$status $last: $done" "0 5 passed, 0 failed: $work_of_ci"
copy=$(echo "$said" | sed -n 's|^== configuring \(.*\)/build/sanitize$|\1|p')
check "and removes it" "$(ls -d "${copy:-/}" 2>/dev/null)" ""
try env DIES=gcc .ci/run
check "CI ends with the result if a quick suite fails" "$status $last" "1 0 passed, 1 failed"
try tools/setup check
check "check runs the quick suites" "$done: $last" "check-quick gcc: 1 passed, 0 failed"
check "check shows the line of each suite" "$(echo "$said" | grep -c '^quick: ok   a 1 s 1 tests$')" 1
touch -t 200001010000 "$work/tree/build/quick.began"
try env DIES=sanitize tools/setup check-all
check "check-all runs the quick suites again after a change" "$done" "build arm64,build clang,build small,$others"
check "outside CI, warnings are not errors" "$(strict_builds)" ""
check "a check that leaves no result is a failure" "$status $last" "1 11 passed, 2 failed"
check "without micromamba, check-all reports what it skips" \
    "$(echo "$said" | grep -cE '^== (frameworks|systems|wheels): skipped')" 3
try env DIES=lint tools/setup check-all lint
check "a finding of lint is a failure" "$status $last" "1 0 passed, 1 failed"
try tools/setup check-all systems
check "a named check is not skipped" "$status $last" "1 tools/setup: systems: the headers of other systems need micromamba"
try tools/setup check-all clank
check "an unknown check is exit status 2" "$status ${last%%:*[a-z]}" "2 tools/setup"
check "the workflow has each check" "$(sed -n 's/^ *check: \[\(.*\)\]$/\1/p' "$SRCDIR/.github/workflows/check.yml")" \
    "$(printf '%s\n' ${last##*:} | LC_ALL=C sort | paste -s -d , | sed 's/,/, /g')"
rm -r "$work/tree/build"
try tools/setup check-all clang
check "a check builds only its own folder" "$done: $last" "build clang,check-portable clang: 1 passed, 0 failed"
try tools/setup check-all small
check "a check needs no earlier command" "$done: $last" "build gcc,build small,check small: 1 passed, 0 failed"

cat >"$work/bin/micromamba" <<'SH'
#!/bin/sh
echo "micromamba $6 $7 $8 $9" >>"$work/done"
mkdir -p "$5/bin" "$5/lib/zig" && cp /bin/true "$5/bin/python"
SH
chmod +x "$work/bin/micromamba"
mkdir -p "$work/tree/tests/wheel"
cp /bin/true "$work/tree/tools/make-wheel"
echo 'echo "ok 1 - a"' >"$work/tree/tests/wheel/wheel.sh"
chmod +x "$work/tree/tests/wheel/wheel.sh"
try tools/setup check-all
check "check-all installs torch, valgrind and zig from conda-forge, once" "$status $last: ${done#*,lint,}" \
    "0 16 passed, 0 failed: micromamba --override-channels -c conda-forge pytorch-cpu,\
micromamba --override-channels -c conda-forge valgrind,micromamba --override-channels -c conda-forge zig=0.15"
check "and names each skipped test" "$(echo "$said" | grep 'frameworks: skipped')" "frameworks: skipped b: no GPU"
check "and counts it" "$(echo "$said" | grep -c '^== frameworks: 1 passed, 0 failed, 1 skipped, ')" 1
sed 's/zig=0.15/zig=0.16/' "$work/tree/tools/setup" >"$work/changed" && cat "$work/changed" >"$work/tree/tools/setup"
try tools/setup check-all systems valgrind
check "only an environment with other packages is installed again" "$(grep micromamba "$work/done")" \
    "micromamba --override-channels -c conda-forge zig=0.16"
rm -r "$work/tree/build/conda-forge"
try env FRAMEWORKS=/opt/torch tools/setup check-all frameworks
check "FRAMEWORKS replaces the installation" "$done" "check-frameworks /opt/torch"
printf '#!/bin/sh\necho aarch64\n' >"$work/bin/uname"
try tools/setup check-all
check "an arm64 machine needs no emulator" "$status $last $(echo "$said" | grep -c '^== arm64: skipped')" "0 15 passed, 0 failed 1"

# large_packages ARGUMENT...: those that tools/setup asks for on an empty machine.
printf '#!/bin/sh\n' >"$work/bin/dpkg-query"
printf '#!/bin/sh\necho 1000\n' >"$work/bin/id"
large_packages() {
    try tools/setup "$@"
    printf '%s\n' $last | grep -xE 'chromium|clang-22|python3-torch|slurmd|valgrind' | paste -s -d ' '
}
printf '#!/bin/sh\necho 14\n' >"$work/bin/gcc" && chmod +x "$work/bin/gcc"
check "with an old gcc, the build needs clang" "$(large_packages build)" clang-22
printf '#!/bin/sh\necho 16.2.0\n' >"$work/bin/gcc"
check "check needs no large package" "$(large_packages check)" ""
check "a named check needs only its packages" "$(large_packages check-all valgrind)" valgrind

select_suites() { "$SRCDIR/tools/select-suites" "$1" check_base.log tests/docs/man.log tests/swarm/run.log 2>&1; }
check "make test finds programs and scripts" "$(echo $(select_suites "run base"))" "tests/swarm/run.log check_base.log"
check "make test lists the suites" "$(select_suites bass; echo $?)" "make test: no suite T=bass, expected one of: base man run
2"

printf ':test-result: PASS a\n:test-result: FAIL b\n' >"$work/a.trs"
printf 'ok 1 - a\n# unimportant\nnot ok 2 - b\n# the reason\n' >"$work/a.log"
said=$("$SRCDIR/tools/run-suite" printf 'PASS: a\nFAIL: b\n%.0s%.0s%.0s%.0s%.0s%.0s' --test-name tests/a.sh \
    --log-file "$work/a.log" --trs-file "$work/a.trs")
check "a suite shows its failures, and one line with its time" "$(echo "$said" | tr -s ' ' | sed 's/[0-9]* s /N s /')" \
    "#: the reason
FAIL: b
FAIL a N s 2 tests, 1 failed"
echo "1..$n"
