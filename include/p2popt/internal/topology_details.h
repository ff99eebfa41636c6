/*
 * Construction, file I/O, spectral properties and per-round weights of topologies.
 *
 * The constructors set *out to a topology that the caller releases with p2p_topology_destroy. Returned strings are
 * owned by the topology. A `node` argument must be less than the number of nodes, which is not checked.
 */
#ifndef P2POPT_TOPOLOGY_DETAILS_H
#define P2POPT_TOPOLOGY_DETAILS_H

#include <p2popt/option.h>
#include <p2popt/topology.h>
#include <stdio.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Read a graph from an edge list, adjacency list, adjacency matrix, GraphML, GEXF, GML, DOT, Pajek, MatrixMarket or
 * .npy file; see FILES in p2popt-topologies(7). p2p_topology_notice reports any guesses and repairs, such as dropped
 * self-loops.
 *
 * @param mixing as for p2p_topology_new.
 * @param largest 0 to reject a disconnected graph; 1 to keep its largest component, renumbered in order.
 * @return as p2p_topology_new.
 */
P2P_API p2p_status p2p_topology_read(p2p_topology **out, const char *path, const char *mixing, int largest);

/** Return the number of edges, counting the two directions of an edge as one. */
P2P_API size_t p2p_topology_edges(const p2p_topology *self);

/** Return the P2P_TOPOLOGY_* flags, which are 0 for a static undirected graph with a fixed mixing matrix W. */
P2P_API unsigned p2p_topology_traits(const p2p_topology *self);

/**
 * Get the edges and mixing weights that node i = `node` uses in a round. The result is deterministic, so all nodes
 * agree on it. Both arrays have one entry per neighbour, in the order of p2p_topology_at.
 *
 * The call allocates nothing and takes O(degree) time. For erdos-renyi:redraw=yes, add the degrees of the active
 * neighbours.
 *
 * @param self_weight receives w_ii.
 * @param weights receives w_ij for each neighbour j, which is 0 if nothing is received from j in this round.
 * @param sends receives 1 for each neighbour to which the node sends, and 0 for the others.
 */
P2P_API void p2p_topology_round(const p2p_topology *self, size_t node, uint32_t round, double *self_weight,
                                double *weights, unsigned char *sends);

/** Return a node's name from the graph file, or NULL if it has none. */
P2P_API const char *p2p_topology_node_name(const p2p_topology *self, size_t node);

/** Return the canonical spec of the mixing weights, such as "lazy:stay=0.25". */
P2P_API const char *p2p_topology_mixing(const p2p_topology *self);

/** Return a note on the changes made while reading the graph, such as "2 parallel edges merged", or "". */
P2P_API const char *p2p_topology_notice(const p2p_topology *self);

/**
 * Return the graph diameter in hops, which is the number of rounds that flooding needs in the worst case. It is
 * computed on construction, so this call takes O(1) time.
 *
 * The value is exact for the vertex-transitive graphs (ring, torus, complete, hypercube, exponential), whenever
 * nodes * (nodes + 2 edges) <= 6e7, and when the computed lower and upper bounds coincide. Otherwise it is an upper
 * bound of at most twice the true diameter.
 */
P2P_API size_t p2p_topology_diameter(const p2p_topology *self);

/**
 * Properties of the graph and its mixing matrix W. A single node has lambda_2 = lambda_n = 0, gap = beta = 1 and
 * diameter 0.
 *
 * With P2P_TOPOLOGY_VARIES or P2P_TOPOLOGY_DIRECTED, the counts, degrees and diameter refer to the graph of all edges
 * that may ever be used, and lambda_2 is the factor by which disagreement contracts per round. For random schedules,
 * it is the square root of the largest eigenvalue of E[W'W] orthogonal to the constant vector. For others, it is the
 * asymptotic rate, or 0 if finitely many rounds average exactly. beta then bounds the norm of I - W in every round,
 * and lambda_n is 1 - beta.
 */
