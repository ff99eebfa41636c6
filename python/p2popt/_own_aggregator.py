"""Aggregators in Python; see p2popt/aggregator.h."""

import dataclasses
import math
from typing import Any

import numpy as np

from ._library import array_of, ffi, lib, sized
from ._member import Member, Registration, vector_of
from ._random import SHARED, Random
from .errors import InvalidArgument, check


@dataclasses.dataclass(frozen=True)
class Inputs:
    """The context that a custom aggregator's `combine` receives along with its n vectors."""

    weights: np.ndarray  #: shape (n,), summing to 1
    own: bool  #: True if vectors[0] is the vector of this node
    f: int  #: the option f, minus the number of vectors that the library has refused
    previous: np.ndarray  #: a copy of the last result, of shape (d,); initially 0, and saved in checkpoints
    random: Random  #: random numbers that are the same at all nodes


class Aggregator(Member):
    """Base class for custom aggregators, as in `class Rule(custom.Aggregator, name="my-rule")`.

    Define `combine(self, vectors, inputs)`, which receives a finite copy of the vectors, of shape (n, d), and the
    `Inputs`. It must return a finite vector of shape (d,), draw random numbers only from `inputs.random`, and keep no
    state other than `inputs.previous`. Class attributes declare the options and their defaults, and the option f is
    the number of Byzantine vectors.

    Args:
        name: the name to use in specs, which should start with "my-". Omit it for an intermediate base class.
        breakdown: the breakdown point, in (0, 1]. `combine` is called only with more than f / breakdown vectors.

    Raises:
        InvalidArgument: the name is invalid or taken, or `breakdown` is out of range.
        TypeError: the class lacks `combine` or defines `__init__`.
    """

    family = "aggregator"

    def __init_subclass__(cls, name: str | None = None, breakdown: float = 1 / 2) -> None:
        if not 0 < breakdown <= 1:
            raise InvalidArgument(f"breakdown={breakdown}: expected a fraction above 0, such as 1 / 3")
        if name is not None:
            cls._register(name, ("combine",), {"breakdown": breakdown}, _add)


def _combine(registration: Registration, param: Any, given: Any, previous: np.ndarray) -> np.ndarray:
    vectors = np.array([array_of(given.vectors[i]) for i in range(given.count)])
    weights = np.array(ffi.unpack(given.weights, given.count))
    random = Random(given.seed, SHARED, given.round, lib.P2P_STREAM_SHARED)
    inputs = Inputs(weights / weights.sum(), bool(given.own), given.attackers, previous, random)
    result = registration.instance(param, previous.size).combine(vectors, inputs)
    result = vector_of("the result of combine", result, previous.shape, previous.dtype)
    if not np.isfinite(result).all():
        raise FloatingPointError("the result of combine is not finite")
    return result


def _add(registration: Registration) -> None:
    def apply(param: Any, given: Any, z: Any) -> None:
        """Write a NaN first, so that the library detects the failure if `combine` raises an exception."""
        previous = array_of(z).copy()
        array_of(z)[0] = np.nan
        result = _combine(registration, param, given, previous.copy())
        if given.round == 0 and not np.array_equal(result, _combine(registration, param, given, previous)):
            raise RuntimeError("two identical calls to combine gave different results: draw only from inputs.random")
        array_of(z)[:] = result

    vectors_per_attacker = math.ceil(1 / registration.properties["breakdown"] - 1e-9)
    table = sized(
        "p2p_aggregator_definition",
        entry=registration.entry,
        vectors_per_attacker=vectors_per_attacker,
        extra_vectors=1,
    )
    table.breakdown = registration.string(f"1/{vectors_per_attacker}")
    table.apply = registration.callback("void(void *, p2p_aggregator_input *, p2p_vec)", apply)
    check(lib.p2p_aggregator_register(table))
