"""cold-vi on user-defined operators with unknown constants.

`python3 games.py` runs every problem at every scale and prints the number of rounds.
"""

import dataclasses
import warnings

import games
import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pytestmark = pytest.mark.filterwarnings("error")


def assert_solved(game, error=1e-4, **settings):
    node, x = games.solve(game, **settings)
    assert node.verdict.outcome == "converged" and game.error(x) < error
    return node


@pytest.mark.parametrize(
    "make, size, force",
    [(games.cournot, 1e-6, 1), (games.tournament, 1, 1e-6), (games.constant, 1e6, 1), (games.discriminator, 1, 1e6)],
)
def test_a_game_is_solved_in_other_units(make, size, force):
    assert_solved(make(), size=size, force=force)


@pytest.mark.parametrize("large", [1e4, 1e7])
def test_a_large_dominated_payoff_does_no_harm(large):
    """The last column is dominated. The rest is skew-symmetric, so both players use its null vector (3, 1, 2) / 6."""
    payoffs = np.array([[0, -2, 1, large], [2, 0, -3, 5], [-1, 3, 0, 5]])
    node, x = games.solve(games.zero_sum(games.deal(payoffs, 3)), rounds=4000, tolerance="auto")
    assert node.verdict.outcome == "converged"
    assert_allclose(x, [1 / 2, 1 / 6, 1 / 3, 1 / 2, 1 / 6, 1 / 3, 0], atol=0.01)


def test_an_offset_of_all_payoffs_costs_no_rounds():
    payoffs = np.array([[0, -1, 2], [1, 0, -3], [-2, 3, 0]])
    plain, raised = (
        assert_solved(games.zero_sum(games.deal(payoffs + offset, 3)), second_order="no") for offset in (0, 100)
    )
    assert raised.round < 1.3 * plain.round


def test_a_restart_keeps_the_progress_of_the_easiest_game():
    """With an identity Jacobian, restart cycles may take at most twice as many rounds as a run without them."""
    game = games.affine(games.deal(np.eye(4), 4), games.deal(-np.arange(1.0, 5), 4), (4,))
    assert assert_solved(game, second_order="no").round <= 2 * assert_solved(game, method="cold-vi:restart=0").round


def test_a_chain_of_stages_does_not_overflow():
    """Each of 12 stages passes on at most 90 %. The first one gets 100, and the last one is maximised."""
    unit, halves = np.eye(12), np.repeat(np.eye(2), 6, axis=1)
    matrices = [games.saddle((unit - 0.9 * np.eye(12, k=-1)).T * own) for own in halves]
    offsets = [np.r_[-unit[-1] / 2, 100 * unit[0] * own] for own in halves]
    assert_solved(games.affine(matrices, offsets, (24,), games.distance_to(100 * 0.9 ** np.arange(12)), lower=0))


@pytest.mark.parametrize("seed, family", enumerate([{}, {"curved": 1}, {"no_limit": 1e30}]))
def test_a_random_program_is_solved_in_raw_units(seed, family):
    assert_solved(games.planted_program(seed, **family))
    assert_solved(games.planted_program(seed, **family), second_order="no")


def test_a_run_without_checks_keeps_one_step_size():
    node, x = games.solve(games.cournot(), size=1e6, method="cold-vi:restart=0", rounds=400, tolerance=0)
    assert node.verdict.outcome == "unchecked" and games.cournot().error(x) < 1e-4


def test_a_service_keeps_its_digits_and_follows_a_change():
    """After round 2500, the mean operator is (x[0] - x[1] + 0.5, x[0] - 50)."""

    def work(swarm, rank):
        x, g = np.zeros(2), np.zeros(2)
        with p2popt.Node(swarm, x, g, kind="variational inequality", lower=0) as node:
            while node.next():
                g[:] = x[0] - x[1] + rank, x[0] - (2 if node.round < 2500 else 50)
                if node.round == 3500:
                    node.stop()
        return x

    assert_allclose(p2popt.simulate(2, rounds="unlimited").run(work)[0], [50, 50.5], rtol=1e-4)


def test_floats_are_enough():
    assert_solved(games.transport(), 1e-3, size=1e-6, force=1e6, dtype=np.float32)


def test_one_bit_needs_no_constants():
    assert_solved(games.cournot(), size=1e6, method="dyna-cold-vi")


def test_a_start_near_0_is_no_divergence():
    assert_solved(games.affine([np.eye(1)] * 2, [[-1], [-3]], (1,), start=1e-9))


def test_the_steps_shrink_if_single_operators_are_not_monotone():
    assert_solved(games.complementarity(), topology="path", rounds=3000, tolerance="auto", second_order="no")


@pytest.mark.parametrize("spec", ["ball:r=1", "l1:lambda=1"])
def test_a_prox_over_two_layers_keeps_its_solution(spec):
    """The solution is a fixed point of x = prox(x - F(x)), where the prox is a projection or soft thresholding."""
    curvature, offset = np.array([1.0, 1, 30, 30]), np.array([3.0, -0.5, 20, -40])
    game = games.affine([np.diag(curvature)] * 2, [-offset] * 2, (2, 2))
    _, x = games.solve(game, node={"set": spec})
    y = x - (curvature * x - offset)
    assert_allclose(x, y / np.linalg.norm(y) if "ball" in spec else np.sign(y) * np.maximum(abs(y) - 1, 0), atol=1e-4)


def test_an_infeasible_program_is_not_solved():
    """The game is the Lagrangian of min x subject to x <= -1 and x >= 0."""
    game = games.affine([games.saddle(np.ones((1, 1)))] * 2, [[1, -1]] * 2, (1, 1), lower=0)
    with pytest.warns(p2popt.ToleranceWarning, match="not converged"):
        games.solve(game, rounds=500, tolerance="auto")


def test_an_unbounded_program_does_not_overflow():
    game = games.Game(2, lambda x, rank: np.ones(1), np.zeros(1), (1,), None)
    with pytest.warns(p2popt.ToleranceWarning, match="not converged"):
        assert np.isfinite(games.solve(game, dtype=np.float32, rounds=2000, tolerance="auto")[1]).all()


def test_noise_needs_a_step_size():
    """A loop that names its method gets no test for noise, so it must declare `batch` or set a step size."""
    draw = np.random.default_rng(0).normal
    game = games.Game(2, lambda x, rank: x - 1 + draw(size=3) / 10, np.zeros(3), (3,), games.distance_to([1, 1, 1]))
    with pytest.raises(p2popt.InvalidArgument, match="two evaluations at the same point differ.*set `batch`"):
        games.solve(game)
    assert game.error(games.solve(game, batch=1)[1]) < 0.02
    assert game.error(games.solve(game, method="cold-vi:step=0.05", rounds=200, tolerance=0)[1]) < 0.1


@pytest.mark.parametrize("unit", [1, 1e8])
def test_a_ball_hides_no_entry_of_a_vi(unit):
    """The ball gives all entries one scale, in which the first hardly moves if the others have large units."""
    units, matrix = np.array([1, unit, unit]), np.array([[1, 0.3, 0], [-0.3, 1, 0.3], [0, -0.3, 1]])
    operators = [lambda x, pull=pull: units * (matrix @ (units * x - 1) + pull) for pull in (-1, 1)]
    with warnings.catch_warnings(action="ignore", category=p2popt.ToleranceWarning):
        result = p2popt.solve_vi(operators, np.zeros(3), set="ball:r=10", rounds=1000)
    assert result.success == np.allclose(units * result.x, 1, atol=1e-3) == (unit == 1)
