"""The package calls unstable functions, so it loads only the library of its own release."""

import os
import subprocess
import sys

import pytest

import p2popt

MAJOR, MINOR, PATCH = map(int, p2popt.__version__.split("."))


@pytest.mark.parametrize("version", ["0.0.0", f"{MAJOR}.{MINOR}.{PATCH + 1}", f"{MAJOR}.{MINOR + 1}.0"])
def test_another_release_is_refused(version, tmp_path):
    library = tmp_path / "other.so"
    source = f'const char *p2p_version(void) {{ return "{version}"; }}'
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=source, text=True, check=True)
    variables = {**os.environ, "P2POPT_LIBRARY": str(library)}
    done = subprocess.run([sys.executable, "-c", "import p2popt"], env=variables, capture_output=True, text=True)
    assert f"ImportError: {library} has version {version}: expected {p2popt.__version__}," in done.stderr
