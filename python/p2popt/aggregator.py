"""Robust aggregation of NumPy arrays without a swarm. p2popt-aggregators(7) lists the aggregators and sources."""

import warnings

import numpy as np
from numpy.typing import ArrayLike, DTypeLike

from ._arguments import check_arguments
from ._library import ffi, lib, reals, type_of, vector
from .errors import InvalidArgument, check, new


class Aggregator:
    """Combines several arrays into one. Some aggregators, such as centered-clip, start from their previous result.

    Args:
        spec: name and options, such as "median" or "arc|trimmed-mean:f=1".
        count: maximum number of arrays per call, not counting `own`.
        dim: number of entries in each array.
        dtype: float32 or float64. Inputs are converted to this type.
        seed: seed for randomised aggregators, such as bucketing. Each call draws new numbers.

    Attributes:
        refused: indices of the arrays that the last call excluded because they were huge or not finite.

    Raises:
        InvalidArgument: the spec is invalid, or the aggregator requires more than `count` arrays.
        TypeError: dtype is neither float32 nor float64.
    """

    def __init__(self, spec: str, count: int, dim: int, dtype: DTypeLike = np.float64, *, seed: int = 1) -> None:
        check_arguments(Aggregator.__init__, locals())
        self.handle = new("p2p_aggregator", lib.p2p_aggregator_new, spec.encode(), count, dim, type_of(dtype))
        self.dtype, self._seed, self._round = np.dtype(dtype), seed, 0
        self.refused: tuple[int, ...] = ()

    def __call__(
        self, arrays: ArrayLike, *, own: ArrayLike | None = None, weights: ArrayLike | None = None
    ) -> np.ndarray:
        """Aggregate along the first axis and return a new array of shape (...). The inputs are not modified.

        Args:
            arrays: shape (n, ...), with n <= count and dim entries per array.
            own: the node's local, trusted array of shape (...), which aggregators such as clipped-gossip require.
            weights: n numbers that sum to 1, or n + 1 with the weight of `own` first. Default: equal weights.

        Raises:
            InvalidArgument: a shape or a weight is invalid.
            NotSupported: too few valid arrays remain for this aggregator.
        """
        stack = _stack(arrays, self.dtype)
        result = np.empty(stack.shape[1:], self.dtype)
        views = [vector(row) for row in stack.reshape(len(stack), -1)]
        if own is not None and np.size(own) != result.size:
            raise InvalidArgument(f"own of shape {np.shape(own)}: expected {result.shape}")
        mine = (ffi.NULL, 0, type_of(self.dtype)) if own is None else vector(reals(own, self.dtype))
        shares = ffi.NULL if weights is None else _weights(weights, len(stack), own is not None)
        lib.p2p_aggregator_round(self.handle, self._seed, self._round)
        check(lib.p2p_aggregator_apply(self.handle, mine, len(views), views, shares, vector(result, True)))
        self._round += 1
        senders = ffi.new("size_t **")
        self.refused = tuple(senders[0][i] for i in range(lib.p2p_aggregator_refused(self.handle, senders)))
        return result


def _stack(arrays: ArrayLike, dtype: DTypeLike = None) -> np.ndarray:
    stack = reals(arrays, dtype)
    if stack.ndim == 0 or stack.size == 0:
        raise InvalidArgument(f"arrays of shape {stack.shape}: expected (n, ...) with at least one entry")
    return stack


def _weights(weights: ArrayLike, count: int, has_own: bool) -> list[float]:
    if np.shape(weights) != (count + has_own,):
        raise InvalidArgument(f"weights of shape {np.shape(weights)}: expected ({count + has_own},)")
    return ([] if has_own else [0.0]) + reals(weights).tolist()


def aggregate(
    arrays: ArrayLike, spec: str, *, own: ArrayLike | None = None, weights: ArrayLike | None = None, seed: int = 1
) -> np.ndarray:
    """Aggregate an array of shape (n, ...) along its first axis, and return a new array of shape (...).

    The result is float32 for float32 input and float64 otherwise. Arrays that are huge or not finite are excluded
    with a RuntimeWarning. See `Aggregator` for the arguments and errors.
    """
    check_arguments(aggregate, locals())
    stack = _stack(arrays)
    rule = Aggregator(spec, len(stack), stack[0].size, stack.dtype, seed=seed)
    result = rule(stack, own=own, weights=weights)
    if rule.refused:
        warnings.warn(f"arrays {list(rule.refused)} are huge or not finite and were excluded", RuntimeWarning, 2)
    return result
