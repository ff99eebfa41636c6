"""The verified steps that end SGD, and the test of runs without them; see p2popt-sgd(7)."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore")
NODES, ROWS, BATCH = 4, 4000, 16
rng = np.random.default_rng(3)
Z = np.c_[rng.normal(size=(ROWS, 4)), np.ones(ROWS)]
Y = Z @ [1, 0.8, 0.6, 0.7, 0] + 0.5 * rng.normal(size=ROWS)
RAW = Z * [40, 1, 25, 2e4, 1] + [120, 3, 1980, 55000, 0]  # area, rooms, year and income
TIMES = rng.random(ROWS)


def logistic(scores):
    return (1 + np.tanh(scores / 2)) / 2


LABELS = rng.random(ROWS) < logistic(Z @ [0.8, -0.6, 0.7, 0.5, -1.0])


def sites_of(gradient):
    def site(rows, rng):
        return lambda x: gradient(x, rows[rng.integers(len(rows), size=BATCH)]) / BATCH

    return [site(rows, np.random.default_rng(rank)) for rank, rows in enumerate(np.split(np.arange(ROWS), NODES))]


def squares(A, y):
    return sites_of(lambda x, k: A[k].T @ (A[k] @ x - y[k]))


def excess(A, y, x, best=None):
    """0 is the optimum, and 1 the best constant."""
    least = np.mean((A @ (np.linalg.lstsq(A, y, rcond=None)[0] if best is None else best) - y) ** 2)
    return (np.mean((A @ x - y) ** 2) - least) / (y.var() - least)


def fit(A, y=Y, start=0, rounds=500, **settings):
    x0 = np.zeros(A.shape[1]) + start
    return p2popt.minimize(None, x0, jac=squares(A, y), batch=BATCH, rounds=rounds, **settings)


@pytest.mark.parametrize(
    "A, y, start",
    [
        pytest.param(RAW, Y, 0, id="raw columns"),
        pytest.param(Z * [10, 1, 0.3, 50, 1], Y, 0, id="good without steps"),
        pytest.param(Z * [3, 1, 1, 1, 1] + [2015, 0, 0, 0, 0], Y, np.linspace(-0.1, 0.1, 5), id="year"),
        pytest.param(np.vander(TIMES, 6), np.sin(9 * TIMES) + 0.1 * Z[:, 0], 0, id="polynomial"),
        pytest.param(np.c_[RAW, 2 * RAW[:, 0], np.zeros(ROWS)], Y, 0, id="collinear and empty columns"),
    ],
)
def test_a_linear_model_needs_no_standardising(A, y, start):
    result = fit(A, y, start)
    assert result.success and excess(A, y, result.x) < 0.02


def test_raw_columns_are_solved_in_floats():
    result = fit(RAW, dtype="f32")
    assert result.success and excess(RAW, Y, result.x) < 0.02


def test_members_of_a_swarm_take_the_same_steps():
    sites = squares(RAW, Y)
    results = p2popt.simulate(NODES, batch=BATCH, rounds=500).run(
        lambda swarm, rank: p2popt.minimize(None, np.zeros(5), jac=sites[rank], swarm=swarm)
    )
    assert all(result.success and np.array_equal(result.x, results[0].x) for result in results)
    assert excess(RAW, Y, results[0].x) < 0.02


@pytest.mark.parametrize("victim, request_number", [(0, 300), (2, 100), (2, 300)])
def test_the_steps_continue_if_a_site_leaves(victim, request_number):
    sites = squares(RAW, Y)

    def train(swarm, rank):
        x, g, requests = np.zeros(5), np.zeros(5), 0
        with p2popt.Node(swarm, x, g) as node:
            node._offer_losses()
            while node.next():
                g[:] = sites[rank](x)
                requests += node.is_probe and node.round == 500
                if (rank, requests) == (victim, request_number):
                    return node.suspend()
        return node.verdict.outcome, tuple(x)

    results = p2popt.simulate(NODES, latency=0.02, batch=BATCH, rounds=500).run(train)
    del results[victim]
    assert len(set(results)) == 1 and results[0][0] == "partial" and excess(RAW, Y, results[0][1]) < 0.02


@pytest.mark.parametrize("victim, calls, away", [(0, 450, 0), (0, 800, 30), (2, 700, 0), (2, 300, 30)])
def test_minimize_waits_for_a_site_that_restarts(victim, calls, away):
    """The rounds take about 400 gradients, and the steps the rest."""
    sites, simulation = squares(RAW, Y), p2popt.simulate(NODES, latency=0.02, batch=BATCH, rounds=100)
    left = iter(range(calls))

    def crashing(x):
        if next(left, None) is None:
            raise InterruptedError
        return sites[victim](x)

    def train(swarm, rank):
        if rank == victim:
            with pytest.raises(InterruptedError):
                p2popt.minimize(None, np.zeros(5), jac=crashing, swarm=swarm)
            simulation.sleep(away)
        return p2popt.minimize(None, np.zeros(5), jac=sites[rank], swarm=swarm)

    results = simulation.run(train)
    assert all(result.success and np.array_equal(result.x, results[0].x) for result in results)
    assert excess(RAW, Y, results[0].x) < 0.02 and simulation.seconds < 100


@pytest.mark.parametrize("is_active", [False, True])
def test_the_steps_respect_bounds(is_active):
    y = Y - 2 * Z[:, 0] * is_active
    best = np.r_[0, np.linalg.lstsq(RAW[:, 1:], y, rcond=None)[0]] if is_active else None
    result = fit(RAW, y, bounds=[(0, None)] * 4 + [(None, None)])
    assert result.success and min(result.x[:4]) >= 0 and excess(RAW, y, result.x, best) < 0.02


def test_the_steps_include_a_1_norm():
    """The columns are nearly orthogonal, so soft thresholding gives the optimum."""
    scales = np.array([1e3, 1, 0.1, 30, 1])
    best = np.maximum(np.array([1, 0.8, 0.6, 0.7, 0]) - 0.02 / scales, 0) / scales
    result = fit(Z * scales, set="l1:lambda=0.02")
    assert result.success and abs((result.x - best) * scales).max() < 0.1


def test_a_gradient_may_fail_far_from_the_model():
    def gradient(x, k):
        assert abs(RAW[k] @ x).max() < 30
        return RAW[k].T @ (RAW[k] @ x - Y[k])

    result = p2popt.minimize(None, np.zeros(5), jac=sites_of(gradient), batch=BATCH, rounds=500)
    assert result.success and excess(RAW, Y, result.x) < 0.02


def test_standardised_columns_pay_a_twentieth_at_most():
    result = fit(Z, rounds=300)
    assert result.success and result.verdict.gradients <= 1.05 * 4 * 300


@pytest.mark.parametrize("rounds", [1, 3, 10])
@pytest.mark.parametrize("settings", [{}, {"step": 1e-4}, {"set": "ball:r=1"}])
def test_a_short_run_is_trained_or_fails(rounds, settings):
    best = np.array([1, 0.8, 0.6, 0.7, 0]) / 1.578 if "set" in settings else None
    result = fit(Z, rounds=rounds, **settings)
    assert not result.success or excess(Z, Y, result.x, best) < 0.05
    assert result.success or result.verdict.reason == "round-limit"


def test_a_stop_leaves_the_model_as_it_is_and_fails_if_it_is_untrained():
    def stop(x):
        raise StopIteration

    result = fit(Z, callback=stop)
    assert not result.success and excess(Z, Y, result.x) > 0.9


def test_a_tolerance_of_0_asks_for_no_steps():
    result = fit(Z, rounds=3, tolerance=0)
    assert result.success and excess(Z, Y, result.x) > 0.9


def loop(labels, sign, rounds):
    sites = sites_of(lambda x, k: sign * Z[k].T @ (logistic(Z[k] @ x) - labels[k]))

    def train(swarm, rank):
        x, g = np.zeros(5), np.zeros(5)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                g[:] = sites[rank](x)
        return node.verdict

    return p2popt.simulate(NODES, rounds=rounds, batch=BATCH).run(train)


@pytest.mark.parametrize("sign, rounds", [(-1, 100), (1, 5)])
def test_a_loop_fails_if_its_gradient_has_not_shrunk(sign, rounds):
    assert all(verdict.reason == "round-limit" for verdict in loop(LABELS, sign, rounds))


@pytest.mark.parametrize("labels", [LABELS, Z[:, 0] > 0], ids=["overlapping", "separable"])
def test_a_trained_loop_succeeds(labels):
    assert all(verdict.success for verdict in loop(labels, 1, 100))


def test_a_rare_feature_is_not_a_small_scale():
    A = np.c_[Z, np.arange(ROWS) % 2000 < 4]
    assert fit(A, start=np.linspace(-0.01, 0.01, 6), rounds=100).success


@pytest.mark.parametrize("mean, reason", [(0, "none"), (50, "badly-scaled")])
def test_many_columns_may_have_any_scale_but_need_centring(mean, reason):
    X = np.random.default_rng(0).normal(size=(ROWS, 300))
    A, y = np.c_[(X + mean) * np.geomspace(0.1, 100, 300), np.ones(ROWS)], X.sum(1) / 17 + Y / 4
    result = fit(A, y, rounds=1000)
    assert result.verdict.reason == reason and (mean or excess(A, y, result.x) < 0.02)


def test_labels_far_from_zero_excuse_no_untrained_model():
    y = Y + 1e4
    sites = sites_of(lambda x, k: RAW[k].T @ np.clip(RAW[k] @ x - y[k], -1, 1))
    result = p2popt.minimize(None, np.zeros(5), jac=sites, batch=BATCH, rounds=200)
    assert not result.success or excess(RAW, y, result.x) < 0.05


def test_a_built_in_model_that_is_less_than_half_way_fails():
    outcomes = [p2popt.fit(Z[:, :4], LABELS, "logistic-nc", batch=BATCH, rounds=rounds) for rounds in (10, 100)]
    assert [result.verdict.success for result in outcomes] == [False, True]


def correlated_table(columns=20):
    """The columns have a correlation of 0.99, and the labels depend only on their differences."""
    rng = np.random.default_rng(1)
    own, weights = rng.normal(size=(2000, columns)), rng.normal(size=columns)
    scores = own @ (weights - weights.mean()) / (columns / 5) ** 0.5
    return 0.1 * own + rng.normal(size=(2000, 1)), 1.0 * (rng.random(2000) < logistic(scores))


def fit_built_in(X, y, problem, nodes=NODES, batch=BATCH, **settings):
    """Return the result, and its excess over the fit with full gradients, where 1 is a constant prediction."""
    result, least = p2popt.fit(X, y, problem, nodes, batch=batch, **settings), p2popt.fit(X, y, problem).objective
    constant = p2popt.fit(0 * X, y, problem).objective
    return result, (result.objective - least) / (constant - least)


@pytest.mark.parametrize("problem", ["logistic", "logistic:l1=1e-4"])
def test_a_built_in_model_learns_correlated_columns(problem):
    result, error = fit_built_in(*correlated_table(), problem)
    assert result.verdict.success and error < 0.02


@pytest.mark.parametrize(
    "columns, problem, settings",
    [
        (260, "least-squares", {}),
        (260, "logistic:lambda=1e-4", {"dtype": "f32"}),
        (260, "logistic:intercept=no", {}),
        (20, "logistic:l1=1e-4", {"second_order": "no"}),
    ],
)
def test_a_built_in_model_without_a_matrix_learns_correlated_columns(columns, problem, settings):
    result, error = fit_built_in(*correlated_table(columns), problem, rounds=50, **settings)
    assert result.verdict.success and error < 0.02


@pytest.mark.parametrize("difference", [1e-4, 1e-5])
def test_a_flat_direction_is_found(difference):
    """Two of 300 columns are nearly identical, and their difference explains half of the labels."""
    rng = np.random.default_rng(0)
    X = rng.normal(size=(3000, 300))
    y = X[:, 1] + X[:, 2:].sum(1) / 17 + 0.5 * rng.normal(size=3000)
    X[:, 1] = X[:, 0] + difference * X[:, 1]
    result = p2popt.fit(X, y, "least-squares", NODES, batch=BATCH)
    assert result.verdict.success and excess(np.c_[X, np.ones(3000)], y, result.x) < 0.01


def test_a_large_lasso_selects_among_correlated_columns():
    rng = np.random.default_rng(0)
    X = rng.normal(size=(2000, 300)) + rng.normal(size=(2000, 1))
    y = X[:, :10] @ rng.normal(size=10) + rng.normal(size=2000)
    result, exact = (p2popt.fit(X, y, "lasso:lambda=0.02", NODES, batch=batch) for batch in (BATCH, 0))
    assert result.verdict.success and np.count_nonzero((result.x == 0) != (exact.x == 0)) <= 2


def test_a_built_in_model_that_its_steps_cannot_finish_fails():
    """Each column differs little from the one before it, so the curvatures fill many orders of magnitude."""
    rng = np.random.default_rng(0)
    X = rng.normal(size=(2000, 300))
    y = X @ rng.normal(size=300) + 10 * X[:, 0]
    result = p2popt.fit(X.cumsum(1) + 30 * X[:, :1], y, "least-squares", NODES, batch=BATCH)
    assert result.verdict.reason == "round-limit"


@pytest.mark.parametrize("rows", [900, 4000], ids=["separable", "overlapping"])
def test_many_independent_columns_keep_the_model_of_sgd(rows):
    rng = np.random.default_rng(1)
    X = rng.normal(size=(rows, 300))
    y = 1.0 * (rng.random(rows) < logistic(X.sum(1) / 8))
    result, plain = (p2popt.fit(X, y, nodes=NODES, batch=BATCH, tolerance=t) for t in (None, 0))
    assert result.verdict.success and np.array_equal(result.x, plain.x)


@pytest.mark.parametrize("rows", [250, 500, 1000])
def test_the_steps_with_all_rows_do_not_fit_noise(rows):
    rng = np.random.default_rng(0)
    X = 0.1 * rng.normal(size=(rows, 300)) + rng.normal(size=(rows, 1))
    y = 1.0 * (rng.random(rows) < logistic(X[:, 0]))
    result, plain = (p2popt.fit(X, y, "logistic", NODES, batch=BATCH, tolerance=t) for t in (None, 0))
    assert result.verdict.success and np.array_equal(result.x, plain.x)


def test_a_strong_predictor_does_not_hide_the_others():
    rng = np.random.default_rng(0)
    own = rng.normal(size=(2000, 300))
    X = 0.1 * own + rng.normal(size=(2000, 1))
    y = 10 * X.mean(1) + own @ np.tile([1, -1], 150) / 9 + 0.5 * rng.normal(size=2000)
    result = p2popt.fit(X, y, "least-squares", NODES, batch=BATCH)
    assert result.verdict.success and np.mean((result.model.predict(X) - y) ** 2) < 0.25


def test_a_batch_of_one_row_ends_near_the_minimum():
    result, error = fit_built_in(*correlated_table(), "least-squares", nodes=2, batch=1)
    assert result.verdict.success and error < 0.03


def test_separable_classes_are_not_overfitted():
    rng = np.random.default_rng(0)
    X = rng.normal(size=(2400, 20))
    y = 1.0 * (X @ rng.normal(size=20) > 0)
    result, plain = (p2popt.fit(X[:400], y[:400], nodes=NODES, batch=BATCH, tolerance=t) for t in (None, 0))
    losses = [np.logaddexp(0, (1 - 2 * y) * (X @ r.x[:-1] + r.x[-1]))[400:].mean() for r in (result, plain)]
    assert result.verdict.success and losses[0] < 1.1 * losses[1]
    assert result.verdict.gradients < 1.1 * plain.verdict.gradients


@pytest.mark.parametrize("problem", ["logistic", "logistic:l1=1e-5"], ids=["refit", "verified steps"])
def test_a_robust_built_in_model_learns_raw_columns(problem):
    result, error = fit_built_in(RAW[:, :4] + [0, 100, 0, 0], 1.0 * LABELS, problem, max_byzantine=1)
    assert result.verdict.success and error < 0.02


def test_a_robust_model_learns_many_raw_columns():
    rng = np.random.default_rng(0)
    X = rng.normal(size=(2000, 139))
    y = X.sum(1) / 6 + rng.normal(size=2000)
    raw = (X + rng.uniform(0, 30, 139)) * 10 ** rng.uniform(-1, 2, 139)
    result, error = fit_built_in(raw, y, "least-squares", max_byzantine=1, rounds=100)
    assert result.verdict.success and error < 0.02


@pytest.mark.parametrize("rounds", [5, 20])
def test_a_short_run_keeps_a_warm_start(rounds):
    result = fit(RAW, start=np.linalg.lstsq(RAW, Y, rcond=None)[0], rounds=rounds)
    assert result.success and excess(RAW, Y, result.x) < 0.01


def test_the_steps_keep_the_prox_of_a_method():
    """With independent columns of variance 1, the penalty shortens each coefficient by lambda."""
    method = "acold:prox=l1:lambda=0.5"
    for x in fit(Z, method=method).x, p2popt.fit(Z[:, :4], Y, "least-squares", NODES, batch=BATCH, method=method).x:
        assert x[:4] == pytest.approx([0.5, 0.3, 0.1, 0.2], abs=0.07)


def network(X, hidden, size, decay=0, **settings):
    first = X.shape[1] * hidden

    def gradient(x, k):
        units = np.tanh(X[k] @ x[:first].reshape(-1, hidden))
        errors = logistic(units @ x[first:]) - LABELS[k]
        return np.r_[(X[k].T @ (np.outer(errors, x[first:]) * (1 - units**2))).ravel(), errors @ units] + decay * x

    start = size * np.random.default_rng(0).normal(size=first + hidden)
    return p2popt.minimize(None, start, jac=sites_of(gradient), batch=BATCH, rounds=300, **settings)


@pytest.mark.parametrize("hidden, size, decay", [(16, 0.3, 0.015), (16, 0.3, 0.15), (16, 3, 0), (64, 0.3, 0)])
def test_a_neural_network_succeeds(hidden, size, decay):
    assert network(Z, hidden, size, decay).success


def test_a_small_network_is_not_overfitted():
    assert np.array_equal(network(Z, 16, 3).x, network(Z, 16, 3, tolerance=0).x)


def test_a_large_network_names_the_inputs_that_it_has_missed():
    result = network(Z * [1e-5, 1, 1, 1, 1], 64, 0.3)
    assert result.verdict.reason == "badly-scaled" and "rescale" in result.message
    assert (
        0 <= min(result.verdict.diagnostics.suspect_entries) <= max(result.verdict.diagnostics.suspect_entries) < 64
    )
