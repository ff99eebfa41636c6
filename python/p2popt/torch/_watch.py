"""Compares the notes of the nodes and samples of the weights, to find mistakes of the script."""

import math

import torch

from ..errors import Refused
from ._encoding import tensor_of
from ._mistakes import SAME_BATCHES, logger
from ._note import Note, leader_of
from ._state import State
from ._vector import bytes_of

_EVERY = 16  # steps between two samples
_DRIFT = 0.1  # largest distance between two replicas, over the distance that they have moved
_LONE = (
    "the weights change although the nodes average no gradients, so the replicas drift apart: "
    "call backward(), outside no_sync. The results of torch.autograd.grad are not averaged"
)


class LoneSteps:
    """Finds a script that changes the weights within a long series of forward passes without a round."""

    def __init__(self, state: State) -> None:
        self._state, self._round, self._passes = state, 0, 0

    def check(self, round: int) -> None:
        self._passes, self._round = self._passes + 1 if round == self._round else 1, round
        if self._passes == _EVERY:
            self._sample = self._state.sample()
        if self._passes == 2 * _EVERY and (self._sample - self._state.sample()).norm() > 0:
            logger.warning(_LONE)


class Watch:
    def __init__(self, state: State, rank: int) -> None:
        self._state, self._rank, self._has_warned = state, rank, False
        self._epsilon = max(torch.finfo(parameter.dtype).eps for parameter in state.trained.values())
        self.restart()

    def restart(self) -> None:
        self._origin = self._state.sample()

    def compare_norms(self, norms: list[float]) -> None:
        if (
            len(norms) > 1
            and 0 < min(norms) == max(norms)
            and all(map(math.isfinite, norms))
            and not self._has_warned
        ):
            self._has_warned = True
            logger.warning(SAME_BATCHES, self._rank)

    def sample(self, steps: int) -> bytes:
        return bytes_of(self._state.sample()).tobytes() if steps % _EVERY == 2 else b""

    def needs_repair(self, notes: dict[int, Note]) -> bool:
        """Processors round differently, so the weights need not be equal to those of the leader, but close."""
        leader, note = leader_of(notes), notes[self._rank]
        if not note.sample:
            return False
        own, other = (tensor_of(n.sample, torch.float64, self._origin.shape) for n in (note, notes[leader]))
        if not (own - other).norm() > _DRIFT * (other - self._origin).norm() + 4 * self._epsilon * other.norm():
            return False
        drift = f"the weights of node {self._rank} have drifted from those of node {leader}"
        if note.since == 0:
            raise Refused(f"{drift}: all nodes need the same optimizers, options, clipping and steps")
        logger.warning("%s, so it takes them again: give all optimizers and schedulers to model.register", drift)
        return True
