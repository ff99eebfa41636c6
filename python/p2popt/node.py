"""The application-driven loop (reverse communication): the node proposes points, and you compute the gradients."""

import contextlib
import dataclasses
import logging
import math
import os
import shutil
import sys
import tempfile
import threading
import weakref
from pathlib import Path
from typing import Any, Callable, Iterator, Mapping

import numpy as np
from numpy.typing import ArrayLike

from . import _meeting, _units
from ._arguments import Layers, check_arguments, shapes_of
from ._library import array_of, ffi, lib, sized, text, vector
from ._member import delayed_interrupt, is_in_callback, node_callback
from ._waiting import interruptible
from .errors import InvalidArgument, RunEnded, check
from .swarm import Swarm
from .verdict import Verdict, VerdictBuffers, warn_of_exclusions, warn_unless_converged

_KINDS = "minimisation", "variational inequality"  # in the order of the C library

# Python handles signals only between two calls of the library. This is the longest wait in one call, in seconds.
_SLICE = 0.1
_LEVELS = (logging.ERROR, logging.WARNING, logging.INFO, logging.DEBUG)
_FORMATS = {"f16": lib.P2P_LAYER_F16, "bf16": lib.P2P_LAYER_BF16}
_logger = logging.getLogger("p2popt")
_PARTIAL_MEAN = (
    "node %d: the mean leaves out %s: a node counts only if it is present, and asks for the mean in the same round"
)
_interruptions: dict[int, BaseException] = {}


def _log_members(rank: int, missing: list[int]) -> None:
    if missing:
        _logger.warning(_PARTIAL_MEAN, rank, f"node{'s' * (len(missing) > 1)} {', '.join(map(str, missing))}")
    else:
        _logger.info("node %d: the mean includes all nodes again", rank)


def _defer(_class: type, error: BaseException, _traceback: Any) -> None:
    """Store an exception such as KeyboardInterrupt, which cannot propagate through C, for `call_node` to raise."""
    _interruptions[threading.get_ident()] = error


@node_callback
def log_line(_user: Any, level: int, rank: int, line: Any) -> None:
    _logger.log(_LEVELS[level], "node %d: %s", rank, text(line))


log_callback = ffi.callback("p2p_log_fn", log_line, onerror=_defer)


def call_node(function: Callable[..., int], *arguments: Any) -> int:
    """Call a library function that runs a node, and raise any exception that interrupted its callbacks."""
    with delayed_interrupt():
        status = function(*arguments)
    if threading.get_ident() in _interruptions:
        raise _interruptions.pop(threading.get_ident())
    return status


def end_name(end: int) -> str:
    """Return a p2p_end as a word, such as "rounds"."""
    return ffi.string(ffi.cast("p2p_end", end)).removeprefix("P2P_END_").lower()


@contextlib.contextmanager
def node_config(swarm: Swarm, **members: Any) -> Iterator[Any]:
    """Provide the p2p_node_config of this process."""
    listen = ffi.new("char[]", swarm.listen.encode()) if swarm.listen else ffi.NULL
    config = sized("p2p_node_config", swarm=swarm.handle, rank=swarm.rank, listen=listen, **members)
    config.on_log = log_callback
    with swarm.identity() as identity, swarm.listener() as listener:
        config.identity, config.listen_fd = identity, listener
        yield config


def open_node(swarm: Swarm, owner: Any, handle: Any, **members: Any) -> None:
    """Create this process's p2p_node. A simulation calls owner.close() when the node's function returns."""
    with node_config(swarm, **members) as config:
        simulator = swarm.host.admit(owner, config.rank)
        check(lib.p2p_simulator_node(simulator, handle, config) if simulator else lib.p2p_node_new(handle, config))


def _is_interrupted(handled: BaseException | None) -> bool:
    """Return True while an exception is ending the node or the interpreter.

    `handled` is the exception, if any, in whose handler the node was created. Closing a generator is no failure.
    """
    if sys.exception() not in (None, handled) and not isinstance(sys.exception(), GeneratorExit):
        return True
    return not threading.main_thread().is_alive() and hasattr(sys, "last_value")


