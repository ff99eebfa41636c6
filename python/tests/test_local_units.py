"""The method admm with its defaults in other units, its prices and its warm starts. ALL_UNITS=1 runs all combinations."""

import functools
import os
import warnings

import numpy as np
import pytest

import p2popt
from p2popt import CoupledProblem, solve_coupled

pytest.importorskip("scipy")
import local_problems as problems
from scipy.optimize import brentq

TOLERANCE = 2  # p2p_end
UNITS = (1, 1), (1e3, 1 / 3600), (1e6, 1), (1e6, 1 / 3600), (1e-6, 1e6)  # factors of x and of the cost
SMALL = "generators", "slack_budget", "load_at_one_node", "rigid_load", "mixed"
LARGE = "localisation", "power_flow", "platoon", "charging", "dispatch"


@pytest.mark.parametrize("name", SMALL + LARGE)
def test_the_units_change_neither_the_solution_nor_much_the_rounds(name):
    problem, rounds = getattr(problems, name)(), []
    for units in UNITS if name in SMALL or os.environ.get("ALL_UNITS") else UNITS[3:4]:
        run = problems.run(problem, units=units, rounds=None, tolerance=None)
        print(name, units, run.last, f"{problem.error(run.x):.0e}")
        assert run.ends == [TOLERANCE] * len(problem.parts) and problem.error(run.x) < 2e-5, run.log
        rounds.append(run.last)
    assert max(rounds) < 2 * min(rounds)


@pytest.mark.parametrize("units", UNITS[3:])
def test_an_infeasible_budget_is_found_in_other_units(units):
    assert "cannot be met" in problems.run(problems.dispatch(1.001), units=units, rounds=None, tolerance=None).log


# ---- six generators with the cost a P^2 + b P for an hour, and P in MW

A, B = np.array([0.00375, 0.0175, 0.0625, 0.00834, 0.025, 0.025]), np.array([2, 1.75, 1, 3.25, 3, 3])
LO, HI = np.array([50, 20, 15, 10, 10, 12]), np.array([200, 80, 50, 35, 30, 40])
LOADS = np.array([40, 60, 30, 70, 50, 33.4])


def output(price):
    return np.clip((price - B) / (2 * A), LO, HI)


def marginal_cost(loads):
    return brentq(lambda price: output(price).sum() - loads.sum(), 0, 99, xtol=1e-14)


def generators(loads=LOADS, power=1, money=1, equalities=1):
    def solve(i, w, t):
        best = (w * t - money * B[i] / power) / (w + 2 * money * A[i] / power**2)
        return np.clip(best, LO[i] * power, HI[i] * power)

    parts = [functools.partial(solve, i) for i in range(6)]
    return [CoupledProblem(1, part, share=[load * power], equalities=equalities) for part, load in zip(parts, loads)]


def error_of(results, loads=LOADS, power=1):
    return abs(np.array([r.x[0] for r in results]) / power - output(marginal_cost(loads))).max()


@pytest.mark.parametrize("power, money", UNITS)
def test_the_price_is_the_marginal_cost(power, money):
    results = solve_coupled(generators(power=power, money=money))
    assert all(r.end == "tolerance" for r in results) and error_of(results, power=power) < 1e-3
    assert np.allclose([r.prices[0] * power / money for r in results], -marginal_cost(LOADS), rtol=1e-5)


def test_a_budget_that_is_not_used_up_has_the_price_0():
    assert [r.prices[0] for r in solve_coupled(generators(equalities=0))] == [0] * 6


def test_a_given_penalty_replaces_the_search():
    weights = []

    def solve(w, t):
        weights.append(w[0])
        return (5 + w * t) / (1 + w)

    solve_coupled([CoupledProblem(1, solve, share=[1])] * 3, method="admm:penalty=7", rounds=1, tolerance=0)
    assert weights == pytest.approx([7] * 12)  # three calls measure the size of x, and one is the round


