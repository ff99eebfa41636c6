"""Full gradients with noise; see "Noisy gradients" in p2popt-verdict(7)."""

import functools
import re

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")

SYMMETRIC = np.array([[2, 1, 0], [1, 3, 1], [0, 1, 4]])
MONOTONE = np.array([[1, 1, 0], [-1, 1, 2], [0, -2, 1]])
SOLUTION = np.array([1, -2, 3])


def operators(matrix, noise, noisy=range(4)):
    """Return four operators whose mean vanishes at SOLUTION. The ranks in `noisy` add Gaussian noise."""
    random = np.random.default_rng(0)
    return [
        lambda x, rank=rank: matrix @ (x - SOLUTION) + rank - 1.5 + (rank in noisy) * noise * random.normal(size=3)
        for rank in range(4)
    ]


def suggested_tolerance(verdict):
    """Return the tolerance that a failed run suggests. The empirical limit shows that the run stopped at the noise,
    long before round 10000, from which any stalled run gives up.
    """
    assert not verdict.success and verdict.rounds < 2000, verdict
    return float(re.search(r"a tolerance of (\S+) would have been met", str(verdict))[1])


@pytest.mark.parametrize("settings", [{}, {"batch": 0}])
def test_a_varying_order_of_a_float_sum_keeps_the_answer(settings):
    random = np.random.default_rng(0)
    area = random.normal(90 + 15 * np.arange(4)[:, None], 25, (4, 500))
    rooms, year = (area / 30 + random.normal(size=area.shape) / 2).round(), random.integers(1950, 2020, area.shape)
    rows = np.stack([np.ones_like(area), area, rooms, year, random.random(area.shape) < 0.3], -1)
    labels = rows @ [-2900, 3, 8, 1.5, 25] + 10 * random.normal(size=area.shape)

    def gradient(x, rank):
        order = random.permutation(500)
        a, y = rows[rank, order].astype("f4"), labels[rank, order].astype("f4")
        return a.T @ (a @ x.astype("f4") - y) / 500

    result = p2popt.minimize(None, np.zeros(5), jac=[lambda x, i=i: gradient(x, i) for i in range(4)], **settings)
    best = np.linalg.lstsq(rows.reshape(-1, 5), labels.ravel(), rcond=None)[1][0]
    assert result.success and np.sum((rows @ result.x - labels) ** 2) < 1.0001 * best


@pytest.mark.parametrize("noise, noisy, settings", [(5e-4, range(4), {}), (1e-2, [3], {"batch": 0})])
def test_a_minimisation_stops_at_its_noise_floor(noise, noisy, settings):
    def solve(**more):
        return p2popt.minimize(None, np.zeros(3), jac=operators(SYMMETRIC, noise, noisy), **settings, **more)

    tolerance = suggested_tolerance(solve(tol=1e-7).verdict)
    result = solve(tol=tolerance)
    assert result.success and result.x == pytest.approx(SOLUTION, rel=tolerance)


@pytest.mark.parametrize("rank", range(4))
def test_a_vi_stops_at_the_noise_of_any_node(rank):
    assert p2popt.solve_vi(operators(MONOTONE, 1e-7, [rank]), np.zeros(3)).success
    result = p2popt.solve_vi(operators(MONOTONE, 3e-4, [rank]), np.zeros(3))
    tolerance = suggested_tolerance(result.verdict)
    assert tolerance <= 1e-3 and result.x == pytest.approx(SOLUTION, abs=1e-3)
    assert p2popt.solve_vi(operators(MONOTONE, 3e-4, [rank]), np.zeros(3), tol=tolerance).success


@pytest.mark.parametrize("noisy", range(3))
def test_a_bound_includes_the_noise_of_every_node(noisy):
    """With one variable, the mean gradient is often far below its noise by chance."""

    def work(swarm, rank):
        x, g, random = np.zeros(1), np.zeros(1), np.random.default_rng(rank)
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1) as node:
            while node.next():
                g[:] = x - 1 - rank + (rank == noisy) * 1e-5 * random.normal()
        return (x[0] - 2) ** 2 / 2, node.verdict

    gap, verdict = p2popt.simulate(3, tolerance=1e-13).run(work)[0]
    assert verdict.measure == "suboptimality-bound"
    assert gap <= verdict.optimality < suggested_tolerance(verdict) <= 1e-8


