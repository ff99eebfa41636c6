"""Runs the rounds of DataParallel at one node, by passing tensors to and from an Averager.

The library chooses the route, detects nodes with an outdated state, and selects the node that updates them.
"""

import contextlib
import functools
from typing import Any

import torch

from .._library import lib
from ..averager import Averager, StepResult
from ..errors import InvalidArgument, NotSupported, RunEnded
from ..node import Report
from ..swarm import Swarm, canonical_spec
from ._batch_norm import BatchNorms
from ._buffers import Buffers
from ._encoding import decode, encode
from ._loop_end import LoopEnd
from ._mistakes import OTHER_WEIGHTS, logger
from ._names import requiring
from ._state import State
from ._vector import checksum, real
from ._watch import Watch

_PARTIAL = "node %d: the mean after round %d excludes the nodes %s, which are absent or did not request it"


def check_swarm(swarm: Swarm) -> None:
    """Reject settings that require Optimizer instead of DataParallel."""
    chosen = swarm.with_defaults(method="sgd", topology="complete")
    if lib.p2p_swarm_tolerated(swarm.handle) > 0:
        setting, purpose = f"aggregator {swarm['aggregator']}", "to tolerate Byzantine nodes"
    elif float(swarm["round-duration"]) > 0:
        setting, purpose = f"round-duration {swarm['round-duration']} s", "for local steps"
    elif canonical_spec(chosen, "method") != "sgd":
        setting, purpose = f"method {swarm['method']}", "for other methods"
    elif canonical_spec(chosen, "topology") != "complete":
        setting, purpose = f"topology {swarm['topology']}", "for gossip"
    else:
        return
    raise NotSupported(
        f"{setting}: DataParallel takes the plain mean of all nodes in each step: use p2popt.torch.Optimizer {purpose}"
    )


def _notes(outcome: StepResult) -> dict[int, dict[str, Any]]:
    """A note is empty, or a dictionary."""
    return {rank: decode(note) for rank, note in sorted(outcome.notes.items()) if note}


def _parts(notes: dict[int, dict[str, Any]], subject: str) -> dict[int, Any]:
    """Return the item with this subject, for each node that has sent one."""
    return {rank: note[subject] for rank, note in notes.items() if subject in note}


