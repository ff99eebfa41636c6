"""User-defined SGD on variables of different scales; see p2popt-sgd(7)."""

import numpy as np
import p2popt
import pytest

pytestmark = pytest.mark.filterwarnings("ignore")
rng = np.random.default_rng(3)
Z = np.c_[rng.normal(size=(6000, 5)), np.ones(6000)]
RAW = np.array([2e4, 12, 0.1, 300, 0.003, 1])


def logistic(scores):
    return (1 + np.tanh(scores / 2)) / 2


LABELS = rng.random(6000) < logistic(Z @ [0.8, -0.6, 0.7, 0.5, -0.4, -1.0])


def train(gradient, start, rounds):
    def site(rows, rng):
        return lambda x: gradient(x, rows[rng.integers(len(rows), size=32)]) / 32

    sites = [site(rows, np.random.default_rng(rank)) for rank, rows in enumerate(np.split(np.arange(6000), 4))]
    return p2popt.minimize(None, start, jac=sites, batch=32, rounds=rounds)


def regression(A, start=0, rounds=400):
    return train(lambda x, k: A[k].T @ (logistic(A[k] @ x) - LABELS[k]), np.zeros(A.shape[1]) + start, rounds)


@pytest.mark.parametrize("start", [0, np.linspace(-1e-3, 1e-3, 6)])
def test_raw_columns_fail_with_the_entries_and_a_remedy(start):
    result = regression(Z * RAW, start)
    assert not result.success and 4 in result.verdict.diagnostics.suspect_entries
    assert ", ".join(map(str, result.verdict.diagnostics.suspect_entries)) in result.message
    assert "rescale" in result.message


def test_one_large_column_is_named():
    result = regression(Z * [1, 1, 1, 1, 1e4, 1])
    assert not result.success and 4 in result.verdict.diagnostics.suspect_entries


def test_standardised_columns_succeed_and_a_short_run_does_not_blame_them():
    assert regression(Z).success and not regression(Z, rounds=30).verdict.diagnostics.suspect_entries


def test_a_rare_feature_is_not_a_small_scale():
    assert not regression(
        np.c_[Z, LABELS * (np.arange(6000) % 2000 < 4)], rounds=30
    ).verdict.diagnostics.suspect_entries


@pytest.mark.parametrize("size, decay", [(0.3, 0.03), (0.3, 0.3), (3, 0)])
def test_a_neural_network_succeeds(size, decay):
    def gradient(x, k):
        hidden = np.tanh(Z[k] @ x[:96].reshape(6, 16))
        errors = logistic(hidden @ x[96:]) - LABELS[k]
        return np.r_[(Z[k].T @ (np.outer(errors, x[96:]) * (1 - hidden**2))).ravel(), errors @ hidden] + decay * x

    assert train(gradient, size * np.random.default_rng(0).normal(size=112), 300).success
