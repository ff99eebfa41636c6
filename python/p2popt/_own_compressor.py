"""Compressors in Python; see p2popt/plugin.h."""

import functools
from typing import Any

import numpy as np

from ._library import array_of, dtype_of, ffi, lib, sized
from ._member import Member, Registration, vector_of
from ._random import Random
from .errors import Diverged, check, fail

_CONSTANTS = "omega", "delta", "bound"


class Compressor(Member):
    """Base class for custom, stateless compressors, as in `class Sign(custom.Compressor, name="my-sign")`.

    Define `encode(self, x, random)`, which receives a copy of x of shape (dim,) and returns a non-empty message as
    bytes, and `decode(self, message, random)`, which returns a finite C(x) of the same shape. Both receive the same
    `Random` stream and must use no other randomness. A received message counts as invalid if `decode` raises an
    exception.

    Class attributes declare the options and their defaults, where a percentage such as "1%" becomes a number of
    entries. self.dim and self.dtype describe the vectors, and self.nodes is the size of the swarm.

    Args:
        name: the name to use in specs, which should start with "my-". Omit it for an intermediate base class.

    Raises:
        InvalidArgument: the name is invalid or taken.
        TypeError: the class lacks `encode` or `decode`, or defines `__init__`.
    """

    family = "compressor"

    def __init_subclass__(cls, name: str | None = None) -> None:
        if name is not None:
            cls._register(name, ("encode", "decode"), {}, _add)

    def constants(self) -> dict[str, float]:
        """Override this to return a dict with any of "omega", "delta" and "bound", as in `p2popt.Compressor`.

        Methods derive their parameters from "omega" (unbiased) or "delta" (contractive). "bound" is the maximum
        message length, 16 * dim + 64 bytes by default.
        """
        return {}


class _Codec:
    """A compressor with its options and its shape. Nodes and threads share it."""

    def __init__(self, compressor: Any) -> None:
        self._compressor, self.constants = compressor, compressor.constants()
        if unknown := [key for key in self.constants if key not in _CONSTANTS]:
            raise ValueError(f"constants returned {unknown[0]!r}: expected some of {', '.join(_CONSTANTS)}")
        self.bound = int(self.constants.get("bound", 16 * compressor.dim + 64))
        self.traits = self._probe()

    def _probe(self) -> int:
        """Detect the traits in a trial, and reject outside randomness, which would desynchronise reference
        vectors."""
        place = 1, 0, 0, lib.P2P_STREAM_COMPRESS
        x, random = Random(*place).normal(self._compressor.dim).astype(self._compressor.dtype), Random(*place)
        message = self.encode(x, random)
        results = [self.decode(message, Random(*place)) for _ in range(2)]
        if message != self.encode(x, Random(*place)) or not np.array_equal(*results):
            raise RuntimeError(
                "two identical calls to the compressor gave different results: draw only from `random`"
            )
        if "shared" in vars(random):
            return lib.P2P_COMPRESSOR_RANDOM | lib.P2P_COMPRESSOR_CORRELATED
        return lib.P2P_COMPRESSOR_RANDOM if random._position.next else 0

    def encode(self, x: np.ndarray, random: Random) -> bytes:
        message = self._compressor.encode(x.copy(), random)
        if not isinstance(message, (bytes, bytearray)):
            raise TypeError(f"encode returned a {type(message).__name__}: expected bytes")
        if not 1 <= len(message) <= self.bound:
            raise ValueError(f"encode returned {len(message)} bytes: expected 1 to the constant bound={self.bound}")
        return bytes(message)

    def decode(self, message: bytes, random: Random) -> np.ndarray:
        c = self._compressor
        y = vector_of("the result of decode", c.decode(message, random), (c.dim,), c.dtype)
        if not np.isfinite(y).all():  # a short format overflows if the method diverges
            raise (FloatingPointError if np.isnan(y).any() else Diverged)("the result of decode is not finite")
        return y


def _random_of(call: Any) -> Random:
    at = call.random
    return Random(at.seed, at.node, at.round, at.stream, call.shared.stream)


@functools.lru_cache(64)
def _codec_of(cls: type, attributes: tuple) -> _Codec:
    compressor = cls()
    vars(compressor).update(attributes)
    return _Codec(compressor)


def _add(registration: Registration) -> None:
    codecs: dict[Any, _Codec] = {}  # by the address of the options

    def open_codec(param: Any, shape: Any, bound: Any, constants: Any) -> int:
        options = vars(registration.instance(param, shape.dim))
        attributes = {"dim": shape.dim, "dtype": dtype_of(shape.type), "nodes": shape.nodes, **options}
        codec = codecs[param] = _codec_of(registration.cls, tuple(attributes.items()))
        bound[0], constants.traits = codec.bound, codec.traits
        constants.omega, constants.delta = (codec.constants.get(key, np.nan) for key in ("omega", "delta"))
        return lib.P2P_OK

    def encode(call: Any, x: Any, buffer: Any, length: Any) -> int:
        """Encode x and test-decode the message, because a receiver would mistake a bug for an attack."""
        codec = codecs[call.param]
        message = codec.encode(array_of(x), _random_of(call))
        codec.decode(message, _random_of(call))
        ffi.memmove(buffer, message, len(message))
        length[0] = len(message)
        return lib.P2P_OK

    def decode(call: Any, buffer: Any, length: int, y: Any) -> int:
        try:
            array_of(y)[:] = codecs[call.param].decode(ffi.buffer(buffer, length)[:], _random_of(call))
        except Exception as error:
            return fail(lib.P2P_EPROTO, f"{type(error).__name__}: {error}")
        return lib.P2P_OK

    callback, table = registration.callback, sized("p2p_compressor_definition", entry=registration.entry)
    table.open = callback("p2p_status(void *, p2p_vector_shape *, size_t *, p2p_compressor_constants *)", open_codec)
    table.encode = callback("p2p_status(p2p_compressor_call *, p2p_view, uint8_t *, size_t *)", encode)
    table.decode = callback("p2p_status(p2p_compressor_call *, uint8_t *, size_t, p2p_vec)", decode)
    check(lib.p2p_compressor_register(table))
