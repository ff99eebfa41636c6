"""The trained parameters of a model as one vector of the node."""

import zlib
from typing import Mapping

import numpy as np
import torch

from ..errors import InvalidArgument

_FORMATS = {torch.float16: "f16", torch.bfloat16: "bf16"}


def real(tensor: torch.Tensor) -> torch.Tensor:
    """Return the values of a tensor as real numbers, in the same memory."""
    return torch.view_as_real(tensor.data) if tensor.is_complex() else tensor.data


def bytes_of(tensor: torch.Tensor) -> np.ndarray:
    """Borrow the memory by DLPack, because torch forbids resizing a tensor after a call of its method numpy."""
    return np.from_dlpack(tensor.data.cpu().contiguous().reshape(-1).view(torch.uint8))


def assign(target: torch.Tensor, value: torch.Tensor) -> None:
    """Copy the values and the shape, unnoticed by autograd."""
    if target.shape == value.shape:
        target.data.copy_(value)
    else:
        target.data = value.to(target.device, target.dtype, copy=True)


def checksum(gradient: torch.Tensor) -> int:
    """Return 0 for zeros and after an overflow, because different batches can give such a gradient."""
    if not gradient.any() or not gradient.isfinite().all():
        return 0
    return zlib.crc32(bytes_of(gradient))


class Vector:
    """An array x of float32 or float64, with a piece for each parameter. For a CUDA device, its memory is pinned."""

    def __init__(self, parameters: Mapping[str, torch.Tensor]) -> None:
        if not parameters:
            raise InvalidArgument("no parameter requires a gradient")
        for name, parameter in parameters.items():
            if parameter.layout != torch.strided:
                raise InvalidArgument(f"parameter {name} has layout {parameter.layout}: expected a dense tensor")
        self.parameters = list(parameters.values())
        tensors = list(map(real, self.parameters))
        sizes = [tensor.numel() for tensor in tensors]
        dtype = torch.float64 if any(tensor.dtype == torch.float64 for tensor in tensors) else torch.float32
        pinned = any(tensor.is_cuda for tensor in tensors)
        self.whole = torch.empty(sum(sizes), dtype=dtype, device="cpu", pin_memory=pinned).zero_()
        self.x = self.whole.numpy()
        self.shapes = {name: tensor.shape for name, tensor in zip(parameters, tensors)}
        self.pieces = self.split(self.whole)
        self.formats = {name: _FORMATS[t.dtype] for name, t in zip(parameters, tensors) if t.dtype in _FORMATS}

    def split(self, array: np.ndarray | torch.Tensor) -> list[torch.Tensor]:
        """Return a view of an array like x for each parameter."""
        pieces = torch.as_tensor(array, device="cpu").split([shape.numel() for shape in self.shapes.values()])
        return [piece.view(shape) for piece, shape in zip(pieces, self.shapes.values())]

    def store(self) -> None:
        """Write the parameters to x. A narrower type only adds its change, so no precision is lost."""
        for value, piece in zip(map(real, self.parameters), self.pieces):
            if value.dtype == piece.dtype:
                piece.copy_(value)
            else:
                point = piece.to(value.device, non_blocking=True)
                piece.copy_(point + (value - point.to(value.dtype).to(point.dtype)))

    def load(self) -> None:
        """Write x to the parameters."""
        for value, piece in zip(map(real, self.parameters), self.pieces):
            value.copy_(piece)
