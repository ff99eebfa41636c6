"""The exchange of the buffers that the forward pass has changed, such as the statistics of batch normalisation."""

from typing import Callable, Iterable

import torch


def _has_mean(buffer: torch.Tensor) -> bool:
    """Return whether the buffer can be averaged: it is floating-point, or a single integer counter."""
    return buffer.is_floating_point() or (buffer.numel() == 1 and buffer.dtype in (torch.int32, torch.int64))


class Buffers:
    """The nodes average the changes of real numbers and counters. Other buffers take the value of the lowest rank."""

    def __init__(self, lookup: Callable[[], list[torch.Tensor]]) -> None:
        self._lookup = lookup
        self.remember()
        self.averaged = {i: b.shape for i, b in enumerate(self._common) if _has_mean(b) and b.numel() > 0}

    def remember(self) -> None:
        """Record the current values as those that all nodes share."""
        self._common = [buffer.clone() for buffer in self._lookup()]

    def _pairs(self) -> dict[int, tuple[torch.Tensor, torch.Tensor]]:
        """Return the local and the common value of each buffer. A buffer whose shape has changed stays local."""
        return {i: pair for i, pair in enumerate(zip(self._lookup(), self._common)) if pair[0].shape == pair[1].shape}

    def news(self) -> tuple[dict[int, torch.Tensor], dict[int, torch.Tensor]]:
        """Return the changes to average and the values to copy, skipping unchanged and non-finite buffers."""
        changes, values = {}, {}
        for index, (buffer, common) in self._pairs().items():
            if torch.equal(buffer, common) or not buffer.isfinite().all():
                continue
            if index in self.averaged and common.isfinite().all():
                changes[index] = buffer.double() - common.double()
            else:
                values[index] = buffer
        return changes, values

    def merge(self, changes: dict[int, torch.Tensor], values: Iterable[dict[int, torch.Tensor]]) -> None:
        """Take the mean changes, and the values of each node in the order of rank."""
        for index, change in changes.items():
            common = self._common[index]
            total = common.double() + change.to(common.device)
            common.copy_(total if common.is_floating_point() else total.round())
        for of_node in reversed(list(values)):
            for index, value in of_node.items():
                self._common[index].copy_(value)
        for buffer, common in self._pairs().values():
            if not torch.equal(buffer, common):
                buffer.copy_(common)
