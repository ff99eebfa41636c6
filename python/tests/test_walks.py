"""The walk test: a success must be a minimum of the objective, and not merely a point with a small gradient."""

import math

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning", "ignore::p2popt.ToleranceWarning")
NODES = 4
RANDOM = np.random.default_rng(1)
TIMES, NOISE = RANDOM.uniform(0, 1, 400), RANDOM.normal(size=400)


def squares(model, t, y):
    return [lambda p, t=t[i::NODES], y=y[i::NODES]: np.mean((model(t, *p) - y) ** 2) for i in range(NODES)]


def in_process(functions, x0, **settings):
    return p2popt.minimize(functions, x0, **settings)


def as_members(functions, x0, **settings):
    """Each node then runs an application-driven loop."""

    def member(swarm, rank):
        return p2popt.minimize(functions[rank], x0, swarm=swarm, **settings)

    results = p2popt.simulate(len(functions)).run(member)
    assert all(np.array_equal(each.x, results[0].x) and each.success == results[0].success for each in results)
    return results[0]


ROUTES = pytest.mark.parametrize("solve", [in_process, as_members])


def growth(t, height, rate, middle):
    return height * (1 + np.tanh(rate * (t - middle) / 2)) / 2


def saturation(t, height, rate):
    return height * (1 - np.exp(np.minimum(-rate * t, 100)))


@ROUTES
def test_a_fit_leaves_a_plateau(solve):
    days = 100 + 100 * TIMES
    result = solve(squares(growth, days, growth(days, 3, 0.1, 150) + 0.05 * NOISE), [1, 1, 1])
    assert result.success and np.allclose(result.x, [3, 0.1, 150], rtol=0.03)


@ROUTES
def test_a_fit_leaves_a_saddle_at_its_start(solve):
    result = solve(squares(saturation, 100 * TIMES, saturation(100 * TIMES, 3, 0.05) + 0.05 * NOISE), [0, 0])
    assert result.success and np.allclose(result.x, [3, 0.05], rtol=0.03)


@pytest.mark.parametrize("has_objective", [True, False])
def test_a_factorisation_leaves_zero(has_objective):
    target = np.outer([1.0, 2, 3], [2.0, 1])

    def pair(x):
        r = np.outer(x[:3], x[3:]) - target
        return (r * r).sum() / 2, np.r_[r @ x[3:], x[:3] @ r]

    functions, jac = ([pair] * 2, True) if has_objective else (None, [lambda x: pair(x)[1]] * 2)
    result = p2popt.minimize(functions, np.zeros(5), jac=jac)
    assert result.success and pair(result.x)[0] < 1e-12


def test_a_line_is_fitted_to_unix_milliseconds():
    y = 20 + 5 * TIMES + 0.1 * NOISE
    result = p2popt.minimize(squares(lambda t, a, b: a + b * t, 1.8e12 + 6e4 * TIMES, y), [0, 0], rounds=2000)
    assert result.success and result.fun < 1.0001 * np.mean((np.polyval(np.polyfit(TIMES, y, 1), TIMES) - y) ** 2)


@pytest.mark.parametrize("seed", [11, 17])
def test_finite_differences_reach_the_end_of_a_valley(seed):
    """Near the minimum, the slope along the floor is smaller than the error of the differences."""
    y = 20 + 5 * TIMES + 0.1 * np.random.default_rng(seed).normal(size=len(TIMES))
    result = p2popt.minimize(squares(lambda t, a, b: a + b * t, 1.8e12 + 6e4 * TIMES, y), [0, 0], rounds=2000)
    assert result.success and result.fun < 1.0001 * np.mean((np.polyval(np.polyfit(TIMES, y, 1), TIMES) - y) ** 2)


@pytest.mark.parametrize("seed", [0, 14])
def test_a_ray_that_leads_uphill_is_not_unbounded(seed):
    y = 20 + 5 * TIMES + 0.1 * np.random.default_rng(seed).normal(size=len(TIMES))
    result = p2popt.minimize(squares(lambda t, a, b: a + b * t, 1.8e12 + 6e4 * TIMES, y), [0, 0], rounds=2000)
    assert "unbounded" not in result.message


