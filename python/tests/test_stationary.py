"""Minimisations whose gradient misleads: it is small far from the minimum, never vanishes, or jumps at kinks."""

import os
import runpy
from functools import partial
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")

NODES = 4

# ---- the stationarity test, which probes the gradient near a point to estimate the Newton step

POINTS = np.random.default_rng(0).uniform(-1, 1, 200)
LEGENDRE, POWERS = np.polynomial.legendre.legvander(POINTS, 6), np.vander(2.5 + POINTS / 2, 7)
VALUES = LEGENDRE @ np.ones(7) + np.random.default_rng(0).normal(size=400)[200:] / 4


def polynomial_gradient(rank, w, values=VALUES):
    """Least squares on the raw powers of a variable between 2 and 3."""
    return POWERS[rank::NODES].T @ (POWERS[rank::NODES] @ w - values[rank::NODES])


def excess_loss(w, values=VALUES):
    """Return the relative excess loss. The minimum is computed in the Legendre basis, which is well conditioned."""
    return np.sum((POWERS @ w - values) ** 2) / np.linalg.lstsq(LEGENDRE, values, rcond=None)[1][0] - 1


@pytest.mark.parametrize("settings", [{}, {"tolerance": 1e-8}])
def test_a_small_gradient_far_from_the_minimum_is_no_success(settings):
    gradients = [partial(polynomial_gradient, rank) for rank in range(NODES)]
    result = p2popt.minimize(None, np.zeros(7), jac=gradients, rounds=2000, **settings)
    assert result.success and excess_loss(result.x) < 1e-4


def run_loop(swarm, gradient, dim, acts_in=None, action=None, state=None):
    """Return the verdict, the result and the points requested in each round, or None if the action returns True."""
    x, g, requests = np.zeros(dim), np.zeros(dim), {}
    with p2popt.Node(swarm, x, g, state=state) as node:
        while node.next():
            if node.round == acts_in and acts_in not in requests and action(node):
                return node.suspend()
            requests.setdefault(node.round, []).append(x.tobytes())
            g[:] = gradient(x)
    return node.verdict, x, requests


def rounds_with_probes(results):
    """Return the rounds in which all nodes evaluated one new common point in addition to their own iterate.

    These are the probes of the stationarity test. Other parts of a check request many more points per round.
    """
    seen, rounds = set(), []
    for number, points in results[0][2].items():
        common = set.intersection(*(set(requests.get(number, ())) for *_, requests in results))
        if len(points) == 2 and len(common - seen) == 1:
            rounds.append(number)
        seen.update(points)
    return rounds


def simulate():
    return p2popt.simulate(NODES, latency=0.02, compute=0.02, method="acold", tolerance="auto", rounds=3000)


def fit_polynomial(swarm, rank, *arguments, **keywords):
    return run_loop(swarm, partial(polynomial_gradient, rank), 7, *arguments, **keywords)


@pytest.fixture(scope="module")
def probes():
    """The rounds with probes in an undisturbed run. The first ones reject a point whose gradient is misleadingly
    small.
    """
    return rounds_with_probes(simulate().run(fit_polynomial))


@pytest.mark.parametrize("victim", [0, 2])
@pytest.mark.slow
def test_a_node_may_fail_during_the_probes(victim, probes):
    """The victim restarts at the first probe. If it is node 0, another node must take over as the root
    of the checks.
    """
    simulation = simulate()

    def work(swarm, rank):
        if rank == victim:
            assert fit_polynomial(swarm, rank, probes[0], lambda node: True) is None
            simulation.sleep(20)
        return fit_polynomial(swarm, rank)

    for verdict, w, _ in simulation.run(work):
        assert verdict.success and excess_loss(w) < 1e-4


