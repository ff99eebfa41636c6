"""What the convergence checks and the preconditioner cost in rounds, gradient evaluations and traffic.

nit counts rounds, and njev gradient evaluations. A round needs one gradient, so njev - nit is the overhead.
"""

import collections

import numpy as np
import pytest

import p2popt

ROBOTS = 4


def planning_problem(horizon, period):
    """Four robots agree on their next accelerations. Returns their gradients and the optimum."""
    response = 0.01 * np.tri(horizon) @ np.tri(horizon)
    path = np.sin(0.1 * (period + np.arange(horizon)))
    gradients = [
        lambda u, r=r: (1 + r / 2) * response.T @ (response @ u - path - r / 10) + 0.05 * u for r in range(ROBOTS)
    ]
    # 1.75 is the mean of the robots' weights 1 + r / 2.
    hessian = 1.75 * response.T @ response + 0.05 * np.eye(horizon)
    return gradients, np.linalg.solve(hessian, -np.mean([g(np.zeros(horizon)) for g in gradients], 0))


def test_a_warm_start_costs_less():
    """A start at the optimum still pays for its convergence checks. The required savings are empirical."""
    evaluations, rounds = collections.Counter(), collections.Counter()
    for horizon in 10, 20, 40:
        gradients, optimum = planning_problem(horizon, 10)
        _, last_plan = planning_problem(horizon, 9)
        for name, start, tol in (
            ("zero", np.zeros(horizon), None),
            ("last plan", last_plan, None),
            ("loose", last_plan, 0.01),
            ("optimum", optimum, None),
        ):
            result = p2popt.minimize(None, start, jac=gradients, tol=tol)
            assert result.success, result.message
            assert np.linalg.norm(result.x - optimum) < (tol or 1e-6) * np.linalg.norm(optimum)
            evaluations[name] += result.njev
            rounds[name] += result.nit
    assert evaluations["optimum"] <= 0.8 * evaluations["zero"]
    assert rounds["optimum"] <= rounds["zero"] / 2


def solve_correlated_quadratic(dim):
    index = np.arange(dim)
    hessian, optimum = 0.9 ** abs(index - index[:, None]), np.cos(index)
    gradients = [lambda x, pull=pull: hessian @ (x - optimum) + pull for pull in (-1, 1)]
    result = p2popt.minimize(None, np.zeros(dim), jac=gradients)
    assert result.success and abs(result.x / optimum - 1).max() < 1e-7
    return result


def test_the_root_sends_less_than_one_unrounded_factor():
    """The whole run must send less than one triangular factor of the Hessian would take in double precision."""
    dim = 100
    assert solve_correlated_quadratic(dim).bytes_sent < 8 * dim * (dim + 1) / 2


def test_a_restart_does_not_probe_the_step_size_in_every_round():
    """Checks and probes take about 280 gradients. The empirical limit lies below the 330 that were measured with a
    probe in each of the first 16 rounds after a restart.
    """
    result = solve_correlated_quadratic(100)
    assert result.njev - result.nit < 317


NODES = 4


def easy_problem(dim):
    """Returns the gradients of a smooth, well-conditioned problem with non-IID sites, and its known solution."""
    random = np.random.default_rng(0)
    optimum = random.normal(size=dim)
    weights, centres = random.uniform(0.5, 2, (NODES, dim)), optimum + random.normal(size=(NODES, dim))

    def gradient(rank, x):
        r = x - centres[rank]
        return weights[rank] * r + r / np.hypot(1, r) - np.diff(x, 2, prepend=x[0], append=x[-1])

    return planted(gradient, optimum)