def line_pairs(t, y):
    def pair(w, t, y):
        r = w[0] + w[1] * t - y
        return r @ r / len(r), 2 * np.r_[r.sum(), r @ t] / len(r)

    return [lambda w, i=i: pair(w, t[i::2], y[i::2]) for i in range(2)]


@pytest.mark.parametrize("seconds", [60, 10, 1])
def test_a_distant_minimum_is_no_ray(seconds):
    y = 20 + 5 * TIMES + 0.1 * NOISE
    result = p2popt.minimize(line_pairs(1.8e9 + seconds * TIMES, y), [0, 0], jac=True, rounds=3000)
    assert result.success and result.fun < 1.01 * np.mean((np.polyval(np.polyfit(TIMES, y, 1), TIMES) - y) ** 2)


@pytest.mark.parametrize("dtype", ["f64", "f32"])
@pytest.mark.parametrize("seed", range(3))
def test_a_ray_with_an_objective_is_still_unbounded(seed, dtype):
    random = np.random.default_rng(seed)
    rows, slope = random.normal(size=(3, 4)), random.normal(size=4)

    def pair(x):
        scores = rows @ x
        return scores @ scores / 2 - slope @ x, rows.T @ scores - slope

    assert p2popt.minimize([pair] * 2, np.zeros(4), jac=True, dtype=dtype, rounds=3000).verdict.reason == "unbounded"


def test_an_offset_hides_no_valley():
    random = np.random.default_rng(0)
    basis = np.linalg.qr(random.normal(size=(140, 140)))[0]
    hessian = basis * np.r_[1e-8, np.geomspace(0.1, 1, 139)] @ basis.T
    best = 1.8e9 + random.normal(size=140) + 10 * basis[:, 0]
    result = p2popt.minimize(None, np.full(140, 1.8e9), jac=[lambda x: hessian @ (x - best)] * 2, rounds=2000)
    assert result.success and np.abs(result.x - best).max() < 0.05


def large_valley(curvature, **settings):
    """Solves a quadratic whose minimum lies 10 along one flat direction, and returns the result and its error."""
    random = np.random.default_rng(0)
    basis = np.linalg.qr(random.normal(size=(140, 140)))[0]
    hessian = basis * np.r_[curvature, np.geomspace(0.1, 1, 139)] @ basis.T
    best = random.normal(size=140) + 10 * basis[:, 0]
    result = p2popt.minimize(None, np.zeros(140), jac=[lambda x: hessian @ (x - best)] * 2, **settings)
    return result, np.abs(result.x - best).max()


def test_a_large_problem_hides_no_faint_slope():
    result, error = large_valley(1e-12)
    assert result.success and error < 0.01


@pytest.mark.parametrize("method, tol", [("gossip-lbfgs", 1e-2), ("gossip-lbfgs", 1e-3), ("acold", 1e-5)])
def test_a_loose_tolerance_hides_no_valley(method, tol):
    result, error = large_valley(1e-9, method=method, tol=tol)
    assert result.success and error < 0.1


@pytest.mark.parametrize("tol", [1e-4, 1e-5, 1e-6])
def test_a_loose_tolerance_makes_no_ray_of_a_level_valley(tol):
    assert large_valley(0, method="acold", tol=tol)[0].success


@pytest.mark.parametrize("set", ["ball:r=30", "l1-ball:r=300"])
@pytest.mark.parametrize("curvature, dtype", [(1e-11, "f64"), (1e-6, "f32")])
def test_an_inactive_ball_hides_no_valley(set, curvature, dtype):
    result, error = large_valley(curvature, set=set, dtype=dtype)
    assert result.success and error < 0.02


