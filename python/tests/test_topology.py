"""Topologies from and to networkx."""

import gc
import pickle

import numpy as np
import pytest
from numpy.testing import assert_allclose
from processes import Process

from p2popt import InvalidArgument, Topology

nx = pytest.importorskip("networkx")


@pytest.mark.parametrize("axes", [2, 3])
def test_geometric_joins_the_positions_within_range(axes, tmp_path):
    places = np.random.default_rng(axes).uniform(-50, 50, (60, axes))
    np.savetxt(tmp_path / "places", places, delimiter=", ")
    graph = Topology(f"geometric:range=45,file={tmp_path}/places", 60).to_networkx()
    distances = np.linalg.norm(places[:, None] - places, axis=2)
    assert sorted(graph.edges) == [(u, v) for u, v in np.argwhere(distances <= 45) if u < v]
    # Without a range, the graph uses the smallest that connects it: the longest edge of a minimum spanning tree.
    least = nx.minimum_spanning_tree(nx.from_numpy_array(distances))
    graph = Topology(f"geometric:file={tmp_path}/places", 60).to_networkx()
    assert max(distances[edge] for edge in graph.edges) == max(distances[edge] for edge in least.edges)


def test_a_graph_keeps_its_names_and_gets_metropolis_weights():
    graph = nx.les_miserables_graph()
    topology = Topology.from_networkx(graph)
    back = topology.to_networkx()
    assert list(back) == list(graph) and nx.utils.edges_equal(back.edges, graph.edges)
    assert all(w == 1 / (1 + max(graph.degree[u], graph.degree[v])) for u, v, w in back.edges(data="weight"))
    assert topology.gap == pytest.approx(1 - np.linalg.eigvalsh(topology.W)[-2])
    assert topology.diameter == nx.diameter(graph)


@pytest.mark.parametrize(
    "graph, mixing, spec",
    [
        (nx.cycle_graph(12), "lazy", "ring"),
        (nx.cycle_graph(12, nx.DiGraph), "auto", "directed-ring"),
        (nx.MultiGraph([(0, 1), (1, 0), (1, 1), (1, 2)]), "auto", "path"),
        (nx.empty_graph(1), "auto", "ring"),
    ],
)
def test_a_swarm_gets_the_same_matrix(graph, mixing, spec):
    topology = Topology.from_networkx(graph, mixing=mixing)
    again = Topology.from_networkx(topology.to_networkx(), weight=None if graph.is_directed() else "weight")
    for other in topology, again, Topology(topology.spec):
        assert_allclose(other.W, Topology(spec, len(graph), mixing=mixing).W)


def test_edges_can_change_with_the_round():
    """Two rounds of pairwise averaging give each of the four nodes the exact mean."""
    topology = Topology("one-peer", 4)
    assert_allclose(topology.matrix(0) @ topology.matrix(1), 0.25)


@pytest.mark.parametrize(
    "graph, weight",
    [(nx.Graph(), None), (nx.empty_graph(2), None), (nx.path_graph(2), "w"), (nx.DiGraph(["ab"]), None)],
)
def test_wrong_graphs_are_refused(graph, weight):
    with pytest.raises(InvalidArgument):
        Topology.from_networkx(graph, weight=weight)


def test_a_topology_can_be_pickled():
    graph = nx.Graph([("a", "b", {"w": 0.25}), ("b", "c", {"w": 0.5})], unused=lambda: "cannot be pickled")
    for topology in Topology("random-regular", 10, seed=3), Topology.from_networkx(graph, weight="w"):
        copy = pickle.loads(pickle.dumps(topology))
        assert np.array_equal(copy.W, topology.W) and copy.names == topology.names


def test_a_forked_child_leaves_the_file_of_its_parent():
    """The spec names a temporary file, which the child must not delete when it collects its copy of the topology."""
    topologies = [Topology("path", 3)]
    spec = topologies[0].spec
    with Process(lambda: (topologies.clear(), gc.collect())) as child:
        child.result()
    assert len(Topology(spec)) == 3
