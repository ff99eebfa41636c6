/* The figures, schedules and files of a topology. */
#ifndef P2POPT_TOPOLOGY_DETAILS_H
#define P2POPT_TOPOLOGY_DETAILS_H

#include <p2popt/option.h>
#include <p2popt/topology.h>
#include <stdio.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Read an edge list, an adjacency list or matrix, GraphML, GEXF, GML, DOT, Pajek, MatrixMarket or .npy; see FILES in
 * p2popt-topologies(7). p2p_topology_notice lists the guesses and the changes, such as dropped loops.
 *
 * @param mixing  as for p2p_topology_new.
 * @param largest 0: a file of several components is refused; 1: the largest one is kept and renumbered in order.
 */
P2P_API p2p_status p2p_topology_read(p2p_topology **out, const char *path, const char *mixing, int largest);

/** Returns the number of edges. Both directions of an edge count as one. */
P2P_API size_t p2p_topology_edges(const p2p_topology *self);

/** P2P_TOPOLOGY_* flags; 0: one graph, one W. */
P2P_API unsigned p2p_topology_traits(const p2p_topology *self);

/**
 * Get the edges and weights that a node uses in one round. Every node computes the same result.
 *
 * @param self_weight set to w_ii of the round.
 * @param weights     degree entries, set to w_ij of the round for each neighbour j; 0: j is not heard.
 * @param sends       degree entries, set to 1 if this node sends to the neighbour, else to 0.
 *
 * O(degree), for erdos-renyi:redraw=yes with the degrees of those heard; no allocation.
 */
P2P_API void p2p_topology_round(const p2p_topology *self, size_t node, uint32_t round, double *self_weight,
                                double *weights, unsigned char *sends);

/** Name of a node from the file, or NULL. */
P2P_API const char *p2p_topology_node_name(const p2p_topology *self, size_t node);

/** Returns the canonical spec of the mixing rule, such as "lazy:stay=0.25". It belongs to self. */
P2P_API const char *p2p_topology_mixing(const p2p_topology *self);

/** Returns the changes that the reader has made, such as "2 parallel edges merged", or "". */
P2P_API const char *p2p_topology_notice(const p2p_topology *self);

/**
 * Rounds that a flood needs to reach all from any node: the largest graph distance, found when the topology was made.
 *
 * Exact for vertex-transitive graphs (ring, torus, complete, hypercube, exponential), wherever
 * nodes * (nodes + 2 edges) <= 6e7, and where the bounds meet; otherwise an upper bound, at most twice the distance.
 * O(1).
 */
P2P_API size_t p2p_topology_diameter(const p2p_topology *self);

/**
 * Figures of W and of the graph. One node: lambda_2 = lambda_n = 0, gap = beta = 1, diameter 0.
 *
 * With P2P_TOPOLOGY_VARIES or P2P_TOPOLOGY_DIRECTED nodes, edges, degrees and diameter are those of the graph of who
 * may talk to whom; lambda_2 is the factor by which disagreement shrinks a round: where rounds are drawn the root of
 * the largest eigenvalue of the mean of W'W off the constant vector, else the long-run factor, 0 if some rounds average
 * exactly; beta is a bound on the norm of I - W in any round; lambda_n is 1 - beta.
 */
typedef struct {
    size_t size; /* sizeof(p2p_topology_figures) */
    size_t nodes, edges, degree_min, degree_max, diameter;
    int diameter_exact; /* 0: diameter is an upper bound, see p2p_topology_diameter */
    double degree_mean;
    double lambda_2, lambda_n; /* second largest and smallest eigenvalue of W */
    double gap;                /* 1 - lambda_2, without cancellation */
    double beta;               /* 1 - lambda_n = largest eigenvalue of I - W */
} p2p_topology_figures;

