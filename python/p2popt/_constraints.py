"""Linear constraints for `minimize` and `solve_vi`, by Lagrangian duality.

With multipliers v, the problem becomes a variational inequality in z = (x, v) whose operator is
(F(x) + A'v, b - A x).
"""

import zlib
from typing import Any

import numpy as np

from ._objective import Objective
from .errors import InvalidArgument


def _table(constraint: Any, dim: int) -> np.ndarray:
    """Return the columns lb, ub and A."""
    if not all(hasattr(constraint, name) for name in ("A", "lb", "ub")):
        raise InvalidArgument(
            f"constraints contains a {type(constraint).__name__}: expected a scipy.optimize.LinearConstraint. "
            "For nonlinear constraints of single nodes, use solve_local"
        )
    if np.any(getattr(constraint, "keep_feasible", False)):
        raise InvalidArgument(
            "keep_feasible is a SciPy option that p2popt does not support: only bounds are enforced at every iterate"
        )
    matrix = np.array(constraint.A.toarray() if hasattr(constraint.A, "toarray") else constraint.A, float, ndmin=2)
    if matrix.shape[1:] != (dim,):
        raise InvalidArgument(
            f"A of a constraint has the shape {matrix.shape}: expected {dim} columns, one per entry of x0"
        )
    return np.c_[np.broadcast_to(constraint.lb, len(matrix)), np.broadcast_to(constraint.ub, len(matrix)), matrix]


class Constraints:
    """The stacked constraint rows. An equality has one multiplier, and any other row has one per finite limit."""

    def __init__(self, constraints: Any, dim: int):
        listed = constraints if isinstance(constraints, (list, tuple)) else [constraints]
        table = np.vstack([_table(constraint, dim) for constraint in listed])
        lb, ub, self.matrix = table[:, 0], table[:, 1], table[:, 2:]
        is_valid = (lb <= ub) & (lb < np.inf) & (ub > -np.inf) & np.isfinite(self.matrix).all(1)
        if bad := np.flatnonzero(~is_valid).tolist():
            raise InvalidArgument(
                f"row {bad[0]} of the constraints has the limits {lb[bad[0]]} and {ub[bad[0]]}: "
                "expected limits with a number between them, and finite coefficients"
            )
        self.digest = zlib.crc32((table + 0.0).astype("<f8").tobytes())  # the sum turns -0 into 0
        upper, lower = np.flatnonzero(ub < np.inf), np.flatnonzero((lb > -np.inf) & (lb < ub))
        self.dim, self.rows, self.limits = dim, np.r_[upper, lower], np.r_[ub[upper], lb[lower]]
        self._least = np.r_[np.where(lb == ub, -np.inf, 0)[upper], np.full(lower.size, -np.inf)]
        self._most = np.r_[np.full(upper.size, np.inf), np.zeros(lower.size)]

    def bounds(self, lower: Any = -np.inf, upper: Any = np.inf) -> dict[str, np.ndarray]:
        """Return the bounds of z, from those of x."""
        zeros = np.zeros(self.dim)
        return {"lower": np.r_[lower + zeros, self._least], "upper": np.r_[upper + zeros, self._most]}

    def multipliers(self, z: np.ndarray) -> np.ndarray:
        return np.bincount(self.rows, z[self.dim :], len(self.matrix))

    def explain_ray(self, growing: tuple[int, ...]) -> str:
        """Explain diverging entries: growing multipliers indicate infeasibility, and a growing x unboundedness."""
        if growing[0] < self.dim:
            entries = [k for k in growing if k < self.dim]
            return f"not converged: the problem seems unbounded; the entries {entries} of x grow without limit"
        rows = list(dict.fromkeys(int(self.rows[k - self.dim]) for k in growing if k >= self.dim))
        return f"not converged: the constraints seem infeasible; the rows {rows} have the largest weights in the conflict"


class Lagrangian(Objective):
    """The function and the operator of one node, at a point z."""

    def __init__(self, constraints: Constraints, *arguments: Any, **bounds: Any):
        super().__init__(*arguments, **bounds)
        self._constraints = constraints

    def value(self, z: np.ndarray) -> float:
        return super().value(z[: self._constraints.dim])

    def hidden_entry(self, others: list[Objective], z: np.ndarray, tolerance: float | None) -> int | None:
        return super().hidden_entry(others, z[: self._constraints.dim], None)  # f may decrease across a constraint

    def gradient(self, z: np.ndarray) -> np.ndarray:
        c = self._constraints
        x = z[: c.dim]
        return np.concatenate([super().gradient(x) + c.multipliers(z) @ c.matrix, c.limits - (c.matrix @ x)[c.rows]])
