"""The exchange of the buffers that the forward pass has changed, such as the statistics of batch normalisation."""

from typing import Any, Collection

import torch

from .._library import lib
from ..errors import NotSupported
from ._mistakes import is_instance
from ._state import State
from ._vector import assign

KEEP_LOCAL = "register it with persistent=False, or set buffers='local'"
UNEQUAL_SHAPES = "buffer {} has got different shapes at the nodes, so it has no mean: " + KEEP_LOCAL
_TOO_LARGE = (
    "buffer {} changes, but resized, infinite and integer buffers can share only 1 MiB a round: " + KEEP_LOCAL
)


def is_continuous(buffer: torch.Tensor) -> bool:
    return buffer.is_floating_point() or buffer.is_complex()


def is_placeholder(shape: torch.Size) -> bool:
    """Return whether a buffer may be waiting for its first use. A module could rely on the size of a larger one."""
    return shape.numel() <= 1


def _has_layer(module: Any, buffer: torch.Tensor) -> bool:
    """Return whether the buffer is floating-point or a single integer counter, and is expected to keep its shape.

    Quantisers resize theirs in the first forward pass, so a node that returns would have other layers than the swarm.
    """
    has_mean = buffer.is_floating_point() or (buffer.numel() == 1 and buffer.dtype in (torch.int32, torch.int64))
    quantises = any(
        is_instance(module, "torch.ao.quantization", name) for name in ("FakeQuantizeBase", "ObserverBase")
    )
    return has_mean and buffer.numel() > 0 and not quantises


class Buffers:
    """The nodes average floating-point buffers and counters. Other buffers take the value of the lowest rank.

    The changes of the usual buffers are layers of the averager. All others send their values in the notes of a round.
    """

    def __init__(self, state: State) -> None:
        self._state = state
        self.remember()
        owners = (module for module, _ in state.places)
        self.averaged = {i: b.shape for i, (m, b) in enumerate(zip(owners, self._common)) if _has_layer(m, b)}

    def remember(self) -> None:
        """Record the current values as those that all nodes share."""
        self._common = [buffer.data.clone() for buffer in self._state.buffers()]

    def news(self) -> tuple[dict[int, torch.Tensor], dict[int, torch.Tensor]]:
        """Return the changes for the layers and the values for the note, skipping unchanged and non-finite buffers."""
        changes, values = {}, {}
        for index, (buffer, common) in enumerate(zip(self._state.buffers(), self._common)):
            if torch.equal(buffer, common) or not buffer.isfinite().all():
                continue
            if buffer.shape == common.shape == self.averaged.get(index) and common.isfinite().all():
                changes[index] = buffer.data.double() - common.double()
            else:
                values[index] = buffer
        sizes = {index: value.numel() * value.element_size() for index, value in values.items()}
        if sum(sizes.values()) > lib.P2P_NOTE_MAX:
            raise NotSupported(_TOO_LARGE.format(self._state.buffer_names[max(sizes, key=sizes.get)]))
        return changes, values

    def _combine(self, index: int, values: list[torch.Tensor], nodes: int) -> torch.Tensor:
        """A node that has sent nothing counts with the common value, unless that is a placeholder."""
        common = self._common[index]
        shapes = {value.shape for value in values}
        if len(shapes | {common.shape} if len(values) < nodes and not is_placeholder(common.shape) else shapes) > 1:
            raise NotSupported(UNEQUAL_SHAPES.format(self._state.buffer_names[index]))
        if not is_continuous(common):
            return values[0]
        if common.shape == values[0].shape and common.isfinite().all():
            values = values + [common.cpu()] * (nodes - len(values))
        return torch.stack(values).to(torch.promote_types(common.dtype, torch.float64)).mean(0)

    def merge(self, changes: dict[int, torch.Tensor], notes: Collection[dict[int, torch.Tensor]], nodes: int) -> None:
        """Take the mean changes, and the values from the notes, which are in the order of rank."""
        for index, change in changes.items():
            common = self._common[index]
            total = common.double() + change.to(common.device)
            common.copy_(total if common.is_floating_point() else total.round())
        for index in sorted({index for note in notes for index in note}):
            assign(self._common[index], self._combine(index, [note[index] for note in notes if index in note], nodes))
        for buffer, common in zip(self._state.buffers(), self._common):
            if not torch.equal(buffer, common):
                assign(buffer, common)
