"""Each test solves an unusual problem that needs one safeguard of the convergence checks or the preconditioner."""

import games
import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning", "ignore::p2popt.ToleranceWarning")


def run(gradient, start, swarm={}, nodes=2, **options):
    """`gradient` gets x, the rank and the node. Returns the result and the node of rank 0."""

    def work(swarm, rank):
        x = np.array(start)
        g = np.zeros_like(x)
        with p2popt.Node(swarm, x, g, **options) as node:
            while node.next():
                g[:] = gradient(x, rank, node)
        return x, node

    return p2popt.simulate(nodes, **swarm).run(work)[0]


def test_a_goal_that_has_overflowed_is_not_met():
    """The start at 1e300 makes the automatic tolerance overflow, which must not count as meeting it."""
    swarm = {"method": "cold:step=0.01", "rounds": 200, "tolerance": "auto"}
    _, node = run(lambda x, rank, _: 1e-150 * (x - rank), [1e300], swarm, smoothness=1, strong_convexity=1e-150)
    assert node.verdict.outcome == "not converged"


def test_another_order_of_a_sum_is_no_noise():
    """A relative jitter of 1e-14 imitates a varying order of summation, and must not count as a
    stochastic gradient.
    """
    jitter = np.random.default_rng(0).uniform
    _, node = run(lambda x, rank, _: (x - 1 - rank) * (1 + jitter(-1e-14, 1e-14, 3)), np.zeros(3))
    assert node.verdict.outcome == "converged"


@pytest.mark.parametrize("lost_in", [25, 40])
def test_a_run_fails_if_its_origin_has_lost_its_gradient(lost_in):
    """After round `lost_in`, node 1 returns NaN everywhere, even at the point where the restart cycle began."""

    def gradient(x, rank, node):
        return (x - rank - 1) ** 3 + (np.nan if rank == 1 and node.round > lost_in else 0)

    with pytest.raises(p2popt.Error, match="the gradient is not finite"):
        run(gradient, [50.0], {"method": "acold", "rounds": 500, "tolerance": "auto"})


def test_a_run_leaves_a_saddle_as_soon_as_a_trial_point_shows_it():
    """Gradient steps keep x[1] at 0 and so lead to a saddle point. The minima have x[1] = 1 or -1."""

    def gradient(x, rank, _):
        return [(1 + rank) * x[0] + x[2] / 2, x[1] ** 3 - x[1], x[0] / 2 + x[2]]

    x, node = run(gradient, [3.0, 0, 1], {"method": "cold", "rounds": 170, "tolerance": "auto"})
    assert node.verdict.outcome == "converged"
    assert_allclose(abs(x), [0, 1, 0], atol=1e-6)


CENTRES = np.random.default_rng(0).uniform(1, 2, (2, 5)).astype(np.float32)


@pytest.mark.parametrize("constants", [{"smoothness": 2}, {"strong_convexity": 0.5}])
def test_single_precision_with_given_constants_converges(constants):
    swarm = {"rounds": 1000, "tolerance": "auto"}
    x, node = run(lambda x, rank, _: x.astype(np.float32) - CENTRES[rank], np.zeros(5), swarm, **constants)
    assert node.verdict.outcome == "converged"
    assert_allclose(x, CENTRES.mean(0), rtol=1e-6)


def test_a_service_without_a_solution_does_not_overflow():
    """In continuous mode, a constant operator drives x towards minus infinity. It must stay within the range of
    floats.
    """

    def operator(x, rank, node):
        assert node.round == 0 or abs(x[0]) < 1e30
        if node.round == 2000:
            node.stop()
        return 1

    assert run(operator, np.zeros(1, np.float32), {"rounds": "unlimited"}, kind="variational inequality")[0] < -1e19


