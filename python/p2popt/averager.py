"""Fault-tolerant gradient averaging for applications with their own model and optimiser; see p2popt-averager(7)."""

import dataclasses
import hashlib
import logging
import math
import os
import weakref
from typing import Any, Callable, Collection

import numpy as np
from numpy.typing import ArrayLike, DTypeLike

from . import _units
from ._arguments import Layers, check_arguments, shapes_of
from ._library import ffi, lib, sized, type_of, vector
from .errors import InvalidArgument, RunEnded, check
from .node import Report, call_node, disconnect_node, node_config, report_of
from .swarm import Swarm

Give = Callable[[list[bytes]], Any]
Take = Callable[[memoryview], None]
Note = bytes | Callable[[], bytes]

_SLICE = 0.1  # longest blocking call in seconds, so that Python can handle signals
_APART = "node %d: the nodes %s were absent at the end or are still running, so their models may differ from this one"
_logger = logging.getLogger("p2popt")


@dataclasses.dataclass(frozen=True)
class StepResult:
    """Describes which nodes took part in `Averager.step` or `Averager.gather`."""

    notes: dict[int, bytes]  #: the note of each participant by rank, including this node
    missing: tuple[int, ...]  #: ranks of all other nodes, including those that have left
    all_flags: bool  #: whether every participant set `flag` in this step


def _destroy(handle: Any, process: int, *borrowed: Any) -> None:
    """Disconnect and free the averager, except in a forked child, which does not inherit its threads."""
    if os.getpid() == process and handle[0]:
        node = lib.p2p_averager_node(handle[0])
        lib.p2p_node_leave(node, lib.P2P_LEAVE_TO_REJOIN)
        disconnect_node(node, lambda _status, _borrowed=borrowed: lib.p2p_averager_destroy(handle))


