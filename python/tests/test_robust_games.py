"""The final check of a robust variational inequality with constraints, and the warning of runs that cannot pass it."""

import itertools

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:the result excludes")

SITES = 4
COURNOT, COSTS = np.eye(5) + 1, np.array([10, 20, 22, 15, 25.0])
OFFSETS = COSTS - 100 + np.random.default_rng(0).normal(size=(SITES, 5)) / 10
BOUNDS = {"inactive": (0, 100), "upper": (0, 15), "both": (11, 18), "vertex": (0, 2), "one-sided": (12, np.inf)}
# These rounds leave x almost at the initial point, so that the check must find the active set by itself.
BARELY_MOVES = {"method": "byz-ef21:step=1e-3", "rounds": 3, "tolerance": 0.25}


def solution(matrix, offset, project):
    """The extragradient method."""
    x, step = project(np.zeros(len(offset))), 0.7 / np.linalg.norm(matrix, 2)
    for _ in range(500):
        x = project(x - step * (matrix @ project(x - step * (matrix @ x + offset)) + offset))
    return x


def true_error(x, x0, matrix, offsets, project):
    best = solution(matrix, np.mean(offsets, 0), project)
    return np.linalg.norm(x - best) / np.linalg.norm(x0 - best)


def largest_error(result, x0, matrix, offsets, project):
    """Return the largest relative error over the possible honest sets: all covered sites, or all but one."""
    covered = offsets[list(result.verdict.diagnostics.ranks("included", "omitted"))]
    sets = [covered, *itertools.combinations(covered, len(covered) - 1)]
    return max(true_error(result.x, x0, matrix, chosen, project) for chosen in sets)


def play(x0, matrix, offsets, **settings):
    return p2popt.solve_vi([lambda x, q=q: matrix @ x + q for q in offsets], x0, max_byzantine=1, **settings)


@pytest.mark.parametrize("name, dtype", [*((name, "f64") for name in BOUNDS), ("both", "f32")])
def test_a_game_with_bounds_passes_its_check(name, dtype):
    x0 = np.full(5, float(BOUNDS[name][0]))
    result = play(x0, COURNOT, OFFSETS, bounds=[BOUNDS[name]] * 5, dtype=dtype)
    expected = largest_error(result, x0, COURNOT, OFFSETS, lambda x: x.clip(*BOUNDS[name]))
    assert result.success
    assert result.verdict.measure == "excess-loss-estimate"
    assert result.verdict.excluded == 0
    assert result.verdict.optimality == pytest.approx(expected, rel=0.02, abs=1e-9) and expected < 0.05


@pytest.mark.parametrize("seed", range(4))
def test_a_point_with_the_wrong_active_set_fails(seed):
    """The reported bound is the true error times 1.0001, the ROUNDING_MARGIN of set_error.c."""
    random = np.random.default_rng(seed)
    rotation = random.normal(size=(12, 12))
    matrix, offsets = rotation - rotation.T + np.eye(12), 5 * random.normal(size=12) + np.zeros((SITES, 1))
    x0 = random.choice([-1.0, 0, 1], 12)
    result = play(x0, matrix, offsets, bounds=[(-1, 1)] * 12, **BARELY_MOVES)
    expected = true_error(result.x, x0, matrix, offsets, lambda x: x.clip(-1, 1))
    assert not result.success and result.verdict.optimality == pytest.approx(1.0001 * expected, rel=1e-5)


@pytest.mark.parametrize("settings", [{}, BARELY_MOVES])
def test_a_matrix_game_on_simplices(settings):
    """The third strategies are dominated, and the constant in the payoffs changes nothing."""
    payoffs = np.array([[2.0, -1, -2], [-1, 1, -2], [3, 3, 0]]) + 10
    matrix = np.block([[np.zeros((3, 3)), payoffs], [-payoffs.T, np.zeros((3, 3))]])
    x0, best = np.array([0, 0, 1, 0, 0, 1.0]), np.array([0.4, 0.6, 0, 0.4, 0.6, 0])
    result = play(x0, matrix, np.zeros((SITES, 6)), set="simplex|simplex", layers={"u": (3,), "v": (3,)}, **settings)
    expected = np.linalg.norm(result.x - best) / np.linalg.norm(x0 - best)
    assert result.success == (not settings)
    assert result.verdict.optimality == pytest.approx(expected, rel=1e-3, abs=1e-7)


