"""Collective operations and dual vectors for custom methods; see p2popt/unstable/method.h."""

from typing import Any, ClassVar, NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from ._library import array_of, ffi, lib, sized, vector
from ._member import vector_of
from ._rounds import Context, Exchange

_MEMORIES = {None: lib.P2P_MEMORY_NONE, "error": lib.P2P_MEMORY_ERROR_FEEDBACK, "reference": lib.P2P_MEMORY_REFERENCE}


class Message(NamedTuple):
    node: int  #: the sender
    weight: float  #: w_ij
    vector: np.ndarray | None  #: a copy of the decoded vector, or None if the node sent nothing


class EngineObject:
    """A handle to an engine object, which is created when `start` assigns the handle to an attribute of the
    method."""

    _handle: Any = None

    def _open(self, node: Context, name: Any) -> None:
        raise NotImplementedError

    def _engine(self) -> Any:
        if self._handle is None:
            raise RuntimeError(f"this {type(self).__name__} is not open: assign it to an attribute of self in start")
        return self._node._engine()


class Duals(EngineObject):
    """A dual vector, updated by `Gossip.laplacian`, whose sum over the nodes remains 0 even after a failure.

    The engine stores one term per edge, and drops it if the edge stays down for long.
    """

    def _open(self, node: Context, name: Any) -> None:
        handle = ffi.new("p2p_duals **")
        node._check(lib.p2p_duals_new(node._engine(), name, handle))
        self._node, self._handle = node, handle[0]

    @property
    def value(self) -> np.ndarray:
        """A read-only copy of this node's vector, of shape (dim,). It is initially 0."""
        result = array_of(lib.p2p_duals_sum(self._engine(), self._handle)).copy()
        result.flags.writeable = False
        return result

    def guess(self, value: ArrayLike) -> None:
        """Supply the value of shape (dim,) that the vector would have at a fixed point, such as -g.

        Call this in every round. A node that restarted without a checkpoint uses it to estimate its missing terms,
        and other nodes ignore it.
        """
        array = vector_of("the guess", value, (self._node.dim,), self._node.dtype)
        lib.p2p_duals_guess(self._engine(), self._handle, 1.0, vector(array))


class Collective(EngineObject):
    """A collective operation. All nodes must call `send` on the same collectives in the same order.

    Results are new arrays of shape (dim,) with the dtype of x. Reading messages at any time other than directly after
    the awaited `send` raises RuntimeError.

    Args:
        memory: None sends the compressed vector C(v). "error" adds the compression error to the next vector (error
            feedback). "reference" sends the innovation q = C(v - h), where the reference vector h is known to both
            sides and starts at 0, and the receivers use h + q in place of v.
        rate: with "reference", h becomes h + rate * q after the exchange.
        compressor: a spec such as "identity", or None for the swarm's compressor.
        dim: number of entries per vector. Default: the size of x.
        optional: whether a node may send None, which costs no payload and leaves its reference vector unchanged.

    Raises:
        ValueError: `memory` is unknown, or `rate` is set without "reference".
    """

    _ROUTE: ClassVar[int]

    def __init__(
        self,
        memory: str | None = None,
        *,
        rate: float = 1,
        compressor: str | None = None,
        dim: int | None = None,
        optional: bool = False,
    ) -> None:
        if memory not in _MEMORIES:
            raise ValueError(f"memory={memory!r}: expected None, 'error' or 'reference'")
        if rate != 1 and memory != "reference":
            raise ValueError(f"rate={rate} has no effect with memory={memory!r}: expected memory='reference'")
        self._memory, self._rate, self._compressor, self._dim, self._optional = (
            memory,
            rate,
            compressor,
            dim,
            optional,
        )

    def _open(self, node: Context, name: Any) -> None:
        spec, handle = ffi.new("char[]", (self._compressor or "").encode()), ffi.new("p2p_collective **")
        config = sized("p2p_collective_config", name=name, route=self._ROUTE, compressor=spec, dim=self._dim or 0)
        config.memory, config.rate, config.gain = _MEMORIES[self._memory], self._rate, 1
        config.flags = 0 if self._ROUTE == lib.P2P_ROUTE_BROADCAST else lib.P2P_COLLECTIVE_AGGREGATED
        config.flags |= lib.P2P_COLLECTIVE_OPTIONAL if self._optional else 0
        node._check(lib.p2p_collective_open(node._engine(), handle, config))
        self._node, self._handle, self._shape = node, handle[0], (self._dim or node.dim,)

    def send(self, v: ArrayLike | None) -> Exchange:
        """`await c.send(v)` sends a copy of v and waits for the other nodes. Read the results before the next
        `await`.

        Raises ValueError unless v has the shape (dim,), and TypeError unless it is real.
        """
        self._engine()
        if v is None and self._optional or self._ROUTE == lib.P2P_ROUTE_BROADCAST and not self._node.root:
            return self._node._request(Exchange([(self, None)]))
        return self._node._request(Exchange([(self, vector_of("the vector", v, self._shape, self._node.dtype))]))

    def _result(self, function: Any, *arguments: Any, needs_messages: bool = True) -> np.ndarray:
        m, result = self._engine(), np.zeros(self._shape, self._node.dtype)
        if needs_messages:
            self._check_arrival()
        self._node._check(function(m, self._handle, *arguments, vector(result, True)))
        return result

    def _check_arrival(self) -> None:
        if self not in self._node._arrived:
            raise RuntimeError(
                f"this {type(self).__name__} has no messages: read them directly after `await` of its send"
            )

    def _is_late(self) -> bool:
        """Return True if the result exists only after the stage."""
        return False

    def sent(self) -> np.ndarray:
        """Return the message of this node, as its receivers decode it."""
        return self._result(lib.p2p_collective_own_message)