/**
 * Eigenvalues of W, diameter, degrees.
 *
 * Rings and paths of equal weights in closed form. Else up to 2000 nodes by dense LAPACK, gap and beta to about 1e-14
 * absolute; O(nodes^3). Beyond, by Lanczos on the sparse matrix, to a residual of 1e-7 of the value (or 8e-15): the
 * value is at most that far from an eigenvalue, and in practice eight digits or more are right. A step costs
 * O(nodes + edges) and about 20 / sqrt(gap) steps are needed, nodes / 2 for long cycles.
 *
 * @return P2P_OK; P2P_ENOMEM; P2P_ENOTSUP the iteration did not settle; P2P_EINVAL out->size is not set.
 * Source: Parlett, "The Symmetric Eigenvalue Problem", chapter 13.
 */
P2P_API p2p_status p2p_topology_measure_sized(const p2p_topology *self, p2p_topology_figures *out);

/** Set out->size and call p2p_topology_measure_sized. */
static inline p2p_status
p2p_topology_measure(const p2p_topology *self, p2p_topology_figures *out)
{
    out->size = sizeof *out;
    return p2p_topology_measure_sized(self, out);
}

/**
 * Find a minimum vertex cut of at most `most` nodes. Byzantine nodes on a cut can separate honest nodes.
 *
 * @param cut  `most` entries, set to the nodes, ascending, if there is such a set.
 * @param size set to how many these are; most + 1: there is none so small.
 *
 * O(most^2 nodes edges). P2P_ENOMEM. Source: Even, SIAM J. Computing 4(3), 1975.
 */
P2P_API p2p_status p2p_topology_cut(const p2p_topology *self, size_t most, uint32_t *cut, size_t *size);

/** 64-bit hash (FNV-1a) of edges and weights, for the swarm's fingerprint. The same on every machine. */
P2P_API uint64_t p2p_topology_hash(const p2p_topology *self);

/** Gets the path of a graph file, and may replace it by the path of a file with the same content. */
typedef p2p_status p2p_path_fn(void *user, p2p_text *path);

/** Formats that are written. */
typedef enum {
    P2P_TOPOLOGY_EDGES,  /* "u v w" lines; reads back to the same hash */
    P2P_TOPOLOGY_PLAIN,  /* "u v" lines, no weights */
    P2P_TOPOLOGY_DOT,    /* Graphviz: names as labels, weights as edge attribute "w" */
    P2P_TOPOLOGY_GRAPHML /* names as "label", weights as "mixing-weight"; reads back to the same hash */
} p2p_topology_format;

/** Write to a stream. The caller checks the stream for errors. */
P2P_API void p2p_topology_print(const p2p_topology *self, p2p_topology_format format, FILE *stream);

/** Write a file, which appears whole or not at all. P2P_EIO. */
P2P_API p2p_status p2p_topology_write(const p2p_topology *self, p2p_topology_format format, const char *path);

/**
 * Build from edges and, optionally, weights.
 *
 * @param edges   2 * count node numbers; each undirected edge in either direction; no loops.
 * @param weights count values w_ij, or NULL for Metropolis weights.
 * @return P2P_OK; P2P_EINVAL (the message has the edge's index, or the row); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_topology_from_edges(p2p_topology **out, size_t nodes, size_t count, const uint32_t *edges,
                                           const double *weights);

/**
 * Build a directed graph, for methods that push: node i gives 1 / (1 + out-degree) of what it holds to each receiver.
 *
 * @param arcs 2 * count node numbers (from, to); no loops; one that is given twice counts once.
 * @return P2P_OK; P2P_EINVAL (the message has the arc's index, or two nodes without a path from one to the other);
 *         P2P_ENOMEM.
 * Source: Assran, Loizou, Ballas, Rabbat, ICML 2019, arXiv:1811.10792.
 */
P2P_API p2p_status p2p_topology_from_arcs(p2p_topology **out, size_t nodes, size_t count, const uint32_t *arcs);

/** Returns the canonical spec of the graph, such as "torus:rows=2". It belongs to self. */
P2P_API const char *p2p_topology_spec(const p2p_topology *self);

#ifdef __cplusplus
}
#endif
#endif