def disconnect_node(node: Any, then: Callable[[int], None], handled: BaseException | None = None) -> None:
    """Wait for the last messages, then call `then` with the status. After Ctrl-C, wait only briefly.

    An application that has raised an exception did not leave on purpose, so it may rejoin after a restart.
    """
    error = sys.exception() or getattr(sys, "last_value", None)
    if _is_interrupted(handled):
        if isinstance(error, Exception):
            lib.p2p_node_crash(node)
        lib.p2p_node_leave(node, lib.P2P_LEAVE_TO_REJOIN)
    linger, patience = (0.3, 5) if isinstance(error, KeyboardInterrupt) else (86400, None)
    if is_in_callback():  # another thread would deadlock, waiting for this callback to return
        then(lib.p2p_node_disconnect(node, linger))
    else:
        interruptible(lambda: then(lib.p2p_node_disconnect(node, linger)), patience)


def _destroy(handle: Any, process: int, cleanup: contextlib.ExitStack, handled: Any, *borrowed: Any) -> None:
    """Disconnect and free the node, except in a forked child such as a data loader, which lacks its threads."""

    def free(_status: int, _borrowed: Any = borrowed) -> None:
        lib.p2p_node_destroy(handle)
        cleanup.close()

    if os.getpid() == process:
        disconnect_node(handle[0], free, handled)


def _layer_table(shapes: Layers, formats: Mapping[str, str]) -> list[dict[str, Any]]:
    for name, word in formats.items():
        if name not in shapes or word not in _FORMATS:
            raise InvalidArgument(f"formats[{name!r}]={word!r}: expected the name of a layer, and 'f16' or 'bf16'")
    table, offset = [], 0
    for name, shape in shapes_of(shapes).items():
        rows, cols = math.prod(shape[:1]), math.prod(shape[1:])
        table.append({"name": ffi.new("char[]", name.encode()), "rows": rows, "cols": cols, "offset": offset})
        table[-1]["flags"] = _FORMATS.get(formats.get(name, ""), 0)
        offset += rows * cols
    return table


def _bounds(name: str, values: ArrayLike | None, x: np.ndarray) -> Any:
    """Return a C array with one double for each entry of x, or NULL."""
    if values is None:
        return ffi.NULL
    if np.shape(values) not in ((), x.shape, (x.size,)):
        raise InvalidArgument(
            f"{name} has the shape {np.shape(values)}: expected a number, or the shape {x.shape} of x"
        )
    return ffi.from_buffer("double[]", np.full(x.size, np.ravel(values), np.float64))


@dataclasses.dataclass(frozen=True)
class Report:
    """A snapshot of a node's statistics. It is at most about one second old, and exact once the run has ended."""

    round: int  #: number of completed rounds
    bytes_sent: int  #: bytes sent to all neighbours, with framing and encryption
    bytes_received: int  #: bytes received
    bits_sent: int  #: payload bits, counted once for all receivers
    seconds: float  #: seconds since the node started
    encode: float  #: seconds in compression
    decode: float  #: seconds in decompression and in the update
    busy: float  #: fraction of the time since the first round that the application spent computing
    local_steps: int  #: local steps taken under the setting `round_duration`, otherwise 0
    absent: tuple[int, ...]  #: ranks of the neighbours that take no part in the rounds
    waited: float  #: fraction of the time since the first round spent waiting for neighbours
    slowest: int | None  #: rank of the neighbour that alone kept this node waiting the longest, or None


def report_of(node: Any, nodes: int) -> Report:
    """Return the health of a p2p_node in a swarm of this size."""
    health, statistics = sized("p2p_health"), sized("p2p_statistics")
    neighbours = ffi.new("p2p_neighbour[]", [{"size": ffi.sizeof("p2p_neighbour")}] * nodes)
    check(lib.p2p_node_health(node, health, statistics, neighbours, len(neighbours)))
    present = lib.P2P_NEIGHBOUR_LIVE, lib.P2P_NEIGHBOUR_STANDBY, lib.P2P_NEIGHBOUR_EMPTY
    absent = tuple(n.rank for n in neighbours[0 : health.neighbours] if n.state not in present)
    copied = "bytes_sent", "bytes_received", "bits_sent", "encode", "decode", "busy", "local_steps"
    values = {name: getattr(statistics, name) for name in copied}
    values.update(round=health.round, seconds=health.uptime)
    slowest = statistics.waiting.slowest if statistics.waiting.for_slowest > 0 else None
    return Report(**values, absent=absent, waited=statistics.waiting.share, slowest=slowest)