@pytest.mark.parametrize("settings, warnings", [({}, 1), ({"method": "dgd:step=0.1"}, 1), ({"batch": 1}, 0)])
def test_a_run_says_when_it_decides_that_gradients_are_stochastic(settings, warnings, caplog):
    result = p2popt.minimize(None, np.zeros(3), jac=operators(SYMMETRIC, 0.1, [2]), rounds=100, **settings)
    assert result.success and "not checked" in result.message
    assert caplog.text.count("treated as stochastic") == warnings


def test_a_stall_names_its_likely_causes():
    """The objective is unbounded along x[0], but 90 rounds are too few to diagnose that."""
    result = p2popt.minimize(None, [1, 2], jac=[lambda x: np.array([1, x[1]])] * 2, rounds=90)
    assert not result.success and "may be nonsmooth" in result.message and "estimated" not in result.message


def test_a_resumed_run_remembers_that_its_noise_is_small():
    """The noise is negligible at x0, but not next to the gradients near the solution."""
    curvatures, best = np.geomspace(1, 30, 6), np.arange(1.0, 7)

    def work(swarm, rank, state=None):
        x, g, saved, rng = np.zeros(6), np.zeros(6), None, np.random.default_rng(rank)
        with p2popt.Node(swarm, x, g, state=state) as node:
            while node.next():
                if saved is None and node.round == 30:
                    saved = node.state()
                g[:] = curvatures * (x - best) + 1e-6 * rng.normal(size=6)
        assert node.verdict.outcome == "converged" and abs(x - best).max() < 1e-4
        return saved

    states = p2popt.simulate(2).run(work)
    assert None not in states
    p2popt.simulate(2).run(lambda swarm, rank: work(swarm, rank, states[rank]))


@pytest.mark.parametrize("restarted", [0, 2])
def test_a_loop_that_rejoins_near_the_solution_keeps_its_checks(restarted):
    """Without a checkpoint, the node has to measure its noise at x0 again."""
    curvatures, best = np.geomspace(1, 30, 6), np.arange(1.0, 7)

    def work(swarm, rank, has_restarted=False):
        x, g, rng = np.zeros(6), np.zeros(6), np.random.default_rng(rank)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                if rank == restarted and not has_restarted and abs(x - best).max() < 1e-3:
                    node.suspend()
                    return work(swarm, rank, has_restarted=True)
                g[:] = curvatures * (x - best) + 1e-6 * rng.normal(size=6)
        assert has_restarted == (rank == restarted)
        assert node.verdict.outcome == "converged" and abs(x - best).max() < 1e-4

    p2popt.simulate(3, latency=0.02, compute=0.02).run(work)


def regression(seed, label_noise, nodes=3, dtype=float, batch=None):
    """Returns gradients that sum their rows in a varying order, the optimum of site 0, and the pooled one."""
    rng = np.random.default_rng(seed)
    mix, true = np.eye(12) + 3, rng.normal(size=12)
    tables = [rng.normal(size=(rows, 12)) @ mix * np.logspace(0, 2, 12) for rows in (200, 400, 400)[:nodes]]
    sites = [(A, A @ true + label_noise * rng.normal(size=len(A))) for A in tables]

    def gradient(A, b, x):
        order = rng.permutation(len(A))[:batch]
        A, b = A[order].astype(dtype), b[order].astype(dtype)
        return A.T @ (A @ x.astype(dtype) - b)

    own, pooled = (np.linalg.lstsq(*map(np.concatenate, zip(*s)), rcond=None)[0] for s in (sites[:1], sites))
    return [functools.partial(gradient, *site) for site in sites], own, pooled


def assert_converged(verdict, x, best, accuracy=1e-6):
    assert verdict.outcome == "converged" and np.linalg.norm(x - best) < accuracy * np.linalg.norm(best), verdict


@pytest.mark.parametrize("seed, label_noise", [(0, 100), (4, 1)])
def test_a_start_at_the_optimum_of_one_site_keeps_its_precision(seed, label_noise):
    """At its own optimum, the gradient of site 0 is mostly rounding error, which must not be taken for minibatch
    noise.

    Two evaluations differ by more than the threshold, 3.5e-4 of their norm, with seed 0, and by a little less with 4.
    """
    jac, own, pooled = regression(seed, label_noise)
    result = p2popt.minimize(None, own, jac=jac)
    assert_converged(result.verdict, result.x, pooled)
    assert result.nit < 100  # empirical, about twice the measured count


