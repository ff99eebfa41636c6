"""Loads libp2popt, and converts between Python values and C values."""

import os
from pathlib import Path
from typing import Any

import _p2popt_cffi
import numpy as np

SONAME = "libp2popt.so.7"
NATIVE = Path(__file__).parent / "_native"  # exists only in the pip package
ffi = _p2popt_cffi.ffi


def _load() -> Any:
    """Try P2POPT_LIBRARY, then the folder of pip or of `make install`, then the search path of the system."""
    installed = os.path.join(getattr(_p2popt_cffi, "LIBDIR", NATIVE / "lib"), SONAME)
    path = os.environ.get("P2POPT_LIBRARY") or (installed if os.path.exists(installed) else SONAME)
    try:
        library = ffi.dlopen(path)
    except OSError as error:
        raise ImportError(f"{error}. Install libp2popt, or set P2POPT_LIBRARY to its file") from None
    # Any release may change the unstable functions and their structs.
    found, number = ffi.string(library.p2p_version()).decode(), library.P2P_VERSION_NUMBER
    needed = f"{number // 10000}.{number // 100 % 100}.{number % 100}"
    if found != needed:
        raise ImportError(f"{path} has version {found}: expected {needed}, the version of the Python package")
    return library


lib = _load()
_TYPES = {np.dtype(np.float32): lib.P2P_F32, np.dtype(np.float64): lib.P2P_F64}
_DTYPES = {number: dtype for dtype, number in _TYPES.items()}


def text(string: Any) -> str:
    """Copy a C string. NULL becomes ""."""
    return ffi.string(string).decode(errors="replace") if string else ""


def sized(struct: str, **members: Any) -> Any:
    """Allocate a struct whose member `size` is its size."""
    return ffi.new(struct + " *", {"size": ffi.sizeof(struct), **members})


def type_of(dtype: Any) -> int:
    """Return the p2p_dtype of a numpy type."""
    if (kind := _TYPES.get(np.dtype(dtype))) is None:
        raise TypeError(f"type {np.dtype(dtype)}: expected float32 or float64")
    return kind


def dtype_of(number: int) -> np.dtype:
    """Return the numpy type of a p2p_dtype."""
    return _DTYPES[number]


def reals(values: Any, dtype: Any = None) -> np.ndarray:
    """Return a C-contiguous array. Without dtype, float32 stays and other real types become float64."""
    array = np.asarray(values)
    if array.dtype.kind == "c":
        raise TypeError(f"type {array.dtype}: expected real numbers")
    if dtype is None:
        dtype = np.float32 if array.dtype == np.float32 else np.float64
    return np.asarray(array, dtype, order="C")


def pointer(kind: str, values: Any, dtype: Any = np.float64) -> Any:
    """Return a C array of this kind. It borrows the values if they have the right type and order."""
    return ffi.from_buffer(kind + "[]", reals(values, dtype))


def vector(array: np.ndarray, writable: bool = False) -> tuple:
    """Return a p2p_view or a p2p_vec that borrows a C-contiguous array."""
    return ffi.from_buffer(array, require_writable=writable), array.size, type_of(array.dtype)


def array_of(view: Any) -> np.ndarray:
    """Return an array that borrows the memory of a p2p_view or a p2p_vec."""
    dtype = _DTYPES[view.type]
    return np.frombuffer(ffi.buffer(view.data, view.dim * dtype.itemsize), dtype)


__version__ = text(lib.p2p_version())
