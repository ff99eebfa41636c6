"""Hooks on a model that average its gradients over a swarm."""

import contextlib
import weakref
from typing import Any, Iterable, Iterator, Literal, NoReturn, TypeVar

import torch
import torch.distributed as dist
from torch.nn.parallel import DistributedDataParallel

from ..errors import InvalidArgument, NotSupported, RunEnded
from ..node import Report
from ..swarm import Swarm
from ._backward import Backward
from ._exchange import Exchange, check_swarm
from ._hooks import add_forward_hooks, add_switches, remove_switches
from ._loop_end import LoopEnd
from ._mistakes import check_buffers, check_model, check_no_outer_ddp, check_type, logger
from ._site import Site, leads
from ._state import State
from ._tracing import is_transformed, untransformed
from ._watch import LoneSteps

T = TypeVar("T")

_NEW_FORM = (
    "DataParallel returns a handle, not a model: write sync = DataParallel(model, swarm), and use model itself"
)
_UNEVEN = ", and give uneven data to sync.join"
_handles: "weakref.WeakKeyDictionary[torch.nn.Module, weakref.ref[DataParallel]]" = weakref.WeakKeyDictionary()


def _reduce(backward: Backward, bucket: dist.GradBucket) -> torch.futures.Future[torch.Tensor]:
    """The communication hook of DDP. The bucket gets its final values at the end of the backward pass."""
    backward.link.reduce(bucket)
    future: torch.futures.Future[torch.Tensor] = torch.futures.Future()
    future.set_result(bucket.buffer())
    return future


def _marking_last(loader: Iterable[T]) -> Iterator[tuple[T, bool]]:
    batches = iter(loader)
    try:
        batch = next(batches)
    except StopIteration:
        raise InvalidArgument(
            "the loader passed to join yields no batches: expected data that can be read repeatedly"
        ) from None
    for following in batches:
        yield batch, False
        batch = following
    yield batch, True


