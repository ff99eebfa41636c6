"""Serialises PyTorch state as a JSON tree followed by the tensor data. Unlike pickle, decoding runs no code."""

import collections
import json
import math
import struct
from typing import Any

import numpy as np
import torch

from ..errors import ProtocolError
from ._vector import bytes_of

_LENGTH = struct.Struct("<Q")


def tensor_of(data: bytes | memoryview, dtype: torch.dtype, shape: Any) -> torch.Tensor:
    """Return a copy of the bytes as a tensor."""
    if not len(data):
        return torch.empty(shape, dtype=dtype, device="cpu")
    return torch.frombuffer(bytearray(data), dtype=torch.uint8).view(dtype).view(shape)


def size_of(dtype: torch.dtype, shape: Any) -> int:
    return math.prod(shape) * torch.empty(0, dtype=dtype, device="cpu").element_size()


def _tree_of(value: Any, values: list[np.ndarray]) -> Any:
    if isinstance(value, np.generic):
        return _tree_of(value.item(), values)
    if value is None or isinstance(value, (bool, int, float, str)):
        return value
    if isinstance(value, np.ndarray):
        return ["array", _tree_of(torch.tensor(value), values)]
    if isinstance(value, torch.Tensor) and value.is_sparse:
        return ["sparse", value.sparse_dim(), _tree_of(value.to_dense(), values)]
    if isinstance(value, torch.Tensor):
        values.extend([bytes_of(value)] if value.numel() else [])
        return ["tensor", str(value.dtype).removeprefix("torch."), list(value.shape)]
    if isinstance(value, dict):
        kind = "counter" if isinstance(value, collections.Counter) else "dict"
        return [kind, *([_tree_of(key, values), _tree_of(item, values)] for key, item in value.items())]
    if isinstance(value, (list, tuple)):
        return ["list" if isinstance(value, list) else "tuple", *(_tree_of(item, values) for item in value)]
    return ["other"]


def encode(value: Any) -> bytes:
    values: list[np.ndarray] = []
    tree = json.dumps(_tree_of(value, values)).encode()
    return b"".join([_LENGTH.pack(len(tree)), tree, *(array.data for array in values)])


def _item(container: Any, key: Any) -> Any:
    if isinstance(container, dict):
        return container.get(key)
    return container[key] if isinstance(container, (list, tuple)) and key < len(container) else None


class _Reader:
    def __init__(self, data: memoryview) -> None:
        self._data = data

    def _tensor(self, name: str, shape: list[int]) -> torch.Tensor:
        """A tensor without its bytes would be uninitialised memory, of any size, which the node might send on."""
        dtype = vars(torch).get(name)
        if not isinstance(dtype, torch.dtype) or not all(isinstance(n, int) and n >= 0 for n in shape):
            raise ProtocolError("a received tensor has an invalid type or shape")
        if (size := size_of(dtype, shape)) > len(self._data):
            raise ProtocolError(f"a received tensor has {len(self._data)} bytes: expected {size}")
        piece, self._data = self._data[:size], self._data[size:]
        return tensor_of(piece, dtype, shape)

    def value(self, tree: Any, own: Any = None) -> Any:
        match tree:
            case ["tensor", name, shape]:
                return self._tensor(name, shape)
            case ["array", tensor]:
                return self.value(tensor).numpy()
            case ["sparse", dimensions, tensor]:
                return self.value(tensor).to_sparse(dimensions)
            case ["dict" | "counter" as kind, *pairs]:
                items = {(name := self.value(key)): self.value(item, _item(own, name)) for key, item in pairs}
                return items if kind == "dict" else collections.Counter(items)
            case ["list" | "tuple" as kind, *trees]:
                values = [self.value(item, _item(own, i)) for i, item in enumerate(trees)]
                return values if kind == "list" else tuple(values)
            case ["other"]:
                return own
        return tree


def decode(data: Any, own: Any = None) -> Any:
    """Invert `encode`. Objects that it skips, such as a scheduler's functions, come from the same place in `own`."""
    view = memoryview(data)
    end = _LENGTH.size + _LENGTH.unpack_from(view)[0]
    return _Reader(view[end:]).value(json.loads(bytes(view[_LENGTH.size : end])), own)
