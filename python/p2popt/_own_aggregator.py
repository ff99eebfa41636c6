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
    """The arguments of a rule in addition to its vectors."""

    weights: np.ndarray  #: one for each vector, with the sum 1
    own: bool  #: True if vectors[0] is the vector of this node
    f: int  #: the option f, minus the number of vectors that the library has refused
    previous: np.ndarray  #: the last result, and 0 at first. Checkpoints save it
    random: Random  #: equal at all nodes


class Aggregator(Member):
    """Base of own aggregators: `class Rule(own.Aggregator, name="my-rule")`. Their only state is the last result.

    The attributes of the class are the options, with their defaults. The option f is the number of Byzantine vectors.

    `combine(self, vectors, inputs)` gets finite vectors of the shape (n, d) and the `Inputs`. It returns one vector.

    Args:
        name: the name in specs. Begin it with "my-". Without a name, the class is only a base of other classes.
        breakdown: the rule needs more than f / breakdown vectors. With fewer, the library does not call it.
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
        """After an exception, the NaN shows the library that the rule has failed."""
        previous = array_of(z).copy()
        array_of(z)[0] = np.nan
        result = _combine(registration, param, given, previous.copy())
        if given.round == 0 and not np.array_equal(result, _combine(registration, param, given, previous)):
            raise RuntimeError("two identical calls to combine gave different results: draw only from inputs.random")
        array_of(z)[:] = result

    least_f = math.ceil(1 / registration.properties["breakdown"] - 1e-9)
    table = sized("p2p_aggregator_vt", entry=registration.entry, least_f=least_f, least=1)
    table.breakdown = registration.string(f"1/{least_f}")
    table.apply = registration.callback("void(void *, p2p_aggregator_input *, p2p_vec)", apply)
    check(lib.p2p_aggregator_register(table))