typedef struct {
    size_t nodes, edges, degree_min, degree_max, diameter;
    int diameter_exact; /* 0 if diameter is only an upper bound; see p2p_topology_diameter */
    double degree_mean;
    double lambda_2, lambda_n; /* second largest and smallest eigenvalue of W */
    double gap;                /* spectral gap 1 - lambda_2, computed without cancellation */
    double beta;               /* 1 - lambda_n = largest eigenvalue of I - W */
    /** gap and beta of the static undirected graph of all edges that may ever be used. */
    double static_gap, static_beta;
} p2p_topology_metrics;

/**
 * Compute the extreme eigenvalues of W, the diameter and the degree statistics.
 *
 * Rings and paths with equal weights use closed forms. Other graphs with up to 2000 nodes use dense LAPACK routines,
 * which take O(nodes^3) time and give gap and beta to an absolute error of about 1e-14. Larger graphs use sparse
 * Lanczos iteration down to a relative residual of 1e-7 (or an absolute one of 8e-15). The residual bounds the
 * distance to an eigenvalue, and in practice at least eight digits are correct. Each iteration costs
 * O(nodes + edges), and about 20 / sqrt(gap) are needed, or nodes / 2 for long cycles.
 *
 * Source: Parlett, "The Symmetric Eigenvalue Problem", chapter 13.
 *
 * @return P2P_OK; P2P_ENOTSUP if the iteration did not converge; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_topology_measure(const p2p_topology *self, p2p_topology_metrics *out);

/**
 * Find a minimum vertex cut, provided that it has at most `most` nodes. Byzantine nodes that occupy a cut can
 * disconnect the honest nodes. The search takes O(most^2 nodes edges) time.
 *
 * Source: Even, SIAM J. Computing 4(3), 1975.
 *
 * @param cut an array of `most` entries, which receives the nodes of the cut in ascending order if one is found.
 * @param size receives the size of the cut, or most + 1 if there is no cut that small.
 * @return P2P_OK; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_topology_cut(const p2p_topology *self, size_t most, uint32_t *cut, size_t *size);

/**
 * Return a machine-independent 64-bit FNV-1a hash of the edges, weights and schedule, for the swarm's fingerprint.
 */
P2P_API uint64_t p2p_topology_hash(const p2p_topology *self);

/** Callback that receives the path of a graph file and may replace it by that of a file with the same contents. */
typedef p2p_status p2p_path_fn(void *user, p2p_text *path);

/** Output formats. The guarantees about hashes apply to static undirected graphs. */
typedef enum {
    P2P_TOPOLOGY_EDGES,  /* "u v w" lines; reads back to the same hash */
    P2P_TOPOLOGY_PLAIN,  /* "u v" lines, no weights */
    P2P_TOPOLOGY_DOT,    /* Graphviz: names as labels, weights as edge attribute "w" */
    P2P_TOPOLOGY_GRAPHML /* names as "label", weights as "mixing-weight"; reads back to the same hash */
} p2p_topology_format;

/** Write to a stream. The caller checks the stream for errors. */
P2P_API void p2p_topology_print(const p2p_topology *self, p2p_topology_format format, FILE *stream);

/** Write the graph to a file atomically. Fails with P2P_EIO. */
P2P_API p2p_status p2p_topology_write(const p2p_topology *self, p2p_topology_format format, const char *path);

/**
 * Create an undirected topology from a list of edges.
 *
 * @param edges `count` pairs of 0-based node indices, in either orientation and without self-loops.
 * @param weights `count` mixing weights w_ij, or NULL for Metropolis weights.
 * @return P2P_OK; P2P_EINVAL, with the offending edge or row of W in the message; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_topology_from_edges(p2p_topology **out, size_t nodes, size_t count, const uint32_t *edges,
                                           const double *weights);

/**
 * Create a directed topology for push-sum methods, in which each node sends the fraction 1 / (1 + out-degree) of its
 * value to each out-neighbour.
 *
 * Source: Assran, Loizou, Ballas, Rabbat, ICML 2019, arXiv:1811.10792.
 *
 * @param arcs `count` (from, to) pairs of 0-based node indices, without self-loops. Duplicates are ignored.
 * @return P2P_OK; P2P_EINVAL if an arc is invalid or the graph is not strongly connected; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_topology_from_arcs(p2p_topology **out, size_t nodes, size_t count, const uint32_t *arcs);

#ifdef __cplusplus
}
#endif
#endif