@pytest.mark.parametrize("curvatures", [[1e-10, 1e-13], [1e-10, 3e-12, 1e-13]])
@pytest.mark.parametrize("seed", range(3))
def test_a_valley_hides_no_flatter_one(curvatures, seed):
    random = np.random.default_rng(seed)
    basis = np.linalg.qr(random.normal(size=(8, 8)))[0]
    hessian = basis * np.r_[curvatures, np.geomspace(0.1, 1, 8 - len(curvatures))] @ basis.T
    best = basis @ np.linspace(3, 1, 8)
    result = p2popt.minimize(None, np.zeros(8), jac=[lambda x: hessian @ (x - best)] * 2, set="ball:r=20")
    assert result.success and np.abs(result.x - best).max() < 0.1


def test_a_valley_is_followed_to_the_edge_of_a_ball():
    points = []

    def gradient(x):
        points.append(np.linalg.norm(x))
        return 1e-11 * (x.sum() - 100) + (x[0] - x[1] - 1) * np.array([1, -1])

    result = p2popt.minimize(None, np.zeros(2), jac=[gradient] * 2, set="ball:r=5")
    assert result.success and np.allclose(result.x, [4, 3], atol=0.03) and max(points) < 5 + 1e-12


def valley_on_a_surface(curvatures, multiplier, seed, dim=8, ball="ball", **settings):
    """Solves a quadratic whose minimum has this multiplier on the surface of a ball. Returns the result and its error."""
    random = np.random.default_rng(seed)
    basis = np.linalg.qr(random.normal(size=(dim, dim)))[0]
    hessian = basis * np.r_[curvatures, np.geomspace(0.1, 1, dim - len(curvatures))] @ basis.T
    best = basis @ np.r_[np.full(len(curvatures), 5), random.normal(size=dim - len(curvatures))]
    radius, normal = np.linalg.norm(best), best
    if ball == "l1-ball":
        best[::3] = 0
        radius, normal = np.abs(best).sum(), 3 * np.sign(best)
    gradients = [lambda x: hessian @ (x - best) - multiplier * normal] * 2
    result = p2popt.minimize(None, random.normal(size=dim), jac=gradients, set=f"{ball}:r={radius}", **settings)
    return result, np.linalg.norm(result.x - best) / np.linalg.norm(best)


@pytest.mark.parametrize("ball", ["ball", "l1-ball"])
@pytest.mark.parametrize("curvature, dtype", [(1e-12, "f64"), (1e-10, "f64"), (1e-6, "f32")])
@pytest.mark.parametrize("seed", range(3))
def test_a_valley_is_followed_along_the_surface_of_a_ball(ball, curvature, dtype, seed):
    result, error = valley_on_a_surface([curvature, curvature / 10], curvature / 3, seed, ball=ball, dtype=dtype)
    assert result.success and error < 0.01


@pytest.mark.parametrize("curvature", [1e-7, 1e-8])
@pytest.mark.parametrize("seed", range(3))
def test_a_valley_in_a_ball_does_not_stall_the_run(curvature, seed):
    result, error = valley_on_a_surface([curvature, curvature / 10], curvature / 3, seed, rounds=3000)
    assert result.success and error < 0.01


def test_a_stalled_run_reaches_a_distant_minimum_in_a_ball():
    gradients = [lambda x: 1e-9 * (x.sum() - 100) + (x[0] - x[1] - 1) * np.array([1, -1])] * 2
    result = p2popt.minimize(None, np.zeros(2), jac=gradients, set="ball:r=100", rounds=3000)
    assert result.success and np.allclose(result.x, [50.5, 49.5], rtol=0.01)


def test_a_valley_in_a_ball_is_followed_beside_an_undefined_region():
    """The ellipsoid method first overshoots along the more curved of two flat directions."""

    def gradient(x):
        return np.array([1e-11, 1e-12, 1]) * (x - [0.3, 3, 1]) if x[0] < 0.5 else np.full(3, np.nan)

    result = p2popt.minimize(None, np.zeros(3), jac=[gradient] * 2, set="ball:r=20")
    assert result.success and np.allclose(result.x, [0.3, 3, 1], atol=0.03)


