"""Passes the columns of a DataFrame or an array to the library, which encodes them for a model as it does a file."""

from typing import Any, Sequence

import numpy as np

from ._library import ffi, lib, pointer
from .errors import new


def _is_missing(value: Any) -> bool:
    return value is None or (isinstance(value, (float, np.floating)) and bool(np.isnan(value)))


def _factorise(values: Any) -> tuple[np.ndarray, list[str]]:
    """Return the index of each value among the distinct ones, and their texts. A missing value has -1 or no text."""
    if hasattr(values, "factorize"):
        codes, distinct = values.factorize()
        distinct = np.asarray(distinct)
    elif values.dtype == object:
        places: dict[Any, int] = {}
        codes, distinct = np.array([places.setdefault(value, len(places)) for value in values.tolist()]), places
    else:
        distinct, codes = np.unique(values, return_inverse=True)
    return codes, ["" if _is_missing(v) else v.decode() if isinstance(v, bytes) else str(v) for v in distinct]


def _column(name: str | None, values: Any, has_levels: bool, borrowed: list[Any]) -> dict[str, Any]:
    """Return the members of a p2p_frame_column. Booleans are words, which can be read as levels and as numbers."""
    members = {} if name is None else {"name": ffi.new("char[]", name.encode())}
    if values.dtype.kind in "iuf" and not has_levels:
        is_nullable = not isinstance(values.dtype, np.dtype)
        members["numbers"] = pointer(
            "double", values.to_numpy(np.float64, na_value=np.nan) if is_nullable else values
        )
        return members
    codes, words = _factorise(values)
    texts = [ffi.new("char[]", word.encode()) for word in words]
    borrowed.append(texts)
    members.update(codes=pointer("size_t", codes.astype(np.uintp), np.uintp), words=ffi.new("const char *[]", texts))
    return {**members, "word_count": len(words)}


def encode(model: Any, columns: Sequence[tuple[str | None, Any, bool]], rows: int) -> Any:
    """Return a p2p_data. Each column has a name, a Series or a vector, and whether the model has levels for it."""
    borrowed: list[Any] = []
    members = [_column(*column, borrowed) for column in columns]
    table = ffi.new("p2p_frame_column[]", members)
    frame = ffi.new("p2p_frame *", {"rows": rows, "width": len(table), "columns": table})
    return new("p2p_data", lambda out: lib.p2p_model_take_rows(model, frame, out))
