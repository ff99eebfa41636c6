"""Generates the module _p2popt_cffi, which has the declarations of all headers in include/, installed or not.

Usage: declarations.py OUTPUT LIBDIR. The variable CPP names the C preprocessor.
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

import cffi

INCLUDE = Path(__file__).resolve().parent.parent / "include"
ALL_HEADERS = INCLUDE / "p2popt/internal/all.h"
INLINE_FUNCTION = re.compile(r"^static inline.*?^}", re.M | re.S)
NUMBER_MACRO = re.compile(r"^#define P2P_\w+ \d+$", re.M)


def preprocess(headers: str) -> str:
    """Expand all headers with empty system headers, because cffi knows the standard types."""
    with tempfile.TemporaryDirectory() as empty:
        for name in re.findall(r"#include <(\w+\.h)>", headers):
            Path(empty, name).touch()
        command = shlex.split(os.environ.get("CPP", "cc -E"))
        command += ["-P", "-nostdinc", "-U__GNUC__", f"-I{INCLUDE}", f"-I{empty}", str(ALL_HEADERS)]
        return subprocess.check_output(command, text=True)


def builder() -> cffi.FFI:
    """Return the declarations in ABI mode, so that no extension module is compiled."""
    headers = "".join(path.read_text() for path in sorted(INCLUDE.glob("p2popt/**/*.h")))
    ffi = cffi.FFI()
    ffi.cdef("\n".join(NUMBER_MACRO.findall(headers)))
    ffi.cdef(INLINE_FUNCTION.sub("", preprocess(headers)))
    ffi.set_source("_p2popt_cffi", None)
    return ffi


if __name__ == "__main__":
    output, libdir = sys.argv[1:]
    builder().emit_python_code(output)
    with open(output, "a") as module:
        print(f"LIBDIR = {libdir!r}", file=module)
