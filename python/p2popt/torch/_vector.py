"""The trained parameters of a model as one vector of the node."""

import collections
import logging
import weakref
from typing import Iterable, Mapping

import numpy as np
import torch

from ..errors import InvalidArgument

_FORMATS = {torch.float16: "f16", torch.bfloat16: "bf16"}
_WINDOW = 64  # layers that are checked for each step
_logger = logging.getLogger("p2popt")


class Layer:
    """A parameter and its piece of the vector. They share their memory if type, device and layout allow it."""

    def __init__(self, parameter: torch.Tensor, piece: np.ndarray) -> None:
        self.parameter = parameter
        self.piece = torch.from_numpy(piece).view(parameter.shape)
        self.address = self.piece.data_ptr()
        self.piece.copy_(parameter.data)

    def fits(self) -> bool:
        parameter, piece = self.parameter, self.piece
        return (parameter.device, parameter.dtype) == (piece.device, piece.dtype) and parameter.is_contiguous()

    def share(self) -> np.ndarray:
        """Move the parameter to the piece. Return an array that is freed when no tensor uses this memory any more."""
        array = self.piece.numpy()
        self.parameter.data = torch.from_numpy(array)
        return array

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
    """The array x of float32 or float64. Its memory is pinned if a parameter is on a CUDA device.

    `others` are the remaining tensors of the model. They may be views of the parameters.
    """

    def __init__(self, parameters: Mapping[str, torch.Tensor], others: Iterable[torch.Tensor]) -> None:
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
        # A move would separate a parameter from its views, such as a tied transpose or the result of `_real`.
        users = collections.Counter(_storage(t) for t in (*tensors, *others) if t.layout == torch.strided)
        self._shared = weakref.WeakValueDictionary(
            (layer, layer.share())
            for layer, p in zip(self.layers, parameters.values())
            if layer.fits() and not p.is_complex() and users[_storage(p)] == 1
        )
        self._tensors, self._addresses = tensors, [layer.address for layer in self.layers]
        self.shapes = {name: tensor.shape for name, tensor in zip(parameters, tensors)}
        self.formats = {name: _FORMATS[t.dtype] for name, t in zip(parameters, tensors) if t.dtype in _FORMATS}

    def turn(self, round: int, steps: int) -> slice:
        """Return the layers to check after a round of `steps` steps. A check of all would take 40 ns for each."""
        turns = 1 + (len(self.layers) - 1) // (_WINDOW * steps)
        return slice(round % turns, None, turns)

    def separate(self, turn: slice = slice(None)) -> list[Layer]:
        """Return the layers that need copies. The program can replace the memory of a parameter at any time.

        The layer then leaves `_shared` at once, unless another tensor keeps the old memory. Only then it needs its turn.
        """
        if len(self._shared) == len(self.layers):
            if list(map(torch.Tensor.data_ptr, self._tensors[turn])) == self._addresses[turn]:
                return []
        for layer, parameter in self._complex:
            layer.parameter = torch.view_as_real(parameter.data)
        separate = [layer for layer in self.layers if layer.parameter.data_ptr() != layer.address]
        if [layer for layer in separate if self._shared.pop(layer, None) is not None] and len(self.layers) > _WINDOW:
            _logger.warning("the last updates of a parameter may be sent late, because its .data was replaced")
        return separate

    def load(self) -> None:
        """Write x to the parameters."""
        for layer in self.separate():
            layer.load()


def bytes_of(tensor: torch.Tensor) -> np.ndarray:
    return tensor.data.cpu().contiguous().reshape(-1).view(torch.uint8).numpy()


def _storage(tensor: torch.Tensor) -> int:
    """Return the address at which the storage of a dense tensor begins."""
    return tensor.data_ptr() - tensor.storage_offset() * tensor.element_size()


def _real(name: str, tensor: torch.Tensor) -> torch.Tensor:
    if tensor.layout != torch.strided:
        raise InvalidArgument(f"parameter {name} has layout {tensor.layout}: expected a dense tensor")
    return torch.view_as_real(tensor.data) if tensor.is_complex() else tensor
