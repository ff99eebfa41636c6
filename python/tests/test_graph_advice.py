"""On a directed or time-varying graph, the library runs the automatic method, but warns and names a better graph."""

import re
import warnings

import numpy as np
import pytest

import p2popt

X = np.random.default_rng(1).normal(size=(40, 3))
GRAPHS = [("directed-ring", "approximate.*`topology` ring .*`method` sgp"), ("one-peer", "`topology` exponential ")]


def solve(**settings):
    return p2popt.solve(X, X @ [1, 2, 3], "ridge:lambda=0.1", 4, rounds=20, tolerance=0, **settings)


@pytest.mark.parametrize("topology, advice", GRAPHS)
def test_solve_warns(topology, advice):
    with pytest.warns(RuntimeWarning, match=advice):
        assert solve(topology=topology).rounds == 20


@pytest.mark.parametrize("settings", [dict(topology="ring"), dict(topology="directed-ring", method="sgp")])
def test_a_static_graph_or_a_named_method_gets_no_warning(settings, caplog):
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        solve(**settings)
    assert "same connections" not in caplog.text


@pytest.mark.parametrize("topology, advice", GRAPHS)
def test_one_node_of_an_application_logs_the_warning(topology, advice, caplog):
    def descend(swarm, _rank):
        return p2popt.minimize(lambda x: (x @ x / 2, x), np.ones(2), jac=True, swarm=swarm)

    p2popt.simulate(4, topology=topology, rounds=5, tolerance=0).run(descend)
    logged = [record for record in caplog.records if re.search(advice, record.getMessage())]
    assert [record.levelname for record in logged if record.levelname != "INFO"] == ["WARNING"]
