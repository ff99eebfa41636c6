"""The key tolerate protects a program, or refuses it."""

import re

import numpy as np
import pytest

import p2popt

COSTS = np.array([10.0, 8, 6, 4, 2])


def firm(swarm, i):
    """A Cournot game with the price 100 minus the total output. Each firm has only its own entry."""
    q, g = np.full(5, 10.0), np.zeros(5)
    with p2popt.Node(swarm, q, g, game=True, lower=0, smoothness=15) as node:
        while node.next():
            g[:] = 0
            g[i] = 5 * (COSTS[i] - 100 + q.sum() + q[i])
    return q


def play(player, nodes=5, **settings):
    with p2popt.simulate(nodes, **{"tolerate": 1, "method": "byz-ef21", "rounds": 300, **settings}) as sim:
        return sim.run(player)[0]


@pytest.mark.parametrize("settings", [{}, {"method": "seg-ra"}, {"compressor": "sign"}])
def test_a_game_in_which_a_node_owns_its_entries_is_refused(settings):
    with pytest.raises(p2popt.NotSupported, match="only 1 of 5 operators has entry .*`own-entries` allow"):
        play(firm, **settings)


def test_a_game_needs_a_named_method():
    with pytest.raises(p2popt.NotSupported, match="cannot protect a game: .* naming a `method`"):
        with p2popt.simulate(5, tolerate=1) as sim:
            sim.run(firm)


def test_the_user_may_override_the_refusal():
    assert abs(play(firm, own_entries="allow") - np.linalg.solve(np.eye(5) + 1, 100 - COSTS)).max() < 2


def similar(attack=None, **constants):
    """The operators are almost equal. The last entry is 0 at all honest nodes. Node 6 may attack."""
    rotation = np.array([[0.2, 1, 0], [-1, 0.2, 0], [0, 0, 0]])

    def player(swarm, i):
        x, g = np.zeros(3), np.zeros(3)
        try:
            with p2popt.Node(swarm, x, g, game=True, **constants) as node:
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
    assert abs(play(similar(attack), 7, rounds=600) - [3, -2, 0]).max() < 0.05
    assert "uses the estimate L = 1.53" in caplog.text


def test_the_advice_for_a_game_is_accepted():
    with pytest.raises(p2popt.NotSupported, match="cannot protect .*; use method .* with the option step") as refusal:
        play(similar(), 7, method="cold-vi")
    for method in re.split(", | or ", re.search("use method (.*) with", str(refusal.value))[1]):
        play(similar(), 7, method=f"{method}:step=0.1", rounds=2)