@pytest.mark.parametrize("seed", range(3))
def test_a_valley_leads_through_a_ball_and_a_simplex(seed):
    random = np.random.default_rng(seed)
    basis = np.linalg.qr(random.normal(size=(6, 6)))[0]
    hessian = basis * np.r_[1e-11, 2e-11, np.geomspace(0.3, 1, 4)] @ basis.T
    best = np.r_[random.normal(size=3), 0.2, 0.3, 0.5]
    gradients = [lambda x: hessian @ (x - best)] * 2
    result = p2popt.minimize(None, np.zeros(6), jac=gradients, layers=dict(a=3, b=3), set="ball:r=5|simplex")
    assert result.success and np.abs(result.x - best).max() < 0.02


@pytest.mark.parametrize("seed", range(3))
def test_a_valley_in_a_ball_leads_back_to_a_warm_start(seed):
    """The sites differ, so the first rounds drift along the valley."""
    random = np.random.default_rng(seed)
    basis = np.linalg.qr(random.normal(size=(10, 10)))[0]
    hessian = basis * np.r_[1e-11, 2e-11, np.geomspace(0.3, 1, 8)] @ basis.T
    best, pull = random.normal(size=10), 0.1 * random.normal(size=10)
    best[::3] = 0
    sites = [lambda x, s=s: (1 + s / 2) * hessian @ (x - best) - 1e-11 * np.sign(best) + s * pull for s in (-1, 0, 1)]
    result = p2popt.minimize(None, best, jac=sites, set=f"l1-ball:r={np.abs(best).sum()}", rounds=5000)
    assert result.success and np.abs(result.x - best).max() < 1e-3


def test_a_surface_with_many_flat_directions_fails_the_run():
    result, _ = valley_on_a_surface(np.geomspace(1e-11, 1e-13, 10), 1e-12, 0, dim=14)
    assert not result.success and result.verdict.reason == "precision"


def test_a_level_valley_passes_on_the_surface_of_a_ball():
    random = np.random.default_rng(0)
    rows, best = random.normal(size=(10, 30)), random.normal(size=30)
    gradients = [lambda x: rows.T @ (rows @ (x - best))] * 2
    result = p2popt.minimize(None, 10 * random.normal(size=30), jac=gradients, set="ball:r=6")
    assert result.success and np.allclose(rows @ result.x, rows @ best) and result.nit < 400


def test_a_large_problem_without_a_valley_needs_no_hand_over():
    result, error = large_valley(0.1)
    assert result.success and error < 1e-8 and result.nit < 60


@pytest.mark.parametrize("rounds", range(72, 100, 4))
def test_a_round_limit_excuses_no_search_for_a_valley(rounds):
    result, error = large_valley(1e-12, method="acold", rounds=rounds)
    assert not result.success or error < 0.01


def test_floats_hide_no_faint_leak():
    """Heat flows through a grid of 12 by 12 cells, whose mean temperature only the leak determines."""
    random, identity = np.random.default_rng(0), np.eye(144)
    edges = np.vstack([identity[k:] - identity[:-k] for k in (1, 12)])
    flow = (edges.T * random.integers(32, 129, len(edges)) / 64 @ edges).astype("f")
    best = 2 + np.sin(np.linspace(0, 7, 144)) + 0.1 * random.normal(size=144)
    load = (flow @ best + 1e-5 * best).astype("f")
    sites = [lambda x, s=s: s * (flow @ x.astype("f") + np.float32(1e-5) * x.astype("f") - load) for s in (1, 2, 3)]
    result = p2popt.minimize(None, np.zeros(144), jac=sites, dtype="f32")
    assert result.success and np.abs(result.x - best).max() < 0.03


def test_noise_hides_no_oblique_valley():
    """The descent along either axis is below the rounding of the values, although 0.5 remains along the valley."""

    def rounded(x):
        along, across = 0.8 * x[0] + 0.6 * x[1] - 5000, 0.8 * x[1] - 0.6 * x[0] - 1
        return round((along / 5000) ** 2 / 2 + np.hypot(1, across), 4)

    result = p2popt.minimize([rounded] * 2, np.zeros(2), rounds=200)
    assert result.verdict.reason == "precision" and "along a valley" in result.message