@pytest.mark.parametrize("penalty", [1e-6, 1e3])
def test_a_wrong_penalty_gives_no_false_success(penalty):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", p2popt.ToleranceWarning)
        results = solve_coupled(generators(), method=f"admm:penalty={penalty}", rounds=1000, tolerance=1e-6)
    assert results[0].end != "tolerance" or error_of(results) < 0.05


def test_a_solver_may_refuse_the_weights_of_the_search():
    """The search for the ADMM penalty tries extreme weights. A local solver that rejects them must not
    end the run.
    """

    def solve(w, t):
        if not 1e-5 < w[0] < 1e5:
            raise ValueError("ill-conditioned")
        return (5 + w * t) / (1 + w)

    assert solve_coupled([CoupledProblem(1, solve, share=[1])] * 3)[0].x == pytest.approx(1, rel=1e-5)


def follower(rank, wish, size=1.0):
    """Return a node of a path whose x must equal its predecessor's. The solution is the mean wish, times `size`."""
    copies = [(k, rank - 1, k) for k in range(np.size(size)) if rank > 0]
    curvature = np.power(size, -2.0)

    def solve(w, t):
        return (curvature * wish * np.asarray(size) + w * t) / (curvature + w)

    return CoupledProblem(np.size(size), solve, shared=np.size(size), copies=copies)


def test_a_node_whose_entries_and_multipliers_tend_to_0_ends():
    results = solve_coupled([follower(rank, wish) for rank, wish in enumerate((-1, 1, 0))], topology="path")
    assert results[0].end == "tolerance" and abs(results[2].x[0]) < 1e-6


@pytest.mark.parametrize("ratio", [1e2, 1e6, 1e12, 1e-12, 1e20])
def test_a_large_entry_does_not_hide_the_error_of_a_small_one(ratio):
    size = np.array([ratio, 1])
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", p2popt.ToleranceWarning)
        nodes = [follower(rank, wish, size) for rank, wish in enumerate((1, 2, 6))]
        results = solve_coupled(nodes, topology="path", rounds=1000, tolerance=1e-6)
    assert results[0].end != "tolerance" or np.allclose([r.x / size for r in results], 3, rtol=1e-3)


@pytest.mark.parametrize("curvature", [0, 1])
def test_a_slope_of_rounding_errors_is_no_unit(curvature):
    """The second entry lies between -1 and 1, and its cost has the slope 0 except for rounding."""

    def node(rank, wish):
        def solve(w, t):
            return np.clip((w * t + [wish, 0.1 + 0.2 - 0.3]) / (w + [1, curvature]), [-9, -1], [9, 1])

        return CoupledProblem(2, solve, shared=2, copies=[(k, rank - 1, k) for k in range(2) if rank > 0])

    results = solve_coupled([node(rank, wish) for rank, wish in enumerate((1, 2, 6))], topology="path", rounds=1000)
    assert results[0].end == "tolerance" and results[0].x == pytest.approx([3, 0], abs=1e-4)


@pytest.mark.parametrize("length, money", UNITS[3:])
def test_gradient_steps_in_other_units(length, money):
    def consumer(wish):
        curvature = money / length**2
        return CoupledProblem(
            1, gradient=lambda x: curvature * (x - wish * length), smoothness=curvature, share=[4 * length]
        )

    results = solve_coupled([consumer(wish) for wish in (3, 5, 10)])
    assert results[0].end == "tolerance" and np.allclose([r.x[0] / length for r in results], [1, 3, 8], rtol=1e-5)


# ---- a base load, which no price moves


def consumers(wishes, stiffness, share, error=lambda: 0, **more):
    """Each has the cost c (x - wish)^2 / 2."""
    solvers = [lambda w, t, c=c, x=x: (c * x + w * t) / (c + w) + error() for x, c in zip(wishes, stiffness)]
    return [CoupledProblem(1, solver, share=[share], **more) for solver in solvers]


