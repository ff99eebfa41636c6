"""Follows the backward pass: it sends each gradient when it is final, and writes the means at the end of the pass.

Torch has no public callback for this end. Each output of the model therefore depends on an anchor, a tensor that is
older than all other nodes of the graph. Autograd runs the youngest node that is ready, so the anchor comes last.
"""

import dataclasses
import threading
import types
import weakref
from collections.abc import MutableMapping
from typing import Any, Callable

import numpy as np
import torch

from ..errors import NotSupported
from ._exchange import Exchange
from ._site import Site
from ._vector import real

_RECORDS = torch.distributions.Distribution, types.SimpleNamespace


def weakly(method: Callable[..., None], *first: Any) -> Callable[..., None]:
    """Autograd hides its hooks from the garbage collector. They must not keep a node open."""
    reference = weakref.WeakMethod(method)

    def call(*others: Any) -> None:
        if alive := reference():
            alive(*first, *others)

    return call


class _Tie(torch.autograd.Function):
    """The identity. Its backward pass calls `begin`. The anchor gets the gradient 1 if the pass averages, else 0."""

    @staticmethod
    def forward(context: Any, output: torch.Tensor, anchor: torch.Tensor, begin: Callable, averages: bool) -> Any:
        context.anchor, context.begin, context.averages = anchor, begin, averages
        return output.detach()  # A view would forbid operations in place.

    @staticmethod
    def backward(context: Any, gradient: torch.Tensor) -> tuple[torch.Tensor, torch.Tensor, None, None]:
        context.begin(context.averages)
        if torch.is_grad_enabled():  # create_graph: the pass of a gradient penalty must reach the anchor too
            gradient = _Tie.apply(gradient, context.anchor, context.begin, context.averages)
        return gradient, torch.full_like(context.anchor, context.averages), None, None


def _replace_tensors(value: Any, function: Callable[[torch.Tensor], torch.Tensor]) -> Any:
    if isinstance(value, torch.Tensor):
        return function(value) if value.requires_grad else value
    if isinstance(value, (list, tuple)):
        items = [_replace_tensors(item, function) for item in value]
        return type(value)(*items) if hasattr(value, "_fields") else type(value)(items)
    if isinstance(value, MutableMapping):
        for key in list(value):
            value[key] = _replace_tensors(value[key], function)
    elif dataclasses.is_dataclass(value) or isinstance(value, _RECORDS):
        for name in list(vars(value)) if hasattr(value, "__dict__") else [f.name for f in dataclasses.fields(value)]:
            object.__setattr__(value, name, _replace_tensors(getattr(value, name), function))
    return value


def _accumulator_of(parameter: torch.Tensor) -> Any:
    """It runs once in a pass, also for a shared parameter. It lives only with a reference."""
    required = parameter.requires_grad
    accumulator = parameter.requires_grad_().expand_as(parameter).grad_fn.next_functions[0][0]
    parameter.requires_grad_(required)
    return accumulator


class Backward:
    def __init__(self, parameters: dict[str, torch.Tensor]) -> None:
        self.link: Exchange | Site | None = None
        self.has_left = False
        self._names, self._parameters = list(parameters), list(parameters.values())
        self._accumulators: list[Any] = [None] * len(parameters)
        self._used = np.zeros(len(parameters), bool)  # since the last round
        self._seen: set[int] = set()  # in this pass
        self._sent: set[int] = set()
        self._averages: bool | None = None  # None: the pass has not reached an output
        self._is_tied = False  # a pass has reached an output since the last forward pass
        self._place: tuple[Any, ...] = ()
        self._install()

    @torch.enable_grad()
    def _install(self) -> None:
        """A parameter gets a new accumulator when it moves, also there and back. Ages of nodes count for each thread."""
        for index, accumulator in enumerate(map(_accumulator_of, self._parameters)):
            if accumulator is not self._accumulators[index]:
                accumulator.register_hook(weakly(self._arrive, index))
                self._accumulators[index] = accumulator
        if self._place != (place := (self._parameters[0].device, threading.get_ident())):
            self._anchor = torch.zeros((), device=place[0]).requires_grad_().clone()
            self._anchor.register_hook(weakly(self._end))
            self._place = place

    def is_incomplete(self) -> bool:
        return bool(self._sent)

    def before_forward(self) -> None:
        """A checkpoint around the model calls this within a backward pass, whose gradients then leave at its end."""
        if self._sent:
            raise NotSupported("the last backward pass has not ended: it has failed, or had the argument inputs")
        if self._is_tied:
            self._seen.clear()
        self._averages, self._is_tied = None, False
        self._install()

    def tie(self, outputs: Any, averages: bool) -> Any:
        begin = weakly(self._begin)
        return _replace_tensors(outputs, lambda output: _Tie.apply(output, self._anchor, begin, averages))

    def _begin(self, averages: bool) -> None:
        self._averages, self._is_tied = self._averages or averages, True

    def _arrive(self, index: int, *_gradients: Any) -> None:
        if self.link is None or self.has_left:
            return
        if index in self._sent or (index in self._seen and self._averages is None):
            raise NotSupported(
                f"parameter {self._names[index]} gets a second gradient before the nodes have averaged the first one: "
                "compute the loss from a call of the DataParallel model, and checkpoint with use_reentrant=False"
            )
        self._used[index] = True
        self._seen.add(index)
        if not self._averages:
            return
        if not self._sent:  # The layers leave in their order, so none may wait for a gradient that cannot come.
            for other, parameter in enumerate(self._parameters):
                if other != index and (other in self._seen or not parameter.requires_grad):
                    self._send(other)
        self._send(index)

    def _send(self, index: int) -> None:
        self.link.take(index, self._parameters[index].grad)
        self._sent.add(index)

    def _end(self, averages: torch.Tensor) -> None:
        self._averages, self._is_tied = None, True
        self._seen.clear()
        if self.link is None or not (self._sent or averages):
            return
        for index in reversed(range(len(self._parameters))):
            if index not in self._sent:
                self._send(index)
        used = self.link.finish(self._used)
        self._sent.clear()
        self._used[:] = False
        for index in np.flatnonzero(used):
            _write(self._parameters[index], self.link.result.pieces[index])


def _write(parameter: torch.Tensor, mean: torch.Tensor) -> None:
    sparse = parameter.grad.sparse_dim() if parameter.grad is not None and parameter.grad.is_sparse else 0
    if parameter.grad is None or sparse:
        parameter.grad = torch.empty_like(parameter.data)
    real(parameter.grad).copy_(mean)
    if sparse:
        parameter.grad = parameter.grad.to_sparse(sparse)
