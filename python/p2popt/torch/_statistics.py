"""Averages the buffers that the forward pass changes, after each round of an Optimizer.

Vectors, such as the statistics of batch normalisation, are always averaged. A matrix is usually a large constant, such
as a mask, so it is only watched. If one changes at any node, as a codebook does, or if a buffer gets another shape, as
in quantisation-aware training, the nodes agree to average it from then on. Nothing is compressed, because an error
could make a variance negative.
"""

from typing import Any

import numpy as np
import torch

from ..errors import NotSupported, Timeout
from ..node import Node
from ._batch_norm import BatchNorms
from ._buffers import KEEP_LOCAL, UNEQUAL_SHAPES, is_continuous, is_placeholder
from ._names import plain
from ._vector import real

_AXES_MAX = 16  # of a buffer whose shape the nodes agree on
_WATCH_PERIOD = 32  # most rounds between two means that only ask for changes; a power of 2
_ROBUST = "buffer {} changes, but a Byzantine-robust swarm averages only vectors of a fixed size: " + KEEP_LOCAL


def _is_statistic(buffer: torch.Tensor) -> bool:
    return buffer.is_floating_point() and sum(n > 1 for n in buffer.shape) <= 1 and bool(buffer.isfinite().all())


def _mean_or_zeros(node: Node, values: np.ndarray) -> np.ndarray:
    """If a robust swarm has too few nodes for a mean, nobody's contribution counts, and the next round tries again."""
    try:
        return node.mean(values, quiet=True)
    except Timeout:
        return np.zeros_like(values)


def _weighted_mean(node: Node, values: np.ndarray, contributes: bool, flag: bool = False) -> tuple[bool, bool]:
    """Average in place. Return whether all values have a mean, and whether any node has set the flag.

    Each message carries its own weight, because a node can fail between two messages.
    """
    has_mean, is_flagged = True, False
    for piece in np.split(values, range(Node.MEAN_MAX - 2, values.size, Node.MEAN_MAX - 2)):
        valid = contributes and bool(np.isfinite(piece).all())
        mean = _mean_or_zeros(node, np.append(piece if valid else np.zeros_like(piece), [valid, flag]))
        if mean[-2] > 0:
            piece[:] = mean[:-2] / mean[-2]
        has_mean, is_flagged = has_mean and mean[-2] > 0, is_flagged or mean[-1] > 0
    return has_mean, is_flagged


def _flat(tensor: torch.Tensor) -> torch.Tensor:
    return real(tensor).reshape(-1).cpu().to(torch.float64, copy=True)


