"""The slope of a function of one variable, by finite differences whose step adapts to its units and its noise.

Most slopes need two differences, which agree. If they disagree by more than rounding and truncation explain, the noise
is measured and the step is chosen from it, following Moré and Wild, "Estimating derivatives of noisy simulations"
(2012). Instead of estimating a higher derivative, we lengthen the step until the truncation error exceeds the noise.
"""

import math
from typing import Callable, NamedTuple

import numpy as np

_DOUBLE, _FLOAT = 2.0**-52, 2.0**-23
_FIRST_STEP = _DOUBLE ** (1 / 3)  # relative to max(|x|, 1)

# These constants were chosen empirically.
_LONGEST_STEP = 1e3  # relative to max(|x|, 1); a step that exceeds it stops growing
_MAX_RADIUS = 0.1  # relative to max(|x|, 1)
_SHRINK = math.e**2  # irrational, because rounded values often give equal slopes at steps with a simple ratio
_GROWTH, _NOISY_GROWTH = 32, 3  # ratios of successive steps
_STEEP = 1e3  # a step that dwarfs x needs to raise f by no more than this factor
_VALLEY_PASSES = 4  # each makes the direction of a valley about six times as accurate
_BISECTIONS = 20  # in the search for the edge of a plateau
_SAMPLES = (
    np.sqrt([0, 2, 7, 19, 31, 53, 79, 101, 139]) / 12
)  # in steps; uneven, to avoid aliasing with a rounding grid
# Changes of f, in multiples of the error of one value:
_AGREEMENT = 4  # two noisy differences agree below this
_SIGNIFICANT = 8  # errors cannot explain more than this
_VISIBLE = 30  # a difference below this says too little about the position of a minimum
_FAINT = 1000  # a longer step is tried below this
_AMPLE = 1e7  # a noisy difference needs no longer step above this


class _Difference(NamedTuple):
    step: float
    slope: float
    bend: float  # the second difference of the values
    rounding: float  # of a value, with the effect of a rounded x
    is_single: bool  # the values fit into float32

    @property
    def change(self) -> float:
        return abs(self.slope) * self.step + abs(self.bend)

    def is_faint(self) -> bool:
        return self.change <= _FAINT * self.rounding