@pytest.mark.parametrize("copies", [1, 3])
@pytest.mark.parametrize("settings", [{}, {"batch": 0}])
def test_all_nodes_may_start_at_their_optimum(copies, settings):
    jac, own, _ = regression(0, 100, nodes=1)
    result = p2popt.minimize(None, own, jac=jac * copies, **settings)
    assert_converged(result.verdict, result.x, own)


def test_the_optimum_of_one_site_may_be_the_origin():
    jac, own, pooled = regression(0, 100)
    result = p2popt.minimize(None, 0 * own, jac=[lambda x, f=f: f(own + x) for f in jac])
    assert_converged(result.verdict, own + result.x, pooled)


def test_a_sum_of_floats_may_start_at_the_optimum_of_one_site():
    jac, own, pooled = regression(0, 100, dtype=np.float32)
    result = p2popt.minimize(None, own, jac=jac, dtype="f32")
    assert result.verdict.outcome != "unchecked" and np.linalg.norm(result.x - pooled) < 0.01 * np.linalg.norm(pooled)


@pytest.mark.parametrize("label_noise", [0, 1e-3, 100])
def test_minibatches_are_recognised_at_an_optimum(label_noise, caplog):
    """Without noise in the labels, all minibatches fit the initial point, and differ only at the probe."""
    jac, own, _ = regression(0, label_noise, batch=150)
    p2popt.minimize(None, own, jac=jac, rounds=5)
    assert caplog.text.count("treated as stochastic") == 1


@pytest.mark.parametrize(
    "settings, options",
    [
        ({}, {"kind": "variational inequality"}),  # the search for the first step size sees the noise first
        ({"method": "nids", "tolerance": "auto"}, {}),  # the estimate of L does
        ({"method": "nids", "tolerance": "auto"}, {"smoothness": 4}),  # the first check does
    ],
)
def test_a_run_without_a_test_at_start_up_may_begin_at_an_optimum(settings, options):
    curvatures, best = np.linspace(1, 4, 6), np.arange(1.0, 7)

    def work(swarm, rank):
        x, g, rng = best.copy(), np.zeros(6), np.random.default_rng(rank)
        with p2popt.Node(swarm, x, g, **options) as node:
            while node.next():
                g[:] = curvatures * (x - best) + 1e-15 * rng.normal(size=6)
        assert_converged(node.verdict, x, best)

    p2popt.simulate(2, **settings).run(work)


@pytest.mark.parametrize("noise, probes", [(0, 0), (1e-15, 2)])
def test_only_a_loop_with_noise_gets_a_probe_and_keeps_its_initial_point(noise, probes):
    """The test for noise evaluates the start twice. Only if the results differ does it evaluate a nearby
    point twice.
    """

    def work(swarm, rank):
        x, g, rng, moves = np.ones(3), np.zeros(3), np.random.default_rng(rank), []
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                moves.append(abs(x - 1).max())
                g[:] = x - 1 + noise * rng.normal(size=3)
        assert [move > 0 for move in moves[: 3 + probes]] == [False] * 2 + [True] * probes + [False]
        assert node.verdict.outcome == "converged"

    p2popt.simulate(2).run(work)


@pytest.mark.parametrize("noise", [1e-15, 1e-3])
def test_a_loop_may_rejoin_from_its_last_point(noise, caplog):
    """Node 2 restarts at the optimum, where its gradient is pure noise. It must not count as stochastic."""
    curvatures, best = np.geomspace(1, 30, 6), np.arange(1.0, 7)

    def work(swarm, rank, start=None):
        x, g, rng = np.zeros(6) if start is None else start, np.zeros(6), np.random.default_rng(rank)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                if rank == 2 and start is None and abs(x - best).max() < 0.01:
                    node.suspend()
                    return work(swarm, rank, best.copy())
                g[:] = curvatures * (x - best) + 2 * noise * rng.normal(size=6)
        assert (start is not None) == (rank == 2)
        assert_converged(node.verdict, x, best, 1e-2)

    p2popt.simulate(3, latency=0.02, compute=0.02, tolerance=max(10 * noise, 1e-9)).run(work)
    assert "stochastic" not in caplog.text