def test_a_run_resumes_from_a_checkpoint_during_the_probes(probes):
    states = {}

    def save(swarm, rank):
        def save_and_stop(node):
            states[rank] = node.state()
            node.stop()

        fit_polynomial(swarm, rank, probes[0] + 1, save_and_stop)

    simulate().run(save)
    for verdict, w, _ in simulate().run(lambda swarm, rank: fit_polynomial(swarm, rank, state=states[rank])):
        assert verdict.success and excess_loss(w) < 1e-4


@pytest.mark.slow
def test_new_data_during_the_probes_give_no_verdict(probes):
    """The labels change just after the last probe of a test that would have passed. The result must fit
    the new ones.
    """

    def work(swarm, rank):
        values = VALUES.copy()
        gradient = partial(polynomial_gradient, rank, values=values)
        return run_loop(swarm, gradient, 7, probes[-1] + 1, lambda node: np.copyto(values, VALUES + POINTS))

    for verdict, w, _ in simulate().run(work):
        assert verdict.success and excess_loss(w, VALUES + POINTS) < 1e-4


def test_an_easy_problem_needs_few_probes():
    """They only show that a displaced point returns."""
    results = simulate().run(lambda swarm, rank: run_loop(swarm, lambda x: x - np.cos(np.arange(200) + rank), 200))
    assert results[0][0].outcome == "stationary" and len(rounds_with_probes(results)) <= 5


@pytest.fixture(scope="module")
def campaign():
    pytest.importorskip("scipy")
    folder = Path(os.environ["SRCDIR"]) / "tests/campaigns"
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        return runpy.run_path(str(folder / "transformed_problems.py"))


@pytest.mark.slow
def test_a_short_step_continues_down_to_the_noise(campaign):
    """This seed gives a grid of springs in f32, whose force along a flat direction shows only at a tiny residual.

    The run may fail, as "lost" or "unsolved", but must not report success at a wrong point.
    """
    assert campaign["judge"](700467)[0] in ("solved", "lost", "unsolved")


@pytest.mark.parametrize("second_order", ["auto", "no"])
def test_a_failed_attempt_is_followed_by_probes(second_order, caplog):
    """The Hessian is dense, so the sparse Newton attempt is refused and the stationarity test must probe instead.

    The result of a descent attempt is evaluated four times: as a step, in its check, and at the start of the next restart
    cycle. Any other result has only its check. The probes end with one more evaluation there, and the walk test adds two.
    """
    dim, random, points = 300, np.random.default_rng(0), []
    basis = np.linalg.qr(random.normal(size=(dim, dim)))[0]
    hessian, best = basis * np.geomspace(0.0005, 1, dim) @ basis.T, random.normal(size=dim)

    def watched(x):
        points.append(x.copy())
        return hessian @ (x - best + 1)

    caplog.set_level("DEBUG", "p2popt")
    gradients = [watched, lambda x: hessian @ (x - best - 1)]
    result = p2popt.minimize(None, np.zeros(dim), jac=gradients, second_order=second_order, rounds=1200)
    assert result.verdict.outcome == "stationary"
    assert ("giving up a Newton attempt" in caplog.text) == (second_order == "auto")
    assert sum(np.array_equal(x, result.x) for x in points) == (7 if second_order == "auto" else 4)


@pytest.mark.parametrize("tolerance", [1e-3, 1e-4, 1e-5])
def test_a_loose_tolerance_does_not_delay_the_attempt(tolerance):
    """The gradient of a long chain of springs soon becomes small, while its slowest mode has hardly moved.

    A Newton attempt solves this quadratic exactly, so asking for less accuracy must not take much longer.
    """
    dim = 400
    best = np.sin(np.linspace(0, 3, dim)) + np.random.default_rng(0).normal(size=dim)

    def force(x):
        return -np.diff(np.diff(x - best, prepend=0), append=0)

    gradients = [lambda x: force(x) + 1, lambda x: force(x) - 1]
    default = p2popt.minimize(None, np.zeros(dim), jac=gradients)
    loose = p2popt.minimize(None, np.zeros(dim), jac=gradients, tol=tolerance)
    assert loose.success and np.abs(loose.x - best).max() < tolerance
    assert loose.nit < 1.5 * default.nit


