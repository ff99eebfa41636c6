"""Sends the updates of the last layers while backward() computes the first ones.

When the gradients of a bucket are final, a copy of the optimizer predicts its new values in place, and the node sends
them. The old values then return, and the real step follows as usual. The first prediction is only a rehearsal. If the
program changes the gradients or a prediction is wrong, the overlap ends. The next round then sends the error of the
prediction.

A program may clip or discard only its rare large gradients. These therefore wait for the real step.

With most methods, the node still has the sent values after the step. The predictions then need no memory of their own.
"""

import collections
import contextlib
import copy
import functools
import hashlib
import logging
import math
import mmap
import threading
from typing import Any, Iterator, Sequence

import torch

from ..errors import Diverged
from ..node import Node
from ._vector import Layer, bytes_of

_logger = logging.getLogger("p2popt")
_PATIENCE = 16  # steps with fewer backward passes than expected, after which the smaller number counts


def make_buckets(layers: Sequence[Layer], size: int) -> list[range]:
    """Group the layers by `size` bytes, from the last one. Layer 0 is in no bucket, because backward() ends there."""
    buckets, end, filled = [], len(layers), 0
    for first in range(len(layers) - 1, 0, -1):
        filled += layers[first].piece.numel() * layers[first].piece.element_size()
        if filled >= size:
            buckets.append(range(first, end))
            end, filled = first, 0
    return buckets


class _Scratch:
    """Memory for short-lived copies. New tensors would fragment the heap by about half of the model."""

    def __init__(self) -> None:
        self._memory, self._used = torch.empty(0, dtype=torch.uint8, device="cpu"), 0

    @contextlib.contextmanager
    def scope(self) -> Iterator[None]:
        """The copies that are made in this block live until its end."""
        used = self._used
        try:
            yield
        finally:
            self._used = used

    @contextlib.contextmanager
    def restoring(self, tensors: list[torch.Tensor]) -> Iterator[None]:
        """The tensors get their present values again at the end of this block."""
        with self.scope():
            copies = list(map(self.copy, tensors))
            try:
                yield
            finally:
                for tensor, values in zip(tensors, copies):
                    tensor.copy_(values)

    def copy(self, value: Any) -> Any:
        if not isinstance(value, torch.Tensor):
            return copy.deepcopy(value)
        plain = type(value) is torch.Tensor and value.device.type == "cpu" and value.layout == torch.strided
        if not plain or not value.is_contiguous():
            return value.detach().clone()
        begin, size = self._used, value.numel() * value.element_size()
        self._used += size + -size % 64
        if self._used > len(self._memory):
            self._memory = torch.frombuffer(mmap.mmap(-1, 2 * self._used, mmap.MAP_PRIVATE), dtype=torch.uint8)
        return self._memory[begin : begin + size].view(value.dtype).view(value.shape).copy_(value.detach())


def _keeps_gradients(optimizer: torch.optim.Optimizer) -> bool:
    """The optimizers of torch change no gradient, except in the implementations for many tensors at once."""
    if not type(optimizer).__module__.startswith("torch.optim"):
        return False
    return not any(group.get("foreach") or group.get("fused") for group in optimizer.param_groups)


def _predict(optimizer: torch.optim.Optimizer, parameters: list[torch.Tensor], scratch: _Scratch) -> None:
    """Do a step on the memory of the parameters. It changes neither their versions nor the optimizer."""
    twins = {parameter: parameter.data for parameter in parameters}
    shadow = object.__new__(type(optimizer))
    vars(shadow).update(defaults=optimizer.defaults, state=collections.defaultdict(dict), param_groups=[])
    vars(shadow).update(_optimizer_step_pre_hooks={}, _optimizer_step_post_hooks={})
    keeps_gradients, step = _keeps_gradients(optimizer), type(optimizer).step
    with scratch.scope():
        for group in optimizer.param_groups:
            if members := [twins[p] for p in group["params"] if p in twins]:
                options = {key: scratch.copy(group[key]) for key in group.keys() - {"params", "param_names"}}
                shadow.param_groups.append({**options, "params": members})
        for parameter, twin in twins.items():
            twin.grad = parameter.grad if keeps_gradients and twin.is_cpu else scratch.copy(parameter.grad)
            shadow.state[twin] = {key: scratch.copy(v) for key, v in optimizer.state.get(parameter, {}).items()}
        (step.__wrapped__ if getattr(step, "hooked", False) else step)(shadow)  # without the hooks of the program
    for parameter, twin in twins.items():
        if twin.data_ptr() != parameter.data_ptr():  # the optimizer has replaced the memory
            parameter.data.copy_(twin)


def _digest(tensor: torch.Tensor) -> bytes:
    return hashlib.sha256(bytes_of(tensor).data).digest()


def _version(parameter: torch.Tensor) -> int | None:
    return None if parameter.grad is None else parameter.grad._version