def test_a_narrow_interval_does_not_spoil_the_sketch():
    """The Hessian has six steep directions for a low-rank sketch to find, but the bounds leave almost no space to
    probe entry 0.
    """
    entries = np.arange(520)
    steep = np.cos(np.outer(np.arange(1, 7), entries**2)) * np.sqrt(1e4 / 260)
    best = 1.5 + np.cos(entries)
    lower, upper = np.full(520, -np.inf), np.full(520, np.inf)
    lower[0], upper[0] = best[0], best[0] + 1e-15
    swarm = {"rounds": 400, "tolerance": "auto"}
    x, node = run(
        lambda x, *_: x - best + (steep @ (x - best)) @ steep, np.zeros(520), swarm, lower=lower, upper=upper
    )
    assert node.verdict.outcome == "stationary"
    assert_allclose(x, best, rtol=1e-5)


def play(operator, start, step, rounds, **options):
    """Return the outcome of a run with a fixed step size, which disables the restart cycles."""
    swarm = {"method": f"cold-vi:step={step}", "rounds": rounds, "tolerance": "auto"}
    return run(lambda x, *_: operator(x), start, swarm, kind="variational inequality", **options)[1].verdict.outcome


def test_a_weak_entry_that_is_not_solved_gives_no_success():
    """The residual of x[1] is only 1e-9, although that entry stays near 0 and its solution is 1."""
    assert play(lambda x: [1, 1e-9] * (x - 1), np.zeros(2), 0.5, 300) == "not converged"


def test_an_entry_that_is_rounding_noise_does_not_delay_a_game():
    """The solution of x[1] is -1e-28, which is negligible next to x[0] = 1."""
    assert play(lambda x: [x[0] - 1, x[1] / 100 + 1e-30], np.zeros(2), 0.5, 400) == "converged"


def test_a_check_tries_0_for_an_entry_that_tends_to_it():
    """x[1] decays geometrically, so its relative error stays large until a convergence check sets it to 0."""
    assert play(lambda x: [x[0] - 1, x[1] / 10], [0.0, 1], 0.5, 520) == "converged"


def test_a_huge_condition_number_excuses_no_error():
    """The declared smoothness is 1e20 times too large, so the steps are too short to move x."""
    swarm = {"method": "acold", "rounds": 200, "tolerance": "auto"}
    _, node = run(lambda x, *_: x - 1, [5.0], swarm, smoothness=1e20, strong_convexity=1)
    assert node.verdict.outcome == "not converged"


def test_a_large_problem_finds_a_solution_at_0():
    """The two gradients add up to 4 x, so the solution is exactly 0. Above 512 variables, no dense Hessian is
    measured just for the verdict, which is therefore only "stationary".
    """
    a = np.random.default_rng(0).normal(size=520)
    swarm = {"rounds": 300, "tolerance": "auto"}
    x, node = run(lambda x, rank, _: x - a if rank else 3 * (x + a / 3), np.cos(np.arange(520)), swarm)
    assert node.verdict.outcome == "stationary" and not x.any()


def test_the_sums_of_a_checkpoint_give_no_verdict_on_other_data():
    """Resume from each of the last ten rounds of a run, after the optimum has moved from 2 to 6.

    A checkpoint may contain the sums of an unfinished convergence check, which must not confirm the old optimum.
    """

    def work(swarm, rank, centre, state=None):
        x, g, saved = np.zeros(1), np.zeros(1), {}
        with p2popt.Node(swarm, x, g, state=state, smoothness=2, strong_convexity=1) as node:
            while node.next():
                if state is None and node.round > 0 and node.round not in saved:
                    saved[node.round] = node.state()
                g[:] = x - centre - rank
        return x, saved

    simulation = p2popt.simulate(3, topology="path")
    first = simulation.run(lambda swarm, rank: work(swarm, rank, 1))
    for saved_in in sorted(first[0][1])[-10:]:
        x, _ = simulation.run(lambda swarm, rank: work(swarm, rank, 5, first[rank][1][saved_in]))[0]
        assert_allclose(x, [6], rtol=1e-6)


def test_a_run_stays_in_a_corner_if_f_bends_down_only_outside():
    """f = x[0] x[1] has a saddle at 0, but its directions of descent violate x >= 0."""
    x, node = run(lambda x, *_: x[::-1], np.zeros(2), {"rounds": 100, "tolerance": "auto"}, lower=0)
    assert node.verdict.outcome == "stationary" and not x.any()


