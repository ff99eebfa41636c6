"""Custom methods in Python.

The engine owns a method's state, and the method's attributes are copies, so that user code never holds library
memory. They are stored before each exchange and after each round, and reloaded after each exchange because the node
may have adopted another node's common state.
"""

import dataclasses
import inspect
import math
import numbers
from typing import Any, Iterable

import numpy as np
from numpy.typing import ArrayLike

from ._collectives import EngineObject
from ._library import array_of, ffi, lib, sized, vector
from ._member import Member, Registration, vector_of
from ._rounds import NOTHING, Context, Exchange, Gradient, Round
from .errors import InvalidArgument, check, keep

_TRAITS = {name: getattr(lib, f"P2P_METHOD_{name.upper()}") for name in ("exact", "prox", "push", "robust", "vi")}
_TRAITS["root"] = 0  # it sets the member `graph` instead


@dataclasses.dataclass(frozen=True)
class Common:
    """In `start`, wraps the initial value of state that is equal at all nodes, so that a rejoining node copies it."""

    value: ArrayLike


class Method(Member):
    """Base class for custom methods, as in `class Dgd(custom.Method, name="my-dgd")`. Each node has one instance.

    Class attributes declare the options and their defaults, where `step = "auto"` means 1/L. The iterate is self.x,
    of shape (dim,). Define these two functions, whose argument `node` is a `Context`:

    `start(self, node)` assigns the collectives and the state (real arrays and numbers) to attributes. It runs
    whenever a node starts, after which a checkpoint may replace the state.

    `async def round(self, node)` computes the next self.x. Assigning an array copies it. Assigning anything other
    than existing state raises AttributeError, and changing a shape raises ValueError.

    Args:
        name: the name to use in specs, which should start with "my-". Omit it for an intermediate base class.
        traits: any of the following properties of the method.
            "exact": its fixed point is the optimum, so convergence checks end its runs; see p2popt-verdict(7).
            "prox": it keeps x in the problem's feasible set.
            "vi": it solves variational inequalities.
            "robust": a robust aggregator protects it, so `max_byzantine` accepts it.
            "push": it supports directed graphs.
            "root": it uses a gather, broadcast or all-reduce, so it defaults to a star or a complete graph.

    Raises:
        InvalidArgument: the name is invalid or taken, or a trait is unknown.
        TypeError: `round` is not async, `start` is async, or the class defines `__init__`.
    """

    family = "method"

    def __init_subclass__(cls, name: str | None = None, traits: Iterable[str] = ()) -> None:
        if name is None:
            return
        words = sorted({traits} if isinstance(traits, str) else set(traits))
        if not _TRAITS.keys() >= set(words):
            raise InvalidArgument(f"traits={traits!r}: expected some of {', '.join(_TRAITS)}")
        if not inspect.iscoroutinefunction(getattr(cls, "round", None)) or inspect.iscoroutinefunction(cls.start):
            raise TypeError(f"{cls.__name__}: expected `def start(self, node)` and `async def round(self, node)`")
        cls._register(name, ("round",), {"traits": words}, _add)

    def start(self, node: Context) -> None:
        """Create the collectives and the state. This function cannot compute gradients or send vectors."""

    def __setattr__(self, key: str, value: Any) -> None:
        vars(self)[key] = vars(self)["__instance__"].accept(key, value)


@dataclasses.dataclass
class _State:
    """An attribute of a method, and its memory in the engine."""

    kind: type  # np.ndarray, float or int
    shape: tuple[int, ...]
    keeping: int
    memory: np.ndarray | None = None

    def read(self, into: np.ndarray | None = None) -> Any:
        if self.kind is np.ndarray:
            array = np.empty_like(self.memory) if into is None else into
            array[...] = self.memory
            return array
        number = float(self.memory)
        return int(number) if self.kind is int and number.is_integer() else number