class _Peak:
    """The largest recent norm of the gradients of a bucket. It doubles at most, and falls by a tenth at most."""

    def __init__(self) -> None:
        self._value = 0.0

    def admits(self, parameters: list[torch.Tensor]) -> bool:
        gradients = (
            p.grad.coalesce().values() if p.grad.is_sparse else p.grad for p in parameters if p.grad is not None
        )
        norm, limit = math.hypot(*map(torch.linalg.vector_norm, gradients)), 2 * self._value
        if math.isfinite(norm):
            self._value = max(min(norm, limit), 0.9 * self._value) or norm
        return norm <= limit


class Overlap:
    def __init__(self, optimizer: torch.optim.Optimizer, node: Node, layers: Sequence[Layer], buckets: list[range]):
        self.armed = False  # the next step ends a round
        self._optimizer, self._node, self._layers, self._buckets = optimizer, node, layers, buckets
        self._counts: collections.Counter[int] = collections.Counter()  # gradients of each bucket in this step
        self._expected: collections.Counter[int] = collections.Counter()  # their maximum in earlier steps
        self._shortfalls = 0  # consecutive steps with fewer gradients
        self._peaks = [_Peak() for _ in buckets]
        self._lock = threading.Lock()  # autograd has a thread for each device
        self._versions: dict[int, int | None] = {}  # of the gradient of each layer that is predicted in this step
        self._digests: dict[int, bytes] = {}  # of the predictions of the rehearsal
        self._copies: dict[int, torch.Tensor] = {}  # of the sent layers
        self._scratch = _Scratch()
        self._sends = False
        self._hooks: list[tuple[Any, Any]] = []
        for number, bucket in enumerate(buckets):
            for index in bucket:
                self._watch(layers[index].parameter, number)

    def _watch(self, parameter: Any, number: int) -> None:
        """The accumulator runs once in a backward pass, also for a shared parameter. It needs a reference."""
        if parameter.requires_grad:
            with torch.enable_grad():
                accumulator = parameter.expand_as(parameter).grad_fn.next_functions[0][0]
            self._hooks.append((accumulator, accumulator.register_hook(functools.partial(self._count, number))))

    def _count(self, number: int, *_gradients: Any) -> None:
        with self._lock:
            if self.armed and self._buckets:
                self._counts[number] += 1
                if self._counts[number] == self._expected[number]:
                    self._finish(self._buckets[number], self._peaks[number])

    def _finish(self, bucket: range, peak: _Peak) -> None:
        parameters = [self._layers[index].parameter for index in bucket]
        if not peak.admits(parameters) and self._sends:
            return
        with self._scratch.restoring([parameter.data for parameter in parameters]):
            try:
                _predict(self._optimizer, parameters, self._scratch)
            except Exception as error:
                return self._give_up(f"the optimizer cannot update single layers ({error!r})")
            for index, parameter in zip(bucket, parameters):
                if not self._sends:
                    self._digests[index] = _digest(parameter)
                if not self._sends or self._send(index):
                    self._versions[index] = _version(parameter)

    def _send(self, index: int) -> bool:
        layer = self._layers[index]
        separate = layer.parameter.data_ptr() != layer.address
        with self._scratch.restoring([layer.piece] if separate else []):
            if separate:
                layer.store(layer.parameter.data)
            try:
                self._node.layer(index)
            except Diverged:
                return False
            self._remember(index)
        return True

    def _remember(self, index: int) -> None:
        if index in self._copies:
            self._copies[index].copy_(self._layers[index].piece)
        else:
            self._copies[index] = self._layers[index].piece.clone()

    def _errors(self) -> Iterator[tuple[torch.Tensor, torch.Tensor]]:
        for index in self._versions:
            layer = self._layers[index]
            sent = self._copies[index]
            if not torch.equal(layer.piece, sent.view_as(layer.piece)):
                yield layer.parameter, (layer.piece - sent.view_as(layer.piece)).to(layer.parameter.device)

    def _give_up(self, reason: str) -> None:
        _logger.log(logging.WARNING if self._sends else logging.INFO, "no overlap with backward(): %s", reason)
        self._buckets = []

    def before_step(self) -> None:
        if any(version != _version(self._layers[index].parameter) for index, version in self._versions.items()):
            self._give_up("the gradients change afterwards, as with clipping or loss scaling")

    def settle(self) -> list[tuple[torch.Tensor, torch.Tensor]]:
        """End a round. x has the new values. Return each parameter that was sent with a wrong value, and its error."""
        errors = list(self._errors()) if self._sends else []
        if self._buckets and (
            errors or any(_digest(self._layers[i].parameter) != d for i, d in self._digests.items())
        ):
            self._give_up("the step differs from its prediction")
        self.armed = False
        self._sends |= bool(self._versions)
        self._shortfalls = 0 if self._counts >= self._expected else self._shortfalls + 1
        if self._shortfalls >= _PATIENCE:
            self._expected.clear()
        self._expected |= self._counts
        self._counts.clear()
        self._versions.clear()
        self._digests.clear()
        if not self._buckets:
            self.close()
        return errors

    def close(self) -> None:
        self._copies.clear()
        self._scratch = _Scratch()
        while self._hooks:
            self._hooks.pop()[1].remove()
