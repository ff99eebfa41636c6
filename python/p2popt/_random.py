"""The random streams of p2popt/random.h."""

import functools
from typing import Any

import numpy as np

from ._library import ffi, lib

SHARED = 0xFFFFFFFF  # P2P_NODE_SHARED
Size = int | tuple[int, ...] | None


class Random:
    """A reproducible random stream, determined by the seed, the node, the round and earlier draws in that round.

    Attributes:
        node: the rank that the stream belongs to. In a compressor's `decode`, this is the sender.
    """

    def __init__(self, seed: int, node: int, round: int, stream: int, shared_stream: int | None = None) -> None:
        self.node, self._shared_stream = node, stream if shared_stream is None else shared_stream
        self._position = ffi.new("p2p_random *", {"seed": seed, "node": node, "round": round, "stream": stream})

    @functools.cached_property
    def shared(self) -> "Random":
        """A stream that is the same at all nodes, provided that they make the same sequence of draws."""
        return Random(self._position.seed, SHARED, self._position.round, self._shared_stream)

    def _draw(self, function: Any, size: Size) -> Any:
        values = np.empty(() if size is None else size)
        function(self._position, values.size, ffi.from_buffer("double[]", values))
        return float(values) if size is None else values

    def uniform(self, size: Size = None) -> Any:
        """Return a uniform float in [0, 1) with 24 random bits, or a float64 array of shape `size`."""
        return self._draw(lib.p2p_random_uniform, size)

    def normal(self, size: Size = None) -> Any:
        """Return a standard normal float, or a float64 array of shape `size`."""
        return self._draw(lib.p2p_random_normal, size)

    def permutation(self, count: int) -> np.ndarray:
        """Return the numbers 0 to count - 1 in a random order."""
        order = np.empty(count, np.intp)
        lib.p2p_random_permutation(self._position, count, ffi.from_buffer("size_t[]", order))
        return order
