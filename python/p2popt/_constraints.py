"""Linear constraints for `minimize` and `solve_vi`, by Lagrangian duality.

With multipliers v, the problem becomes a variational inequality in z = (x, v) whose operator is
(F(x) + A'v, b - A x).
"""

import zlib
from typing import Any

import numpy as np

from ._objective import Objective
from .errors import InvalidArgument


def _unpack(constraint: Any, dim: int) -> tuple[Any, np.ndarray, np.ndarray]:
    """Return A, and lb and ub with one entry per row. A sparse A stays sparse."""
    if not all(hasattr(constraint, name) for name in ("A", "lb", "ub")):
        raise InvalidArgument(
            f"constraints contains a {type(constraint).__name__}: expected a scipy.optimize.LinearConstraint. "
            "For nonlinear constraints of single nodes, use solve_coupled"
        )
    if np.any(getattr(constraint, "keep_feasible", False)):
        raise InvalidArgument(
            "keep_feasible is a SciPy option that p2popt does not support: only bounds are enforced at every iterate"
        )
    matrix = constraint.A if hasattr(constraint.A, "tocsr") else np.array(constraint.A, float, ndmin=2)
    if matrix.shape[1:] != (dim,):
        raise InvalidArgument(
            f"A of a constraint has the shape {matrix.shape}: expected {dim} columns, one per entry of x0"
        )
    return matrix, np.broadcast_to(constraint.lb, matrix.shape[0]), np.broadcast_to(constraint.ub, matrix.shape[0])


def _stack(matrices: tuple[Any, ...]) -> tuple[Any, np.ndarray]:
    """Return the stacked matrix, which is sparse if any part is, and its non-zeros in row-major order."""
    if all(isinstance(matrix, np.ndarray) for matrix in matrices):
        stacked = np.vstack(matrices)
        return stacked, stacked[stacked != 0]
    from scipy import sparse  # optional, but present if a matrix is sparse

    stacked = sparse.vstack([sparse.coo_matrix(matrix, dtype=float) for matrix in matrices], "csr")
    stacked.sum_duplicates()  # also sorts each row
    stacked.eliminate_zeros()
    return stacked, stacked.data


def _digest(*vectors: np.ndarray) -> int:
    digest = 0
    for vector in vectors:
        digest = zlib.crc32(np.asarray(vector + 0.0, "<f8"), digest)  # the sum turns -0 into 0
    return digest


class Constraints:
    """The stacked constraint rows. An equality has one multiplier, and any other row has one per finite limit."""

    def __init__(self, constraints: Any, dim: int):
        listed = constraints if isinstance(constraints, (list, tuple)) else [constraints]
        matrices, lbs, ubs = zip(*(_unpack(constraint, dim) for constraint in listed))
        lb, ub = np.concatenate(lbs, dtype=float), np.concatenate(ubs, dtype=float)
        self.matrix, values = _stack(matrices)
        self.transposed = self.matrix.T  # SciPy would otherwise construct it for each product
        rows, columns = self.matrix.nonzero()
        is_valid = (lb <= ub) & (lb < np.inf) & (ub > -np.inf)
        is_valid[rows[~np.isfinite(values)]] = False
        if bad := np.flatnonzero(~is_valid).tolist():
            raise InvalidArgument(
                f"row {bad[0]} of the constraints has the limits {lb[bad[0]]} and {ub[bad[0]]}: "
                "expected limits with a number between them, and finite coefficients"
            )
        self.digest = _digest(lb, ub, rows, columns, values)  # independent of the storage format
        upper, lower = np.flatnonzero(ub < np.inf), np.flatnonzero((lb > -np.inf) & (lb < ub))
        self.dim, self.rows, self.limits = dim, np.r_[upper, lower], np.r_[ub[upper], lb[lower]]
        self._least = np.r_[np.where(lb == ub, -np.inf, 0)[upper], np.full(lower.size, -np.inf)]
        self._most = np.r_[np.full(upper.size, np.inf), np.zeros(lower.size)]

    def bounds(self, lower: Any = -np.inf, upper: Any = np.inf) -> dict[str, np.ndarray]:
        """Return the bounds of z, from those of x."""
        zeros = np.zeros(self.dim)
        return {"lower": np.r_[lower + zeros, self._least], "upper": np.r_[upper + zeros, self._most]}

    def multipliers(self, z: np.ndarray) -> np.ndarray:
        return np.bincount(self.rows, z[self.dim :], self.matrix.shape[0])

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

    def gradient_warning(self, start: np.ndarray, x: np.ndarray, set: str | None = None, layers: Any = None) -> str:
        return super().gradient_warning(start[: self._constraints.dim], x[: self._constraints.dim])

    def hidden_slope(self, others: list[Objective], z: np.ndarray, tolerance: float | None) -> str:
        return super().hidden_slope(others, z[: self._constraints.dim], None)  # f may decrease across a constraint

    def gradient(self, z: np.ndarray) -> np.ndarray:
        c = self._constraints
        x = z[: c.dim]
        primal = super().gradient(x) + c.transposed @ c.multipliers(z)
        return np.concatenate([primal, c.limits - (c.matrix @ x)[c.rows]])
