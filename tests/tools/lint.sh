#!/bin/sh
# tools/lint fails on a mistake in a new Python or JavaScript file, and ignores the exempt files. The tree here has no history.
. "$SRCDIR/tests/lib/swarm_lib.sh"
for linter in flake8 mypy eslint; do
    command -v $linter >/dev/null || { echo "1..0 # SKIP needs $linter" && exit 0; }
done

mkdir bin tree && cd tree || exit 99
mkdir -p .ci apps bench conda debian examples include man python/p2popt python/tests share src tests tools
for file in tools/lint .flake8 .eslintrc.json pyproject.toml; do cp "$SRCDIR/$file" $file || exit 99; done
# The other linters have nothing to read in this tree.
printf '#!/bin/sh\n' >tools/check-layers && chmod +x tools/check-layers
for other in black clang-format clang-tidy-22 shellcheck; do cp tools/check-layers ../bin/$other; done
PATH=$work/bin:$PATH

printf '%s\n' setup.py python/p2popt/__init__.py share/old.js >tools/lint-exempt
echo 'import os' >setup.py
echo 'count: int = "one"' >python/p2popt/__init__.py
echo 'undefinedName();' >share/old.js

lint() { (cd "$work" && tree/tools/lint all); }
# rejects LINTER FILE TEXT: with this new file, the lint fails, and the linter names the file.
rejects() {
    printf '%b\n' "$3" >"$2"
    lint >../findings
    status=$?
    rm "$2"
    is $status 1 status && grep "^not ok .* $1 " ../findings && said ../findings "$2:"
}

check "the mistakes of exempt files are ignored" lint
printf 'def twice(x: int) -> int:\n    return 2 * x\n' >python/p2popt/correct.py
printf 'def test_untyped(value):\n    assert value\n' >python/tests/test_correct.py
echo 'export const title = document.body?.title ?? "none";' >share/correct.js
check "correct new files pass, and a test needs no annotations" lint
check "an undefined name in a new test fails" rejects flake8 python/tests/test_new.py 'print(undefined_name)'
check "so does an unused import in a script without a suffix" rejects flake8 tools/script '#!/usr/bin/python3\nimport os'
check "a wrong type in the package fails" rejects mypy python/p2popt/new.py 'from .correct import twice\n\ntwice("one")'
check "so does a function without annotations" rejects mypy python/p2popt/new.py 'def identity(x):\n    return x'
check "an undefined name in new JavaScript fails" rejects eslint share/new.js 'undefinedName();'
plan