def _declare(key: str, value: Any, keeping: int) -> _State:
    if isinstance(value, numbers.Real):
        return _State(int if isinstance(value, numbers.Integral) else float, (), keeping)
    if isinstance(value, np.ndarray) and value.dtype.kind == "f" and value.size > 0:
        return _State(np.ndarray, value.shape, keeping)
    found = f"{value.size} entries of {value.dtype}" if isinstance(value, np.ndarray) else type(value).__name__
    raise TypeError(f"self.{key} ({found}) cannot be saved: expected a number, an array of reals, or a collective")


class _Instance:
    """A custom method at one node. `point`, `send` and `receive` form its p2p_stage."""

    def __init__(self, registration: Registration, param: Any, m: Any) -> None:
        self._place, self._node = registration.place, Context(m)
        self._method = registration.instance(param, m.x.dim)
        self._has_step, self._fixed = "step" in vars(self._method), set(vars(self._method))
        self._states = {"x": _State(np.ndarray, (m.x.dim,), lib.P2P_STATE_LOCAL, array_of(m.x))}
        self._names: list[Any] = []
        self._is_starting, self._round, self._error = True, None, None
        vars(self._method)["__instance__"] = self

    def accept(self, key: str, value: Any) -> Any:
        """Check an assignment of the method, and return the value of the attribute."""
        if key in self._fixed:
            raise AttributeError(f"self.{key} is an option or a collective, and cannot change: use another name")
        if self._is_starting and key not in self._states:
            if isinstance(value, EngineObject):
                value._open(self._node, self._name(key))
                self._fixed.add(key)
                return value
            value, keeping = (
                (value.value, lib.P2P_STATE_REPLICATED) if isinstance(value, Common) else (value, lib.P2P_STATE_LOCAL)
            )
            self._states[key] = _declare(key, value, keeping)
        if key not in self._states:
            raise AttributeError(
                f"self.{key} is not part of the state, so checkpoints would not save it: assign it first in start"
            )
        state = self._states[key]
        if state.kind is np.ndarray:
            return vector_of(f"self.{key}", value, state.shape, self._node.dtype)
        vector_of(f"self.{key}", value, (), np.float64)
        return value

    def _name(self, key: str) -> Any:
        self._names.append(ffi.new("char[]", key.encode()))
        return self._names[-1]

    def _allocate(self, m: Any, key: str, state: _State) -> _State:
        if state.kind is np.ndarray:
            memory = ffi.new("p2p_vec *")
            check(lib.p2p_state_vector(m, self._name(key), state.keeping, math.prod(state.shape), memory))
            state.memory = array_of(memory).reshape(state.shape)
        else:
            state.memory = np.zeros(())
            check(lib.p2p_state_scalar(m, self._name(key), state.keeping, ffi.from_buffer("double[]", state.memory)))
        return state

    def _load(self, m: Any) -> None:
        vars(self._method).update((key, state.read()) for key, state in self._states.items())
        if self._has_step:
            vars(self._method)["step"] = m.step

    def _store(self) -> None:
        for key, state in self._states.items():
            state.memory[...] = vars(self._method)[key]

    def _reload(self) -> None:
        """Reload the state in place, because the coroutine's local variables may refer to the arrays."""
        attributes = vars(self._method)
        attributes.update([(key, state.read(attributes[key])) for key, state in self._states.items()])

    def start(self, m: Any) -> None:
        if self._has_step:
            check(lib.p2p_method_auto_step(m, 1, math.inf))
        self._load(m)
        self._node._m = m
        try:
            self._method.start(self._node)
        finally:
            self._node._m, self._is_starting = None, False
        if self._node._unawaited:
            raise RuntimeError("start cannot compute gradients or send vectors: do this in round, if node.round is 0")
        for key, state in self._states.items():
            if state.memory is None:
                self._allocate(m, key, state)
        self._draws = self._allocate(m, "next minibatch", _State(int, (), lib.P2P_STATE_LOCAL))
        self._store()

    def end(self) -> None:
        """Drop all references to engine memory, because a traceback may keep this object alive."""
        for state in self._states.values():
            state.memory = None
        self._round = None

    def _resume(self, m: Any, result: np.ndarray | None = None) -> None:
        self._round.resume(m, result)
        if not isinstance(self._round.request, Gradient):
            self._store()
        if self._round.is_complete:
            self._draws.memory[...] = self._node._draws

    def _begin_round(self, m: Any) -> None:
        """Create the coroutine for a new round, discarding any round that the node abandoned."""
        node = self._node
        node.round, node._random, node._unawaited, node._status = m.round, None, [], lib.P2P_OK
        node._draws = max(self._draws.read(), m.round)
        self._load(m)
        self._round = Round(self._method.round(node), node)

    def _failure(self, error: BaseException) -> int:
        """Record an exception. Library errors keep their status, so that a worker can wait for a failed root."""
        error.add_note(f"in round {self._node.round} of node {self._node.rank}")
        return keep(error, self._place, self._node._status or lib.P2P_EUSER)

    def point(self, m: Any) -> tuple:
        """Return the point of the next gradient. This callback has no status, so `send` reports its exceptions."""
        self._error = None
        try:
            if getattr(m, "pass") == 0:
                self._begin_round(m)
            if self._round.request is None:
                self._resume(m)
        except BaseException as error:
            self._error = error
        if self._error is not None or not isinstance(self._round.request, Gradient):
            return NOTHING
        m.draw = self._round.request.draw
        return vector(self._round.request.x)

    def send(self, m: Any) -> int:
        if self._error is not None:
            return self._failure(self._error)
        try:
            if isinstance(self._round.request, Gradient):
                self._resume(m, array_of(m.g).copy())
        except BaseException as error:
            return self._failure(error)
        for collective, v in self._round.request.vectors if isinstance(self._round.request, Exchange) else ():
            if status := lib.p2p_collective_send(m, collective._handle, NOTHING if v is None else vector(v)):
                return status
        return lib.P2P_OK

    def receive(self, m: Any) -> int:
        if isinstance(self._round.request, Exchange):
            collectives, self._round.request = [pair[0] for pair in self._round.request.vectors], None
            try:
                self._reload()
                if not all(collective._is_late() for collective in collectives):
                    self._node._arrived = collectives
                    self._resume(m)
            except BaseException as error:
                return self._failure(error)
        lib.p2p_method_set_passes(m, getattr(m, "pass") + (1 if self._round.is_complete else 2))
        return lib.P2P_OK


def _add(registration: Registration) -> None:
    instances: dict[Any, _Instance] = {}  # by the address of the C instance

    def start(key: Any, m: Any) -> int:
        instances[key] = _Instance(registration, key, m)
        instances[key].start(m)
        return lib.P2P_OK

    def end(key: Any) -> None:
        if key in instances:
            instances.pop(key).end()

    callback, function = registration.callback, "p2p_status(void *, p2p_method_context *)"
    stage = registration.stage = ffi.new("p2p_stage *")
    stage.send_point = callback("p2p_view(void *, p2p_method_context *)", lambda key, m: instances[key].point(m))
    stage.send = callback(function, lambda key, m: instances[key].send(m))
    stage.receive = callback(function, lambda key, m: instances[key].receive(m))
    table = sized("p2p_method", entry=registration.entry, instance_size=registration.entry["param_size"])
    table.traits = sum(_TRAITS[word] for word in registration.properties["traits"])
    table.graph = lib.P2P_GRAPH_ROOT if "root" in registration.properties["traits"] else lib.P2P_GRAPH_ANY
    table.start, table.end = callback(function, start), callback("void(void *)", end)
    table.stages, table.stage_count, table.compressor = stage, 1, registration.string("identity")
    check(lib.p2p_method_register(table))
