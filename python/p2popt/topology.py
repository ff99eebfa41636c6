"""Communication graphs and their mixing matrices; see p2popt-topologies(7)."""

import functools
import os
import tempfile
import warnings
import weakref
from typing import TYPE_CHECKING, Hashable, Iterator

import numpy as np

from ._arguments import check_arguments
from ._library import ffi, lib, text
from .errors import InvalidArgument, check, new

if TYPE_CHECKING:
    import networkx


def _sets_weights(mixing: str) -> bool:
    spec = ffi.new("p2p_spec *")
    check(lib.p2p_spec_parse(b"mixing", mixing.encode(), spec))
    return bool(spec.traits & lib.P2P_SPEC_SETS_WEIGHTS)


class Topology:
    """A connected graph with a mixing matrix W, which `Swarm`, `fit` and `simulate` accept as `topology`.

    Args:
        spec: the graph, such as "ring", "torus:rows=4", "sample:karate" or "file:PATH".
        nodes: number of nodes, or 0 if the spec determines it.
        mixing: the mixing weights, such as "metropolis" or "lazy".
        seed: seed for random graphs. For a time-varying graph, a swarm uses its own seed and mixing instead.

    Attributes:
        names: the name of each node in rank order, or its rank if it has no name.

    Raises:
        InvalidArgument: a spec or the file is invalid, or the graph is not connected.
        OSError: the file cannot be read.
    """

    def __init__(self, spec: str, nodes: int = 0, *, mixing: str = "auto", seed: int = 1) -> None:
        check_arguments(Topology.__init__, locals())
        self.handle = new("p2p_topology", lib.p2p_topology_new, spec.encode(), mixing.encode(), nodes, seed)
        self._make = functools.partial(type(self), spec, nodes, mixing=mixing, seed=seed)
        self.names: list[Hashable] = [text(lib.p2p_topology_node_name(self.handle, i)) or i for i in range(len(self))]
        if notice := text(lib.p2p_topology_notice(self.handle)):
            warnings.warn(f"{spec}: {notice}", stacklevel=2)

    @classmethod
    def from_networkx(cls, graph: "networkx.Graph", *, mixing: str = "auto", weight: str | None = None) -> "Topology":
        """Copy a NetworkX graph, dropping self-loops and parallel edges. Ranks follow the order of `graph.nodes`.

        Args:
            graph: the graph. The default methods use a directed edge in both directions; see p2popt-topologies(7).
            mixing: the mixing weights, as for `Topology`.
            weight: for an undirected graph, the edge attribute that holds w_ij, as an alternative to `mixing`.

        Raises:
            InvalidArgument: the graph is not connected, or the weights are missing or invalid.
        """
        if weight is not None and (_sets_weights(mixing) or graph.is_directed()):
            raise InvalidArgument(f"weight={weight!r}: expected an undirected graph and no mixing argument")
        return cls._from_edges(list(graph), *_edges_of(graph, weight), graph.is_directed(), mixing)

    @classmethod
    def _from_edges(
        cls, names: list, ends: list[int], weights: list | None, directed: bool, mixing: str
    ) -> "Topology":
        self, sizes = cls.__new__(cls), (len(names), len(ends) // 2)
        if directed:
            self.handle = new("p2p_topology", lib.p2p_topology_from_arcs, *sizes, ends)
        else:
            self.handle = new("p2p_topology", lib.p2p_topology_from_edges, *sizes, ends, weights or ffi.NULL)
        self.names = names
        self._make = functools.partial(cls._from_edges, names, ends, weights, directed, mixing)
        if _sets_weights(mixing):
            self.handle = cls(self.spec, mixing=mixing).handle
            del self._file
        return self

    def to_networkx(self, round: int = 0) -> "networkx.Graph":
        """Return a round's graph, with w_ij in the edge attribute "weight". If names repeat, nodes are ranks."""
        import networkx

        names = self.names if len(set(self.names)) == len(self) else range(len(self))
        graph = networkx.DiGraph() if self._has(lib.P2P_TOPOLOGY_DIRECTED) else networkx.Graph()
        graph.add_nodes_from(names)
        graph.add_weighted_edges_from((names[j], names[i], w) for i, j, w in self._weights(round) if i != j)
        return graph

    def matrix(self, round: int = 0) -> np.ndarray:
        """Return a round's W as a new array of shape (n, n). W[i, j] is the weight that node i gives to node j."""
        result = np.zeros((len(self), len(self)))
        for i, j, weight in self._weights(round):
            result[i, j] = weight
        return result

    @property
    def W(self) -> np.ndarray:
        """The mixing matrix of round 0."""
        return self.matrix()

    @functools.cached_property
    def gap(self) -> float:
        """The spectral gap 1 - lambda_2 of W."""
        metrics = ffi.new("p2p_topology_metrics *")
        check(lib.p2p_topology_measure(self.handle, metrics))
        return metrics.gap

    @property
    def diameter(self) -> int:
        """The largest distance between two nodes in hops, or an upper bound on it for very large graphs."""
        return lib.p2p_topology_diameter(self.handle)

    @property
    def spec(self) -> str:
        """The value for the setting `topology`. It may name a temporary file that lives as long as this object."""
        if self._has(lib.P2P_TOPOLOGY_VARIES):
            return text(lib.p2p_topology_spec(self.handle))
        return f"file:{self._file}" + (",directed=yes" if self._has(lib.P2P_TOPOLOGY_DIRECTED) else "")

    def __len__(self) -> int:
        """Return the number of nodes."""
        return lib.p2p_topology_size(self.handle)

    def __repr__(self) -> str:
        return f"<Topology of {len(self)} nodes and {lib.p2p_topology_edges(self.handle)} edges>"

    def __reduce__(self) -> tuple:
        return self._make, (), {"names": self.names}

    def __deepcopy__(self, _memo: dict) -> "Topology":
        return self

    def _has(self, trait: int) -> bool:
        return bool(lib.p2p_topology_traits(self.handle) & trait)

    def _weights(self, round: int) -> Iterator[tuple[int, int, float]]:
        for i in range(len(self)):
            near, own = lib.p2p_topology_at(self.handle, i), ffi.new("double *")
            weights, sends = ffi.new("double[]", near.degree), ffi.new("unsigned char[]", near.degree)
            lib.p2p_topology_round(self.handle, i, round, own, weights, sends)
            yield i, i, own[0]
            yield from ((i, near.peers[k], weight) for k, weight in enumerate(weights) if weight)

    @functools.cached_property
    def _file(self) -> str:
        with tempfile.NamedTemporaryFile("w", prefix="p2popt-", suffix=".edges", delete=False) as file:
            weakref.finalize(self, _remove, file.name, os.getpid())
            if self._has(lib.P2P_TOPOLOGY_DIRECTED):
                file.writelines(f"{j} {i}\n" for i, j, _ in self._weights(0) if i != j)
            else:
                check(lib.p2p_topology_write(self.handle, lib.P2P_TOPOLOGY_EDGES, os.fsencode(file.name)))
        return file.name


def _remove(path: str, process: int) -> None:
    """A forked child must not remove the file of its parent."""
    if os.getpid() == process:
        os.unlink(path)


def _edges_of(graph: "networkx.Graph", weight: str | None) -> tuple[list[int], list | None]:
    """Return the ranks of both ends of each edge, and the weights."""
    rank = {name: i for i, name in enumerate(graph)}
    edges = {(u, v): attributes.get(weight) for u, v, attributes in graph.edges(data=True) if u != v}
    for edge, value in edges.items():
        if weight is not None and value is None:
            raise InvalidArgument(f"edge {edge} has no attribute {weight!r}")
    return [rank[name] for edge in edges for name in edge], None if weight is None else list(edges.values())
