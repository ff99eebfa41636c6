"""Copies rows from Python into data sets of the library."""

from typing import Any

import numpy as np

from ._library import ffi, lib, pointer
from .errors import InvalidArgument, new


def data_set(X: Any, y: Any = None) -> Any:
    """Copy a dense array or a sparse matrix of scipy into a p2p_data. Rows for a prediction need no labels."""
    shape = np.shape(X)
    if len(shape) != 2:
        raise InvalidArgument(f"X of shape {shape}: expected (n, d)")
    if y is not None and np.shape(y) != shape[:1]:
        raise InvalidArgument(f"X of shape {shape} and y of shape {np.shape(y)}: expected (n, d) and (n,)")
    labels = ffi.NULL if y is None else pointer("double", y)
    if not hasattr(X, "tocsr"):
        return new("p2p_data", lib.p2p_data_from_dense, *shape, pointer("double", X), labels)
    rows = X.tocsr(copy=True)
    rows.sum_duplicates()
    index = pointer("size_t", rows.indptr, np.uintp), pointer("uint32_t", rows.indices, np.uint32)
    return new("p2p_data", lib.p2p_data_from_sparse, *shape, *index, pointer("double", rows.data), labels)