def test_finite_differences_find_a_well_in_tiny_units():
    result = p2popt.minimize([lambda x: 1 - np.exp(-np.sum((x / 1e-8 - [1, 2]) ** 2) / 8)] * 2, [0, 0])
    assert result.success and np.allclose(result.x / 1e-8, [1, 2], atol=1e-3)


def test_a_run_passes_an_inflection():
    """The slope of u^3 + u^4 vanishes at 0, on the way from 1 to the minimum at -3/4."""
    gradients = [lambda x: np.array([3 * (x[0] - 2) ** 2 + 4 * (x[0] - 2) ** 3, 2 * (x[1] - 1)])] * 2
    result = p2popt.minimize(None, [3, 0], jac=gradients)
    assert result.success and np.allclose(result.x, [1.25, 1])


def test_a_small_residual_in_a_ball_hides_no_entry():
    columns = np.random.default_rng(0).normal(size=(400, 4))
    rows, y = columns * [1e9, 1e9, 1e9, 1], columns.sum(1) + 0.1 * NOISE
    sites = [lambda w, a=rows[i::2], b=y[i::2]: ((r := a @ w - b) @ r / 400, a.T @ r / 200) for i in range(2)]
    result = p2popt.minimize(sites, np.zeros(4), jac=True, set="ball:r=10")
    assert not result.success and result.verdict.reason in ("refuted", "precision")


def ridge_sites(dim, slip):
    """The slip penalises the intercept in the gradient, but not in the objective."""
    random = np.random.default_rng(0)
    rows = random.normal(size=(4 * dim, dim))
    y = rows @ random.normal(size=dim) + 1 + random.normal(size=4 * dim)

    def pair(w, a, b):
        r = a @ w[:-1] + w[-1] - b
        value = r @ r / len(b) / 2 + 0.25 * w[:-1] @ w[:-1]
        return value, np.r_[a.T @ r / len(b) + 0.5 * w[:-1], r.mean() + slip * w[-1]]

    return [lambda w, i=i: pair(w, rows[i::NODES], y[i::NODES]) for i in range(NODES)]


@ROUTES
@pytest.mark.parametrize("slip", [0, 0.5])
def test_a_gradient_that_is_wrong_in_one_entry_fails_the_run(solve, slip):
    result = solve(ridge_sites(60, slip), np.zeros(61), jac=True)
    assert result.success == (slip == 0) and result.verdict.diagnostics.wrong_gradient == (slip > 0)
    assert ("correct the gradient" in result.message) == (slip > 0)


def test_a_tolerance_of_0_asks_for_no_walk():
    assert p2popt.minimize(ridge_sites(10, 0.5), np.zeros(11), jac=True, tolerance=0, rounds=60).success


@pytest.mark.parametrize("n", [2, 4])
def test_a_penalty_does_not_hide_a_rounded_loss(n):
    """With 4 sites, the first step of every walk stays on one stair of the loss, where the penalty rises."""
    random = np.random.default_rng(3)
    rows = random.normal(size=(400, 3))
    y = rows @ [3, -2, 1] + random.normal(size=400)
    sites = [lambda w, i=i: round(np.mean((rows[i::n] @ w - y[i::n]) ** 2), 2) + 0.01 * w @ w for i in range(n)]
    result = p2popt.minimize(sites, np.zeros(3))
    assert not result.success and result.fun < np.mean(y**2)


# ---- minima that must keep their success


@pytest.mark.parametrize("dtype", ["f64", "f32"])
def test_a_ridge_regression_in_floats_needs_no_gradient(dtype):
    """Two short differences of its noisy values disagree by chance."""
    random = np.random.default_rng(0)
    rows = random.normal(size=(200, 12))
    rows, y = rows.astype("f"), (rows @ random.normal(size=12)).astype("f")

    def loss(w, a, b):
        w = w.astype("f")
        return (r := a @ w - b) @ r / len(b) / 2 + 0.1 * (w @ w) / 2

    sites = [lambda w, i=i: loss(w, rows[i::NODES], y[i::NODES]) for i in range(NODES)]
    result = p2popt.minimize(sites, np.zeros(12), dtype=dtype)
    best = np.linalg.solve(rows.T @ rows / 200 + 0.1 * np.eye(12), rows.T @ y / 200)
    assert result.success and np.allclose(result.x, best, atol=1e-3)


