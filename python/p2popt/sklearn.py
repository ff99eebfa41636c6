"""scikit-learn estimators for linear models, fitted by a simulated swarm.

Each class minimises the same objective as its namesake in sklearn.linear_model, and accepts these keywords:

    fit_intercept: whether to add an unregularised constant term.
    nodes: number of nodes, capped at the number of rows. It is ignored if `topology` is a `Topology`.
    method, compressor, topology: specs as for `p2popt.fit`, or None for the automatic choice.
    shard: how the rows are partitioned among the nodes, such as "by-label"; see p2popt-data(7).
    max_iter: maximum number of rounds.
    tol: stop when f - f* is certified below this value, where f is the objective per sample. Regressors multiply it
        by the variance of y. If no bound is available, it applies to an estimate of f - f* or a relative residual;
        see p2popt-verdict(7). Missing it issues a ConvergenceWarning.
    random_state: seed for randomised compressors and graphs.

X may be dense or sparse, and is not modified. `fit` sets coef_, intercept_, n_iter_ (rounds), bits_ (payload bits per
node) and verdict_ (a `p2popt.Verdict`), and raises the errors of `p2popt.fit`.
"""

import dataclasses
import sys
import warnings
from typing import Any

import numpy as np
from numpy.typing import ArrayLike
from scipy import sparse, special
from sklearn.base import BaseEstimator, ClassifierMixin, RegressorMixin
from sklearn.exceptions import ConvergenceWarning
from sklearn.utils import check_random_state, multiclass, validation

from . import solving
from .errors import InvalidArgument
from .topology import Topology
from .verdict import ToleranceWarning

__all__ = ["ElasticNet", "Lasso", "LogisticRegression", "Ridge"]

_validate = getattr(validation, "validate_data", None) or BaseEstimator._validate_data  # public since version 1.6
_INPUT = {"accept_sparse": "csr", "dtype": np.float64}


@dataclasses.dataclass(eq=False, repr=False, kw_only=True)
class _LinearModel(BaseEstimator):
    fit_intercept: bool = True
    nodes: int = 4
    method: str | None = None
    compressor: str | None = None
    topology: str | Topology | None = None
    shard: str = "contiguous"
    max_iter: int = 10000
    tol: float = 1e-10
    random_state: int | np.random.RandomState | None = None

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.input_tags.sparse = True
        return tags

    def _settings(self) -> dict[str, Any]:
        specs = {"method": self.method, "compressor": self.compressor, "topology": self.topology, "shard": self.shard}
        given = {key: spec for key, spec in specs.items() if spec is not None}
        seed = check_random_state(self.random_state).randint(2**31)
        return dict(given, seed=seed, rounds=self.max_iter, report_every=0)

    def _with_names(self, X: Any) -> Any:
        """Return X as a DataFrame if it was one, so that the errors name its columns."""
        if sparse.issparse(X) or not hasattr(self, "feature_names_in_") or "pandas" not in sys.modules:
            return X
        return sys.modules["pandas"].DataFrame(X, columns=self.feature_names_in_)

    def _solve(self, X: Any, y: np.ndarray, problem: str, tolerance: float) -> tuple[np.ndarray, np.ndarray]:
        """Return W and b."""
        problem += f",weights=samples,intercept={int(self.fit_intercept)}"
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", ToleranceWarning)
            nodes = None if isinstance(self.topology, Topology) else min(self.nodes, len(y))
            fit = solving.fit(self._with_names(X), y, problem, nodes, tolerance=tolerance, **self._settings())
        if fit.verdict.outcome == "not converged":
            message = f"after {fit.rounds} rounds, {fit.verdict}: scale the features or increase max_iter"
            warnings.warn(message, ConvergenceWarning, stacklevel=3)
        self.n_iter_, self.bits_, self.verdict_ = fit.rounds, fit.bits_per_node, fit.verdict
        W, b = fit.model.arrays
        return W, b

    def _scores(self, X: ArrayLike) -> np.ndarray:
        validation.check_is_fitted(self, "coef_")
        return _validate(self, X, reset=False, **_INPUT) @ self.coef_.T + self.intercept_


