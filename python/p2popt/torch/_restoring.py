"""Keeps the weights that a script has loaded after its last step, such as those of its best epoch."""

import contextlib
import math
from typing import Iterator

import torch

from ._vector import assign

_TENSORS, _ENTRIES = 3, 64  # in a sample


def _differ(sample: list[torch.Tensor], other: list[torch.Tensor]) -> bool:
    return any(not torch.allclose(a, b.to(a), rtol=0, atol=0, equal_nan=True) for a, b in zip(sample, other))


def _distance(sample: list[torch.Tensor], other: list[torch.Tensor]) -> float:
    return math.hypot(*(float(torch.dist(a.float(), b.to(a).float())) for a, b in zip(sample, other)))


class Edits:
    """Samples the weights around each step. The comparisons wait until the end, because they would stall a GPU."""

    def __init__(self, parameters: list[torch.Tensor]) -> None:
        self._parameters = sorted(parameters, key=torch.numel)[:_TENSORS]
        self._after: list[torch.Tensor] = []  # the last step
        self._gap = self._after, self._after  # both ends of the time between the last two steps

    def _sample(self) -> list[torch.Tensor]:
        return [parameter.data.flatten()[:_ENTRIES].clone() for parameter in self._parameters]

    def before_step(self) -> None:
        self._gap = self._after, self._sample()

    def after_step(self) -> None:
        self._after = self._sample()

    def has_restored(self) -> bool:
        """A script that also changed the weights before its last step is projecting them, as part of its training.
        A projection moves them no further than the step did, so a much longer move restores them all the same."""
        now = self._sample()
        usual = _distance(*self._gap) + _distance(self._gap[1], self._after)
        return _differ(self._after, now) and (not _differ(*self._gap) or _distance(self._after, now) > 2 * usual)


@contextlib.contextmanager
def preserved(tensors: list[torch.Tensor]) -> Iterator[None]:
    values = [tensor.data.cpu().clone() for tensor in tensors]
    try:
        yield
    finally:
        for tensor, value in zip(tensors, values):
            assign(tensor, value)
