"""With max-byzantine, a user-defined problem is either protected against attackers or rejected."""

import re

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:the result excludes")

COSTS = np.array([10.0, 8, 6, 4, 2])


def firm(swarm, i):
    """A Cournot game with the price 100 minus the total output. Each firm has only its own entry."""
    q, g = np.full(5, 10.0), np.zeros(5)
    with p2popt.Node(swarm, q, g, kind="variational inequality", lower=0, smoothness=15) as node:
        while node.next():
            g[:] = 0
            g[i] = 5 * (COSTS[i] - 100 + q.sum() + q[i])
    return q


def play(player, nodes=5, **settings):
    with p2popt.simulate(nodes, **{"max-byzantine": 1, "rounds": 300, **settings}) as sim:
        return sim.run(player)[0]


@pytest.mark.parametrize("settings", [{}, {"method": "seg-ra"}, {"compressor": "sign"}])
def test_a_game_in_which_a_node_owns_its_entries_is_refused(settings):
    with pytest.raises(
        p2popt.NotSupported, match="only 1 of 5 operators has entry .*`allow-unprotected-variables` to yes"
    ):
        play(firm, **settings)


def test_the_user_may_override_the_refusal():
    """Four firms find their best responses. The robust aggregator then ignores the fifth, whatever its output."""
    q = play(firm, allow_unprotected_variables="yes", rounds=600)
    assert abs(COSTS - 100 + q.sum() + q)[:4].max() < 0.1


def similar(attack=None, **constants):
    """Return the loop of a game with nearly equal operators, whose solution is near (3, -2, 0).

    The operator's last entry is 0 at all honest nodes. Node 6 applies `attack` to its operator.
    """
    rotation = np.array([[0.2, 1, 0], [-1, 0.2, 0], [0, 0, 0]])

    def player(swarm, i):
        x, g = np.zeros(3), np.zeros(3)
        try:
            with p2popt.Node(swarm, x, g, kind="variational inequality", **constants) as node:
                while node.next():
                    g[:] = rotation @ (x - [3 + 0.01 * np.sin(i), -2 + 0.01 * np.cos(i), 0])
                    g[:] = attack(g) if attack and i == 6 else g
        except p2popt.NotSupported:
            if i != 6:
                raise
        return x

    return player


@pytest.mark.parametrize("attack", [None, lambda g: -10 * g, lambda g: [1e3, 1e3, 0], lambda g: g + [0, 0, 1]])
def test_similar_operators_are_protected_and_an_invented_entry_ends_only_its_sender(attack):
    assert abs(play(similar(attack, smoothness=1.1), 7, rounds=400) - [3, -2, 0]).max() < 0.05


@pytest.mark.parametrize("attack", [None, lambda g: -1e6 * g])
def test_a_liar_cannot_falsify_the_estimate_of_the_constant(attack, caplog):
    """The estimate is the honest operators' Lipschitz constant, sqrt(1 + 0.2^2), times the safety margin of 1.5."""
    assert abs(play(similar(attack), 7, rounds=600) - [3, -2, 0]).max() < 0.05
    assert "uses the estimate L = 1.53" in caplog.text


def test_an_attacker_cannot_drive_a_bilinear_game_outwards():
    """Three honest operators rotate around the solution (1, 1), and the fourth pushes away from it."""
    operators = [lambda x, b=b: b * np.array([x[1] - 1, 1 - x[0]]) for b in (0.7, 1, 1.3)] + [lambda x: 9 * (1 - x)]
    assert p2popt.solve_vi(operators, [0, 0], max_byzantine=1, rounds=500).x == pytest.approx([1, 1], abs=0.01)


def test_a_constant_payoff_does_not_help_an_attacker(caplog):
    """Adding 10 to all payoffs keeps the equilibrium at (0.4, 0.6) for both players. The seventh operator attacks."""
    payoffs = np.array([[2.0, -1], [-1, 1]]) + 10
    operators = [lambda x: np.r_[payoffs @ x[2:], -x[:2] @ payoffs]] * 6 + [lambda x: [1e3, -1e3, 1e3, -1e3]]
    layers = {"u": (2,), "v": (2,)}
    result = p2popt.solve_vi(operators, [0.5] * 4, set="simplex|simplex", layers=layers, max_byzantine=1, rounds=400)
    assert result.x == pytest.approx([0.4, 0.6, 0.4, 0.6], abs=0.01)
    assert "only if the nodes have similar operators" in caplog.text


