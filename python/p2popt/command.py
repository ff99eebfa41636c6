"""Keys and descriptions. The command p2popt makes them, and the package of pip contains it."""

import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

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
            if value is not None and value is not False:
                words.append(option if value is True else f"{option}={getattr(value, 'spec', value)}")
    return words


def _run(*words: str) -> None:
    result = subprocess.run([_program("p2popt"), *words], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode != 0:
        raise (InvalidArgument if result.returncode == 2 else OSError)(result.stderr.strip())
    sys.stderr.writelines(line for line in result.stderr.splitlines(keepends=True) if ": warning: " in line)


def keygen(file: str | os.PathLike, **options: Any) -> Path:
    """Make the key pair of a site, as p2popt-keygen(1) does. `file` gets the public key.

    Returns:
        The file with the secret key, for the argument `key` of `Swarm`.

    Raises:
        InvalidArgument: an option is invalid.
        OSError: the file exists, or cannot be written.
    """
    _run("keygen", *_words(options), "--", os.fspath(file))
    return Path(f"{os.fspath(file)}_secret")


def init(folder: str | os.PathLike, **options: Any) -> Path:
    """Write a swarm description into the folder, as p2popt-init(1) does.

    Args:
        options: those of the command, with "_" for "-". A list repeats its option, and True gives it without a value.
            `site` has the public files of `keygen`. Without it, the folder gets a key node-I.cert_secret for each node.

    Returns:
        The description, for `Swarm.read`. Errors are those of `keygen`.
    """
    _run("init", *_words({**options, "output": os.fspath(folder)}))
    return Path(folder, "swarm.yaml")


def main() -> None:
    """Become the command that pip has installed under this name. Python ignores two signals, and exec would keep that."""
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    name = Path(sys.argv[0]).name
    os.execv(NATIVE / "bin" / name, [name, *sys.argv[1:]])
