/* Communication graphs and their mixing matrices. See p2popt-topologies(7). */
#ifndef P2POPT_TOPOLOGY_H
#define P2POPT_TOPOLOGY_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * A connected communication graph with its mixing matrix W. Unless the topology is directed or time-varying, W is
 * constant, symmetric and doubly stochastic. A topology is immutable, so threads may share it.
 */
typedef struct p2p_topology p2p_topology;

/** The neighbours of node i and their mixing weights. The topology owns the arrays. This struct never changes. */
typedef struct {
    size_t degree;         /* number of neighbours */
    const uint32_t *peers; /* their ranks in ascending order, excluding i itself */
    const double *weights; /* their weights w_ij, which are positive */
    double self_weight;    /* w_ii, which can be negative only with best-constant weights or a file */
} p2p_neighbourhood;

/** Flags for topologies other than a static graph with a symmetric W. */
enum {
    P2P_TOPOLOGY_VARIES = 1,   /* time-varying: the active edges change from round to round */
    P2P_TOPOLOGY_DIRECTED = 2, /* a node may receive from a neighbour to which it does not send */
    P2P_TOPOLOGY_PUSH = 4,     /* the weights are column-stochastic, but their rows need not sum to 1 */
    P2P_TOPOLOGY_PAIRS = 8     /* each node receives from at most one other per round, with weight 1/2 */
};

/** The maximum numbers of nodes and edges in a topology. */
enum { P2P_TOPOLOGY_NODES_MAX = 1 << 24, P2P_TOPOLOGY_EDGES_MAX = 1 << 27 };

/**
 * Create a topology.
 *
 * @param out receives the topology, which the caller frees with p2p_topology_destroy, or NULL on error.
 * @param spec a name with options such as "ring" or "torus:rows=4,cols=4", "sample:NAME" for a bundled graph, or
 *     "file:PATH". See p2popt-topologies(7).
 * @param mixing the mixing weights, such as "metropolis", "lazy:stay=0.25" or "file:PATH", or "file" for the weights
 *     in the graph file. NULL and "auto" select Metropolis weights unless the graph file marks its weights as W.
 * @param nodes the number of nodes, which must agree with `spec`, or 0 to take it from `spec` or the file.
 * @param seed the seed for random graphs, which yields the same graph on every machine.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL if an argument or file is invalid, the graph is disconnected, or a given
 *     matrix is not symmetric and doubly stochastic to within 1e-12; P2P_EIO if a file cannot be read; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_topology_new(p2p_topology **out, const char *spec, const char *mixing, size_t nodes,
                                    uint64_t seed);

/** Free a topology and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_topology_destroy(p2p_topology **self);

/** Return the number of nodes in a topology. */
P2P_API size_t p2p_topology_size(const p2p_topology *self);
/**
 * Return the neighbours of a node and their weights. `node` must be less than p2p_topology_size. For a time-varying
 * graph, the result includes every node that can be a neighbour in some round, and the weights do not correspond to
 * any particular round.
 */
P2P_API p2p_neighbourhood p2p_topology_at(const p2p_topology *self, size_t node);

#ifdef __cplusplus
}
#endif
#endif
