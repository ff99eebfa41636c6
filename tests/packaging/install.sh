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
# Three Pythons: one that does not start, one that ignores the user's packages (-s), and one that works.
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
# install FOLDER: install with the Python of this folder first in PATH.
install() { MAKEFLAGS='' PATH=$work/bin:$work/$1:$work/good:$PATH tree/tools/setup install >said 2>&1; }
names_its_python() { install good && said said "$python imports p2popt"; }
gave_no_warning() { ! grep "first python3" said; }
warns_of_first_python() { install blind && said said "$python imports p2popt" "the first python3" "pip install"; }
fails_without_import() {
    ! (export PYTHON="$work/blind/python3" && install good) || return 1
    said said "cannot import p2popt"
}
check "the installation names its Python" names_its_python
check "and has no warning if that is the first one" gave_no_warning
check "it warns if the first Python lacks the package" warns_of_first_python
check "it fails if the chosen Python cannot import the package" fails_without_import
plan
