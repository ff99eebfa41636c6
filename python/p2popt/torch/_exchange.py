"""The rounds of DataParallel at one node.

The node averages the gradients, and the script has the model. Each node attaches a note to its vector, with a digest
of all gradients that it has applied. The digests differ at the start with different weights, after a failure within a
round, and if a node returns. The nodes then do idle rounds before their next step, until all have the state of the
leader. This also repairs a failure during a repair.
"""

import dataclasses
import functools
import hashlib
import itertools
import math
from typing import Any, Iterator

import numpy as np
import torch

from .._library import lib
from ..compressor import Compressor
from ..errors import NotSupported, RunEnded, check
from ..node import Node, Report
from ..swarm import Swarm, canonical_spec
from ._buffers import Buffers
from ._handover import Handover
from ._mistakes import OTHER_FILE, OTHER_WEIGHTS, logger
from ._note import Note, leader_of
from ._references import References
from ._replica import ENDLESS, adapt
from ._state import State
from ._vector import Vector, real
from ._watch import Watch

# Adam amplifies small entries, such as those of rare words. With one norm for a whole tensor, they would be lost.
_COMPRESSOR = "qinf:bits=3,round=near,bucket=512"
_BUCKET = "256kB"
_FOREIGN = OTHER_FILE + ": the compression errors of all nodes are lost. Save one file at each node to keep them"
_ALONE = "node %d finds no node that has the state of the swarm, and keeps its own"


@functools.cache
def _register_method() -> None:
    check(lib.p2p_method_register(lib.p2p_average_method()))


def describe(swarm: Swarm) -> Swarm:
    """Return the description of the node. The defaults of the library are for gossip, so they do not apply."""
    if lib.p2p_swarm_tolerated(swarm.handle) > 0:
        raise NotSupported(f"aggregator {swarm['aggregator']}: DataParallel trusts all nodes: use Optimizer")
    chosen = swarm.with_defaults(method="sgd", topology="complete")
    if float(swarm["every"]) > 0:
        raise NotSupported(f"every {swarm['every']} s: DataParallel has no local steps: use p2popt.torch.Optimizer")
    for key, allowed in ("method", "sgd"), ("topology", "complete"):
        if canonical_spec(chosen, key) != allowed:
            raise NotSupported(
                f"{key} {swarm[key]}: DataParallel averages the gradients of all nodes: leave out this key, "
                "or use p2popt.torch.Optimizer for local steps and gossip"
            )
    if not swarm["layer"]:
        swarm = swarm.with_defaults(part=_BUCKET)
    _register_method()
    return swarm.with_defaults(compressor=_COMPRESSOR).replace(rank=swarm.rank, method="average", topology="complete")


def _is_biased(swarm: Swarm) -> bool:
    specs = [swarm["compressor"], *(entry.partition("=")[2] for entry in swarm["layer"].split(";") if entry)]
    compressors = [Compressor(spec, 4096, nodes=len(swarm)) for spec in specs]
    return any(not lib.p2p_compressor_constants_of(c.handle).traits & lib.P2P_UNBIASED for c in compressors)


def _hash(*values: Any) -> bytes:
    return hashlib.sha256(repr(values).encode()).digest()[:8]