@pytest.mark.parametrize("method", ["byz-ef21", "byz-ef21:step=0.5"])
def test_an_active_bound_does_not_help_an_attacker(method):
    def honest(x):
        assert 0 <= x[0] <= 1
        return x - [20, 0.5]

    jac, bounds = [honest] * 6 + [lambda x: [0, -1e6]], [(0, 1), (None, None)]
    result = p2popt.minimize(None, np.zeros(2), jac=jac, bounds=bounds, max_byzantine=1, method=method, rounds=100)
    assert result.x == pytest.approx([1, 0.5], abs=0.01)


@pytest.mark.parametrize(
    "settings, rounds, message",
    [
        ({}, 100, "approximate"),
        ({"rounds": 900}, 100, "approximate"),
        ({"rounds": 20}, 20, "approximate"),
        ({"rounds": 500, "method": "byz-ef21:step=1e-6"}, 500, "approximate"),  # after a refit
        ({"rounds": 500, "method": "byz-ef21:step=1e-6", "second_order": "no"}, 500, "the model is still drifting"),
        # No error bound can be computed unless the nodes share a model.
        ({"rounds": 20, "method": "robust-choco"}, 20, "not converged: a robust run needs at least 50 rounds"),
        ({"rounds": 500, "method": "robust-choco:step=1e-6"}, 500, "either slow convergence or an attack"),
    ],
)
def test_minimize_succeeds_when_its_model_has_settled(settings, rounds, message):
    result = p2popt.minimize(None, [-9], jac=[lambda x, i=i: x - i for i in range(4)], max_byzantine=1, **settings)
    assert result.nit == rounds and message in result.message
    assert result.success == (message == "approximate")


def test_the_advice_for_a_game_is_accepted():
    with pytest.raises(p2popt.NotSupported, match="cannot protect .*; use method .* with the option step") as refusal:
        play(similar(), 7, method="cold-vi")
    for method in re.split(", | or ", re.search("use method (.*) with", str(refusal.value))[1]):
        play(similar(), 7, method=f"{method}:step=0.1", rounds=2)


@pytest.mark.parametrize("nodes, topology", [(4, "complete"), (9, "torus")])
def test_minibatches_of_a_user_defined_problem_need_no_step_size(nodes, topology):
    random = np.random.default_rng(0)
    slopes = np.array([10.0, -20, 30])

    def site(rows):
        labels = rows @ slopes + random.normal(size=len(rows))

        def gradient(x):
            batch = random.integers(len(rows), size=16)
            return rows[batch].T @ (rows[batch] @ x - labels[batch]) / 16

        return gradient

    sites = [site(random.normal(size=(500, 3))) for _ in range(nodes)]
    result = p2popt.minimize(None, np.zeros(3), jac=sites, rounds=300, max_byzantine=1, topology=topology)
    assert result.x == pytest.approx(slopes, abs=0.2)


@pytest.mark.parametrize("nodes, topology", [(4, "complete"), (9, "torus")])
@pytest.mark.parametrize("dtype, huge", [("f64", 1e200), ("f32", 1e20)])
def test_a_huge_finite_gradient_counts_as_one_fault(nodes, topology, dtype, huge):
    centres = 1 + 0.1 * np.random.default_rng(0).normal(size=(nodes - 1, 3))
    faulty, honest = [lambda x: np.full(3, huge)], [lambda x, c=c: x - c for c in centres]
    settings = dict(max_byzantine=1, topology=topology, dtype=dtype, rounds=150)
    with pytest.warns(RuntimeWarning):
        result = p2popt.minimize(None, np.zeros(3), jac=faulty + honest, **settings)
    assert result.success and result.verdict.diagnostics.ranks("missing", "excluded", "omitted") == (0,)
    assert result.x == pytest.approx(centres.mean(0), abs=0.1)
    with pytest.raises((p2popt.Diverged, p2popt.Timeout)):
        p2popt.minimize(None, np.zeros(3), jac=2 * faulty + honest[1:], **settings)
