"""With max_byzantine, SGD ends with verified steps, which an attacker can veto but cannot use against the others."""

import numpy as np
import pytest

import p2popt

RANDOM = np.random.default_rng(2)
ROWS, BATCH = 2000, 16
Z = np.c_[RANDOM.normal(size=(ROWS, 4)), np.ones(ROWS)]
Y = Z @ [1, 0.8, 0.6, 0.7, 0] + 0.5 * RANDOM.normal(size=ROWS)
RAW = Z * [40, 1, 25, 20000, 1] + [120, 3, 1980, 55000, 0]  # floor area, rooms, year and income
T = RANDOM.uniform(size=ROWS)
POWERS, WAVE = np.vander(T, 6), np.sin(9 * T) + 0.1 * RANDOM.normal(size=ROWS)


def excess(A, y, x):
    """0 is the optimum, and 1 the best constant."""
    least = np.mean((A @ np.linalg.lstsq(A, y, rcond=1e-14)[0] - y) ** 2)
    return (np.mean((A @ x - y) ** 2) - least) / (y.var() - least)


def gradient_of(A, y, site, sites, factor=1):
    random, A, y = np.random.default_rng(site), A[site::sites], y[site::sites]

    def gradient(x):
        rows = random.integers(len(y), size=BATCH)
        return factor * A[rows].T @ (A[rows] @ x - y[rows]) / BATCH

    return gradient


def train(A, y, sites=5, attack=1, start=0, has_losses=True, **settings):
    """Site 0 multiplies its gradients by `attack`."""
    jac = [gradient_of(A, y, site, sites, attack if site == 0 else 1) for site in range(sites)]
    fun = [lambda x, site=site: np.mean((A[site::sites] @ x - y[site::sites]) ** 2) / 2 for site in range(sites)]
    settings = {"max_byzantine": 1, "rounds": 400, **settings}
    return p2popt.minimize(fun if has_losses else None, np.full(A.shape[1], float(start)), jac=jac, **settings)


@pytest.mark.parametrize(
    "A, y, settings",
    [
        (RAW, Y, {}),
        (POWERS, WAVE, {}),
        (RAW, Y, dict(attack=-1, sites=7)),
        (POWERS, WAVE, dict(attack=0)),
        (RAW, Y, dict(has_losses=False)),
        (RAW, Y, dict(sites=7, max_byzantine=2, dtype="f32")),
        (RAW, Y, dict(sites=9, topology="torus")),
        (RAW, Y, dict(start=1)),
        (RAW, Y, dict(bounds=[(0, None)] * 4 + [(None, None)])),
        (Z * [1e3, 1, 0.1, 30, 1], Y, dict(set="l1:lambda=1e-3")),
        (np.c_[RAW, RAW[:, 0], 0 * Y], Y, {}),
    ],
)
def test_raw_and_correlated_columns_are_solved(A, y, settings):
    result = train(A, y, **settings)
    assert result.success and excess(A, y, result.x) < 0.02


@pytest.mark.parametrize("has_losses", [True, False])
def test_a_veto_keeps_the_model_of_the_rounds_and_fails(has_losses):
    result = train(RAW, Y, attack=-100, has_losses=has_losses)
    assert not result.success and "allow more rounds" in result.message
    assert excess(RAW, Y, result.x) > 0.1


@pytest.mark.parametrize("attack", [1, -100])
def test_a_good_fit_keeps_its_success(attack):
    result = train(Z, Y, attack=attack)
    assert result.success and excess(Z, Y, result.x) < 0.02


def test_a_short_run_fails_although_it_beats_a_poor_initial_point():
    result = train(RAW, Y, start=1, rounds=30)
    assert not result.success and "far from trained" in result.message and result.verdict.optimality < 0.5


def test_a_loop_that_answers_at_the_end_is_finished():
    def site(swarm, rank):
        x, g, gradient = np.zeros(5), np.zeros(5), gradient_of(RAW, Y, rank, 5)
        with p2popt.Node(swarm, x, g) as node:
            node._offer_losses()
            while node.next():
                g[:] = gradient(x)
        return x, node.verdict

    for x, verdict in p2popt.simulate(5, max_byzantine=1, batch=BATCH, rounds=400).run(site):
        assert verdict.outcome == "unchecked" and excess(RAW, Y, x) < 0.02


def test_a_model_that_never_moved_fails():
    """Each site has a gradient in another entry, so their coordinate-wise median is 0."""
    jac = [lambda x, site=site: np.eye(5)[site] for site in range(5)]
    settings = dict(method="gd", topology="complete", aggregator="median", step=0.1, batch=1, rounds=20)
    result = p2popt.minimize(None, np.zeros(5), jac=jac, **settings)
    assert not result.success and "no better than the initial point" in result.message