class Averager:
    """A node that averages your application's gradients, with traffic per node that does not grow with the swarm.

        with Averager(swarm, {"x": x.shape}, x.dtype) as averager:
            while averager.steps < 100:
                averager.sync(give, take)
                averager.put(0, gradient(x))
                if averager.step() and averager.get(0, mean):
                    x -= 0.1 * mean
            averager.leave(give, take)

    The application owns its *state*, such as the model and the optimiser, and `sync` copies it to nodes that are
    behind. Only one thread may use an averager at a time. After an exception such as KeyboardInterrupt, either repeat
    the interrupted call or close the averager.

    Args:
        swarm: the configuration, with this node's rank or key. Its settings `compressor` and `layer-compressors` apply.
        layers: name and shape of each layer, in model order. `put` and `get` take an index into this order.
        dtype: type of the gradients, float32 or float64.
        exact: names of the layers to send uncompressed.
        steps, digest: the number of steps already applied to the state, and a hash of that state. Nodes that agree on
            both transfer no state at start-up.
        latency, bandwidth: link properties in seconds and bytes per second, or strings as for `simulate`. They let
            the nodes send small gradients in one hop instead of two.

    Raises:
        InvalidArgument, NotSupported: a setting is invalid or does not apply to an averager.
        OSError: the endpoint is in use.
    """

    def __init__(
        self,
        swarm: Swarm,
        layers: Layers,
        dtype: DTypeLike = np.float32,
        *,
        exact: Collection[str] = (),
        steps: int = 0,
        digest: bytes = b"",
        latency: float | str = 0,
        bandwidth: float | str = 0,
    ) -> None:
        check_arguments(Averager.__init__, locals())
        if unknown := [name for name in exact if name not in layers]:
            raise InvalidArgument(f"exact has {unknown[0]!r}: expected names of layers")
        layers = shapes_of(layers)
        names = {name: ffi.new("char[]", name.encode()) for name in layers}
        table = ffi.new("p2p_averager_layer[]", [(names[n], math.prod(layers[n]), n in exact) for n in layers])
        config = sized("p2p_averager_config", layers=table, layer_count=len(table), type=type_of(dtype), steps=steps)
        config.digest = int.from_bytes(hashlib.sha256(digest).digest()[:8], "little")
        config.latency = _units.parse(_units.TIME, "latency", latency)
        config.bandwidth = _units.parse(_units.RATE, "bandwidth", bandwidth)
        self.swarm, self._rank = swarm, swarm.rank
        self._task, self._event = lib.P2P_TASK_SYNC, ffi.new("p2p_averager_event *")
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
        """Start a task, unless the same task was interrupted and is still in progress."""
        if not (lib.p2p_averager_get_progress(self._averager).is_busy and task == self._task):
            data = note() if callable(note) else note
            check(lib.p2p_averager_begin(self._averager, task, ffi.from_buffer(data), len(data)))
            self._task, self._event[0], self._has_taken = task, lib.P2P_AVERAGER_DONE, False

    def _wait(self) -> int:
        while True:
            status = call_node(lib.p2p_averager_wait, self._averager, _SLICE, self._event)
            if status != lib.P2P_EAGAIN:
                check(status)
                return self._event[0]
            self.swarm.host.wait()

    def _check_running(self) -> None:
        if self._event[0] == lib.P2P_AVERAGER_ENDED:
            raise RunEnded(f"the run ended after round {self.steps}")

    def _notes(self) -> dict[int, bytes]:
        length, notes = ffi.new("size_t *"), {}
        for rank in range(len(self.swarm)):
            if note := lib.p2p_averager_metadata(self._averager, rank, length):
                notes[rank] = ffi.buffer(note, length[0])[:]
        return notes

    def _outcome(self, all_flags: bool = False) -> StepResult:
        notes = self._notes()
        return StepResult(notes, tuple(rank for rank in range(len(self.swarm)) if rank not in notes), all_flags)

    def _hand_over(self, give: Give, take: Take) -> None:
        """Serve the state transfers of a task. An event stays pending until its callback returns, so that a call that
        is repeated after an exception does not skip it."""
        while True:
            if self._event[0] == lib.P2P_AVERAGER_GIVE:
                self._given = ffi.from_buffer(give(list(self._notes().values())))
                check(lib.p2p_averager_set_state(self._averager, self._given, len(self._given)))
            elif self._event[0] == lib.P2P_AVERAGER_TAKE:
                length = ffi.new("size_t *")
                state = lib.p2p_averager_get_state(self._averager, length)
                take(memoryview(ffi.buffer(state, length[0])))
                self._has_taken = True
            self._event[0] = lib.P2P_AVERAGER_DONE
            self._wait()
            self._given = None
            if not lib.p2p_averager_get_progress(self._averager).is_busy:
                return

    def sync(self, give: Give, take: Take, note: Note = b"") -> bool:
        """Bring all nodes to the state of the leader, an up-to-date node that the library chooses.

        Call this before computing each gradient. Nothing is sent if the states already agree.

        Args:
            give: called on the leader with the list of the receivers' notes. It returns the serialised state as a
                buffer, which is borrowed until `sync` returns.
            take: called on each receiver with that state, as a memoryview that is valid only during the call.
            note: bytes for the leader, or a function that returns them and is called only if the nodes have to
                compare their states.

        Returns:
            True if this node's state was replaced.

        Raises:
            Refused: another node has different settings, or the others left before this node received their state.
            Timeout: a node did not connect, or all other nodes have failed.
            RunEnded: the run has ended, or the averager is closed.
        """
        progress = lib.p2p_averager_get_progress(self._averager)
        self._begin(lib.P2P_TASK_SYNC, b"" if progress.is_settled else note)
        self._hand_over(give, take)
        self._check_running()
        return self._has_taken

    def _compute(self) -> None:
        if not self._has_computed:
            self._has_computed = True
            self.swarm.host.compute()

    def put(self, index: int, gradient: np.ndarray) -> None:
        """Compress the final gradient of layer `index`, a C-contiguous array of the layer's size and the given dtype.

        Transmission of the last layers may begin at once, so that it overlaps with backpropagation.
        """
        self._compute()
        check(call_node(lib.p2p_averager_put, self._averager, index, vector(gradient)))

    def step(self, note: bytes = b"", *, flag: bool = False) -> StepResult | None:
        """Wait until the gradients have been averaged. A layer that was not `put` counts as zero.

        Args:
            note: bytes that every participant receives in `StepResult.notes`.
            flag: this node's contribution to `StepResult.all_flags`.

        Returns:
            The `StepResult`, or None if this node's state is outdated. In that case there is no mean, and the next
                `sync` replaces the state.

        Raises:
            RunEnded: the swarm was stopped, or has completed the number of steps in its setting `rounds`.
            Refused, Timeout: as for `sync`.
        """
        self._compute()
        self._begin(lib.P2P_TASK_LAST_STEP if flag else lib.P2P_TASK_STEP, note)
        event, self._has_computed = self._wait(), False
        self._check_running()
        if event == lib.P2P_AVERAGER_OUTDATED:
            return None
        return self._outcome(bool(lib.p2p_averager_get_progress(self._averager).is_last))

    def get(self, index: int, out: np.ndarray) -> bool:
        """After `step`, write the mean gradient of layer `index` to `out`, a writable array as for `put`.

        The mean is NaN if any node's gradient for this layer was not finite.

        Returns:
            False if no node supplied the layer, in which case `out` is unchanged.
        """
        is_used = ffi.new("int *")
        check(call_node(lib.p2p_averager_get, self._averager, index, vector(out, True), is_used))
        return bool(is_used[0])

    def gather(self, note: bytes) -> StepResult:
        """Exchange notes of at most 1 MiB with the nodes that are also calling `gather`, including outdated ones.

        Raises the same errors as `step`.
        """
        self._begin(lib.P2P_TASK_GATHER, note)
        self._wait()
        self._check_running()
        return self._outcome()

    def mean(self, values: ArrayLike) -> tuple[np.ndarray, tuple[int, ...]]:
        """Average a small array over the calling nodes that have the same `steps`.

        Returns:
            A new float64 array of the same shape, and the ranks that the mean excludes.

        Raises:
            InvalidArgument: the sizes differ between nodes. Other errors are as for `step`.
        """
        own = np.asarray(values, np.float64)
        notes = self.gather(np.append(self.steps, own).tobytes()).notes
        rows = {rank: row[1:] for rank, note in notes.items() if (row := np.frombuffer(note))[0] == self.steps}
        if len(sizes := {len(row) for row in rows.values()}) > 1:
            raise InvalidArgument(f"the values of mean have the sizes {sorted(sizes)}: expected one at all nodes")
        missing = tuple(rank for rank in range(len(self.swarm)) if rank not in rows)
        return np.mean(list(rows.values()), 0).reshape(own.shape), missing

    def invalidate_state(self) -> None:
        """Mark this node's state as invalid, so that the next `sync` replaces it with another node's."""
        lib.p2p_averager_renounce(self._averager)

    def leave(self, give: Give, take: Take, note: Note = b"") -> bool:
        """Synchronise the state and leave the run permanently. The arguments and the result are as for `sync`.

        A logged warning names any nodes that do not leave with this state.
        """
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
        """The number of steps that have been applied to the state."""
        return lib.p2p_averager_get_progress(self._averager).steps

    @property
    def hops(self) -> int:
        """1 if each node sends its gradient to all others, or 2 if each averages one slice and distributes it."""
        return lib.p2p_averager_get_progress(self._averager).hops

    @property
    def report(self) -> Report:
        """A snapshot of traffic, timings and absent nodes, in which `round` counts steps."""
        return dataclasses.replace(
            report_of(lib.p2p_averager_node(self._averager), len(self.swarm)), round=self.steps
        )

    def close(self) -> None:
        """Free the node. Unless `leave` was called, the next averager with this rank rejoins the run."""
        self.swarm.set_user(self, False)
        self._close()

    def __enter__(self) -> "Averager":
        return self

    def __exit__(self, *_exception: Any) -> None:
        self.close()
