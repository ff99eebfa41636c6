"""Size limits, and the meaning of tolerances and bounds near the limits of the precision."""

import re
from fractions import Fraction
from pathlib import Path

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning", "ignore::p2popt.ToleranceWarning")

SOURCE = Path(__file__).parents[2]


def convolution(dim, condition, nodes=2):
    """Return the gradients of a quadratic with log-uniform eigenvalues in the Fourier basis, and its minimiser."""
    random = np.random.default_rng(0)
    best, spectrum = random.normal(size=dim), random.permutation(np.geomspace(1, 1 / condition, dim // 2 + 1))
    spectra = spectrum * random.uniform(0.5, 1.5, (nodes, len(spectrum)))
    return [lambda x, h=h: np.fft.irfft(h * np.fft.rfft(x - best), dim) for h in spectra], best


@pytest.mark.parametrize("condition, is_broadcast, calls_max", [(1e7, False, 3500), (1e13, True, 6500)])
@pytest.mark.slow
def test_a_hard_problem_gets_a_matrix_above_512_parameters(condition, is_broadcast, calls_max, caplog):
    """A Newton attempt cannot solve the harder problem, and must soon give way to the broadcast Hessian.

    The runs take about 2500 and 5000 gradients, and the empirical limits allow about a third more.
    """
    caplog.set_level("INFO")
    gradients, best = convolution(540, condition)
    result = p2popt.minimize(None, np.zeros(540), jac=gradients, rounds=3000)
    assert result.verdict.outcome == "converged"
    assert ("dense Hessian" in caplog.text) == is_broadcast
    assert result.njev < calls_max
    assert np.linalg.norm(result.x - best) < 1e-6 * np.linalg.norm(best)


@pytest.mark.parametrize(
    "condition, second_order, outcome", [(1e3, "auto", "stationary"), (1e7, "no", "not converged")]
)
def test_an_easy_or_first_order_run_measures_no_hessian(condition, second_order, outcome, caplog):
    caplog.set_level("INFO")
    gradients, _ = convolution(540, condition)
    result = p2popt.minimize(None, np.zeros(540), jac=gradients, rounds=1200, second_order=second_order)
    assert (result.verdict.outcome, result.verdict.measure) == (outcome, "gradient-norm")
    assert "dense Hessian" not in caplog.text


@pytest.mark.parametrize(
    "penalty, tolerance, outcome, measure",
    [
        (1e-3, 1e-5, "converged", "suboptimality-bound"),
        (0, 1e-5, "converged", "suboptimality-estimate"),
        (0, 1e-9, "converged", "suboptimality-estimate"),
        (0, 1e-18, "not converged", "suboptimality-estimate"),
    ],
)
def test_a_tolerance_keeps_its_units_in_single_precision(penalty, tolerance, outcome, measure):
    random, rows, dim = np.random.default_rng(0), 400, 25
    X = random.normal(size=(rows, dim))
    y = np.sign(X @ random.normal(size=dim) / 5 + random.logistic(size=rows))
    X = (X + 3 * random.normal(size=dim)) * 10 ** random.uniform(-2, 2, dim)
    A, P, best = np.c_[X, np.ones(rows)] * y[:, None], np.r_[np.full(dim, penalty), 0], np.zeros(dim + 1)
    for _ in range(30):
        p = 1 / (1 + np.exp(A @ best))
        hessian = A.T * (p * (1 - p)) @ A / rows + np.diag(P)
        best -= np.linalg.solve(hessian, P * best - p @ A / rows)
    fit = p2popt.fit(X, y, f"logistic:lambda={penalty}", nodes=5, dtype="f32", tolerance=tolerance, rounds=1000)
    assert (fit.verdict.outcome, fit.verdict.measure) == (outcome, measure)
    assert "f - f*" in str(fit.verdict)
    if outcome == "converged":
        assert (fit.x - best) @ hessian @ (fit.x - best) / 2 <= fit.verdict.optimality <= tolerance


def exact_excess(X, y, l2, l1, x):
    """Return f(x) - f* in rational arithmetic, provided that x has the signs of the minimiser."""
    exact = np.vectorize(lambda v: Fraction(float(v)), otypes=[object])
    A, P = exact(np.c_[X, np.ones(len(y))]), exact(np.diag([l2] * X.shape[1] + [0]))
    g = A.T @ (A @ exact(x) - exact(y)) / len(y) + P @ exact(x) + exact(np.r_[l1 * np.sign(x[:-1]), 0])
    H, excess = A.T @ A / len(y) + P, 0
    for k in range(len(g)):  # g'H^-1 g / 2 by elimination
        excess += g[k] ** 2 / H[k, k] / 2
        g, H = g - H[k] * g[k] / H[k, k], H - np.outer(H[k], H[k]) / H[k, k]
    return excess


@pytest.mark.parametrize(
    "l2, l1, rows, method",
    [
        (0.1, 0, 61, "acold"),
        (0, 0, 61, "acold"),
        (0, 0.01, 6, "acold"),
        (0.1, 0, 6, "acold"),
        (0.1, 0, 61, "tree-lbfgs"),
    ],
)
def test_the_bound_includes_the_rounding_of_the_gradient(l2, l1, rows, method):
    """Labels near 1e12 make the rounding errors of the gradient significant, and the bound must still hold.

    With two rows per node, a lasso of two features is not strongly convex. Its bound is then the duality gap, which
    needs more digits, so its labels are smaller.
    """
    for seed in range(8):
        random = np.random.default_rng(seed)
        X = random.normal(size=(rows, 1 + seed % 2))
        y = 3 * X.sum(1) + (1e10 if l1 else 1e12) + random.normal(size=rows)
        problem = f"lasso:lambda={l1}" if l1 else f"ridge:lambda={l2}"
        fit = p2popt.fit(X, y, problem, nodes=3, method=method, rounds=600)
        assert fit.verdict.outcome in ("converged", "stationary"), seed
        if fit.verdict.measure == "suboptimality-bound":
            assert exact_excess(X, y, l2, l1, fit.x) <= fit.verdict.optimality <= fit.verdict.tolerance < 0.1, seed


@pytest.mark.parametrize("excess", [0, 1])
@pytest.mark.parametrize(
    "limit, feature, settings",
    [
        (2048, "a dense Hessian", {"method": "acold"}),
        (128, "an error estimate", {"method": "gt"}),
        (128, "a certified error", {"max_byzantine": 1, "tol": 1e-30, "set": "box:lo=-100,hi=100"}),
    ],
)
@pytest.mark.slow
def test_a_run_that_fails_above_a_limit_names_it(limit, feature, settings, excess, caplog):
    (gradients, best), start = convolution(limit + excess, 1e4, 4), np.zeros(limit + excess)
    losses = [lambda x, g=g: (x - best) @ g(x) / 2 for g in gradients]
    result = p2popt.minimize(losses, start, jac=gradients, rounds=5, **settings)
    assert result.verdict.outcome == "not converged"
    assert caplog.text.count(f"limit of {limit} parameters for {feature}") == excess


@pytest.mark.parametrize("settings", [{}, {"method": "byz-ef21:step=0.1"}, {"second_order": "no"}])
@pytest.mark.slow
def test_a_limit_is_not_blamed_if_a_setting_rules_out_the_feature(settings, caplog):
    gradients, best = convolution(512, 1e4, 4)
    losses = [lambda x, g=g: (x - best) @ g(x) / 2 for g in gradients]
    result = p2popt.minimize(losses, np.zeros(512), jac=gradients, rounds=5, max_byzantine=1, tol=1e-30, **settings)
    assert result.verdict.outcome == "not converged"
    assert caplog.text.count("limit of 511 parameters for the robust preconditioner") == (not settings)
    assert caplog.text.count("exceeds the preconditioner's limit of 511 parameters") == (not settings)


def test_the_table_of_limits_matches_the_source():
    """A comment before a row of the table names the file and the constant."""
    page = (SOURCE / "man/p2popt-features.7").read_text()
    rows = re.findall(r'^\.\\" (\S+) (\w+)\n\.It (\d+) ', page, re.M)
    assert len(rows) > 10
    for path, constant, value in rows:
        base, shift = re.search(rf"\b{constant} = (\d+)(?: << (\d+))?", (SOURCE / "src" / path).read_text()).groups(0)
        assert int(base) << int(shift) == int(value), constant
