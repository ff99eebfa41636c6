"""Without an attacker, the nodes of a robust run accuse nobody, so that operators can take every warning seriously."""

import logging
import re

import numpy as np
import pytest

import p2popt

TORUS = {"topology": "torus"}
ROTATION = np.array([[1.0, 1], [-1, 1]])
# A warning about another node, or about the statistics or links of the swarm. Its author is named before the colon.
ACCUSATION = re.compile(r": .*\b(node|site)s? \d|unconfirmed|missing|failed|bad message|could not agree")


def operators(nodes, matrix, noise):
    """Each node has its own generator, so that the order in which the nodes are called does not matter."""
    centres = 5 + np.random.default_rng(0).normal(size=(nodes, 2)) / 10
    randoms = map(np.random.default_rng, range(nodes))
    return [lambda x, c=c, r=r: matrix @ (x - c) + noise * r.normal(size=2) for c, r in zip(centres, randoms)]


def minimisation(nodes, noise=0, **settings):
    return p2popt.minimize(None, np.zeros(2), jac=operators(nodes, np.eye(2), noise), **settings)


def game(nodes, noise=0, **settings):
    return p2popt.solve_vi(operators(nodes, ROTATION, noise), np.zeros(2), **settings)


def table(nodes, problem, **settings):
    random = np.random.default_rng(0)
    X = random.normal(size=(200 * nodes, 2))
    return p2popt.fit(X, 1.0 * (X @ [2, -2] + random.logistic(size=len(X)) > 0), problem, nodes, **settings)


RUNS = {
    "full gradients": (minimisation, 4, {}),
    "full gradients, two faults": (minimisation, 7, {"max_byzantine": 2}),
    "full gradients, torus": (minimisation, 9, TORUS),
    "bounds": (minimisation, 4, {"bounds": [(0, 1), (0, 10)]}),
    "minibatches": (minimisation, 4, {"noise": 1, "batch": 1}),
    "minibatches, torus": (minimisation, 9, {"noise": 1, "batch": 1, **TORUS}),
    "undeclared minibatches": (minimisation, 4, {"noise": 1}),
    "game": (game, 4, {}),
    "game, bounds": (game, 4, {"bounds": [(0, 1), (0, 10)]}),
    "game, minibatches": (game, 4, {"noise": 0.1, "batch": 1, "method": "byz-ef21:step=0.1"}),
    "table": (table, 4, {"problem": "logistic:lambda=0.01"}),
    "table, torus": (table, 9, {"problem": "ridge:lambda=0.01", **TORUS}),
    "table, minibatches": (table, 4, {"problem": "logistic:lambda=0.01", "batch": 8}),
    "network": (table, 4, {"problem": "mlp:hidden=2", "batch": 8}),
}


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("limit", [{}, {"rounds": 150}], ids=["automatic limit", "150 rounds"])
@pytest.mark.parametrize("kind", RUNS)
@pytest.mark.slow
def test_honest_nodes_accuse_nobody(kind, limit, caplog):
    run, nodes, settings = RUNS[kind]
    with caplog.at_level(logging.WARNING, "p2popt"):
        result = run(nodes, **{"max_byzantine": 1, **settings, **limit})
    assert [line for line in caplog.messages if ACCUSATION.search(line)] == []
    assert result.verdict.excluded == 0
    assert result.verdict.diagnostics.certificate != "no-quorum"


def test_a_forged_stop_is_still_reported(caplog):
    """In round 990, node 3 falsely announces an end four rounds later. The three honest nodes report it
    and carry on.
    """
    result = table(4, "logistic:lambda=0.01", batch=8, max_byzantine=1, attack="stop:at=990@3")
    accusations = [line for line in caplog.messages if ACCUSATION.search(line)]
    assert result.verdict.rounds == 1000 and len(accusations) == 3
    assert all("node 3 reports the end of the run after round 994" in line for line in accusations)