@pytest.mark.parametrize("base", [0, 1e3, 1e6, 1e8])
@pytest.mark.parametrize("equalities", [0, 1])
def test_a_base_load_does_not_loosen_a_budget(base, equalities):
    """The consumers must shed 6 units. Each sheds price / c, which determines the price."""
    wishes, stiffness = base + np.array([3.0, 5, 10]), np.array([1e-4, 1, 1e4])
    results = solve_coupled(consumers(wishes, stiffness, base + 4, equalities=equalities))
    price = 6 / np.sum(1 / stiffness)
    assert results[0].verdict.success and results[0].prices[0] == pytest.approx(price, rel=1e-3)
    assert wishes - [r.x[0] for r in results] == pytest.approx(price / stiffness, abs=6e-3)


def test_a_slack_budget_with_a_base_load_costs_nothing():
    wishes = 1e6 + np.array([3.0, 5, 10])
    results = solve_coupled(consumers(wishes, [1e-2, 1, 1e2], 1e6 + 7))
    assert results[0].verdict.success and [r.x[0] for r in results] == pytest.approx(wishes, abs=1e-3)


@pytest.mark.parametrize("stiffness", [(1, 2, 3), (0, 2, 3)])
def test_a_budget_that_needs_no_price_tolerates_an_inaccurate_solver(stiffness):
    random, wishes = np.random.default_rng(0), np.array([3.0, 5, 10])
    results = solve_coupled(consumers(wishes, stiffness, 6, lambda: 1e-9 * random.normal(), equalities=1))
    assert results[0].verdict.success and [r.x[0] for r in results] == pytest.approx(wishes, rel=1e-6)


# ---- budgets in different units

WISHES, MEMORY = np.array([3, 5, 10, 6]), np.array([1, 4, 2, 0.5])


def independent_uses(unit):
    """Each node wants the same amount of two resources, and must give up 2 of each. Both prices are 2."""
    units = np.array([1, unit])

    def solve(wish, w, t):
        return (wish / units + w * t) / (units**-2 + w)

    nodes = [CoupledProblem(2, functools.partial(solve, wish), share=4 * units) for wish in WISHES]
    return nodes, np.outer(WISHES - 2, units), 2 / units


def cores_and_memory(unit):
    """A job needs a core and some memory. Only the memory binds, and its excess is 10."""
    uses, price = np.column_stack([np.ones(4), MEMORY * unit]), 10 / (MEMORY @ MEMORY)

    def solve(wish, use, w, t):
        return use * (wish + (w * use) @ t) / (1 + w @ use**2)

    nodes = [CoupledProblem(2, functools.partial(solve, *node), share=[9, 9 * unit]) for node in zip(WISHES, uses)]
    return nodes, (WISHES - price * MEMORY)[:, None] * uses, np.array([0, price / unit])


@pytest.mark.parametrize("unit", [1e-9, 1e4, 1e9])
@pytest.mark.parametrize("problem", [independent_uses, cores_and_memory])
def test_each_budget_may_have_its_own_units(problem, unit):
    nodes, x, prices = problem(unit)
    results = solve_coupled(nodes, topology="path", rounds=1000)
    assert results[0].verdict.success
    assert np.array([r.x for r in results]) == pytest.approx(x, rel=1e-5, abs=0)
    assert results[0].prices * [1, unit] == pytest.approx(prices * [1, unit], abs=1e-5)
    again = solve_coupled(nodes, topology="path", start=results, rounds=3, tolerance=0)
    assert np.array([r.x for r in again]) == pytest.approx(x, rel=1e-4, abs=0)


def test_nodes_without_a_warm_start_learn_the_units_of_the_budgets():
    nodes, x, _ = cores_and_memory(1e9)
    earlier = solve_coupled(nodes)
    with p2popt.simulate(4) as sim:
        results = sim.run(lambda swarm, rank: nodes[rank].run(swarm, start=earlier[rank] if rank < 2 else None))
    assert results[0].verdict.success and np.array([r.x for r in results]) == pytest.approx(x, rel=1e-5)