def test_a_bound_that_stalls_near_its_floor_is_accepted():
    """The error bound stalls near the limit set by rounding. The solution is (0.5, -1, 4), clipped to the box."""

    def gradient(x, rank, _):
        return [30, 1, 0.1] * (x - [0.5, -rank, 3 + rank])

    swarm = {"method": "cold", "topology": "ring", "rounds": 3000, "tolerance": "auto"}
    box = {"lower": np.array([0.3, 0.7, -9]), "upper": np.array([0.9, 4.1, 0.1])}
    x, node = run(gradient, [-2.0, 8, -20], swarm, nodes=3, smoothness=30, strong_convexity=0.1, **box)
    assert node.verdict.outcome == "converged"
    assert_allclose(x, [0.5, 0.7, 0.1], rtol=1e-6)


def test_probes_that_have_left_the_domain_become_shorter():
    """The tiny curvature of x[1] calls for long probes, but the gradient is NaN beyond a distance of 0.01."""

    def gradient(x, rank, _):
        return np.array([x[0] - 1 - rank, 1e-24 * (x[1] - 1) + (0 if abs(x[1] - 1) < 1e-2 else np.nan)])

    assert run(gradient, [0, 1.0], {"rounds": 300, "tolerance": "auto"})[1].verdict.outcome in (
        "converged",
        "stationary",
    )


def test_a_game_reaches_a_solution_with_an_entry_at_0():
    swarm = {"rounds": 400, "tolerance": "auto"}
    x, node = run(lambda x, rank, _: [x[1], 1 + rank - x[0]], [3.0, 1], swarm, kind="variational inequality")
    assert node.verdict.outcome == "converged" and x[1] == 0


def test_a_loose_tolerance_does_not_loosen_the_residual_of_a_wide_table():
    """With 130 columns for 40 rows, the fit can be exact, and it must be so even with a tolerance of 10."""
    random = np.random.default_rng(0)
    rows, labels = random.normal(size=(40, 130)), random.normal(size=40)
    fit = p2popt.fit(rows, labels, "least-squares:intercept=no", 2, method="gd", tolerance=10, rounds=2000)
    assert_allclose(rows @ fit.x, labels, atol=1e-6)


def test_minibatches_that_have_learnt_nothing_give_no_success():
    """Each row occurs with both labels, so the initial point is the solution."""
    rows = np.repeat(np.random.default_rng(0).normal(size=(20, 2)), 2, axis=0)
    fit = p2popt.fit(rows, np.tile([1.0, -1], 20), "least-squares", 2, batch=1, rounds=50)
    assert fit.verdict.reason == "no-improvement" and fit.verdict.outcome == "not converged"


def test_traces_in_unused_strategies_do_not_delay_a_game():
    """Strategies outside the equilibrium can keep tiny probabilities, which must not hold up the verdict."""
    payoffs = np.random.default_rng(1).normal(size=(6, 5))
    node, _ = games.solve(games.zero_sum(games.deal(payoffs, 3)), rounds=1100, tolerance="auto")
    assert node.verdict.outcome == "converged"


def test_an_exact_fit_need_not_stall_before_it_ends():
    """The labels have no noise, so f* = 0. The limit is empirical: the run takes about 135 rounds."""
    rows = np.random.default_rng(0).normal(size=(40, 3))
    fit = p2popt.fit(
        rows, rows @ [1, 2, 3], "least-squares:intercept=no", 2, method="nids", rounds=3000, tolerance="auto"
    )
    assert fit.verdict.outcome == "converged" and fit.rounds < 160


def test_the_way_down_from_a_saddle_is_no_stall():
    """x[1] starts at a saddle point, and its gradient grows for much of the way to the minima at 1000 and -1000."""
    swarm = {"method": "cold", "rounds": 400, "tolerance": "auto"}
    x, node = run(lambda x, *_: [x[0] - 1, (x[1] / 1e3) ** 2 * x[1] - x[1]], [3.0, 0], swarm)
    assert node.verdict.outcome == "converged"
    assert_allclose(abs(x), [1, 1e3], rtol=1e-6)