class _Readable(Collective):
    def messages(self) -> list[Message]:
        """Return the received messages and this node's own, in rank order. They bypass the aggregator."""
        m, heard, found = self._engine(), ffi.new("p2p_heard *"), []
        self._check_arrival()
        while lib.p2p_collective_message(m, self._handle, len(found), heard):
            found.append(Message(heard.node, heard.weight, array_of(heard.v).copy() if heard.v.data else None))
        return found


class Gossip(_Readable):
    """Each node sends to its neighbours, on any graph. See `Collective` for the arguments.

    If the swarm has a robust aggregator, it replaces the weighted mean. With memory="reference", `mix` and
    `laplacian` also work without a preceding `send`.
    """

    _ROUTE = lib.P2P_ROUTE_GOSSIP

    def mix(self) -> np.ndarray:
        """Return sum_j w_ij v_j, including j = i. This node's vector stands in for that of a failed neighbour."""
        return self._result(lib.p2p_collective_receive, needs_messages=self._memory != "reference")

    def laplacian(self, add_to: Duals | None = None, factor: float = 1) -> np.ndarray:
        """Return s = sum_j w_ij (v_i - v_j), and add factor * s to `add_to` if it is given."""
        if add_to is not None and not (isinstance(add_to, Duals) and add_to._engine()):
            raise TypeError(f"add_to has the type {type(add_to).__name__}: expected Duals")
        duals = ffi.NULL if add_to is None else add_to._handle
        return self._result(lib.p2p_collective_laplacian, factor, duals, needs_messages=self._memory != "reference")


class Gather(_Readable):
    """All nodes send to the root (parameter server) of a star or complete graph. Arguments: see `Collective`."""

    _ROUTE = lib.P2P_ROUTE_GATHER

    def _is_late(self) -> bool:
        return self._node._is_robust and self._memory == "reference" and self._rate == 1

    def mean(self) -> np.ndarray | None:
        """Return the mean or robust aggregate of the vectors, or None if this node is not a root."""
        result = self._result(lib.p2p_collective_receive, needs_messages=self._memory != "reference")
        return result if self._node.root else None


class Broadcast(Collective):
    """The root sends to all nodes. Other nodes call `send` too, and their vector is ignored.

    The arguments are as for `Collective`, but the default compressor is "identity".
    """

    _ROUTE = lib.P2P_ROUTE_BROADCAST

    def __init__(self, memory: str | None = None, *, compressor: str | None = "identity", **arguments: Any) -> None:
        super().__init__(memory, compressor=compressor, **arguments)

    def value(self) -> np.ndarray:
        """Return the vector of the root. The root must use this result too, because it may be compressed."""
        return self._result(lib.p2p_collective_receive)


class AllReduce(Collective):
    """A gather without reference vectors, then an uncompressed broadcast of the mean. Arguments: see `Collective`."""

    _ROUTE = lib.P2P_ROUTE_ALL_REDUCE

    def mean(self) -> np.ndarray:
        """Return the mean of the vectors, or the result of a robust aggregator."""
        return self._result(lib.p2p_collective_receive)