def test_a_local_minimum_passes():
    result = p2popt.minimize([lambda x: (x[0] ** 2 - 1) ** 2 + 0.3 * x[0]] * 2, [1.2])
    assert result.success and 0.9 < result.x[0] < 1


@pytest.mark.parametrize("dtype", ["f64", "f32"])
@pytest.mark.parametrize("has_objective", [True, False])
def test_redundant_and_unused_entries_pass(dtype, has_objective):
    base = np.random.default_rng(2).normal(size=(40, 3))
    rows, y = np.c_[base, base[:, 0] + base[:, 1], np.zeros(40)], base @ [1, 2, 3] + NOISE[:40]
    pairs = [lambda w, a=rows[i::2], b=y[i::2]: ((r := a @ w - b) @ r / 2, a.T @ r) for i in range(2)]
    functions, jac = (pairs, True) if has_objective else (None, [lambda w, f=f: f(w)[1] for f in pairs])
    result = p2popt.minimize(functions, np.zeros(5), jac=jac, dtype=dtype)
    assert result.success and np.allclose(rows @ result.x, rows @ np.linalg.lstsq(rows, y, rcond=None)[0], atol=1e-3)


@ROUTES
def test_a_walk_may_leave_the_domain_of_the_objective(solve):
    """Only a walk goes so far along the entry that has no effect."""
    result = solve([lambda x, c=c: (x[0] - c) ** 2 + 0 * math.log(x[1] + 10) for c in (1, 3)], [0, 1])
    assert result.success and np.isclose(result.x[0], 2)


@ROUTES
def test_a_site_walks_little_further_than_the_sum_stays_level(solve):
    """Entry 1 has no effect at the first site, and entry 2 at none. Such a rate can make a simulation very slow."""
    points = []

    def first(x):
        points.append(np.abs(x))
        return 1 + (x[0] - 1) ** 2, np.array([2 * (x[0] - 1), 0, 0])

    def second(x):
        return 1 + (x[0] - 3) ** 2 + (x[1] - 1) ** 2, 2 * (x - [3, 1, x[2]])

    assert solve([first, second], [0, 2, 1], jac=True).success
    assert np.max(points, 0)[1] < 100 and np.max(points, 0)[2] < 1e5


@pytest.mark.parametrize("method", ["auto", "acold"])
def test_a_walk_stays_in_a_narrow_basin(method):
    """The first step of a walk is 2^-12 times x, or four periods, and the slope makes that point lower."""
    period = 1e5 / 2**14

    def pair(x):
        u = 2 * np.pi * (x[0] - 1e5) / period
        return 2 - np.cos(u) + 0.05 * u, np.array([2 * np.pi / period * (np.sin(u) + 0.05)])

    result = p2popt.minimize([pair] * 2, [1e5 + 0.1], jac=True, method=method)
    assert result.success and abs(result.x[0] - 1e5) < 0.1


def positive_only(x):
    assert x[0] > 0
    return 100 + (x[0] - 1) ** 2


@ROUTES
@pytest.mark.parametrize("function", [positive_only, lambda x: 100 + (float(x[0]) ** 0.5 - 1) ** 2])
def test_an_assertion_or_a_complex_value_ends_a_walk(solve, function):
    result = solve([function] * 2, [1.5])
    assert result.success and np.isclose(result.x[0], 1, atol=1e-4)


def test_a_gradient_may_overflow_in_a_valley():
    def gradient(x):
        return np.array([-math.exp(-x[0]), 2 * (x[1] - 1)])

    result = p2popt.minimize([lambda x: math.exp(-x[0]) + (x[1] - 1) ** 2] * 2, [0, 0], jac=[gradient] * 2)
    assert result.success and result.fun < 1e-6