class Exchange:
    """Connects a model to an Averager, whose layers are the averaged buffers followed by the trained parameters."""

    def __init__(self, swarm: Swarm, state: State, loop_end: LoopEnd, **links: float | str) -> None:
        self.is_open = True
        self.is_stopped = False  # the last round was the request of a node to stop, and had no result
        self._state, self._rank, self._nodes = state, swarm.rank, len(swarm)
        self._parameters = list(state.trained.values())
        self._buffers, self._watch = Buffers(state), Watch(state, self._rank)
        self._norms = BatchNorms(state.module_with_buffers(), self._rank)
        self._checksum = 0  # of the gradients of this round, if the watch is due
        self._starts = True
        self._loop_end = loop_end
        for name, parameter in state.trained.items():
            if parameter.layout != torch.strided:
                raise InvalidArgument(f"parameter {name} has layout {parameter.layout}: expected a dense tensor")
        exact = {f"buffer {index}": shape for index, shape in self._buffers.averaged.items()}
        layers = {**exact, **{name: real(parameter).shape for name, parameter in state.trained.items()}}
        self._first = len(exact)  # layer of the first parameter
        is_double = any(real(parameter).dtype == torch.float64 for parameter in self._parameters)
        self._dtype, dtype = (torch.float64, "float64") if is_double else (torch.float32, "float32")
        digest = state.digest() + state.frozen_digest()
        swarm = requiring(swarm, [*state.names.values(), *state.buffer_names])
        self._averager = Averager(swarm, layers, dtype, exact=exact, steps=state.steps, digest=digest, **links)

    # ---- the state

    def _give(self, frozen_digests: list[bytes]) -> bytes:
        """Serialise the state, including the frozen parameters only if a receiver's differ."""
        return self._state.dump(with_frozen=set(map(bytes, frozen_digests)) != {self._state.frozen_digest()})

    def _take(self, data: memoryview) -> None:
        steps = self._state.steps
        self._state.load(data)
        if self._starts and steps == self._state.steps:
            logger.warning(OTHER_WEIGHTS, self._rank, "the swarm")
        self._watch.restart(self._state.steps)
        self._buffers.remember()
        self._norms.restart()

    def settle(self) -> bool:
        """Wait until all nodes have the same state. Return True if this node has taken that of another one."""
        taken = self._averager.sync(self._give, self._take, self._state.frozen_digest)
        self._starts = False
        return taken

    # ---- a round

    def _is_direct(self, tensor: torch.Tensor) -> bool:
        """Return whether the averager can use the tensor's own memory."""
        return tensor.is_cpu and tensor.dtype is self._dtype and tensor.is_contiguous()

    def _put(self, layer: int, tensor: torch.Tensor) -> torch.Tensor:
        values = real(tensor.to_dense() if tensor.is_sparse else tensor)
        if not self._is_direct(values):
            values = values.to("cpu", self._dtype).contiguous()
        self._averager.put(layer, values.numpy())
        return values

    def _get(self, layer: int, tensor: torch.Tensor) -> bool:
        target = real(tensor)
        is_direct = self._is_direct(target)
        values = target if is_direct else torch.empty(target.shape, dtype=self._dtype, device="cpu")
        if (is_used := self._averager.get(layer, values.numpy())) and not is_direct:
            target.copy_(values)
        return is_used

    def put(self, index: int, gradient: torch.Tensor) -> None:
        """Send the final gradient of a parameter."""
        values = self._put(self._first + index, gradient)
        if self._watch.is_due():
            self._checksum += checksum(values)

    def get(self, index: int, gradient: torch.Tensor) -> bool:
        """After `step`, write the mean gradient of a parameter. Return False if no node has sent one."""
        return self._get(self._first + index, gradient)

    def step(self, is_finished: bool) -> StepResult | None:
        """Wait for the mean. There is none if this node has an old state, or if another node stops the training."""
        self._norms.before_mean()
        changes, values = self._buffers.news()
        for layer, index in enumerate(self._buffers.averaged):
            if index in changes:
                self._put(layer, changes[index])
        note: dict[str, Any] = {"buffers": values} if values else {}
        if self._watch.is_due():
            note["watch"] = self._watch.note(self._checksum)
            self._checksum = 0
        outcome = self._averager.step(encode(note) if note else b"", flag=is_finished)
        if outcome is None:
            return None
        notes = _notes(outcome)
        self.is_stopped = bool(_parts(notes, "stop"))
        if self.is_stopped:
            self._buffers.merge({}, [], 1)
            return None
        self._state.steps += 1
        self._loop_end.note_round(self._state.steps, len(outcome.notes) == 1 < self._nodes)
        self._buffers.merge(self._mean_changes(), _parts(notes, "buffers").values(), len(outcome.notes))
        self._norms.after_mean()
        if "watch" in note and self._watch.needs_repair(_parts(notes, "watch")):
            self._averager.invalidate_state()
        return outcome

    def _mean_changes(self) -> dict[int, torch.Tensor]:
        empty = functools.partial(torch.empty, dtype=self._dtype, device="cpu")
        changes = {index: empty(shape) for index, shape in self._buffers.averaged.items()}
        return {index: change for layer, (index, change) in enumerate(changes.items()) if self._get(layer, change)}

    def finish(self, is_finished: bool) -> bool:
        """Do the round, and write the means to the gradients. Return True if all nodes have finished their epoch."""
        outcome = self.step(is_finished)
        if outcome is None:
            return False
        for index, parameter in enumerate(self._parameters):
            own = parameter.grad
            mean = torch.empty_like(parameter.data) if own is None or own.is_sparse else own
            if not self.get(index, mean) or mean is own:
                continue
            if own is not None:
                parameter.grad = mean.to_sparse(own.sparse_dim())
            else:
                parameter.grad = mean.to_sparse(1) if parameter in self._state.sparse else mean
        return outcome.all_flags

    # ---- between two rounds

    def gather(self, subject: str, value: Any) -> dict[int, Any]:
        """Return the values of the nodes that ask for this subject between the same two rounds."""
        subject += f" {self._state.steps}"  # A node with an old state takes part too.
        return _parts(_notes(self._averager.gather(encode({subject: value}))), subject)

    def gather_for_mean(self, subject: str, value: Any) -> list[Any]:
        values = self.gather(subject, value)
        if missing := [str(rank) for rank in range(self._nodes) if rank not in values]:
            logger.warning(_PARTIAL, self._rank, self._state.steps, ", ".join(missing))
        return list(values.values())

    def mean(self, value: torch.Tensor) -> torch.Tensor:
        values = self.gather_for_mean("mean", value)
        if len(shapes := {tuple(other.shape) for other in values}) > 1:
            raise InvalidArgument(f"the values of mean have the shapes {sorted(shapes)}: expected one at all nodes")
        return sum(values) / len(values)

    def stop(self) -> None:
        """End the training at all nodes. A node that has begun another step gets no mean in it."""
        with contextlib.suppress(RunEnded):
            while not self.is_stopped:
                self.settle()
                self.is_stopped = self._averager.step(encode({"stop": True})) is not None

    def leave(self) -> bool:
        """Return True if this node has taken the state of another one."""
        taken = False
        with contextlib.suppress(RunEnded):
            taken = self.settle()
            if self._watch.ends_differently(self.gather("end", self._watch.last_note())):
                self._averager.invalidate_state()
        return self._averager.leave(self._give, self._take, self._state.frozen_digest) or taken

    def close(self) -> None:
        if self.is_open:
            self.is_open, self._report = False, self._averager.report
            self._averager.close()

    @property
    def report(self) -> Report:
        return self._averager.report if self.is_open else self._report
