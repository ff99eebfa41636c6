"""Copies rows from Python into data sets of the library."""

import collections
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


def column_names(frame: Any) -> list[str]:
    """Return the column names of a DataFrame as strings."""
    return [str(name) for name in frame.columns]


def refuse_identifiers(X: Any) -> None:
    """Raise InvalidArgument if a column of a frame seems to identify its rows. An array is not checked."""
    for name, values in zip(column_names(X), np.asarray(X, np.float64).T) if hasattr(X, "to_csv") else ():
        if lib.p2p_column_is_identifier(name.encode(), pointer("double", values), len(values)):
            raise InvalidArgument(
                f"column {name!r} seems to identify the rows: expected X without it, or an array to keep it as a term"
            )


def column_means(X: Any) -> dict[str, float]:
    """Return the name and the mean of each column of a frame. An array has no names, and gives an empty result."""
    if not hasattr(X, "to_csv"):
        return {}
    names = column_names(X)
    for name, count in collections.Counter(names).items():
        if count > 1:
            raise InvalidArgument(f"X has {count} columns with the name {name!r}: expected distinct names")
    return dict(zip(names, np.asarray(X, np.float64).mean(0).tolist()))
