"""Saves files all or nothing, with the library's mechanism."""

import os
from typing import Mapping

from ._library import ffi, lib
from .errors import check


def save_files(files: Mapping[str | os.PathLike, bytes]) -> None:
    """Write the contents to their paths. After an OSError or a kill, the files are all old or all new."""
    save = ffi.new("p2p_save *")
    try:
        for path, content in files.items():
            check(lib.p2p_save_bytes(save, os.fsencode(path), content, len(content)))
        check(lib.p2p_save_finish(save, lib.P2P_OK))
    finally:
        lib.p2p_save_finish(save, lib.P2P_EIO)  # discards a save that was not finished
