"""Means of gradients, for a program that keeps its model and its optimiser to itself; see p2popt-averager(7)."""

import dataclasses
import hashlib
import logging
import math
import os
import weakref
from typing import Any, Callable, Collection, Mapping, Sequence

import numpy as np
from numpy.typing import ArrayLike, DTypeLike

from . import _units
from ._library import ffi, lib, sized, type_of, vector
from .errors import InvalidArgument, RunEnded, check
from .node import Report, call_node, disconnect_node, node_config, report_of
from .swarm import Swarm

Give = Callable[[list[bytes]], Any]
Take = Callable[[memoryview], None]
Note = bytes | Callable[[], bytes]

_SLICE = 0.1  # seconds of one wait, after which Python handles signals
_APART = "node %d: the nodes %s were absent at the end or are still running, so their models may differ from this one"
_logger = logging.getLogger("p2popt")


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The nodes that have taken part in a step or in a gathering."""

    notes: dict[int, bytes]  #: of these nodes by rank, with the own one
    missing: tuple[int, ...]  #: ranks of all other nodes, also of those that have left
    all_flags: bool  #: each of these nodes has set `flag` in this step


def _destroy(handle: Any, process: int, *borrowed: Any) -> None:
    """A forked child has the averager but not its threads. After `leave`, the node has ended already."""
    if os.getpid() == process and handle[0]:
        node = lib.p2p_averager_node(handle[0])
        lib.p2p_node_leave(node, lib.P2P_LEAVE_TO_REJOIN)
        disconnect_node(node, lambda _status, _borrowed=borrowed: lib.p2p_averager_destroy(handle))


class Averager:
    """A node that averages the gradients of a program. Its traffic does not grow with the swarm.

        with Averager(swarm, {"x": x.shape}, x.dtype) as averager:
            while averager.steps < 100:
                averager.settle(give, take)
                averager.put(0, gradient(x))
                if averager.step() and averager.get(0, mean):
                    x -= 0.1 * mean
            averager.leave(give, take)

    One thread at a time may use it. After an exception such as KeyboardInterrupt, repeat the call, or close it.

    Args:
        swarm: the description, with the rank or the key of this node. The keys `compressor` and `layer` apply.
        layers: name and shape of each layer, in the order of the model.
        dtype: float32 or float64.
        exact: names of the layers that are sent without compression.
        steps, digest: the steps that the state of the program includes, and a hash of this state. Nodes with equal
            pairs send no state at their start.
        latency, bandwidth: of the links, as for `simulate`. Short gradients then take one hop instead of two.

    Raises:
        InvalidArgument, NotSupported: the settings are invalid, or have no use for an averager.
        OSError: the endpoint is in use.
    """

    def __init__(
        self,
        swarm: Swarm,
        layers: Mapping[str, Sequence[int]],
        dtype: DTypeLike = np.float32,
        *,
        exact: Collection[str] = (),
        steps: int = 0,
        digest: bytes = b"",
        latency: float | str = 0,
        bandwidth: float | str = 0,
    ) -> None:
        if unknown := [name for name in exact if name not in layers]:
            raise InvalidArgument(f"exact has {unknown[0]!r}: expected names of layers")
        names = {name: ffi.new("char[]", name.encode()) for name in layers}
        table = ffi.new("p2p_averager_layer[]", [(names[n], math.prod(layers[n]), n in exact) for n in layers])
        config = sized("p2p_averager_config", layers=table, layer_count=len(table), type=type_of(dtype), steps=steps)
        config.digest = int.from_bytes(hashlib.sha256(digest).digest()[:8], "little")
        config.latency = _units.parse(_units.TIME, "latency", latency)
        config.bandwidth = _units.parse(_units.RATE, "bandwidth", bandwidth)
        self.swarm, self._rank = swarm, swarm.rank
        self._task, self._event = lib.P2P_TASK_SETTLE, ffi.new("p2p_averager_event *")
        self._given: Any = None  # the library borrows it
        self._has_computed = self._has_taken = False
        self._handle = ffi.new("p2p_averager **")
        self._close = weakref.finalize(self, _destroy, self._handle, os.getpid(), swarm)
        with node_config(swarm) as node:
            config.node, config.simulator = node, swarm.host.admit(self, self._rank)
            check(lib.p2p_averager_new(self._handle, config))
        swarm.set_user(self, True)

    @property
    def _averager(self) -> Any:
        if not self._handle[0]:
            raise RunEnded("the averager is closed")
        return self._handle[0]

    # ---- tasks

    def _begin(self, task: int, note: Note) -> None:
        """An interrupted task continues."""
        if not (lib.p2p_averager_look(self._averager).is_busy and task == self._task):
            data = note() if callable(note) else note
            check(lib.p2p_averager_begin(self._averager, task, ffi.from_buffer(data), len(data)))
            self._task, self._event[0], self._has_taken = task, lib.P2P_AVERAGER_DONE, False

    def _wait(self) -> int:
        while True:
            status = call_node(lib.p2p_averager_wait, self._averager, _SLICE, self._event)
            if status != lib.P2P_ETIMEDOUT or not lib.p2p_averager_look(self._averager).is_busy:
                check(status)
                return self._event[0]
            self.swarm.host.wait()

    def _check_running(self) -> None:
        if self._event[0] == lib.P2P_AVERAGER_ENDED:
            raise RunEnded(f"the run ended after round {self.steps}")

    def _notes(self) -> dict[int, bytes]:
        length, notes = ffi.new("size_t *"), {}
        for rank in range(len(self.swarm)):
            if note := lib.p2p_averager_note(self._averager, rank, length):
                notes[rank] = ffi.buffer(note, length[0])[:]
        return notes

    def _outcome(self, all_flags: bool = False) -> Outcome:
        notes = self._notes()
        return Outcome(notes, tuple(rank for rank in range(len(self.swarm)) if rank not in notes), all_flags)

    def _hand_over(self, give: Give, take: Take) -> None:
        """The event stays until its function has returned, so a repeated call does not skip it."""
        while True:
            if self._event[0] == lib.P2P_AVERAGER_GIVE:
                self._given = ffi.from_buffer(give(list(self._notes().values())))
                check(lib.p2p_averager_give(self._averager, self._given, len(self._given)))
            elif self._event[0] == lib.P2P_AVERAGER_TAKE:
                length = ffi.new("size_t *")
                state = lib.p2p_averager_state(self._averager, length)
                take(memoryview(ffi.buffer(state, length[0])))
                self._has_taken = True
            self._event[0] = lib.P2P_AVERAGER_DONE
            self._wait()
            self._given = None
            if not lib.p2p_averager_look(self._averager).is_busy:
                return

    def settle(self, give: Give, take: Take, note: Note = b"") -> bool:
        """Give all nodes the state of the leader. Call it before each gradient. It sends nothing if the states are equal.

        Args:
            give: is called at the leader with the notes of the receivers. It returns the state as a buffer.
            take: is called at these nodes. Its argument is valid only during the call.
            note: bytes, or a function that returns them. It is called only if the nodes must compare their states.

        Returns:
            True if this node has taken a state.

        Raises:
            Refused: another node has other settings, or the others have left before this node got their state.
            Timeout: a node did not connect, or all other nodes have failed.
        """
        progress = lib.p2p_averager_look(self._averager)
        self._begin(lib.P2P_TASK_SETTLE, b"" if progress.is_settled else note)
        self._hand_over(give, take)
        self._check_running()
        return self._has_taken

    def _compute(self) -> None:
        if not self._has_computed:
            self._has_computed = True
            self.swarm.host.compute()

    def put(self, index: int, gradient: np.ndarray) -> None:
        """Compress the final gradient of a layer, which is a contiguous array. The last layers may leave at once."""
        self._compute()
        check(call_node(lib.p2p_averager_put, self._averager, index, vector(gradient)))

    def step(self, note: bytes = b"", *, flag: bool = False) -> Outcome | None:
        """Wait for the mean of the gradients. A layer without `put` counts as zeros. Each node gets the note.

        Returns:
            None if this node has an old state. There is no mean then, and the next `settle` replaces the state.

        Raises:
            RunEnded: the swarm was stopped, or has done the steps of its key `rounds`. Others: as `settle`.
        """
        self._compute()
        self._begin(lib.P2P_TASK_LAST_STEP if flag else lib.P2P_TASK_STEP, note)
        event, self._has_computed = self._wait(), False
        self._check_running()
        if event == lib.P2P_AVERAGER_OUTDATED:
            return None
        return self._outcome(bool(lib.p2p_averager_look(self._averager).is_last))

    def get(self, index: int, out: np.ndarray) -> bool:
        """After `step`, write the mean of a layer. It is NaN if the layer was not finite at some node.

        Returns:
            False if no node has put the layer. `out` is then unchanged.
        """
        is_used = ffi.new("int *")
        check(call_node(lib.p2p_averager_get, self._averager, index, vector(out, True), is_used))
        return bool(is_used[0])

    def gather(self, note: bytes) -> Outcome:
        """Exchange notes of at most 1 MiB with the nodes that do so now, also with outdated ones. Errors: as `step`."""
        self._begin(lib.P2P_TASK_GATHER, note)
        self._wait()
        self._check_running()
        return self._outcome()

    def mean(self, values: ArrayLike) -> tuple[np.ndarray, tuple[int, ...]]:
        """Return the mean of a short array over the nodes with equal `steps`, and the other ranks. Errors: as `step`."""
        own = np.asarray(values, np.float64)
        notes = self.gather(np.append(self.steps, own).tobytes()).notes
        rows = {rank: row[1:] for rank, note in notes.items() if (row := np.frombuffer(note))[0] == self.steps}
        if len(sizes := {len(row) for row in rows.values()}) > 1:
            raise InvalidArgument(f"the values of mean have the sizes {sorted(sizes)}: expected one at all nodes")
        missing = tuple(rank for rank in range(len(self.swarm)) if rank not in rows)
        return np.mean(list(rows.values()), 0).reshape(own.shape), missing

    def renounce(self) -> None:
        """Declare that the state of this node is wrong. The next `settle` takes the state of another node."""
        lib.p2p_averager_renounce(self._averager)

    def leave(self, give: Give, take: Take, note: Note = b"") -> bool:
        """As `settle`, and then leave the run for good. A warning names the nodes that do not leave with this state."""
        self._begin(lib.P2P_TASK_LEAVE, note)
        self._hand_over(give, take)
        if missing := self._outcome().missing:
            _logger.warning(_APART, self._rank, ", ".join(map(str, missing)))
        self.swarm.set_user(self, False)
        disconnect_node(lib.p2p_averager_node(self._averager), check)
        return self._has_taken

    # ---- the node

    @property
    def steps(self) -> int:
        """The number of steps that the state includes."""
        return lib.p2p_averager_look(self._averager).steps

    @property
    def hops(self) -> int:
        """1: each node sends its gradient to all others. 2: each node averages a slice."""
        return lib.p2p_averager_look(self._averager).hops

    @property
    def report(self) -> Report:
        """Traffic, times and absent nodes. Its `round` counts the steps."""
        return dataclasses.replace(
            report_of(lib.p2p_averager_node(self._averager), len(self.swarm)), round=self.steps
        )

    def close(self) -> None:
        """Free the node. Without `leave`, the next averager of this rank rejoins the run."""
        self.swarm.set_user(self, False)
        self._close()

    def __enter__(self) -> "Averager":
        return self

    def __exit__(self, *_exception: Any) -> None:
        self.close()