# ---- unbounded problems


@pytest.mark.slow
def test_a_failed_attempt_on_a_ray_gives_no_success(campaign):
    """Springs without an anchor in f32. With a dense Hessian, x grows until its noise hides the net force."""
    assert campaign["judge"](700985)[0] == "no solution"


def springs(force, dtype=np.float64, anchor=0.0):
    """A ring of springs under a net force, which only its anchors resist."""
    load = np.sin(np.arange(12.0))
    load = (load - load.mean() + force).astype(dtype)

    def gradient(x, share):
        x = x.astype(dtype)
        return share * (2 * x - np.roll(x, 1) - np.roll(x, -1) + anchor * x - load)

    return [lambda x, share=share: gradient(x, share) for share in (1, 2, 3)]


def linear_in(entry):
    return [lambda x: np.where(np.arange(x.size) == entry, 1, x - 2)] * 2


@pytest.mark.parametrize(
    "gradients, dim, settings, growing",
    [
        (springs(1e-3, np.float32), 12, {"dtype": "f32"}, range(12)),
        (springs(1), 12, {"second_order": "no"}, range(12)),
        (linear_in(1), 3, {"dtype": "f32"}, [1]),
        (linear_in(7), 200, {}, [7]),
        ([lambda x: np.array([-1.0, 1, -2])] * 2, 3, {"bounds": [(0, None), (0, None), (0, 5)]}, [0]),
    ],
)
def test_an_unbounded_problem_is_diagnosed(gradients, dim, settings, growing):
    """The diagnosis takes about 90 to 950 rounds. The limit separates it from a run that uses all 3000."""
    result = p2popt.minimize(None, np.zeros(dim), jac=gradients, rounds=3000, **settings)
    assert not result.success and result.nit < 2500 and "the problem appears to be unbounded" in result.message
    assert set(result.verdict.diagnostics.suspect_entries) <= set(growing)
    assert len(result.verdict.diagnostics.suspect_entries) == min(len(growing), 8)


@pytest.mark.parametrize("seed", [46, 82, 106])
def test_a_move_beyond_the_rounding_limit_does_not_hide_a_ray(seed):
    """B has fewer rows than columns, so the linear term falls without bound along its null space. With these seeds,
    one move goes so far along it that the gradient is only rounding noise, which must not count as stationary."""
    random = np.random.default_rng(seed)
    dim = int(random.choice([4, 12, 30]))
    pull = random.normal(size=dim).astype(np.float32)
    B = (random.normal(size=(dim - 1, dim)) * 10 ** random.uniform(-1, 1, dim)).astype(np.float32)
    b = random.normal(size=dim).astype(np.float32)

    def gradient(x):
        product = B @ x.astype(np.float32)
        return B.T @ (product + np.tanh(product)) - b

    sites = [lambda x, sign=sign: gradient(x) + sign * pull for sign in (1, -1)]
    result = p2popt.minimize(None, np.zeros(dim), jac=sites, dtype="f32", second_order="no", rounds=3000)
    assert not result.success


def test_a_run_that_ends_on_a_ray_names_it():
    result = p2popt.minimize(None, np.zeros(3), jac=linear_in(1), rounds=200)
    assert result.nit == 200 and "appears to be unbounded; x grows without bound in entry 1 " in result.message


@pytest.mark.parametrize(
    "gradients, dim, settings, best",
    [
        (springs(1, anchor=1e-11), 12, {}, 1e11),
        ([lambda x: np.r_[1e-20 * x[0] - 1, x[1] - 2]] * 2, 2, {}, 1e20),
        (linear_in(0), 2, {"bounds": [(-1e35, None), (None, None)]}, -1e35),
    ],
)
def test_a_distant_minimum_is_not_given_up(gradients, dim, settings, best):
    result = p2popt.minimize(None, np.zeros(dim), jac=gradients, rounds=3000, **settings)
    assert result.success
    assert not result.verdict.diagnostics.suspect_entries
    assert result.x[0] == pytest.approx(best, rel=1e-3)


