"""Follows the backward pass: it sends each gradient when it is final, and ends the round at the end of the pass.

Torch has no public callback for this end. Each output of the model therefore depends on an anchor, a tensor that is
older than all other nodes of the graph. Autograd runs the youngest node that is ready, so the anchor comes last.
"""

import contextlib
import threading
import weakref
from typing import Any, Callable, Iterator

import torch
from torch.autograd.forward_ad import unpack_dual

from ..errors import NotSupported
from ._buffers import is_continuous
from ._exchange import Exchange
from ._mistakes import logger
from ._outputs import replace_tensors
from ._site import Site
from ._tracing import is_transformed

_STRAY = (
    "parameter {} has a gradient that the nodes cannot average: compute the loss from a call of the model itself, "
    "as in model(x), and not only from its forward, its submodules or its parameters"
)


def weakly(method: Callable[..., None], *first: Any) -> Callable[..., None]:
    """Wrap a method in a weak reference. The garbage collector cannot see autograd's hooks, so a strong one would
    keep the node open."""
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


def _accumulator_of(parameter: torch.Tensor) -> Any:
    """Return the parameter's gradient accumulator, which runs once per pass even for a shared parameter, and lives
    only while it is referenced."""
    if parameter.requires_grad:
        return parameter.expand_as(parameter).grad_fn.next_functions[0][0]
    accumulator = _accumulator_of(parameter.requires_grad_())
    parameter.requires_grad_(False)
    return accumulator


class Backward:
    def __init__(self, parameters: dict[str, torch.Tensor]) -> None:
        self.link: Exchange | Site | None = None
        self.passes = 0  # completed backward passes, with or without a round
        self.is_finished = True  # this node needs no more rounds in this epoch
        self.all_finished = False  # every node in the last round had finished its epoch
        self._names, self._parameters = list(parameters), list(parameters.values())
        self._accumulators: list[Any] = [None] * len(parameters)
        self._hooks: dict[int, Any] = {}
        self._used: set[int] = set()  # since the last round
        self._seen: set[int] = set()  # in this pass
        self._sent: set[int] = set()
        self._averages: bool | None = None  # None: the pass has not reached an output
        self._is_tied = False  # a pass has reached an output since the last forward pass
        self._is_expected = False  # no pass has ended since the last forward pass
        self._was_cut = False  # a pass has broken off since the last round
        self._is_closed = False
        self._place: tuple[Any, ...] = ()
        self.install()

    @torch.enable_grad()
    def install(self) -> None:
        """Renew the hooks and the anchor. Moving a parameter, even there and back, replaces its accumulator, and
        autograd orders graph nodes by a per-thread counter."""
        for index, accumulator in enumerate(map(_accumulator_of, self._parameters)):
            if accumulator is not self._accumulators[index]:
                self._hooks[index] = accumulator.register_hook(weakly(self._arrive, index))
                self._accumulators[index] = accumulator
        if self._place != (place := (self._parameters[0].device, threading.get_ident())):
            self._anchor = torch.zeros((), device=place[0]).requires_grad_().clone()
            self._anchor.register_hook(weakly(self.end))
            self._ones = {averages: self._new_one(averages) for averages in (False, True)}
            self._place = place

    def _new_one(self, averages: bool) -> torch.Tensor:
        """Return a factor of 1 that has the effect of `_Tie`, but only just before the end of the pass."""
        begin, one = weakly(self.begin), self._anchor + 1
        one.register_hook(lambda gradient: begin(averages) or torch.full_like(gradient, averages))
        return one

    def _abandon(self) -> None:
        """Drop the round and disconnect. The others continue as after a crash, and the next forward pass rejoins."""
        self._averages = None
        for indices in self._used, self._seen, self._sent:
            indices.clear()
        if self.link:
            self.link.close()

    @contextlib.contextmanager
    def interruptible(self) -> Iterator[None]:
        """A script may catch Ctrl-C and continue, but it cannot repeat the part of a round that was interrupted."""
        try:
            yield
        except KeyboardInterrupt:
            self._abandon()
            raise

    def close(self) -> None:
        self._is_closed = True
        while self._hooks:
            self._hooks.popitem()[1].remove()
        self._abandon()

    def check_complete(self) -> None:
        """Raise NotSupported if a gradient has missed its round. A single pass may break off, as after Ctrl-C."""
        if self._sent:
            self._abandon()
            if self._was_cut:
                raise NotSupported(
                    "two backward passes in a row did not finish: they failed or were called with `inputs`"
                )
            logger.warning("the last backward pass did not finish, so this node disconnects from the swarm")
            self._was_cut = True
        if self._seen and not self._is_expected:
            raise NotSupported(_STRAY.format(self._names[min(self._seen)]))

    def before_forward(self) -> None:
        """Prepare a new pass. Activation checkpointing of the whole model calls this during a backward pass, whose
        gradients are then sent at its end."""
        self.check_complete()
        if self._is_tied:
            self._seen.clear()
        self._averages, self._is_tied, self._is_expected = None, False, True

    def tie(self, outputs: Any, averages: bool) -> Any:
        """Make the outputs depend on the anchor. In forward mode and under torch.func, this takes a product, which
        all transformations know, and which makes the derivatives of the outputs depend on the anchor too."""
        begin, multiplies = weakly(self.begin), is_transformed()

        def tied(output: torch.Tensor) -> torch.Tensor:
            if not is_continuous(output):
                return output
            if multiplies or unpack_dual(output).tangent is not None:
                return output * self._ones[bool(averages)]
            return _Tie.apply(output, self._anchor, begin, averages) if output.requires_grad else output

        return replace_tensors(outputs, tied)

    def begin(self, averages: bool) -> None:
        self._averages, self._is_tied = self._averages or averages, True

    def _arrive(self, index: int, *_gradients: Any) -> None:
        """A gradient can come before the pass reaches an output, if only the loss uses the parameter."""
        if self.link is None or (self._averages is None and (index in self._seen or not self.link.is_open)):
            raise NotSupported(_STRAY.format(self._names[index]))
        if index in self._sent:
            raise NotSupported(
                f"parameter {self._names[index]} gets a second gradient after the node has sent the first one: "
                "checkpoint with use_reentrant=False"
            )
        self._used.add(index)
        self._seen.add(index)
        if self._averages:
            try:  # as `interruptible`, which is too slow for each parameter
                for ready in [index] if self._sent else self._seen:
                    self._send(ready)
            except KeyboardInterrupt:
                self._abandon()
                raise

    def _send(self, index: int) -> None:
        """As with DDP, a parameter that this node has not used contributes the gradient that it still has."""
        parameter = self._parameters[index]
        self._sent.add(index)
        if (gradient := parameter.grad) is not None and (index in self._used or parameter.requires_grad):
            self.link.put(index, gradient)

    def end(self, averages: torch.Tensor | bool) -> None:
        self._averages, self._is_tied, self._is_expected = None, True, False
        self._seen.clear()
        self.passes += 1
        if self._is_closed or not (self._sent or averages):
            return
        with self.interruptible():
            for index in reversed(range(len(self._parameters))):
                if index not in self._sent:
                    self._send(index)
            self._sent.clear()
            self.all_finished = self.link.finish(self.is_finished)
        self._was_cut = False
        self._used.clear()
