"""The trained parameters of a model as one vector of the node."""

from typing import Mapping

import numpy as np
import torch
from torch.multiprocessing.reductions import StorageWeakRef

from ..errors import InvalidArgument

_FORMATS = {torch.float16: "f16", torch.bfloat16: "bf16"}


class Layer:
    """A parameter and its piece of the vector. They share their memory if type, device and layout allow it."""

    def __init__(self, parameter: torch.Tensor, piece: np.ndarray) -> None:
        self.parameter = parameter
        self.piece = torch.from_numpy(piece).view(parameter.shape)
        self.address = self.piece.data_ptr()
        self.piece.copy_(parameter.data)

    def share(self) -> None:
        """Move the parameter to the piece, unless another tensor uses its memory and would no longer follow it.

        The parameter gets its own storage object, so that `share_memory_` does not move the piece too.
        """
        parameter, piece = self.parameter, self.piece
        if (parameter.device, parameter.dtype) != (piece.device, piece.dtype) or not parameter.is_contiguous():
            return
        former, offset = StorageWeakRef(_storage(parameter)), parameter.storage_offset()
        parameter.data = torch.from_numpy(piece.numpy())
        if (storage := torch.UntypedStorage._new_with_weak_ptr(former.cdata)) is not None:
            parameter.data = piece.new_empty(0).set_(storage, offset, piece.shape, parameter.stride())

    def store(self, value: torch.Tensor) -> None:
        """Write a new value of the parameter. A narrower type only adds its change, so no precision is lost."""
        if value.dtype == self.piece.dtype:
            self.piece.copy_(value)
        else:
            point = self.piece.to(value.device, non_blocking=True)
            self.piece.copy_(point + (value - point.to(value.dtype).to(point.dtype)))

    def load(self) -> None:
        self.parameter.data.copy_(self.piece.to(self.parameter.device))


class Vector:
    """The array x of float32 or float64. Its memory is pinned if a parameter is on a CUDA device."""

    def __init__(self, parameters: Mapping[str, torch.Tensor]) -> None:
        if not parameters:
            raise InvalidArgument("the optimizer has no parameter that requires a gradient")
        tensors = [_real(name, tensor) for name, tensor in parameters.items()]
        types = {tensor.dtype for tensor in tensors}
        ends = np.cumsum([tensor.numel() for tensor in tensors])
        dtype = torch.float64 if torch.float64 in types else torch.float32
        pinned = any(tensor.is_cuda for tensor in tensors)
        self.x = torch.empty(int(ends[-1]), dtype=dtype, device="cpu", pin_memory=pinned).numpy()
        self.layers = list(map(Layer, tensors, np.split(self.x, ends[:-1])))
        self._complex = [(layer, p) for layer, p in zip(self.layers, parameters.values()) if p.is_complex()]
        for layer, parameter in zip(self.layers, parameters.values()):
            if not parameter.is_complex():
                layer.share()
        self._tensors, self._addresses = tensors, [layer.address for layer in self.layers]
        self.shapes = {name: tensor.shape for name, tensor in zip(parameters, tensors)}
        self.formats = {name: _FORMATS[t.dtype] for name, t in zip(parameters, tensors) if t.dtype in _FORMATS}

    def separate(self) -> list[Layer]:
        """Return the layers that need copies. The program can replace the memory of a parameter at any time."""
        if list(map(torch.Tensor.data_ptr, self._tensors)) == self._addresses:  # the usual case, at half of the cost
            return []
        for layer, parameter in self._complex:
            layer.parameter = torch.view_as_real(parameter.data)
        return [layer for layer in self.layers if layer.parameter.data_ptr() != layer.address]

    def load(self) -> None:
        """Write x to the parameters."""
        for layer in self.separate():
            layer.load()


def bytes_of(tensor: torch.Tensor) -> np.ndarray:
    return tensor.data.cpu().contiguous().reshape(-1).view(torch.uint8).numpy()


def _storage(tensor: torch.Tensor) -> torch.UntypedStorage:
    return tensor.untyped_storage() if hasattr(tensor, "untyped_storage") else tensor.storage().untyped()  # torch 1


def _real(name: str, tensor: torch.Tensor) -> torch.Tensor:
    if tensor.layout != torch.strided:
        raise InvalidArgument(f"parameter {name} has layout {tensor.layout}: expected a dense tensor")
    return torch.view_as_real(tensor.data) if tensor.is_complex() else tensor