@pytest.mark.parametrize("constant, tolerance", [(1e3, 1e-2), (1e4, 1e-3), (1e7, None)])
def test_a_rim_is_no_level_ground(constant, tolerance):
    functions, gradients = [lambda x: constant + np.sum(x**3 / 3 - x)] * 2, [lambda x: x * x - 1] * 2
    result = p2popt.minimize(functions, [2, 1.5], jac=gradients, tol=tolerance)
    assert result.success and np.allclose(result.x, 1, atol=0.1)


@pytest.mark.parametrize("set, dim", [("l1:lambda=1", 44), ("l1:lambda=1", 152), ("ball:r=2", 260)])
def test_a_set_or_a_penalty_excuses_no_wrong_gradient(set, dim):
    weights, centre = np.linspace(1, 3, dim), np.r_[2, np.random.default_rng(1).normal(size=dim)[1:]]
    functions = [lambda x, w=w: w * weights @ (x - centre) ** 2 for w in (0.5, 1.5)]
    without_weights = [lambda x, w=w: 2 * w * (x - centre) for w in (0.5, 1.5)]
    with pytest.warns(Warning):
        result = p2popt.minimize(functions, np.zeros(dim), jac=without_weights, set=set)
    assert result.verdict.reason == "refuted"


def sparse_sites(dim, gradient_of):
    """Every tenth entry of the solution is far from 0, and a penalty or a bound holds all others there."""
    weights, centre = np.linspace(1, 3, dim), np.where(np.arange(dim) % 10 == 3, 2.0, -0.02)

    def pair(x, share):
        return share * weights @ (x - centre) ** 2 / 2, gradient_of(share * weights * (x - centre))

    return [lambda x, share=share: pair(x, share) for share in (0.5, 1.5)]


@ROUTES
@pytest.mark.parametrize("set", ["l1:lambda=0.5", "orthant"])
@pytest.mark.parametrize("dim, entry", [(40, 33), (300, 13), (300, 293)])
def test_a_penalty_hides_no_wrong_entry(solve, set, dim, entry):
    result = solve(sparse_sites(dim, lambda g: g * (np.arange(dim) != entry)), np.zeros(dim), jac=True, set=set)
    assert result.verdict.reason == "refuted" and "gradient" in result.message


def test_a_wrong_gradient_may_lead_to_a_minimum():
    assert p2popt.minimize(sparse_sites(300, lambda g: 2 * g), np.zeros(300), jac=True, set="orthant").success


def test_a_slope_is_not_taken_for_noise():
    """The gradient omits a penalty, so the objective falls steeply towards 0, where the noise is measured."""
    centre = np.random.default_rng(2).normal(size=200)
    sites = [lambda x: (np.sum((x - centre) ** 2) + 0.1 * x @ x, 2 * (x - centre))] * 2
    result = p2popt.minimize(sites, np.zeros(200), jac=True, set="l1:lambda=0.1")
    assert result.verdict.reason == "refuted"


def test_a_wrong_gradient_cannot_hold_an_entry_at_its_bound():
    functions, gradients = [lambda x: np.sum((x - 1) ** 2)] * 2, [lambda x: 2 * (x - [1, -1])] * 2
    result = p2popt.minimize(functions, [0, 0], jac=gradients, bounds=[(0, None)] * 2)
    assert not result.success and "gradient" in result.message


@pytest.mark.parametrize("has_objective", [True, False])
def test_one_of_many_entries_leaves_a_saddle(has_objective):
    def gradient(x):
        return np.r_[4 * x[0] * (x[0] ** 2 - 1), x[1:] - 1]

    functions = [lambda x: (x[0] ** 2 - 1) ** 2 + np.sum((x[1:] - 1) ** 2) / 2] * 2
    result = p2popt.minimize(functions if has_objective else None, np.zeros(200), jac=[gradient] * 2)
    assert result.success and functions[0](result.x) < 1e-6
