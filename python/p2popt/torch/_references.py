"""The correction of a biased compressor C. Node i has a reference h_i and a compression error e_i.

    u_i = g_i - h_i + e_i,  q_i = C(u_i),  result = h + mean q_i
    h_i <- h_i + a q_i,  h <- h + a mean q_i,  e_i <- (1 - a) (u_i - q_i)

With different data, most of a gradient is specific to its node, and cancels in the mean. The reference takes this part
out of the messages, as in DIANA (arXiv:1901.09269). The error decays, because Adam slows down if old errors arrive in
bursts. h is the mean of the h_i only while the same nodes take part, and all of them update or reset together.
"""

import math
from typing import Any, Iterable, Mapping

import torch

from ._vector import Vector

_MEMORY = 16  # rounds, 1 / a
_OUTLIER = 100  # growth of a squared norm within one round


class References:
    def __init__(self, parameters: Mapping[str, torch.Tensor]) -> None:
        self._input = Vector(parameters)  # u_i
        self._shift = Vector(parameters)  # e_i - h_i
        self._own, self._common = torch.zeros_like(self._shift.whole), torch.zeros_like(self._shift.whole)
        self.age = 0  # updates since the last reset
        self._norm = math.inf

    def reset(self) -> None:
        if self.age > 0:
            for vector in self._shift.whole, self._own, self._common:
                vector.zero_()
        self.age, self._norm = 0, math.inf

    def shift(self, index: int, gradient: torch.Tensor) -> torch.Tensor:
        """Return u_i of one parameter."""
        return torch.add(gradient, self._shift.pieces[index], out=self._input.pieces[index])

    def complete(self, mean: torch.Tensor) -> None:
        """Turn the mean of the messages into the result."""
        mean.add_(self._common)

    def update(self, result: torch.Tensor, sent: torch.Tensor, ranges: Iterable[slice], norm: float) -> None:
        """norm is the largest squared norm of the u_i. An outlier changes nothing, because the script may clip it."""
        earlier, self._norm = self._norm, norm
        if norm > _OUTLIER * earlier:
            return
        self.age += 1
        keep = 1 - 1 / _MEMORY
        for at in ranges:
            own, common = self._own[at], self._common[at]
            own.add_(sent[at], alpha=1 / _MEMORY)
            common.lerp_(result[at], 1 / _MEMORY)
            if self.age % _MEMORY == 0:  # Rounding errors would otherwise accumulate between h and the h_i.
                own.mul_(keep)
                common.mul_(keep)
            torch.sub(self._input.whole[at].sub_(sent[at]).mul_(keep), own, out=self._shift.whole[at])

    def dump(self) -> list[Any]:
        return [self.age, self._norm, self._shift.whole, self._own, self._common]

    def load(self, state: list[Any]) -> None:
        """The state of a model with other trained parameters is ignored."""
        if state[2].shape == self._own.shape:
            self.age, self._norm, *values = state
            for vector, value in zip([self._shift.whole, self._own, self._common], values):
                vector.copy_(value)
