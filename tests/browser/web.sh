#!/bin/sh
# The web page in Chromium, and its server. Arguments go to pytest. With SCREENSHOTS=FOLDER, the tests save pictures.
"${PYTHON:-false}" -c 'import numpy, pytest, selenium' 2>/dev/null || PYTHON=/usr/bin/python3
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy, pytest, selenium' 2>/dev/null || ! command -v chromedriver >/dev/null ||
    ! [ -d /usr/share/javascript/d3 ] || ! [ -d /usr/share/javascript/dygraphs ]; then
    echo "1..0 # SKIP needs numpy, pytest, selenium, chromedriver, libjs-d3 and libjs-dygraphs"
    exit 0
fi
export PYTHONPATH="$SRCDIR/tests/lib" PYTHONDONTWRITEBYTECODE=1
cd "$SRCDIR/tests/browser" && exec "$PYTHON" -m pytest -q -p no:cacheprovider -p pytest_tap --tap-fd=3 "$@" 3>&1 >&2