class OptimiserArrays:
    """The arrays that p2popt.torch shares with its node, which borrows them; see p2p_optimiser_buffers(3).

    Args:
        dual: a zero-initialised array like x, which the application adds to each gradient.
        rates: a float64 array with one entry per layer, which the application sets in each round.
        squares: an array like x for the second moments, or None if the optimiser has none.
    """

    def __init__(self, dual: np.ndarray, rates: np.ndarray, squares: np.ndarray | None = None) -> None:
        if rates.dtype != np.float64:
            raise TypeError(f"rates of type {rates.dtype}: expected float64")
        self.dual, self.rates, self.squares = dual, rates, squares
        self._flag = ffi.new("int *")
        self._struct = sized("p2p_optimiser_buffers", dual=vector(dual, True), uses_second_moments=self._flag)
        self._struct.learning_rates = ffi.from_buffer("double[]", rates, require_writable=True)
        if squares is not None:
            self._struct.second_moments = vector(squares, True)

    @property
    def uses_second_moments(self) -> bool:
        """Whether the next round reads and updates `squares`."""
        return bool(self._flag[0])


class Node:
    """One node of a swarm, driven by your loop. A background thread keeps it connected while you compute.

        with Node(swarm, x, g) as node:
            while node.next():
                g[:] = gradient(x)

    The node borrows x and g until it is closed, so write to them in place instead of rebinding them. Only one thread
    may use it at a time. It logs to the logger "p2popt", and operations on a closed node raise RunEnded.

    Args:
        swarm: the configuration, with this node's rank or key.
        x: a writable, C-contiguous float32 or float64 array of d entries, which holds the initial point. `next`
            overwrites it.
        g: an array like x for the gradient, which `next` also overwrites. If it is None, you update x in place, and
            the decrease of x serves as the gradient. With step=auto, the method then keeps the length of your
            updates.
        layers: name and shape of each consecutive block of x, where an integer stands for a vector.
            Default: a single layer.
        formats: maps the layers that you store in 16 bits to "f16" or "bf16", so that they are sent in that format.
        smoothness: Lipschitz constant L of the gradient, or 0 to let the nodes measure it.
        strong_convexity: strong convexity constant mu, or 0 if it is unknown.
        kind: "minimisation", or "variational inequality" if g is a monotone operator; see p2popt-methods-vi(7).
        set: a feasible set or regulariser from p2popt-problems(7), such as "simplex", or one per layer, as in
            "simplex|none".
        lower, upper: bounds on x, as scalars or arrays of d entries, with infinity for no bound. With `set`, only
            entries under "none", "l1" or "simplex" may be bounded. All nodes must use the same set and bounds.
        app_state: data that travel with the model, such as frozen weights. The limit is 64 KiB plus four times
            the size of x, and at most 1 GiB.
        state: a checkpoint from `state()` to resume from.
        state_folder: an existing folder in which continuous mode (rounds="unlimited") keeps its latest converged model;
            see p2popt-membership(7).

    Raises:
        InvalidArgument, NotSupported: an argument or a setting is invalid.
        TypeError: x or g is neither float32 nor float64.
        OSError: the endpoint is in use.
    """

    MEAN_MAX: int = lib.P2P_MEAN_MAX  #: number of values that `mean` sends per message

    def __init__(
        self,
        swarm: Swarm,
        x: np.ndarray,
        g: np.ndarray | None = None,
        *,
        layers: Layers | None = None,
        formats: Mapping[str, str] | None = None,
        smoothness: float = 0,
        strong_convexity: float = 0,
        kind: str = "minimisation",
        set: str | None = None,
        lower: ArrayLike | None = None,
        upper: ArrayLike | None = None,
        app_state: bytes = b"",
        state: bytes | None = None,
        state_folder: str | os.PathLike[str] | None = None,
        _optimiser: OptimiserArrays | None = None,
    ) -> None:
        check_arguments(Node.__init__, locals())
        if kind not in _KINDS:
            raise InvalidArgument(f"kind is {kind!r}: expected {_KINDS[0]!r} or {_KINDS[1]!r}")
        rows = _layer_table(layers or {}, formats or {})
        table = ffi.new("p2p_layer[]", rows)
        own = sized("p2p_loop_config", x=vector(x, True), layers=table, layer_count=len(rows), common_app_state=1)
        own.smoothness, own.strong_convexity, own.kind = smoothness, strong_convexity, _KINDS.index(kind)
        spec = ffi.NULL if set is None else ffi.new("char[]", set.encode())
        bounds = _bounds("lower", lower, x), _bounds("upper", upper, x)
        own.set, own.lower, own.upper = spec, *bounds
        if g is not None:
            own.g = vector(g, True)
        if _optimiser is not None and _optimiser.rates.size != max(len(rows), 1):
            raise InvalidArgument(f"{_optimiser.rates.size} rates: expected {max(len(rows), 1)}, one for each layer")
        own.optimiser = ffi.NULL if _optimiser is None else _optimiser._struct
        self.swarm = swarm.replace(dtype=f"f{8 * x.itemsize}")
        self._event = sized("p2p_event")
        self._verdict: Verdict | None = None
        self._missing: list[int] = []  # the ranks that the last mean has left out
        self._handle = ffi.new("p2p_node **")
        self._cleanup = contextlib.ExitStack()
        self._handled = sys.exception()
        context = self._handle, os.getpid(), self._cleanup, self._handled
        self._close = weakref.finalize(self, _destroy, *context, self.swarm, x, g, _optimiser)
        saving = self._resume_from(state) if state else {}
        if state_folder is not None:
            saving["state_folder"] = ffi.new("char[]", os.fsencode(state_folder))
        open_node(self.swarm, self, self._handle, loop=own, background=1, **saving)
        swarm.set_user(self, True)
        self.app_state = app_state

    def _resume_from(self, state: bytes) -> dict[str, Any]:
        folder = tempfile.mkdtemp(prefix="p2popt")
        self._cleanup.callback(shutil.rmtree, folder, ignore_errors=True)
        Path(folder, f"node-{self.swarm.rank}.checkpoint").write_bytes(state)
        return {"checkpoint": ffi.new("char[]", os.fsencode(folder)), "resume": lib.P2P_RESUME}

    @property
    def _node(self) -> Any:
        if not self._handle[0]:
            raise RunEnded("the node is closed")
        return self._handle[0]

    def next(self) -> bool:
        """Submit the gradient and wait until x holds the next point. The first call only connects the node.

        Returns:
            True if the node needs the gradient at x, or False if the run has ended and x is the result. A run that
                used up its rounds without converging issues a ToleranceWarning; see `verdict`.

        Raises:
            Diverged: the gradient was rejected because it is not finite, or the run has diverged.
            Refused: a neighbour has different settings or rejects this node's key.
            Timeout: a neighbour did not connect, or all neighbours have failed.
        """
        was_running = not self._event.end
        if not self._advance() and was_running:
            warn_of_exclusions(self.verdict, stacklevel=2)
            if self._event.end == lib.P2P_END_ROUNDS:
                warn_unless_converged(self.verdict, self.round, stacklevel=2)
        return not self._event.end

    def _advance(self) -> bool:
        """Do the work of `next`, without warnings about the result."""
        self._wait(lib.p2p_node_next, _SLICE, self._event)
        if not self._event.end:
            self.swarm.host.compute()
        else:
            self._verdict = self.verdict
        return not self._event.end

    def _wait(self, function: Callable[..., int], *arguments: Any) -> None:
        while True:
            status = call_node(function, self._node, *arguments)
            if status != lib.P2P_EAGAIN:
                return check(status)
            self.swarm.host.wait()

    def layer(self, index: int) -> None:
        """Mark layer `index` of the gradient as final, so that the node can send it early if `chunk_size` is set."""
        check(lib.p2p_node_submit_layer(self._node, index))

    def local_step(self, size: float = 1) -> bool:
        """Report a local step that you have applied to x. Requires g=None and the setting `round_duration`.

        Args:
            size: the size of the step, such as its learning rate. A round's update is divided by the sum of the
                sizes.

        Returns:
            True if no further step fits into the round. Then call `next`, which sends all reported steps.
        """
        due = ffi.new("int *")
        check(lib.p2p_node_local_step(self._node, size, due))
        if not due[0]:
            self.swarm.host.compute()
        return bool(due[0])

    def _point(self) -> np.ndarray | None:
        """Return what `next` has written to x, if the node awaits its gradient. It is borrowed until `layer`."""
        return array_of(self._event.x) if self._event.kind == lib.P2P_EVENT_GRADIENT else None

    def _is_alone(self) -> bool:
        """Return True if the node continues without neighbours, because they have left."""
        return bool(lib.p2p_node_is_alone(self._node))

    def _read(self, x: np.ndarray) -> bool:
        """Copy the iterate. Return False if no round is complete since the first call."""
        status = lib.p2p_node_copy_iterate(self._node, vector(x, True), ffi.NULL)
        if status != lib.P2P_EAGAIN:
            check(status)
        return status == lib.P2P_OK

    @property
    def is_probe(self) -> bool:
        """True for an extra request that measures the curvature or checks convergence, whose x need not be an iterate."""
        return bool(self._event.is_probe)

    @property
    def round(self) -> int:
        """The number of completed rounds."""
        return self._event.round

    @property
    def end(self) -> str | None:
        """Why the run ended ("rounds", "tolerance", "stopped", "failed" or "left"), or None while it is running."""
        return end_name(self._event.end) if self._event.end else None

    @property
    def verdict(self) -> Verdict:
        """The termination status. Once `next` has returned False, it is final and remains available after `close`."""
        if self._verdict is not None:
            return self._verdict
        filled = VerdictBuffers(len(self.swarm))
        check(lib.p2p_node_verdict(self._node, filled.verdict))
        check(lib.p2p_node_diagnostics(self._node, filled.diagnostics))
        summary = filled.copy()
        return summary if self._event.end else dataclasses.replace(summary, success=False)

    @property
    def report(self) -> Report:
        """A snapshot of traffic, timings and absent neighbours."""
        return report_of(self._node, len(self.swarm))

    def mean(self, values: ArrayLike, *, quiet: bool = False) -> np.ndarray:
        """Average an array over the nodes that call this method for the same gradient, and wait for the result.

        Do not call it while `is_probe` is set, because the nodes receive different numbers of such requests. Unless
        `quiet` is set, the excluded nodes are logged whenever they change.

        Returns:
            A new float64 array with the shape of `values`.

        Raises:
            InvalidArgument: a value is not finite, the sizes differ between nodes, `layer` was already called for
                this gradient, or the run has ended.
            NotSupported: the swarm has a straggler timeout, or a robust aggregator on a graph that is not complete.
            Timeout: in a swarm that tolerates f Byzantine nodes, at most 2 f have contributed. The run continues.
        """
        result, missing = np.array(values, np.float64, order="C"), set()
        for start in range(0, result.size, lib.P2P_MEAN_MAX):
            piece = ffi.from_buffer("double[]", result.reshape(-1)[start : start + lib.P2P_MEAN_MAX])
            self._wait(lib.p2p_node_wait_mean, piece, len(piece), _SLICE)
            missing.update(rank for rank in range(len(self.swarm)) if not lib.p2p_node_mean_has(self._node, rank))
        if not quiet and sorted(missing) != self._missing:
            self._missing = sorted(missing)
            _log_members(self.swarm.rank, self._missing)
        return result

    @property
    def app_state(self) -> bytes:
        """A copy of the application data that travel with the model.

        The first `next` replaces them with those of the swarm's model. Data that you assign go to nodes that join
        later.
        """
        data = ffi.new("char[]", lib.p2p_node_get_app_state(self._node, ffi.NULL, 0))
        lib.p2p_node_get_app_state(self._node, data, len(data))
        return ffi.buffer(data)[:]

    @app_state.setter
    def app_state(self, data: bytes) -> None:
        check(lib.p2p_node_set_app_state(self._node, data, len(data)))

    def state(self) -> bytes:
        """Return a checkpoint for the constructor's `state`. Raises NotSupported in round 0 and in mid-round."""
        with tempfile.TemporaryDirectory(prefix="p2popt") as folder:
            check(lib.p2p_node_checkpoint(self._node, os.fsencode(Path(folder, "state"))))
            return Path(folder, "state").read_bytes()

    def serve(self) -> bool:
        """If this node is the centre of a star, keep serving the others after its local data have run out.

        Returns:
            False if the node can leave now. Otherwise, call `next` with zero gradients, which the mean ignores, until
                it returns False.
        """
        status = lib.p2p_node_serve(self._node)
        if status != lib.P2P_ENOTSUP:
            check(status)
        return status == lib.P2P_OK

    @property
    def _uses_optimiser(self) -> bool:
        """True if the method uses the argument `_optimiser`."""
        return bool(lib.p2p_node_uses_optimiser(self._node))

    def _finish(self) -> None:
        """Report the application's last step, if `_uses_optimiser`. Keep calling `next` until it returns False.

        The run ends when all nodes have finished, and x is then the mean of their models.
        """
        check(lib.p2p_node_finish_training(self._node))

    def _offer_losses(self) -> None:
        """Allow the final check to request losses; see `_wants_loss`. Call this before the first `next`."""
        lib.p2p_node_offer_answers(self._node)

    def _await_sites(self) -> None:
        """Let SGD pause for an absent site. Call this before the first `next`."""
        lib.p2p_node_await_sites(self._node)

    @property
    def _wants_loss(self) -> bool:
        """Whether a convergence check wants the loss at x, which `_give_loss` may supply before `next`."""
        return bool(lib.p2p_node_wants_value(self._node))

    def _give_loss(self, loss: float) -> None:
        """Give the loss of this site at x."""
        lib.p2p_node_give_value(self._node, loss)

    def _watch_slope_errors(self, errors: np.ndarray, radii: np.ndarray) -> None:
        """Lend these float64 arrays to the convergence checks. Call this before the first `next`."""
        self._slope_errors = ffi.from_buffer("double[]", errors), ffi.from_buffer("double[]", radii)
        lib.p2p_node_watch_slope_errors(self._node, *self._slope_errors)

    def invite(
        self,
        *,
        approve: _meeting.Approve | bool | None = None,
        send: Callable[[str], None] = _meeting.print_ticket,
        expires: float | str = "1d",
        relay: str | None = None,
        host: str | None = None,
        listen: str | None = None,
    ) -> None:
        """Invite one new member into the running swarm: print a ticket and wait until its holder has joined.

        Call this on node 0 of a swarm with the setting `max-nodes`; see p2popt-membership(7). Another thread may call it
        while the loop continues. The arguments are as for `Swarm.invite`, and the rendezvous uses this node's port
        plus 100 by default.

        Raises:
            Refused: this node does not hold the key that authorises membership changes.
        """
        lifetime = _units.parse(_units.TIME, "expires", expires)
        with self.swarm.identity() as identity:
            meeting = _meeting.Meeting(identity, host=host, listen=listen, relay=relay)
            try:
                meeting.invite_into(self.swarm.handle, lifetime, approve, send)
            finally:
                status = lib.p2p_node_update_members(self._node, self.swarm.handle)
        check(status)

    def remove(self, rank: int) -> None:
        """Remove a member from the running swarm and free its rank. Requirements and errors are as for `invite`."""
        with self.swarm.identity() as identity:
            check(lib.p2p_swarm_remove_member(self.swarm.handle, identity, rank))
        check(lib.p2p_node_update_members(self._node, self.swarm.handle))

    def disconnect(self) -> None:
        """Leave the swarm without changing x. The others continue, and `report` and `state` remain available."""
        self.swarm.set_user(self, False)
        disconnect_node(self._node, check, self._handled)

    def leave(self) -> None:
        """Disconnect, and write the iterate to x."""
        self.disconnect()
        while not self._event.end:
            check(lib.p2p_node_step(self._node, self._event))

    def suspend(self) -> None:
        """Close the node, but let the next node with this rank rejoin the same run."""
        lib.p2p_node_leave(self._node, lib.P2P_LEAVE_TO_REJOIN)
        self.close()

    def stop(self) -> None:
        """Ask all nodes to stop after the same round. Keep calling `next` until it returns False."""
        lib.p2p_node_stop(self._node)

    def close(self) -> None:
        """Leave the run at once and free the node. The next node with this rank starts a new run with the others.

        If an exception causes the call, as in `with` or `finally`, it counts as a crash, and the node can rejoin.
        """
        self.swarm.set_user(self, False)
        self._close()

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_exception: Any) -> None:
        self.close()