@dataclasses.dataclass(eq=False, repr=False)
class LogisticRegression(ClassifierMixin, _LinearModel):
    """Minimises C times the sum of the log losses, plus l1_ratio |w|_1 + (1 - l1_ratio) |w|^2 / 2.

    The module lists the other arguments. coef_ has the shape (1, d) for two classes, and (k, d) for k > 2 classes.
    """

    C: float = 1.0
    l1_ratio: float = 0.0

    def fit(self, X: ArrayLike, y: ArrayLike) -> "LogisticRegression":
        """Fit X of shape (n, d) to the labels y of shape (n,), and return self.

        Raises InvalidArgument if C or l1_ratio is out of range, or y has one class, or over two with an L1 penalty.
        """
        if not self.C > 0:
            raise InvalidArgument(f"C={self.C}: expected a number above 0")
        if not 0 <= self.l1_ratio <= 1:
            raise InvalidArgument(f"l1_ratio={self.l1_ratio}: expected a number from 0 to 1")
        X, y = _validate(self, X, y, **_INPUT)
        multiclass.check_classification_targets(y)
        self.classes_, numbers = np.unique(y, return_inverse=True)
        if len(self.classes_) < 2:
            raise InvalidArgument("y has only one class: expected at least two")
        if len(self.classes_) > 2 and self.l1_ratio > 0:
            raise InvalidArgument(f"l1_ratio={self.l1_ratio}: expected 0, because y has more than two classes")
        weight = 1 / (self.C * len(y))
        name = f"logistic:l1={self.l1_ratio * weight}," if len(self.classes_) == 2 else "softmax:"
        self.coef_, self.intercept_ = self._solve(
            X, numbers, f"{name}lambda={(1 - self.l1_ratio) * weight}", self.tol
        )
        return self

    def decision_function(self, X: ArrayLike) -> np.ndarray:
        """Return the logits, with shape (n,) for two classes, else (n, k)."""
        scores = self._scores(X)
        return scores[:, 0] if scores.shape[1] == 1 else scores

    def predict_log_proba(self, X: ArrayLike) -> np.ndarray:
        """Return the logarithms of `predict_proba`."""
        scores = self._scores(X)
        return special.log_softmax(np.hstack([0 * scores, scores]) if scores.shape[1] == 1 else scores, axis=1)

    def predict_proba(self, X: ArrayLike) -> np.ndarray:
        """Return the probabilities (n, k), in the order of classes_."""
        return np.exp(self.predict_log_proba(X))

    def predict(self, X: ArrayLike) -> np.ndarray:
        """Return the most probable classes, with shape (n,)."""
        best = self.predict_log_proba(X).argmax(1)
        return self.classes_[best]


@dataclasses.dataclass(eq=False, repr=False)
class _Regression(RegressorMixin, _LinearModel):
    alpha: float = 1.0

    def fit(self, X: ArrayLike, y: ArrayLike) -> "_Regression":
        """Fit X of shape (n, d) to the targets y of shape (n,), and return self. coef_ has the shape (d,)."""
        X, y = _validate(self, X, y, y_numeric=True, **_INPUT)
        W, b = self._solve(X, y, self._problem(len(y)), self.tol * (y.var() or 1))
        self.coef_, self.intercept_ = W[0], b[0]
        return self

    def predict(self, X: ArrayLike) -> np.ndarray:
        """Return the predictions, with shape (n,)."""
        return self._scores(X)


class Ridge(_Regression):
    """Minimises |y - Xw|^2 + alpha |w|^2. The module lists the other arguments."""

    def _problem(self, rows: int) -> str:
        return f"ridge:lambda={self.alpha / rows}"


class Lasso(_Regression):
    """Minimises |y - Xw|^2 / (2 n) + alpha |w|_1. The module lists the other arguments."""

    def _problem(self, rows: int) -> str:
        return f"lasso:lambda={self.alpha}"


@dataclasses.dataclass(eq=False, repr=False)
class ElasticNet(_Regression):
    """Minimises |y - Xw|^2 / (2 n) + alpha (l1_ratio |w|_1 + (1 - l1_ratio) |w|^2 / 2). See also the module."""

    l1_ratio: float = 0.5

    def _problem(self, rows: int) -> str:
        return f"elastic-net:l1={self.alpha * self.l1_ratio},l2={self.alpha * (1 - self.l1_ratio)}"
