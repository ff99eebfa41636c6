"""The function of one node in `minimize`: its value, and its gradient from `jac` or from finite differences."""

import functools
import warnings
from typing import Any, Callable

import numpy as np

from ._differences import Line
from ._library import reals
from .errors import InvalidArgument

_TEST_STEP = 1e-3  # of the test of the gradient. It also suits a function that computes with floats


def _scalar(value: Any) -> float:
    is_sequence = isinstance(value, (tuple, list))
    if value is None or is_sequence or np.size(value) != 1:
        found = f"the shape {value.shape}" if hasattr(value, "shape") else f"the type {type(value).__name__}"
        raise InvalidArgument(
            f"the value of fun has {found}: expected a scalar. Pass a gradient as jac=function, "
            "or use jac=True if fun returns the value and the gradient"
        )
    return float(np.asarray(value).item())


class Objective:
    """`fun`, `jac` and `args` are as in `minimize`. No evaluation leaves the bounds."""

    def __init__(self, fun: Callable | None, jac: Any, args: tuple, lower: Any = -np.inf, upper: Any = np.inf):
        self._fun, self._jac, self._args = fun, jac, args
        self._lower, self._upper = lower, upper
        self.has_value = fun is not None
        self.nfev = self.njev = 0

    def value(self, x: np.ndarray) -> float:
        return _scalar(self._pair(x)[0] if self._jac is True else self._call(x))

    def gradient(self, x: np.ndarray) -> np.ndarray:
        """The first call must be at the start."""
        self.njev += 1
        if self._jac is None:
            return self._differences(x)
        g = self._given_gradient(x)
        if self.njev == 1 and self.has_value:
            self._test_gradient(x, g)
        return g

    def _call(self, x: np.ndarray) -> Any:
        self.nfev += 1
        return self._fun(np.clip(x, self._lower, self._upper), *self._args)

    def _pair(self, x: np.ndarray) -> Any:
        pair = self._call(x)
        if not isinstance(pair, (tuple, list)) or len(pair) != 2:
            raise InvalidArgument(
                "fun did not return a pair: expected the value and the gradient, because jac is True"
            )
        return pair

    def _given_gradient(self, x: np.ndarray) -> np.ndarray:
        g = np.array(reals(self._pair(x)[1] if self._jac is True else self._jac(x.copy(), *self._args)), ndmin=1)
        if g.shape != x.shape:
            raise InvalidArgument(f"the gradient has the shape {g.shape}: expected {x.shape}, the shape of x0")
        return g

    def _inward(self, x: np.ndarray, lengths: np.ndarray) -> np.ndarray:
        """Return steps towards the farther bound. Two of them stay within the bounds."""
        above, below = self._upper - x, x - self._lower
        return np.where(above >= below, np.minimum(lengths, above / 2), -np.minimum(lengths, below / 2))

    def _value_with(self, x: np.ndarray, k: int, entry: float) -> float:
        moved = x.copy()
        moved[k] = entry
        return self.value(moved)

    def _differences(self, x: np.ndarray) -> np.ndarray:
        f, g = self.value(x), np.zeros_like(x)
        for k, (entry, lower, upper) in enumerate(np.broadcast(x, self._lower, self._upper)):
            g[k] = Line(functools.partial(self._value_with, x, k), entry, f, lower, upper).slope()
        return g

    def _test_gradient(self, x: np.ndarray, g: np.ndarray) -> None:
        """Compare g with the change of f along one line. The curvature and the rounding of f count in favour of g."""
        lengths = np.where(x != 0, abs(x), 1) * np.random.default_rng(0).uniform(0.5, 1.5, x.size)
        step = self._inward(x, _TEST_STEP * lengths)
        f, near, far = (self.value(x + count * step) for count in range(3))
        bend = far - 2 * near + f
        change, predicted = near - f - bend / 2, float(g @ step)
        doubt = 2 * abs(bend) + 1e-6 * abs(f) + 0.05 * np.linalg.norm(g * step)
        # A gradient that differs in a second call has noise, as with minibatches.
        if (np.isnan(f) or abs(change - predicted) > doubt) and np.allclose(g, self._given_gradient(x), atol=0):
            warnings.warn(
                f"the gradient contradicts fun at the initial point: a short step changes fun by {change:.3g}, "
                f"but the gradient predicts {predicted:.3g}",
                RuntimeWarning,
            )
