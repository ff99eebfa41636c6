"""The method admm on the simulated network, against scipy.

With cut=(u, v, from, until), the link u-v loses all messages in these rounds, or node u restarts if v = u.
A run's `absent` is the set of reported rounds in which a node lacked a neighbour, and `last` is its last round.
"""

import functools

import numpy as np
import pytest

pytest.importorskip("scipy")
import local_problems as problems

ROUNDS, TOLERANCE, FAILED = 1, 2, 4  # p2p_end
FOUR_BITS = "qsgd:levels=7,norm=inf"
NAMES = "localisation", "power_flow", "platoon", "charging", "dispatch", "mixed"


@functools.cache
def named(name):
    return getattr(problems, name)()


def solved(problem, **settings):
    """Run the problem, assert that it was solved well within the 3000 allowed rounds, and return the run.

    The tolerance is tighter than the required error because the power flow's residuals are about 20 times smaller
    than its error.
    """
    run = problems.run(problem, **{"compressor": FOUR_BITS, "tolerance": 1e-8, "return_timeout": 100, **settings})
    assert run.status == 0 and run.ends == [TOLERANCE] * len(problem.parts), run.log
    assert problem.error(run.x) <= 1e-6 and run.last < 2500
    return run


@pytest.mark.parametrize("compressor", ["identity", FOUR_BITS])
@pytest.mark.parametrize("name", NAMES)
def test_the_solution_is_that_of_scipy_also_after_a_link_was_down(name, compressor):
    problem = named(name)
    solved(problem, compressor=compressor)
    cut = (*problem.edges[len(problem.edges) // 3], 30, 80)
    assert len(solved(problem, compressor=compressor, cut=cut, report_every=1).absent) >= 50


@pytest.mark.parametrize("name", ["power_flow", "mixed"])
def test_a_node_that_starts_again_without_its_state_gets_it_from_its_neighbours(name):
    assert len(solved(named(name), cut=(4, 4, 60, 110), report_every=1).absent) >= 50


@pytest.mark.parametrize("name", ["power_flow", "mixed"])
def test_nodes_are_killed_frozen_and_cut_off(name):
    """The problem is solved although the simulator injects up to 20 random faults.

    The log has only warnings and errors, each prefixed with "node N:", so the assertion shows that there was one.
    """
    assert "node" in solved(named(name), faults=20).log


def test_a_failed_link_keeps_the_solution_of_copies_but_is_never_reached():
    """A link fails for good. After convergence, in round 700, that does no harm. In round 30 it leaves the copies
    inconsistent, and the run must end at its round limit.
    """
    problem = named("power_flow")
    run = problems.run(problem, cut=(*problem.edges[4], 700, 9999), rounds=900, tolerance=0, report_every=10)
    assert len(run.absent) > 10 and problem.error(run.x) <= 1e-6
    run = problems.run(problem, cut=(*problem.edges[4], 30, 9999), rounds=900, report_every=10)
    assert run.ends == [ROUNDS] * 9 and problem.error(run.x) > 1e-3


def generators(*capacities):
    """Each node of a ring has the demand 1. The cost of node i is (i + 1) x^2 / 2."""
    parts = [
        problems.Part(np.eye(1) * (i + 1), np.zeros(1), np.eye(1), [0], [most], share=[1])
        for i, most in enumerate(capacities)
    ]
    return problems.with_budgets(parts, [(i, (i + 1) % len(parts)) for i in range(len(parts))], 1)


def test_budgets_need_no_link_that_has_another_path():
    assert solved(generators(9, 9, 9, 9), cut=(0, 1, 10, 9999), report_every=1).absent


def test_a_lost_node_takes_its_share_with_it():
    run = problems.run(generators(9, 9, 9, 9), cut=(3, 3, 10, 9999), report_every=1)
    assert run.ends[:3] == [TOLERANCE] * 3 and generators(9, 9, 9).error(run.x[:3]) < 1e-5


def test_the_hold_of_a_lost_node_leaves_rounds_for_the_others():
    """Node 3 is lost in round 150 of 250. The others must stop waiting for it in time to solve the
    smaller problem.
    """
    run = problems.run(generators(9, 9, 9, 9), cut=(3, 3, 150, 9999), rounds=250, tolerance=0, report_every=1)
    assert generators(9, 9, 9).error(run.x[:3]) < 1e-3


@pytest.mark.parametrize("until", [110, 400])
def test_a_budget_that_needs_an_absent_node_gives_only_a_warning(until):
    """While node 3 is away, the others have a capacity of 1.5 for a demand of 3."""
    run = solved(generators(0.5, 0.5, 0.5, 9), cut=(3, 3, 10, until), report_every=1)
    assert "with only 3 nodes reachable, budget 0 cannot be met" in run.log


@pytest.mark.parametrize("compressor", ["identity", FOUR_BITS])
def test_infeasible_budgets_end_all_nodes(compressor):
    """The budgets miss the demand by 1 % and 0.1 %. The diagnosis takes about 40 to 280 of the 3000 allowed rounds."""
    for problem, remedy in (problems.charging(0.99), "raise"), (problems.dispatch(1.001), "lower"):
        run = problems.run(problem, compressor=compressor)
        assert problem.best is None and run.status == 1 and run.ends == [FAILED] * len(problem.parts)
        assert "cannot be met" in run.log and f"{remedy} the shares" in run.log and run.last < 500


def test_tight_budgets_are_solved():
    solved(problems.charging(1.01))
    solved(problems.dispatch(0.999))
    at_one_node = problems.charging(1.05)
    for rank, part in enumerate(at_one_node.parts):
        part.share = np.multiply(part.share, len(at_one_node.parts) * (rank == 0))
    solved(at_one_node)


@pytest.mark.parametrize("money, power", [(1e6, 1), (1e6, 1e6)])
def test_large_units_are_not_taken_for_infeasibility(money, power):
    solved(problems.dispatch(0.6, money, power))


def test_contradictory_copies_are_never_reached():
    """The two variables must be equal, but are confined to [0, 1] and [1.001, 2]."""
    sets = ([0], [1], ()), ([1.001], [2], [(0, 0, 0)])
    parts = [problems.Part(np.eye(1), np.zeros(1), np.eye(1), *rest) for rest in sets]
    assert problems.run(problems.Problem(parts, [(0, 1)], None)).ends == [ROUNDS] * 2


@pytest.mark.parametrize("compressor", ["qinf:bits=1", "topk:k=25%"])
def test_coarse_compressors_converge(compressor):
    solved(named("localisation"), compressor=compressor)