class Line:
    """f has the value f_x at x, and is called only from lower to upper. Equal inputs give equal slopes.

    `noise` is the error of a value, if the caller already knows it.

    Attributes:
        slope: the derivative at x.
        noise: the measured error of a value, or 0 if the differences gave no reason to measure it.
        radius: a distance over which the slope is nearly linear and, if possible, changes by far more than its error.
        error: the effect of that noise on the slope.
        is_straight: no step was found at which the curvature stands out from the noise, or the slope dwarfs it.
        is_hidden: no step was found at which the slope or the curvature stands out from the noise.
    """

    def __init__(
        self, f: Callable[[float], float], x: float, f_x: float, lower: float, upper: float, noise: float = 0
    ):
        self._f, self._x, self._f_x = f, x, f_x
        self._above, self._below = upper - x, x - lower
        self._inward = 1 if self._above >= self._below else -1
        self._longest = min(_LONGEST_STEP * max(abs(x), 1), max(self._above, self._below) / 2)
        self.slope, self.noise, self.radius, self.is_hidden = 0.0, 0.0, 0.0, False
        self.error, self.is_straight = 0.0, False
        if not math.isfinite(f_x):
            self.slope = math.nan
        elif max(self._above, self._below) > 4 * _DOUBLE * abs(x):
            with np.errstate(all="ignore"):
                first = self._first_difference()
                if noise:
                    best = self._outgrow_noise(first, noise)
                else:
                    best = self._lengthen(first) if first.is_faint() else self._shorten(first)
                clear = _FAINT * max(self.noise, best.rounding)
                share = math.sqrt(clear / abs(best.bend)) if abs(best.bend) > clear else 1
                self.slope, self.radius = best.slope, min(share * best.step / 2, _MAX_RADIUS * max(abs(x), 1))

    def descends(self, shortest: float) -> bool:
        """Walk away from x in both directions, and return whether the first significant change of f is a decrease."""
        error = max(self.noise, _FAINT * _DOUBLE * abs(self._f_x))
        for sign, room in (1, self._above), (-1, self._below):
            step, rise = shortest, 0.0
            while step <= min(room, 2 * self._longest) and abs(rise) <= _SIGNIFICANT * error:
                rise = self._rise(sign * step)
                step *= 2
            if rise < -_SIGNIFICANT * error:
                return True
        return False

    def _rise(self, move: float) -> float:
        """Return f(x + move) - f(x), or NaN outside the domain of f."""
        try:
            with np.errstate(all="ignore"):
                return self._f(self._x + move) - self._f_x
        except (ArithmeticError, ValueError):
            return math.nan

    def _difference(self, step: float) -> _Difference:
        """Return a second-order difference, which is central or, near a bound, one-sided."""
        step = min(step, max(self._above, self._below) / 2)
        is_central = step <= min(self._above, self._below)
        move = (self._x + self._inward * step) - self._x
        values = self._f(self._x + move), self._f(self._x + (-move if is_central else 2 * move))
        near, other = (value - self._f_x for value in values)
        bend = other + near if is_central else other - 2 * near
        is_single = all(float(np.float32(value)) == value for value in values)
        steepness = max(abs(near), abs(other)) / step
        rounding = (_FLOAT if is_single else _DOUBLE) * (abs(self._f_x) + steepness * abs(self._x))
        return _Difference(step, (near - bend / 2) / move, bend, rounding, is_single)

    def _first_difference(self) -> _Difference:
        """In tiny units, the usual step raises f so far that the rounding errors of those values hide the slope."""
        usual = self._difference(_FIRST_STEP * max(abs(self._x), 1))
        if not (usual.step > abs(self._x) > 0 and 0 < _STEEP**2 * abs(self._f_x) < abs(usual.bend) < math.inf):
            return usual
        return self._difference(max(usual.step * math.sqrt(_STEEP * abs(self._f_x / usual.bend)), abs(self._x)))

    def _longer(self, last: _Difference, factor: float) -> _Difference | None:
        """Return None if the step cannot grow, or if f does not exist that far away."""
        if last.step >= self._longest:
            return None
        try:
            longer = self._difference(factor * last.step)
        except (ArithmeticError, ValueError):
            return None
        return longer if math.isfinite(longer.change) else None

    def _lengthen(self, best: _Difference) -> _Difference:
        """A longer step counts only if rounding or noise can explain the change of the slope."""
        while best.is_faint() and (longer := self._longer(best, _GROWTH)):
            agrees = abs(longer.slope - best.slope) * best.step <= _SIGNIFICANT * best.rounding
            if best.change == 0 and longer.change > 0 and (jump := self._jump(longer.step)):
                return self._outgrow_noise(best, jump / 2)
            if best.change > 0 and (best.is_single or not agrees) and (noise := self._scatter(best.step)):
                return self._outgrow_noise(best, noise)
            if not agrees:
                break
            best = longer
        return best

    def _shorten(self, best: _Difference) -> _Difference:
        """Shorten the step until f is nearly a parabola. Small disagreements that do not fall come from noise."""
        previous, last_gap, least_gap = best, math.inf, math.inf
        while best.step > max(1e-10 * abs(self._x), 1e-20):
            shorter = self._difference(best.step / _SHRINK)
            if shorter.change == 0:
                if not self._jump(best.step):
                    return shorter
                break
            gap = abs(shorter.slope - best.slope)
            excused = 1e-4 * abs(shorter.bend) + _SIGNIFICANT * shorter.rounding
            if self._straddles_well(best, shorter):
                previous = best = shorter
                continue
            if gap < 1e-8 * abs(shorter.slope) + excused / shorter.step:
                return self._outgrow_noise(best, self._scatter(best.step)) if best.is_single else best
            if gap > last_gap / _SHRINK and gap * shorter.step < 1e-4 * abs(self._f_x):
                break
            previous, best, last_gap, least_gap = best, shorter, gap, min(gap, least_gap)
        else:
            if last_gap <= _SHRINK * least_gap:  # noise would have widened the gap, so this is a kink
                return best
        return self._outgrow_noise(previous, self._scatter(previous.step))

    def _straddles_well(self, longer: _Difference, shorter: _Difference) -> bool:
        """Both differences reach the same level ground around x, so their slopes agree, but say nothing."""
        is_level = abs(shorter.bend - longer.bend) + abs(shorter.slope) * shorter.step <= 1e-3 * abs(shorter.bend)
        return is_level and abs(shorter.bend) > _AMPLE * shorter.rounding

    def _jump(self, step: float) -> float:
        """f is constant near x, but not over this step. Return the height of the next stair, or 0 if f is continuous."""
        is_central = step <= min(self._above, self._below)
        inner, outer = 0.0, self._inward * step
        if (height := self._rise(outer)) == 0:
            outer *= -1 if is_central else 2
            height = self._rise(outer)
        repeats = False
        for _ in range(_BISECTIONS):
            middle = (inner + outer) / 2
            if (rise := self._rise(middle)) == 0:
                inner = middle
            else:
                outer, height, repeats = middle, rise, rise == height
        return self._beyond_rounding(abs(height)) if repeats else 0

    def _scatter(self, step: float) -> float:
        """Return the standard deviation of f around a cubic, over the interval of the difference with this step."""
        is_central = step <= min(self._above, self._below)
        moves = (self._x + self._inward * step * (2 * _SAMPLES - is_central)) - self._x
        rises = np.array([self._rise(move) for move in moves])
        cubics = np.linalg.qr(np.vander(moves / step, 4))[0]
        return self._beyond_rounding(math.hypot(*(rises - cubics @ (rises @ cubics))) / math.sqrt(len(moves) - 4))

    def _beyond_rounding(self, error: float) -> float:
        """The rounding of a double does not count as noise, and neither does a value that is not finite."""
        return error if _SIGNIFICANT * _DOUBLE * abs(self._f_x) < error < math.inf else 0

    def _outgrow_noise(self, best: _Difference, noise: float) -> _Difference:
        """Lengthen the step for as long as this noise explains the change of the slope."""
        if not noise:
            return best
        self.noise = max(noise, best.rounding / 2)
        while best.change < _AMPLE * self.noise and (longer := self._longer(best, _NOISY_GROWTH)):
            amplification = 1 if longer.step <= min(self._above, self._below) else 4  # of noise, if one-sided
            allowed = _AGREEMENT * amplification * max(self.noise, best.rounding / 2)
            gap = longer.slope - best.slope
            # A truncation error cannot show before the slope or the curvature does.
            if abs(gap) * best.step > allowed and longer.change >= _VISIBLE * self.noise:
                # Richardson extrapolation, unless the gap has grown faster than a truncation error does.
                if amplification == 1 and abs(gap) * best.step < 2 * _NOISY_GROWTH**3 * allowed:
                    best = best._replace(slope=best.slope - gap / (_NOISY_GROWTH**2 - 1))
                break
            best = longer
        self.error = self.noise / best.step
        self.is_straight = abs(best.bend) < _VISIBLE * self.noise and best.change < _AMPLE * self.noise
        self.is_hidden = best.change < _VISIBLE * self.noise
        return best


def flattest_direction(
    f: Callable[[np.ndarray], float], x: np.ndarray, steps: np.ndarray, noise: float
) -> np.ndarray:
    """Return the direction in which f has the least curvature, starting from these steps along the axes.

    The walls of an oblique valley limit all those steps, so noise hides its floor. The second differences are therefore
    repeated along their own eigenvectors, with longer steps along the flat ones.
    """
    basis, f_x = np.diag(steps)[steps != 0], f(x)

    def bend(step: np.ndarray) -> float:
        return f(x + step) + f(x - step) - 2 * f_x

    for _ in range(_VALLEY_PASSES):
        bends = np.array([bend(step) for step in basis])
        hessian = np.diag(bends)
        for i, k in zip(*np.tril_indices(len(basis), -1)):
            hessian[i, k] = (bend(basis[i] + basis[k]) - bends[i] - bends[k]) / 2
        if not np.isfinite(hessian).all():
            break
        values, vectors = np.linalg.eigh(hessian)
        basis = (vectors * np.sqrt(_FAINT * noise / np.maximum(values, _VISIBLE * noise))).T @ basis
        if values[0] > _VISIBLE * noise:
            break
    return basis[0]
