#!/bin/sh
# tools/setup install chooses a Python that finds the package, tests the import, and names this Python.
. "$SRCDIR/tests/lib/swarm_lib.sh"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy, site; assert site.ENABLE_USER_SITE' 2>/dev/null; then
    echo "1..0 # SKIP no Python with numpy and a folder for each user"
    exit 0
fi
python=$("$PYTHON" -c 'import sys; print(sys.executable)')
# The Python of the tests may have its packages in the real home.
packages=$("$python" -c 'import cffi, numpy, pathlib; print(*(pathlib.Path(m.__file__).parents[1] for m in (cffi, numpy)), sep=":")')
unset PYTHON PYTHONUSERBASE
export HOME="$work/home" PYTHONPATH="$packages"

# script FILE LINE
script() { mkdir -p "${1%/*}" && printf '#!/bin/sh\n%s\n' "$2" >"$1" && chmod +x "$1"; }
script broken/python3 'exit 1'
script blind/python3 "exec '$python' -s \"\$@\""
script good/python3 "exec '$python' \"\$@\""
# chooses PATH PYTHON [GIVEN]
chooses() { [ "$(PATH=$1 "$SRCDIR/tools/choose-python" "$HOME/.local" "${3-}" | head -n 1)" = "$2" ]; }
check "a Python that does not search the prefix is passed over" \
    chooses "$work/broken:$work/blind:$work/good" "$work/good/python3"
check "if none searches it, the first one builds the package" chooses "$work/broken:$work/blind" "$work/blind/python3"
check "without a Python, the package is left out" chooses "$work/broken" :
check "a given Python is kept" chooses "$work/good" "$work/blind/python3" "$work/blind/python3"

# A tree whose installation has a tool and an empty package, on a machine with all packages.
mkdir -p tree/tools && cp "$SRCDIR/tools/setup" "$SRCDIR/tools/choose-python" tree/tools/ && touch tree/configure.ac
script bin/dpkg-query 'printf installed'
script bin/id 'echo 1000'
script "$HOME/.local/bin/p2popt" :
cat >tree/configure <<'END'
#!/bin/sh
set -- $(../../tools/choose-python "$HOME/.local" "${PYTHON-}")
printf 'PYTHON = %s\nall:\ninstall:\n\tmkdir -p %s && touch %s/__init__.py\n' "$1" "$HOME/.local/$2/p2popt" \
    "$HOME/.local/$2/p2popt" >Makefile
END
chmod +x tree/configure
install() { MAKEFLAGS='' PATH=$work/bin:$work/$1:$work/good:$PATH tree/tools/setup install >said 2>&1; }
check "the installation names its Python" eval 'install good && said said "$python imports p2popt"'
check "and has no warning if that is the first one" eval '! grep "first python3" said'
check "it warns if the first Python lacks the package" \
    eval 'install blind && said said "$python imports p2popt" "the first python3" "pip install"'
check "it fails if the chosen Python cannot import the package" \
    eval '! (export PYTHON="$work/blind/python3" && install good) && said said "cannot import p2popt"'
plan
