"""Compression of NumPy arrays without a swarm; see p2popt-compressors(7) and p2popt-compressors-extra(7)."""

from typing import Any

import numpy as np
from numpy.typing import ArrayLike, DTypeLike

from ._arguments import check_arguments
from ._library import array_of, ffi, lib, reals, text, type_of, vector
from .errors import InvalidArgument, check, new

Message = bytes | bytearray | memoryview | np.ndarray


class Compressor:
    """A compression operator C for arrays of `dim` entries. Only one thread may use it at a time.

        c = Compressor("topk:k=1%+qinf:bits=4", x.size, x.dtype)
        y = c.decompress(c.compress(x))

    Random numbers depend only on `seed` and on the arguments `node` (the sender's rank) and `round`, so the sender
    and the receiver must use the same values. Use a new round for each message, because a randomised compressor
    otherwise repeats its errors.

    Args:
        spec: name and options, such as "qinf:bits=2" or "ef14(sign)".
        dim: number of entries.
        dtype: float32 or float64. Inputs are converted to this type.
        nodes: number of senders, which matters only for correlated compressors such as permk.
        seed: random seed.
        scale: range of quantisers that do not transmit a scale, such as binary.

    Attributes:
        bound: maximum length of a message in bytes.
        omega: E|C(x) - x|^2 <= omega |x|^2 for an unbiased compressor, otherwise NaN.
        delta: E|C(x) - x|^2 <= (1 - delta) |x|^2 for a contractive compressor, otherwise NaN.

    Raises:
        InvalidArgument: the spec is invalid or incompatible with dim.
        TypeError: dtype is neither float32 nor float64.
    """

    def __init__(
        self, spec: str, dim: int, dtype: DTypeLike = np.float32, *, nodes: int = 1, seed: int = 1, scale: float = 1
    ) -> None:
        check_arguments(Compressor.__init__, locals())
        shape = ffi.new("p2p_vector_shape *", {"dim": dim, "type": type_of(dtype), "nodes": nodes})
        self.handle = new("p2p_compressor", lib.p2p_compressor_new, spec.encode(), shape)
        constants = lib.p2p_compressor_constants_of(self.handle)
        self.spec, self.dim, self.dtype = text(lib.p2p_compressor_spec(self.handle)), dim, np.dtype(dtype)
        self.bound, self.omega, self.delta = lib.p2p_compressor_bound(self.handle), constants.omega, constants.delta
        self._env = ffi.new("p2p_message_context *", {"seed": seed, "scale": scale})
        self._buffer = ffi.from_buffer("uint8_t[]", np.empty(self.bound, np.uint8))

    def __repr__(self) -> str:
        return f"Compressor({self.spec!r}, {self.dim}, {self.dtype.name!r})"

    def _at(self, node: int, round: int) -> Any:
        self._env.node, self._env.round = node, round
        return self._env

    def compress(self, x: ArrayLike, *, node: int = 0, round: int = 0) -> bytes:
        """Encode x, which has dim entries in any shape and is not modified, as a message of at most `bound` bytes.

        Raises:
            InvalidArgument: x has the wrong size or a non-finite entry.
        """
        view, length = vector(reals(x, self.dtype)), ffi.new("size_t *")
        check(lib.p2p_compressor_encode(self.handle, view, self._at(node, round), self._buffer, self.bound, length))
        return ffi.buffer(self._buffer, length[0])[:]

    def decompress(self, message: Message, *, node: int = 0, round: int = 0) -> np.ndarray:
        """Return C(x) as a new array of shape (dim,). Raises ProtocolError if the message is invalid."""
        y, data = np.empty(self.dim, self.dtype), ffi.from_buffer("uint8_t[]", message)
        check(lib.p2p_compressor_decode(self.handle, self._at(node, round), data, len(data), vector(y, True)))
        return y

    def add_to(self, y: np.ndarray, message: Message, factor: float = 1, *, node: int = 0, round: int = 0) -> None:
        """Decode a message and add factor * C(x) to the C-contiguous array y in place.

        Raises:
            InvalidArgument: y has the wrong size or dtype.
            ProtocolError: the message is invalid, in which case y is unchanged.
        """
        if (y.size, y.dtype) != (self.dim, self.dtype):
            raise InvalidArgument(f"y has {y.size} entries of {y.dtype}: expected {self.dim} of {self.dtype}")
        data = ffi.from_buffer("uint8_t[]", message)
        check(
            lib.p2p_compressor_axpy(self.handle, self._at(node, round), data, len(data), 0, factor, vector(y, True))
        )

    def __call__(self, x: ArrayLike, *, node: int = 0, round: int = 0) -> np.ndarray:
        """Return C(x) as a new array with the shape of x. Raises the same errors as `compress`."""
        return self.decompress(self.compress(x, node=node, round=round), node=node, round=round).reshape(np.shape(x))

    def _memory(self) -> list[np.ndarray]:
        name, value, arrays = ffi.new("char **"), ffi.new("p2p_vec *"), []
        while lib.p2p_compressor_state(self.handle, len(arrays), name, value):
            arrays.append(array_of(value))
        return arrays

    @property
    def state(self) -> list[np.ndarray]:
        """A copy of the state kept between rounds, such as the error-feedback residual of ef14.

        Assign a saved value to restore it, which raises InvalidArgument if the shapes differ.
        """
        return [array.copy() for array in self._memory()]

    @state.setter
    def state(self, saved: list[np.ndarray]) -> None:
        found, needed = [np.shape(array) for array in saved], [array.shape for array in self._memory()]
        if found != needed:
            raise InvalidArgument(f"state with shapes {found}: expected {needed}")
        for array, values in zip(self._memory(), saved):
            array[:] = values


def compress(x: ArrayLike, spec: str, *, seed: int = 1) -> np.ndarray:
    """Return C(x) as a receiver would decode it, in a new array with the shape of x.

    The result is float32 for float32 input and float64 otherwise. See `Compressor` for the arguments and errors.
    """
    check_arguments(compress, locals())
    array = reals(x)
    return Compressor(spec, array.size, array.dtype, seed=seed)(array)