def test_a_run_may_start_at_the_vertex_that_solves_it():
    result = play([1.0, 0], np.eye(2), [[5, 10]] * SITES, set="simplex", **BARELY_MOVES)
    assert result.success and result.verdict.optimality == 0


def test_a_constant_operator_needs_a_bound():
    """The operator's second entry is always -1, so a solution exists only if x[1] has an upper bound."""
    arguments = np.zeros(2), np.diag([1.0, 0]), [[-1, -1]] * SITES
    assert play(*arguments, bounds=[(0, 2), (0, 2)], rounds=100).success
    assert not play(*arguments, bounds=[(0, 2), (0, None)], rounds=100).success


def hiding_site(push):
    """Return a loop in which site 0 attacks with the constant operator `push` during the rounds, and then hides from
    the final check with an operator that vanishes at the result.
    """

    def player(swarm, rank):
        x, g = np.zeros(5), np.zeros(5)
        with p2popt.Node(swarm, x, g, kind="variational inequality", lower=0, upper=15, smoothness=6) as node:
            calls, centre = itertools.count(), None
            while node.next():
                if rank > 0:
                    g[:] = COURNOT @ x + OFFSETS[rank]
                elif next(calls) < 100:
                    g[:] = push
                else:
                    centre = x.copy() if centre is None else centre
                    g[:] = 1e6 * (x - centre)
        return x, node.verdict

    return player


def test_forged_statistics_do_not_hide_the_error():
    with p2popt.simulate(SITES, max_byzantine=1, rounds=100, tolerance=0.25) as simulation:
        x, verdict = simulation.run(hiding_site(1e3))[1]
    honest = [site for site in verdict.diagnostics.ranks("included", "omitted") if site > 0]
    assert verdict.optimality >= true_error(x, 0, COURNOT, OFFSETS[honest], lambda x: x.clip(0, 15)) > 0.01


@pytest.mark.parametrize(
    "settings, reason, remedy",
    [
        ({"set": "ball"}, "does not support its constraints", "only bounds or simplices"),
        ({"set": "l1:lambda=1"}, "does not support its constraints", "only bounds or simplices"),
        ({"second_order": "no"}, "`second-order` is no", "set it to auto"),
        ({"batch": 1, "method": "byz-ef21:step=0.01"}, "no exact gradients", "use full gradients"),
        ({"dim": 129}, "limit of 128 parameters", "SIZE LIMITS"),
    ],
)
def test_a_run_that_cannot_pass_its_check_says_so_at_the_start(settings, reason, remedy, caplog):
    settings = {"dim": 2, "rounds": 3, **settings}
    dim, logs = settings.pop("dim"), []
    arguments = np.zeros(dim), np.eye(dim), np.ones((SITES, dim))
    result = play(*arguments, callback=lambda x: logs.append(caplog.messages), **settings)
    (warning,) = [line for line in logs[0] if "cannot pass its final check" in line]
    assert reason in warning and remedy in warning and "set the tolerance to 0" in warning and not result.success
    caplog.clear()
    assert play(*arguments, tolerance=0, **settings).success and "cannot pass" not in caplog.text


@pytest.mark.parametrize("topology, nodes", [("complete", 4), ("torus", 9)])
def test_a_minimisation_without_hessians_warns_too(topology, nodes, caplog):
    fun, jac = [lambda x: (x - 1) @ (x - 1) / 2] * nodes, [lambda x: x - 1] * nodes
    settings = dict(jac=jac, max_byzantine=1, topology=topology, rounds=60)
    assert p2popt.minimize(fun, [0.0], **settings).success and "cannot pass" not in caplog.text
    assert not p2popt.minimize(fun, [0.0], second_order="no", **settings).success
    assert "cannot pass its final check, because `second-order` is no" in caplog.text
