"""Creates keys and swarm configurations by running the p2popt command, which the pip package includes."""

import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np

from ._arguments import check_arguments
from ._library import NATIVE
from .errors import InvalidArgument


def _program(name: str) -> str:
    own = NATIVE / "bin" / name
    return str(own) if own.exists() else name


def _words(options: dict[str, Any]) -> list[str]:
    words = []
    for name, given in options.items():
        option = "--" + name.replace("_", "-")
        for value in given if isinstance(given, (list, tuple)) else [given]:
            value = bool(value) if isinstance(value, np.bool_) else value
            if value is not None and value is not False:
                words.append(option if value is True else f"{option}={getattr(value, 'spec', value)}")
    return words


def _run(*words: str) -> None:
    result = subprocess.run([_program("p2popt"), *words], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode != 0:
        raise (InvalidArgument if result.returncode == 2 else OSError)(result.stderr.strip())
    sys.stderr.writelines(line for line in result.stderr.splitlines(keepends=True) if ": warning: " in line)


def keygen(file: str | os.PathLike, **options: Any) -> Path:
    """Generate a key pair and write the public key to `file`. `options` are those of p2popt-keygen(1).

    Returns:
        The path of the secret key file, to be passed to `Swarm` as `key`.

    Raises:
        InvalidArgument: an option is invalid.
        OSError: the file already exists or cannot be written.
    """
    check_arguments(keygen, locals())
    _run("keygen", *_words(options), "--", os.fspath(file))
    return Path(f"{os.fspath(file)}_secret")


def init(folder: str | os.PathLike, **options: Any) -> Path:
    """Write a swarm configuration to `folder`, as p2popt-init(1) does. Raises the same errors as `keygen`.

    Args:
        options: the command's options, with "_" for "-". A list repeats its option, True passes a flag, and None or
            False omits it. `site` takes the public key files from `keygen`; without it, a key node-I.cert_secret is
            generated for each node.

    Returns:
        The path of swarm.yaml, for `Swarm.read`.
    """
    check_arguments(init, locals())
    _run("init", *_words({**options, "output": os.fspath(folder)}))
    return Path(folder, "swarm.yaml")


def main() -> None:
    """Entry point of the pip scripts: replace this process with the bundled command of the same name.

    The two signals that Python ignores are reset first, because they would stay ignored after exec.
    """
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    name = Path(sys.argv[0]).name
    # A wheel is linked with OpenBLAS, whose idle threads could hang under a memory limit.
    os.execve(NATIVE / "bin" / name, [name, *sys.argv[1:]], {**os.environ, "OPENBLAS_NUM_THREADS": "1"})
