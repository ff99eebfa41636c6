"""Keeps the weights that a script has loaded after its last step, such as those of its best epoch."""

import contextlib
from typing import Iterator

import torch

from ._vector import assign

_TENSORS, _ENTRIES = 3, 64  # in a sample


def _differ(sample: list[torch.Tensor], other: list[torch.Tensor]) -> bool:
    return any(not torch.allclose(a, b.to(a), rtol=0, atol=0, equal_nan=True) for a, b in zip(sample, other))


class Edits:
    """Samples the weights around each step. The comparisons wait until the end, because they would stall a GPU."""

    def __init__(self, parameters: list[torch.Tensor]) -> None:
        self._parameters = sorted(parameters, key=torch.numel)[:_TENSORS]
        self._after: list[torch.Tensor] = []  # the last step
        self._gap = self._after, self._after  # both ends of the time between the last two steps
        self._writes_after, self._writes_in_gap = 0, 0

    def _writes(self) -> int:
        """Torch counts the operations in place, such as those of load_state_dict, except those through `.data`."""
        return sum(parameter._version for parameter in self._parameters)

    def _sample(self) -> list[torch.Tensor]:
        return [parameter.data.flatten()[:_ENTRIES].clone() for parameter in self._parameters]

    def before_step(self) -> None:
        self._gap = self._after, self._sample()
        self._writes_in_gap = self._writes() - self._writes_after

    def after_step(self) -> None:
        self._after, self._writes_after = self._sample(), self._writes()

    def has_restored(self) -> bool:
        """A script that also changed the weights before its last step is projecting them, as part of its training.
        It has restored them only if it has written to them more often than it did then."""
        has_extra_write = self._writes() - self._writes_after > self._writes_in_gap
        return _differ(self._after, self._sample()) and (has_extra_write or not _differ(*self._gap))


@contextlib.contextmanager
def preserved(tensors: list[torch.Tensor]) -> Iterator[None]:
    values = [tensor.data.cpu().clone() for tensor in tensors]
    try:
        yield
    finally:
        for tensor, value in zip(tensors, values):
            assign(tensor, value)