class Exchange:
    """The constructor waits for the swarm. `saved` is a result of `dump`, or empty."""

    def __init__(self, swarm: Swarm, state: State, saved: dict[str, Any]) -> None:
        self.result = Vector(state.trained)  # the mean gradient, after `finish`
        self.steps: int = saved.get("steps", 0)
        self.agreed = False  # all nodes have the same state
        self._state, self._rank, self._g = state, swarm.rank, Vector(state.trained)
        self._references = References(state.trained) if _is_biased(swarm) else None
        self._members = saved.get("members", [])  # of the references
        self._resume(saved)
        self._buffers, self._watch = Buffers(state.buffers, self.result.x.nbytes), Watch(state, self._rank)
        self._history = _hash(state.digest(), state.frozen_digest(), self.steps)
        self._since, self._norm, self._starts = 0, 0.0, True
        self._notes: dict[int, Note] = {}  # of the last round
        swarm = adapt(swarm, self.result)
        self._limit = int(swarm["rounds"])  # of the steps, because idle rounds do not count
        self.node = Node(swarm.replace(rounds=ENDLESS), self.result.x, self._g.x, layers=self.result.shapes)
        try:
            self.node.next()
        except BaseException:
            self.node.close()
            raise
        self._joins = self.node.round > 0

    def _resume(self, saved: dict[str, Any]) -> None:
        if saved.get("rank", self._rank) != self._rank:
            logger.warning(_FOREIGN, self._rank, saved["rank"])
        elif self._references and saved.get("references"):
            self._references.load(saved["references"])

    def dump(self) -> dict[str, Any]:
        references = self._references.dump() if self._references else None
        return {"rank": self._rank, "steps": self.steps, "members": self._members, "references": references}

    def _note(self, contributes: bool, **values: bytes) -> Note:
        age = self._references.age if self._references else 0
        return Note(self._history, self.steps, self._since, age, self._norm, contributes, self._joins, **values)

    def _round(self, note: Note, payloads: dict[int, bytes]) -> None:
        """Report the remaining layers, and get the notes of all nodes that take part."""
        round, ranks, packed = self.node.round, range(len(self.node.swarm)), note.pack()
        for rank in ranks:
            if rank != self._rank:
                own = dataclasses.replace(note, payload=payloads[rank]).pack() if rank in payloads else packed
                self.node.attach(rank, own)
        self._norm = 0.0
        if not self.node.next() and self.node.round == round:
            self._check_running()
        received = {rank: self.node.attachment(rank, round) for rank in ranks}
        self._notes = {
            r: Note.unpack(data) if data else note for r, data in received.items() if data or r == self._rank
        }
        self.agreed = len({(note.history, note.contributes) for note in self._notes.values()}) == 1

    def _check_running(self) -> None:
        if self.node.end or self.steps >= self._limit:
            raise RunEnded(f"the run has ended after round {self.steps}: {self.node.end or 'rounds'}")

    def _keep_references(self) -> bool:
        """All nodes reset their references, unless they belong to the same rounds of the same nodes."""
        members, self._members = self._members, list(self._notes)
        valid = self.agreed and members == self._members and len({note.age for note in self._notes.values()}) == 1
        if self._references and not valid:
            self._references.reset()
        return valid

    # ---- idle rounds

    def settle(self) -> bool:
        """Wait until all nodes have the same state. Return True if this node has taken that of another one."""
        if self.agreed or self.node.end:
            return False
        handover, taken = Handover(self._state, self.result.x.nbytes), False
        self._notes = {}
        while not self.agreed and not self.node.end:
            self._g.whole.zero_()
            self._round(self._note(False, used=handover.frozen), handover.serve(self._takers()))
            self._keep_references()
            leader = leader_of(self._notes)
            if self._notes[leader].history == self._history:
                if self._joins and self._notes[leader].joins:
                    logger.warning(_ALONE, self._rank)
                self._joins = False
            elif data := handover.receive(self._notes[leader]):
                self._take_state(leader, data)
                handover, taken = Handover(self._state, self.result.x.nbytes), True
        self._buffers.remember()
        self._starts = False
        return taken

    def _takers(self) -> dict[int, Note]:
        if not self._notes or leader_of(self._notes) != self._rank:
            return {}
        return {r: note for r, note in self._notes.items() if note.history != self._history and not note.contributes}

    def _take_state(self, leader: int, data: bytearray) -> None:
        if self._starts and not self._joins:
            logger.warning(OTHER_WEIGHTS, self._rank, f"node {leader}")
        else:
            logger.info("node %d takes the state of node %d", self._rank, leader)
        self._state.load(data)
        self._watch.restart()
        self._history, self.steps = self._notes[leader].history, self._notes[leader].steps
        self._since, self._joins = self.steps, False

    # ---- rounds with gradients

    def take(self, index: int, gradient: torch.Tensor | None) -> None:
        """Send the final gradient of a parameter. None stands for zeros. Layer 0 waits for the note."""
        self._check_running()
        piece = self._g.pieces[index]
        if gradient is None:
            values = piece.zero_()
        else:
            values = real(gradient.to_dense() if gradient.is_sparse else gradient).cpu()
        piece.copy_(self._references.shift(index, values) if self._references else values)
        self._norm += float(torch.dot(piece.view(-1), piece.view(-1)))
        if not math.isfinite(self._norm):
            piece.zero_()
        if index > 0:
            self.node.layer(index)

    def finish(self, used: np.ndarray) -> np.ndarray:
        """Wait for the mean, after `take` of each parameter. Return which parameters any node has used."""
        sample = self._watch.sample(self.steps)
        self._round(
            self._note(True, used=np.packbits(used).tobytes(), sample=sample, payload=self._buffers.pack()), {}
        )
        notes = {rank: note for rank, note in self._notes.items() if note.contributes}
        used = np.any([np.unpackbits(np.frombuffer(n.used, np.uint8), count=len(used)) for n in notes.values()], 0)
        norms = [note.norm for note in notes.values()]
        checksum = int(self.result.x.view(np.uint32).sum(dtype=np.uint32))
        self._history = _hash(self._history, checksum, list(self._notes), list(notes))
        self._complete(used, norms)
        self._buffers.merge(note.payload for note in notes.values())
        self.steps += 1
        if used.any():  # A frozen critic has the equal gradients of its last round.
            self._watch.compare_norms(norms)
        if self.agreed and self._watch.needs_repair(notes):
            self._history = _hash(self._history, self._rank)
        return used

    def mean(self, values: np.ndarray) -> np.ndarray:
        return self.node.mean(values)

    @property
    def report(self) -> Report:
        return self.node.report

    def leave(self) -> None:
        self.node.disconnect()

    def _complete(self, used: np.ndarray, norms: list[float]) -> None:
        mean, finite = self.result.whole, all(map(math.isfinite, norms))
        if not finite:
            mean.fill_(math.nan)
        if len(norms) < len(self._notes):
            mean.mul_(len(self._notes) / len(norms))
        if self._references:
            self._references.complete(mean)
        if self._keep_references() and self._references and finite:
            self._references.update(mean, self._g.whole, self._ranges(used), max(norms))

    def _ranges(self, used: np.ndarray) -> Iterator[slice]:
        """Return the entries of consecutive parameters that are used."""
        begin = 0
        for is_used, group in itertools.groupby(zip(used.tolist(), self.result.pieces), lambda pair: pair[0]):
            end = begin + sum(piece.numel() for _, piece in group)
            if is_used:
                yield slice(begin, end)
            begin = end