@pytest.mark.parametrize("unit", [1e-9, 1e4, 1e9])
def test_a_warm_start_finds_the_unit_of_a_budget_that_nobody_could_use_before(unit):
    nodes, x, _ = independent_uses(unit)

    def solve_idle(wish, w, t):
        return [(wish + w[0] * t[0]) / (1 + w[0]), 0]

    idle = [CoupledProblem(2, functools.partial(solve_idle, wish), share=[4, 4 * unit]) for wish in WISHES]
    results = solve_coupled(nodes, topology="path", rounds=1000, start=solve_coupled(idle, topology="path"))
    assert results[0].verdict.success and np.array([r.x for r in results]) == pytest.approx(x, rel=1e-5, abs=0)


@pytest.mark.parametrize("shares", [[3, 3, 3, 3], [12, 0, 0, 0]])
def test_the_noise_of_a_fixed_use_is_no_unit(shares):
    """Node 1 cannot use the second resource, and its solver returns about 0 for it."""
    rng, limits = np.random.default_rng(1), [[20, 20], [20, 0], [20, 20], [20, 20]]

    def solve(wish, limit, w, t):
        return np.clip((wish + w * t) / (1 + w), 0, limit) + 1e-10 * rng.random(2)

    nodes = [
        CoupledProblem(2, functools.partial(solve, wish, limit), share=[share, share])
        for wish, limit, share in zip(WISHES, limits, shares)
    ]
    result = solve_coupled(nodes, topology="path", rounds=500, tolerance=1e-5)[0]
    assert result.verdict.success and result.prices == pytest.approx([3, 7 / 3], rel=1e-4)


def test_the_infeasible_budget_is_named_although_another_has_a_higher_price():
    units = np.array([1e-6, 40])

    def solve(wish, w, t):
        return np.clip((wish / units + w * t) / (units**-2 + w), [0, 4.2] * units, 9 * units)

    with pytest.raises(p2popt.Diverged, match="budget 1 cannot be met"):
        solve_coupled([CoupledProblem(2, functools.partial(solve, wish), share=4 * units) for wish in WISHES])


# ---- warm starts

FEW = {"rounds": 3, "tolerance": 0}


def test_a_warm_start_stays_at_the_solution_of_budgets_and_of_copies():
    assert error_of(solve_coupled(generators(), start=solve_coupled(generators()), **FEW)) < 1e-3
    assert error_of(solve_coupled(generators(), **FEW)) > 1
    nodes = [follower(rank, np.array([wish, 1, -wish]), np.ones(3)) for rank, wish in enumerate((1, 2, 6))]
    again = solve_coupled(nodes, topology="path", start=solve_coupled(nodes, topology="path"), **FEW)
    assert np.allclose([r.x for r in again], [3, 1, -3], rtol=1e-5)


def test_warm_starts_follow_a_changing_load_in_fewer_rounds():
    results, warm, cold = solve_coupled(generators()), 0, 0
    for hour in range(1, 7):
        loads = LOADS * (1 + 0.01 * np.sin(hour + np.arange(6)))
        results = solve_coupled(generators(loads), start=results)
        assert results[0].end == "tolerance" and error_of(results, loads) < 1e-3
        warm, cold = warm + results[0].rounds, cold + solve_coupled(generators(loads))[0].rounds
    print("rounds", warm, cold)
    assert warm < cold


def test_only_some_nodes_have_a_warm_start():
    earlier, nodes = solve_coupled(generators(1.1 * LOADS)), generators()
    with p2popt.simulate(6) as sim:
        results = sim.run(lambda swarm, rank: nodes[rank].run(swarm, start=earlier[rank] if rank < 3 else None))
    assert results[0].end == "tolerance" and error_of(results) < 1e-3


def test_a_warm_start_of_another_problem_is_refused():
    earlier = solve_coupled(generators())
    with pytest.raises(p2popt.InvalidArgument, match="the same sizes and the same graph"):
        solve_coupled(generators(), topology="complete", start=earlier)
    with pytest.raises(p2popt.InvalidArgument, match="start has 5 results"):
        solve_coupled(generators(), start=earlier[1:])
