"""Detects mistakes in a training script by comparing samples of the nodes' weights."""

import collections
from typing import Any, Hashable

import torch

from ..errors import NotSupported, Refused
from ._mistakes import SAME_BATCHES, logger
from ._state import State

_EVERY = 16  # steps between two samples
_DRIFT = 0.1  # largest distance between two replicas, over the distance that they have moved
_LONE = (
    "the weights change although the nodes average no gradients, so the replicas drift apart: "
    "call backward(), outside no_sync. The results of torch.autograd.grad are not averaged"
)


class LoneSteps:
    """Finds a script that changes the weights within a series of forward passes without a round."""

    def __init__(self, state: State) -> None:
        self._state, self._steps, self._passes = state, 0, 0
        self._sample: torch.Tensor | None = None  # from this series
        self._is_first = True  # there has been no round since the first forward pass

    def _compare(self) -> None:
        if self._sample is not None and (self._sample - self._state.sample()).norm() > 0:
            raise NotSupported(_LONE)

    def check(self) -> None:
        if self._state.steps != self._steps:
            self._is_first = self._is_first and self._passes == 0
            self._steps, self._passes, self._sample = self._state.steps, 0, None
        self._passes += 1
        if self._passes % _EVERY == 0:
            self._compare()
        if self._passes == (1 if self._is_first else _EVERY):
            self._sample = self._state.sample()

    def check_at_end(self) -> None:
        """After a round, a script may change the weights, for example to restore the best ones."""
        if self._is_first and self._state.steps == self._steps:
            self._compare()


def _reference_of(notes: dict[int, list[Any]], weights: dict[int, Hashable]) -> int:
    """Return a node of the largest group with equal weights.

    A node that has returned may lack the state of its optimizer, so it loses a tie. Then the lowest rank wins.
    """
    sizes = collections.Counter(weights.values())
    return min(notes, key=lambda rank: (-sizes[weights[rank]], notes[rank][0], rank))


class Watch:
    """Detects drift between replicas. Each note starts with the step at which its node last adopted another's
    state."""

    def __init__(self, state: State, rank: int) -> None:
        self._state, self._rank, self._has_warned = state, rank, False
        types = {torch.float32, *(parameter.dtype for parameter in state.trained.values())}
        self._epsilon = max(torch.finfo(dtype).eps for dtype in types)
        self.restart(0)

    def restart(self, since: int) -> None:
        self._since, self._origin = since, self._state.sample()

    def is_due(self) -> bool:
        return self._state.steps % _EVERY == 2

    def note(self, checksum: int) -> list[Any]:
        """`checksum` is that of the gradient of this node."""
        return [self._since, checksum, self._state.sample()]

    def _compare_gradients(self, checksums: list[int]) -> None:
        if len(checksums) > 1 and len(set(checksums)) == 1 and checksums[0] > 0 and not self._has_warned:
            self._has_warned = True
            logger.warning(SAME_BATCHES, self._rank)

    def needs_repair(self, notes: dict[int, list[Any]]) -> bool:
        """Return whether this node has drifted from the reference node, allowing for differences in rounding."""
        self._compare_gradients([checksum for _, checksum, _ in notes.values()])
        reference = _reference_of(notes, {rank: note[2].numpy().tobytes() for rank, note in notes.items()})
        own, other = notes[self._rank][2], notes[reference][2]
        if not (own - other).norm() > _DRIFT * (other - self._origin).norm() + 4 * self._epsilon * other.norm():
            return False
        drift = f"the weights of node {self._rank} have drifted from those of node {reference}"
        if self._since == 0 and notes[reference][0] == 0:
            raise Refused(f"{drift}: all nodes need the same optimizers, options, clipping and steps")
        logger.warning("%s, so it copies them again: give all optimizers and schedulers to register", drift)
        return True

    def last_note(self) -> list[Any]:
        return [self._since, self._state.digest().hex()]

    def ends_differently(self, notes: dict[int, list[Any]]) -> bool:
        reference = _reference_of(notes, {rank: note[1] for rank, note in notes.items()})
        if notes[reference][1] == notes[self._rank][1]:
            return False
        logger.warning(
            "node %d ended with a different model from node %d and adopts that node's model", self._rank, reference
        )
        return True