class Statistics:
    """The shared buffers of a model. Call `start` once the model has the constants of the swarm."""

    def __init__(self, model: torch.nn.Module, names: list[str], rank: int, is_robust: bool) -> None:
        self._norms, self._is_robust = BatchNorms(model if names else None, rank), is_robust
        self.common: dict[str, torch.Tensor] = {}  # the result of the last mean, which is equal at all nodes
        self.agreed: dict[str, list[int]] = {}  # the shapes of the buffers that have changed unexpectedly
        paths = {plain(name): name.rpartition(".") for name in names}
        self._places = {name: (model.get_submodule(path), last) for name, (path, _, last) in paths.items()}
        self._shapes = {name: self._buffer(name).shape for name in self._places}
        self._averaged = {name for name in self._places if _is_statistic(self._buffer(name))}
        self._tables = [
            name for name, shape in self._shapes.items() if name not in self._averaged and shape.numel() > 1
        ]
        self._watched: dict[str, torch.Tensor] = {}  # copies of the other floating-point buffers

    def _buffer(self, name: str) -> torch.Tensor:
        """A module may replace its buffer, so the tensor is looked up each time."""
        return getattr(*self._places[name])

    def constants(self) -> list[torch.Tensor]:
        """Return the buffers that a joining node copies, because they are neither averaged nor counters."""
        return [self._buffer(name) for name in self._tables if name not in self.agreed]

    def follow(self, agreed: dict[str, list[int]]) -> None:
        """Take a decision of the swarm."""
        for name, shape in agreed.items():
            buffer = self._buffer(name)
            self.agreed[name], self._shapes[name] = shape, torch.Size(shape)
            if buffer.shape != self._shapes[name]:
                buffer.data = buffer.new_zeros(shape)
            if is_continuous(buffer):
                self._averaged.add(name)
                self._watched.pop(name, None)

    def start(self) -> None:
        others = {name: self._buffer(name).data for name in self._places if name not in self._averaged}
        self._watched = {name: buffer.clone() for name, buffer in others.items() if is_continuous(buffer)}

    def _has_changed(self, name: str) -> bool:
        buffer = self._buffer(name)
        is_same = buffer.shape == self._shapes[name] and (
            name not in self._watched or torch.equal(buffer, self._watched[name].to(buffer))
        )
        return not is_same and bool(buffer.isfinite().all())

    def average(self, node: Node, contributes: bool = True) -> bool:
        """Return True if `agreed` has changed."""
        period = min(_WATCH_PERIOD, 1 << max(node.round.bit_length() - 1, 0))
        if not self._averaged and (not self._watched or node.round == 0 or node.round % period):
            return False
        changed = [name for name in self._places if self._has_changed(name)]
        if self._is_robust and changed:
            raise NotSupported(_ROBUST.format(changed[0]))
        if self._is_robust and not self._averaged:
            return False
        self._norms.before_mean()
        has_news = self._mean(node, contributes, bool(changed)) and not self._is_robust
        if has_news:
            self._agree(node, changed)
            self._mean(node, contributes, False)
        self._norms.after_mean()
        return has_news

    def _mean(self, node: Node, contributes: bool, flag: bool) -> bool:
        """Return whether any node has set the flag. A node with another shape than the agreed one adds nothing."""
        own = {name: self._buffer(name).data for name in self._places if name in self._averaged}
        fitting = {
            name: t if t.shape == self._shapes[name] else t.new_zeros(self._shapes[name]) for name, t in own.items()
        }
        pieces = [_flat(tensor) for tensor in fitting.values()]
        values = torch.cat([torch.empty(0, dtype=torch.float64, device="cpu"), *pieces])
        fits = all(fitting[name] is tensor for name, tensor in own.items())
        has_mean, is_flagged = _weighted_mean(node, values.numpy(), contributes and fits, flag)
        if has_mean or fits:
            means = values.split([len(piece) for piece in pieces]) if pieces else ()
            self.common = {name: mean.view(real(fitting[name]).shape) for name, mean in zip(own, means)}
            self.write(self.common)
        return is_flagged

    def _agree(self, node: Node, changed: list[str]) -> None:
        """Each buffer has a row in a mean: 1 if it has changed at this node, the number of its axes, and its shape."""
        votes = np.zeros((len(self._places), 2 + _AXES_MAX))
        for row, name in zip(votes, self._places):
            if name in changed:
                shape = self._buffer(name).shape
                row[: 2 + len(shape)] = 1, len(shape), *shape
        for name, own, (share, *sums) in zip(self._places, votes, _mean_or_zeros(node, votes)):
            if share == 0:
                continue
            mean = np.divide(sums, share)
            if not np.allclose(mean, own[1:] if own[0] else mean.round(), rtol=0, atol=1e-3):
                raise NotSupported(UNEQUAL_SHAPES.format(name))
            axes, *sizes = (int(value) for value in mean.round())
            is_resized, is_partial = tuple(sizes[:axes]) != self._shapes[name], share < 1 - 1e-9
            if is_resized and is_partial and not is_placeholder(self._shapes[name]):
                raise NotSupported(UNEQUAL_SHAPES.format(name))
            lacks_values = is_partial and (is_resized or not self._watched[name].isfinite().all())
            self.follow({name: sizes[:axes]})
            if lacks_values:
                self._fill(node, name, bool(own[0]))

    def _fill(self, node: Node, name: str, has_values: bool) -> None:
        """Give a buffer its first values at the nodes that have not used it yet."""
        buffer = real(self._buffer(name))
        values = _flat(buffer)
        _weighted_mean(node, values.numpy(), has_values)
        buffer.copy_((values if buffer.is_floating_point() else values.round()).view(buffer.shape))

    def snapshot(self) -> dict[str, torch.Tensor]:
        """Return `common`, together with the buffers that it may include later."""
        return {name: real(buffer) for name, buffer in self._watched.items()} | self.common

    def write(self, values: dict[str, torch.Tensor]) -> None:
        """Give the model the values of `common` or of a snapshot."""
        for name in values.keys() & self._averaged:
            if (buffer := real(self._buffer(name))).shape == values[name].shape:
                buffer.copy_(values[name])

    def state(self) -> dict[str, Any]:
        return {"norms": self._norms.state(), "common": self.common}

    def load(self, state: dict[str, Any]) -> None:
        self._norms.load(state["norms"])
        common = state["common"]
        if isinstance(common, torch.Tensor):  # release 0.11.0 saved one vector
            shapes = {name: shape for name, shape in self._shapes.items() if name in self._averaged}
            pieces = common.split([shape.numel() for shape in shapes.values()])
            common = {name: piece.view(shape) for (name, shape), piece in zip(shapes.items(), pieces)}
        self.common = common or {}