@pytest.mark.parametrize("seed", [21016, 900448])
def test_a_fit_with_a_large_offset_does_not_appear_unbounded(campaign, seed):
    assert campaign["judge"](seed)[0] == "solved"


def test_a_matrix_does_not_make_a_flat_valley_appear_unbounded(campaign, monkeypatch):
    monkeypatch.setitem(campaign["judge"].__globals__, "ROUNDS", 3000)
    assert campaign["judge"](597959)[0] == "solved"


# ---- nonsmooth losses

RANDOM = np.random.default_rng(1)
ROWS = np.c_[RANDOM.normal(size=(200, 9)) + 0.5 * RANDOM.normal(size=(200, 1)), np.ones(200)]
LABELS = ROWS @ RANDOM.normal(size=10) / 10**0.5 + RANDOM.standard_t(3, 200) / 2


def fit(slope, rounds, callback=None, method="auto"):
    sites = [(ROWS[rank::NODES], LABELS[rank::NODES]) for rank in range(NODES)]
    gradients = [lambda w, a=a, b=b: a.T @ slope(a @ w - b) / len(b) for a, b in sites]
    return p2popt.minimize(None, np.zeros(10), jac=gradients, rounds=rounds, callback=callback, method=method)


@pytest.mark.parametrize("rounds", [22, 28, 52, 1000])
def test_an_unconverged_run_returns_no_point_that_has_overshot(rounds):
    result = fit(lambda r: np.where(r > 0, 1, -1), rounds)
    assert not result.success and abs(ROWS @ result.x - LABELS).sum() <= abs(LABELS).sum()


def test_a_short_smooth_run_returns_its_iterate():
    """The last check before round 30 evaluated a much earlier point, so the final iterate is the better result."""
    result = fit(lambda r: r, 30, method="acold")
    assert not result.success
    assert_allclose(result.x, np.linalg.lstsq(ROWS, LABELS, rcond=None)[0], atol=0.05)


def test_a_stopped_smooth_run_returns_its_iterate():
    iterates = []

    def stop_in_round_30(x):
        iterates.append(x)
        if len(iterates) == 30:
            raise StopIteration

    result = fit(lambda r: r, 1000, stop_in_round_30, "acold")
    assert not result.success
    assert_allclose(result.x, np.linalg.lstsq(ROWS, LABELS, rcond=None)[0], atol=0.05)


def test_a_kink_at_the_initial_point_is_no_randomness_and_its_stall_names_the_recipe():
    """Total-variation denoising from x = 0, which lies on every kink."""
    differences, signal = np.diff(np.eye(41), axis=0), np.repeat([0.0, 1, -1, 2], 11)[:41]
    gradients = [
        lambda x, a=differences[rank::NODES]: a.T @ np.where(a @ x > 0, 1, -1) / 10 + (x - signal) / 20
        for rank in range(NODES)
    ]
    result = p2popt.minimize(None, np.zeros(41), jac=gradients, method="acold", rounds=300)
    assert not result.success and result.message.endswith("see NONSMOOTH LOSSES in p2popt-verdict(7)")


def test_the_three_recipes_agree():
    """The saddle point proves its own optimality, because any feasible u with A'u = 0 bounds the loss from below."""
    names = runpy.run_path(str(Path(os.environ["SRCDIR"]) / "examples/nonsmooth.py"))
    a, b = names["A"].reshape(-1, 3), names["B"].ravel()
    u = names["saddle"].x[3:]
    assert abs(a.T @ u).max() < 1e-6 and abs(u).max() <= 1
    for name, outcome, excess in [
        ("stochastic", "unchecked", 1e-3),
        ("smoothed", "converged", 1e-4),
        ("saddle", "converged", 1e-7),
    ]:
        assert names[name].verdict.outcome == outcome
        assert abs(a @ names[name].x[:3] - b).sum() == pytest.approx(-u @ b, rel=excess)
