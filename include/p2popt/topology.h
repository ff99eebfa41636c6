/* Topologies: who talks to whom, and the mixing matrix W. */
#ifndef P2POPT_TOPOLOGY_H
#define P2POPT_TOPOLOGY_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A connected undirected graph with a symmetric, doubly stochastic W. Immutable once made: share it freely. */
typedef struct p2p_topology p2p_topology;

/** The neighbours of node i, and the weights w_ij. The topology owns the arrays. This struct never changes. */
typedef struct {
    size_t degree;
    const uint32_t *peers; /* degree numbers, ascending, without i itself */
    const double *weights; /* w_ij of those, > 0 */
    double self_weight;    /* w_ii; below 0 only where best-constant or a file asks for it */
} p2p_neighbourhood;

/** Differences from a constant graph with a symmetric W. */
enum {
    P2P_TOPOLOGY_VARIES = 1,   /* the edges in use change with the round */
    P2P_TOPOLOGY_DIRECTED = 2, /* a node may receive from a neighbour to which it does not send */
    P2P_TOPOLOGY_PUSH = 4,     /* the columns of the weights sum to 1, the rows need not */
    P2P_TOPOLOGY_PAIRS = 8     /* a node has at most one sender per round, with weight 1/2 */
};

/** Most nodes and most edges of a topology. */
enum { P2P_TOPOLOGY_NODES_MAX = 1 << 24, P2P_TOPOLOGY_EDGES_MAX = 1 << 27 };

/**
 * Build a topology.
 *
 * @param out    set to the new topology, owned by the caller; NULL on error.
 * @param spec   "ring", "torus:rows=4,cols=4", "erdos-renyi:p=0.3", ..., "sample:NAME" for an installed file, or
 *               "file:PATH". p2popt-topologies(7) lists all.
 * @param mixing "metropolis", "lazy:stay=0.25", "file:PATH", ... (P2P_FAMILY_MIXING); "file": the weights in the
 *               file of the topology. NULL or "auto": metropolis, unless that file marks its weights as W.
 * @param nodes  number of nodes; 0 takes it from the spec or the file; a contradiction is an error.
 * @param seed   of random graphs (stream P2P_STREAM_TOPOLOGY). The same graph on every machine.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL (the message names the value, for files file:line; a graph that is not
 *         connected names a node of the second component; a matrix that is not symmetric or not doubly stochastic
 *         to 1e-12 names the row); P2P_ENOMEM; P2P_EIO.
 */
P2P_API p2p_status p2p_topology_new(p2p_topology **out, const char *spec, const char *mixing, size_t nodes,
                                    uint64_t seed);

/** Free the topology, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_topology_destroy(p2p_topology **self);

/** Returns the number of nodes. */
P2P_API size_t p2p_topology_size(const p2p_topology *self);
/** Whom the node may talk to; with a schedule, in any round: the weights are then those of no round in particular. */
P2P_API p2p_neighbourhood p2p_topology_at(const p2p_topology *self, size_t node);

#ifdef __cplusplus
}
#endif
#endif
