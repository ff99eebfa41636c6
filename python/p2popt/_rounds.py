"""Drives a custom method's coroutine from the engine's stages.

The method has one stage, which the engine repeats until the coroutine returns. Each pass computes at most one
gradient, and then makes at most one exchange.
"""

import dataclasses
from typing import Any, Coroutine, Generator

import numpy as np
from numpy.typing import ArrayLike

from ._library import array_of, ffi, lib, vector
from ._member import vector_of
from ._random import Random
from .errors import check

NOTHING = (ffi.NULL, 0, lib.P2P_F32)
_ALL_SAMPLES = 0xFFFFFFFF


class _Request:
    """Work for the engine. `await` passes it to the stage."""

    def __await__(self) -> Generator[Any, Any, Any]:
        return (yield self)


@dataclasses.dataclass(eq=False)
class Gradient(_Request):
    x: np.ndarray
    draw: int


@dataclasses.dataclass(eq=False)
class Exchange(_Request):
    vectors: list[tuple[Any, np.ndarray | None]]  # collectives, and their vectors


class Context:
    """A custom method's view of its node, for use within `start` and `round`.

    Attributes:
        rank, nodes: this node's zero-based index, and the size of the swarm.
        root: whether this node acts as a parameter server, as node 0 of a star and all nodes of a complete graph do.
        dim, dtype: size and type of x.
        L, mu: the smoothness and strong convexity constants, or 0 if unknown.
        gap: the spectral gap of the mixing matrix, or 0 if unknown.
        omega, delta: the constants of the swarm's compressor, as in `p2popt.Compressor`.
        round: k in the round that computes x_{k+1} from x_k.
    """

    def __init__(self, m: Any) -> None:
        at, constants = m.setting, ffi.new("p2p_compressor_constants **")
        check(lib.p2p_method_compressor_constants(m, ffi.NULL, 0, constants, ffi.NULL))
        self.rank, self.nodes, self.root = at.rank, at.nodes, bool(m.root)
        self.dim, self.dtype = at.dim, array_of(m.x).dtype
        self.L, self.mu, self.gap = at.smoothness, at.convexity, at.gap
        self.omega, self.delta = constants[0].omega, constants[0].delta
        self.round, self._random, self._seed = 0, None, at.seed
        self._is_robust = bool(at.robust)
        self._m = None  # the p2p_method_context, while a function of the method runs
        self._status = lib.P2P_OK  # of the last call of the library
        self._draws = 0  # number of the next minibatch
        self._unawaited: list[_Request] = []
        self._arrived: list[Any] = []  # the collectives whose messages can be read

    def __setattr__(self, key: str, value: Any) -> None:
        if "_arrived" in vars(self) and key not in vars(self):
            raise AttributeError(f"node.{key}: checkpoints would not save it. Assign self.{key} in start")
        vars(self)[key] = value

    @property
    def random(self) -> Random:
        """The random numbers of this node in this round."""
        self._random = self._random or Random(self._seed, self.rank, self.round, lib.P2P_STREAM_METHOD)
        return self._random

    def gradient(self, x: ArrayLike, samples: str = "new") -> Gradient:
        """`await node.gradient(x)` returns the gradient of the local objective as a new array of shape (dim,).

        Args:
            x: the point, of shape (dim,), which is copied.
            samples: if `batch` is set, whether to use a "new" minibatch, the "same" one again, or "all" samples.

        Raises:
            ValueError: x has the wrong shape, or `samples` is unknown.
        """
        if samples not in ("new", "same", "all"):
            raise ValueError(f"samples={samples!r}: expected 'new', 'same' or 'all'")
        self._draws += samples == "new"
        draw = _ALL_SAMPLES if samples == "all" else max(self._draws - 1, 0) % _ALL_SAMPLES
        return self._request(Gradient(vector_of("the point", x, (self.dim,), self.dtype), draw))

    def together(self, *sends: Exchange) -> Exchange:
        """`await node.together(a.send(x), b.send(y))` sends several vectors in a single exchange."""
        for send in sends:
            if not isinstance(send, Exchange) or send not in self._unawaited:
                raise TypeError(f"together got a {type(send).__name__}: expected results of send, without await")
            self._unawaited.remove(send)
        return self._request(Exchange([pair for send in sends for pair in send.vectors]))

    def prox(self, x: ArrayLike, step: float) -> np.ndarray:
        """Return prox_{step r}(x) as a new array of shape (dim,), where r is the problem's regulariser or set.

        The method must have the trait "prox".
        """
        result = vector_of("x", x, (self.dim,), self.dtype)
        self._check(lib.p2p_method_prox(self._engine(), step, vector(result, True)))
        return result

    def _request(self, request: Any) -> Any:
        self._unawaited.append(request)
        return request

    def _engine(self) -> Any:
        if self._m is None:
            raise RuntimeError("the node and its collectives work only within start and round of their method")
        return self._m

    def _check(self, status: int) -> None:
        self._status = status
        check(status)


class Round:
    """One call of the function `round` of a method.

    Attributes:
        request: the work that the coroutine waits for. None: it can continue, or it has returned.
    """

    def __init__(self, coroutine: Coroutine, node: Context) -> None:
        self._coroutine, self._node = coroutine, node
        self.request: Gradient | Exchange | None = None
        self.is_complete = False

    def resume(self, m: Any, result: np.ndarray | None = None) -> None:
        """Run the coroutine to its next `await`, or to its end."""
        node, node._m = self._node, m
        try:
            self.request = self._coroutine.send(result)
            if self.request not in node._unawaited:
                self._coroutine.throw(TypeError("await: expected a new call of gradient, send or together"))
            node._unawaited.remove(self.request)
            if node._unawaited:
                self._coroutine.throw(_forgotten(node))
        except StopIteration as end:
            self.request, self.is_complete = None, True
            if end.value is not None:
                raise TypeError("round returned a value: expected an assignment to self.x") from None
            if node._unawaited:
                raise _forgotten(node) from None
        finally:
            node._m, node._arrived = None, []


def _forgotten(node: Context) -> Exception:
    name = "gradient" if isinstance(node._unawaited[0], Gradient) else "send"
    return RuntimeError(f"round called {name} without await")