class DataParallel:
    """Installs hooks that average a model's gradients over a swarm, as DistributedDataParallel (DDP) does.

        sync = p2popt.torch.DataParallel(model, swarm)
        sync.register(optimizer)
        for x, y in sync.join(loader):
            optimizer.zero_grad()
            criterion(model(x), y).backward()
            optimizer.step()
        sync.leave()

    This object is a handle, not a wrapper: keep calling the model, whose class and `state_dict` are unchanged. The
    node connects at the first forward pass with gradients enabled, when all nodes adopt one node's weights. After
    `backward`, each gradient is the mean of the nodes' compressed gradients, or None if no node computed one. All
    nodes must take the same optimiser steps.

    The backward pass waits for the other nodes, and can raise:
        NotSupported: a gradient cannot be averaged, because the loss does not come from a call of the model.
        Timeout: all other nodes have failed, and none returned within connect-timeout.
        RunEnded: the swarm has completed its rounds or was stopped.
        Refused: this node's weights have drifted from the others'.

    Args:
        model: a module on one device, with the same names and shapes at all nodes. The parameters that currently require
            gradients are averaged, and any earlier handle for the model is closed. To use several devices at one
            site, pass a DDP model, whose processes then form one node.
        swarm: the configuration, with this node's rank or key. Under DDP, only process 0 needs it.
        buffers: "mean" averages the persistent buffers that a forward pass has changed, such as batch normalisation
            statistics. "local" does not share buffers.
        latency, bandwidth: link properties in seconds and bytes per second, or strings such as "30ms" and "20Mbit",
            identical at all nodes. They let the nodes send small gradients in one hop if that is faster than two.

    Raises:
        InvalidArgument: an argument is out of range, or the model has lazy parameters or no trainable ones.
        NotSupported: the model is sharded, or the swarm sets `max_byzantine`, `round_duration`, a method other than
            sgd or a topology other than complete. Use `Optimizer` for these settings.
    """

    def __init__(
        self,
        model: torch.nn.Module,
        swarm: Swarm | None,
        buffers: Literal["mean", "local"] = "mean",
        *,
        latency: float | str = 0,
        bandwidth: float | str = 0,
    ) -> None:
        self._is_site = isinstance(model, DistributedDataParallel)
        plain = model.module if self._is_site else model
        check_model(plain)
        check_buffers(buffers)
        is_node = not self._is_site or leads(model)
        if is_node:
            check_type(swarm, Swarm)
            check_swarm(swarm)
        if self._is_site and model.static_graph:
            raise NotSupported("DistributedDataParallel has static_graph=True: expected False")
        if model in _handles and (earlier := _handles[model]()):
            earlier.close()
        # The model owns the handle, so the node is closed as soon as the script has dropped both.
        self._model, self._swarm = weakref.ref(model), swarm
        self._links = {"latency": latency, "bandwidth": bandwidth}
        self._state = State(plain, buffers == "mean")
        self._trained = set(self._state.trained.values())
        self._backward, self._lone_steps = Backward(self._state.trained), LoneSteps(self._state)
        self._loop_end = LoopEnd(swarm.rank if is_node else 0, "sync.round or sync.epoch", _UNEVEN)
        self._hooks, self._is_closed = contextlib.ExitStack(), False
        self._install(model)
        _handles[model] = weakref.ref(self)

    def _install(self, model: torch.nn.Module) -> None:
        add_forward_hooks(model, self._before_forward, self._after_forward, self._hooks)
        if self._is_site:
            model.register_comm_hook(self._backward, _reduce)
        else:
            add_switches(model, self.no_sync)
            self._hooks.callback(lambda reference: (alive := reference()) and remove_switches(alive), self._model)

    def __call__(self, *_arguments: Any, **_keywords: Any) -> NoReturn:
        raise TypeError(_NEW_FORM)

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(f"no attribute {name!r}: {_NEW_FORM}")

    def register(self, *objects: Any) -> None:
        """Register optimisers, schedulers and loss scalers, so that a joining or restarted node receives their state.

        Call this before connecting, with the same order at all nodes. Tensors, numbers and strings are transferred,
        but functions and other objects are not.

        Raises:
            TypeError: an object lacks `state_dict` or `load_state_dict`.
        """
        for target in objects:
            if not hasattr(target, "state_dict") or not hasattr(target, "load_state_dict"):
                raise TypeError(f"argument of type {type(target).__name__}: expected state_dict and load_state_dict")
        self._state.registered.extend(objects)

    def _link(self) -> Exchange | Site:
        """Return the open link, first connecting and adopting the swarm's state if necessary."""

        def connect() -> Exchange:
            return Exchange(self._swarm, self._state, self._loop_end, **self._links)

        if self._is_closed:
            raise RunEnded("the node has left the swarm, or was closed")
        link = self._backward.link
        if link is None or not link.is_open:
            if (model := self._model()) is None:
                raise NotSupported(f"the model no longer exists. {_NEW_FORM}")
            check_no_outer_ddp(model)
            earlier = self._state.steps
            with torch.inference_mode(False):
                self._backward.link = Site(model, self._state, connect) if self._is_site else connect()
            self._settle()
            self._loop_end.note_start(earlier, self._state.steps)
        return self._backward.link

    def _settle(self) -> None:
        with self._backward.interruptible(), torch.inference_mode(False):
            self._backward.link.settle()

    def connect(self) -> None:
        """Connect now instead of at the first forward pass, and adopt the swarm's model. Does nothing if connected.

        Raises:
            Timeout: a node did not connect within connect-timeout. Without keys, mismatched settings also cause this.
            Refused: a node has different settings or a different model, or rejects this node's key.
            InvalidArgument, NotSupported: the settings are invalid.
            OSError: the endpoint is in use.
            RunEnded: this handle has left or was closed.
        """
        self._link()

    def _before_forward(self, model: torch.nn.Module, _inputs: Any) -> None:
        """Synchronise the state, which is safe here because the script has completed its optimiser step."""
        if not torch.is_grad_enabled():
            return
        self._backward.before_forward()
        self._check_parameters(model)
        if is_transformed():
            untransformed(self._synchronise)
        else:
            self._backward.install()
            self._synchronise()

    def _synchronise(self) -> None:
        self._link()
        self._settle()
        self._lone_steps.check()

    def _check_parameters(self, model: torch.nn.Module) -> None:
        """torch.func.functional_call substitutes tensors that are no parameters."""
        for name, parameter in model.named_parameters():
            if parameter.requires_grad and parameter not in self._trained:
                if parameter.numel() == 0 or not isinstance(parameter, torch.nn.Parameter):
                    continue
                raise NotSupported(
                    f"parameter {name} was frozen or absent when DataParallel was created, so its replicas would drift "
                    "apart: call leave(), and create a new DataParallel"
                )

    def _after_forward(self, _model: torch.nn.Module, _inputs: Any, outputs: Any) -> Any:
        return self._backward.tie(outputs, self.require_backward_grad_sync) if torch.is_grad_enabled() else None

    @property
    def require_backward_grad_sync(self) -> bool:
        """The attribute of the model with this name. While it is False, forward passes act as within `no_sync`."""
        return getattr(self._model(), "require_backward_grad_sync", True)

    @require_backward_grad_sync.setter
    def require_backward_grad_sync(self, averages: bool) -> None:
        self._model().require_backward_grad_sync = averages

    @contextlib.contextmanager
    def no_sync(self) -> Iterator[None]:
        """Accumulate the gradients of this block's forward passes locally. The next round averages their sum."""
        earlier, self.require_backward_grad_sync = self.require_backward_grad_sync, False
        try:
            yield
        finally:
            self.require_backward_grad_sync = earlier

    def join(self, loader: Iterable[T]) -> Iterator[T]:
        """Yield the batches of one epoch. A node with fewer batches repeats them until all nodes have finished.

        An epoch always ends with an averaged backward pass, so a few extra batches may follow to complete a gradient
        accumulation.

        Raises:
            InvalidArgument: the loader is empty or cannot be iterated again.
            NotSupported: the loop contains no backward pass.
        """
        backward = self._backward
        self._link()
        backward.is_finished = False
        try:
            while True:
                passes = backward.passes
                for batch, is_last in _marking_last(loader):
                    backward.is_finished, backward.all_finished = backward.is_finished or is_last, False
                    yield batch
                    if backward.all_finished:
                        self._state.epochs += 1
                        return
                if backward.passes == passes:
                    raise NotSupported("the loop over join has no backward pass: use the loader itself to evaluate")
        finally:
            backward.is_finished = True

    def _progress(self) -> State:
        self._loop_end.note_read()
        if self._backward.link is None and not self._is_closed:
            self._link()
        return self._state

    @property
    def round(self) -> int:
        """The number of backward passes that the swarm has averaged. The first use connects the node."""
        return self._progress().steps

    @property
    def epoch(self) -> int:
        """The number of loops over `join` that the swarm has completed. The first use connects the node."""
        return self._progress().epochs

    @property
    def report(self) -> Report | None:
        """A snapshot of traffic, timings and absent nodes. None before connecting, and in DDP processes other than
        0."""
        return self._backward.link and self._backward.link.report

    def mean(self, value: torch.Tensor | float) -> torch.Tensor:
        """Average a value over the nodes that call this between the same two backward passes, and wait for the
        result.

        A logged warning names any nodes that are excluded.

        Returns:
            A new float64 CPU tensor with the shape of `value`.

        Raises:
            InvalidArgument: the shapes differ between nodes, or the value exceeds 1 MiB.
            RunEnded: the node has left.
        """
        link = self._link()
        with self._backward.interruptible():
            return link.mean(torch.as_tensor(value, dtype=torch.float64, device="cpu").detach())

    def leave(self) -> None:
        """Leave the swarm for good after the last step, and remove the hooks.

        The nodes that leave after the same round end with identical weights. A warning names all other nodes.
        Raises NotSupported if the script has trained the model without any round.
        """
        try:
            if self._is_closed or (link := self._backward.link) is None:
                return
            self._backward.check_complete()
            self._lone_steps.check_at_end()
            if not link.is_open:
                logger.warning("this node leaves after an interrupted round, so its model may differ from the others")
                return
            with torch.inference_mode(False):
                link.leave()
        finally:
            self.close()

    def close(self) -> None:
        """Disconnect as after a failure, and remove the hooks. A new DataParallel of this rank rejoins the run."""
        self._is_closed = True
        self._hooks.close()
        self._backward.close()

    def state_dict(self) -> dict[str, int]:
        """Return `round` and `epoch`. They are equal at all nodes, so one checkpoint serves the whole swarm."""
        return {"round": self._state.steps, "epoch": self._state.epochs}

    def load_state_dict(self, state_dict: dict[str, int]) -> None:
        """Resume from a result of `state_dict`. Raises NotSupported if the node is already connected."""
        if self._backward.link is not None:
            raise NotSupported("the node is already connected: load checkpoints before the first forward pass")
        self._state.steps, self._state.epochs = state_dict["round"], state_dict["epoch"]