def sparse_logistic_problem(dim):
    """The same for a logistic regression with ten entries per row, which converges about half as fast."""
    random = np.random.default_rng(0)
    optimum, shape = random.normal(size=dim), (NODES, 5 * dim // NODES, 10)
    columns, entries = random.integers(dim, size=shape), random.normal(size=shape) / np.sqrt(10)
    labels = random.logistic(size=shape[:2]) < (entries * optimum[columns]).sum(2)

    def gradient(rank, x):
        slopes = 1 / (1 + np.exp(-(entries[rank] * x[columns[rank]]).sum(1))) - labels[rank]
        return np.bincount(columns[rank].ravel(), (slopes[:, None] * entries[rank]).ravel(), dim) + x / (2 * NODES)

    return planted(gradient, optimum)


def planted(gradient, optimum):
    """Shift the nodes' gradients so that their mean vanishes at `optimum`. Return them and the optimum."""
    shift = np.mean([gradient(rank, optimum) for rank in range(NODES)], 0)
    return [lambda x, rank=rank: gradient(rank, x) - shift for rank in range(NODES)], optimum


def points_of_run(problem, start, **settings):
    """Solves the problem, and returns the result and the points at which the first node has computed its gradient."""
    (first, *others), optimum = problem
    points = []

    def recorded(x):
        points.append(x.copy())
        return first(x)

    result = p2popt.minimize(None, start, jac=[recorded, *others], **settings)
    assert result.success and np.linalg.norm(result.x - optimum) < 1e-7 * np.linalg.norm(optimum)
    return result, np.array(points)


@pytest.mark.parametrize("make, dim", [(easy_problem, 3000), (sparse_logistic_problem, 1500)])
@pytest.mark.slow
def test_a_fast_run_pays_for_no_sketch(make, dim):
    """The baseline, second_order="no", never measures a Hessian sketch, and solves these problems just as quickly."""
    _, usual = points_of_run(make(dim), np.zeros(dim))
    _, plain = points_of_run(make(dim), np.zeros(dim), second_order="no")
    assert len(usual) <= 1.15 * len(plain)


def test_a_fast_run_omits_probes_except_in_its_last_check():
    """A full check takes a gradient at its point, then the residual's probe, and then one 1e-11 away for the precision.

    Every check but the first also returns to the origin of its cycle for the descent test, and this run has one cycle.
    """
    result, points = points_of_run(easy_problem(300), np.ones(300), method="acold")
    distances = np.linalg.norm(points[2:] - points[:-2], axis=1) / np.linalg.norm(points[:-2], axis=1)
    is_origin = (points == 1).all(1)
    later_checks = np.flatnonzero(is_origin[1:-1] & ~is_origin[2:])
    later_checks = later_checks[np.linalg.norm(points[later_checks] - result.x, axis=1) < 0.1] + 1
    is_at_result = (points[:-2] == result.x).all(1)
    assert (is_at_result & (distances > 1e-12) & (distances < 1e-10)).any()
    # In an interim check, the descent test directly follows the point and the residual's probe.
    quarters = 1 + (points[later_checks - 2] - 1) / 4
    assert abs(points[later_checks + 1] - quarters).max(1).min() < 1e-15


def test_a_repeated_check_finds_a_flat_direction():
    """The run is fast until only one flat direction is left, so an interim check must be repeated with all probes.

    These should find that direction in the move since the previous check. The descent attempt that follows then uses it,
    and the run takes about 160 rounds. It would otherwise take about 200, and the limit lies halfway between.
    """
    random = np.random.default_rng(0)
    flat, optimum = np.linalg.qr(random.normal(size=(600, 1)))[0], random.normal(size=600)

    def root(v):
        return v - 0.99 * flat @ (flat.T @ v)

    gradients = [lambda x, own=own: root(own * root(x - optimum)) for own in random.uniform(0.5, 2, (NODES, 600))]
    assert points_of_run((gradients, optimum), np.zeros(600))[0].nit < 180


@pytest.mark.parametrize(
    "make, dim",
    [(easy_problem, 20), (easy_problem, 100), (easy_problem, 300), (sparse_logistic_problem, 60)],
)
@pytest.mark.slow
def test_a_near_start_costs_no_more(make, dim):
    """The margin is for the step size, whose probes vary by a few from run to run. Another check would cost about 20.

    The nearest starts end close to the noise level. The stationarity test then continues down to it, and each of its
    probes lasts several rounds, so only the gradients are comparable. To the default method, such a start of a large
    problem looks like an offset, which may hide a valley. Its search for one still costs less than a cold acold.
    """
    problem = make(dim)
    direction = np.random.default_rng(1).normal(size=dim)
    cold, cold_points = points_of_run(problem, np.zeros(dim), method="acold")
    default_points = points_of_run(problem, np.zeros(dim))[1]
    for digits in range(1, 17):
        start = problem[1] + 10.0**-digits * direction
        limit = len(cold_points) // 2 if dim > 128 and digits >= 9 else len(default_points)
        assert len(points_of_run(problem, start)[1]) <= limit, digits
        near, points = points_of_run(problem, start, method="acold")
        assert len(points) <= len(cold_points) + 5, digits
        assert near.nit <= cold.nit or digits >= 10, digits


@pytest.mark.parametrize("method", ["acold", "auto"])
def test_a_near_start_does_not_sit_out_the_cycle_of_its_matrix(method):
    """A restart cycle with a dense preconditioner would last 136 rounds here. It must end early once the iterate has
    slowed down enough to indicate convergence.
    """
    problem = easy_problem(120)
    cold, near = (points_of_run(problem, start, method=method)[0] for start in (np.zeros(120), problem[1] + 1e-6))
    assert near.nit <= 1.2 * cold.nit


def test_a_large_matrix_is_confirmed_without_idle_cycles():
    """A Newton restart solves this chain with offsets, but only dense Hessians can confirm it despite its weak ridge.

    The point is then at the noise level, so the run must not wait for even one cycle with a matrix, of 216 rounds.
    It takes about 90.
    """
    random = np.random.default_rng(0)
    offsets = 1e6 * random.uniform(0.3, 1, 200) * (random.random(200) < 0.5)
    optimum = 2 + np.sin(np.linspace(0, 7, 200))

    def gradient(x, rank):
        e = x - offsets - optimum
        return (1 + rank) * (1e-8 * e - np.diff(e, 2, prepend=e[0], append=e[-1])) + (rank - 1)

    result = p2popt.minimize(None, offsets, jac=[lambda x, rank=rank: gradient(x, rank) for rank in range(3)])
    assert result.success and abs(result.x - offsets - optimum).max() < 1e-4
    assert result.nit < 216


@pytest.mark.parametrize("dim", [20, 300])
def test_a_start_at_the_solution_is_only_confirmed(dim):
    """That takes two checks with a Hessian, or one, a stationarity test and a search for a valley, of 10 to 15 rounds each."""
    problem = easy_problem(dim)
    assert points_of_run(problem, problem[1])[0].nit < (30 if dim <= 128 else 45)


def test_the_search_for_the_first_step_skips_moves_below_rounding():
    """The start-up and the search each evaluate the start twice, to test for noise. Every other call must move it."""
    _, points = points_of_run(easy_problem(20), np.ones(20))
    assert (points[4] != 1).any()
