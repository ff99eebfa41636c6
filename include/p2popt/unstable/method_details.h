/* The calls that only the COLD family, `admm` and `tree-lbfgs` use: trees, tags, single edges and local variables. */
#ifndef P2POPT_METHOD_DETAILS_H
#define P2POPT_METHOD_DETAILS_H

#include <p2popt/local.h>
#include <p2popt/method.h>
#include <p2popt/topology.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A spanning tree of the nodes that this node can reach. */
typedef struct {
    size_t nodes;
    size_t height, depth; /* hops from the root to the deepest node, and to this node */
    size_t neighbours;    /* of this node in the graph */
} p2p_tree;

/**
 * The messages of P2P_TREE. The method writes and checks their bytes, and sends p2p_nothing once in every round.
 *
 * A trip goes up the tree and down again, one hop in each round, so it takes 2 height rounds. The nodes choose a root
 * that makes the tree shallow. After a failure or a rejoin they build a new tree, and the current trip is lost.
 * If the new tree has the same nodes as the last one, and they are a majority, it also has the same root.
 */
typedef struct p2p_tree_functions {
    void *self;                      /* the first argument of the functions */
    size_t longest_up, longest_down; /* bytes of a message */
    /** A new tree begins its first trip. p2p_open calls this for the first tree. */
    void (*begin)(void *self, const p2p_tree *tree);
    /** Add the message of a child, which is neighbour number `neighbour`. An error counts as a failure of the child. */
    p2p_status (*merge)(void *self, size_t neighbour, const uint8_t *bytes, size_t len);
    /** All children are merged. Write the message for the parent, and return its length. */
    size_t (*up)(void *self, uint8_t *out);
    /** At the root, instead of `up`: write the message for all nodes, and return its length. */
    size_t (*turn)(void *self, uint8_t *out);
    /** Take the message of the root. All nodes get it at the end of the same round. An error begins a new tree. */
    p2p_status (*down)(void *self, const uint8_t *bytes, size_t len);
} p2p_tree_functions;

/**
 * Set the tags of the next messages of this node. The array has the length `tags` of the collective, and is copied. Tags
 * are 0 at first, and must be finite and not negative. Call this before p2p_send.
 */
P2P_API void p2p_tag(p2p_context *m, p2p_collective *c, const float *tags);

/**
 * Copy the tags of received message number i to `tags`, in ascending order of node. The message of this node is not
 * included. Returns 0 if there is no message i.
 */
P2P_API int p2p_tags_of(p2p_context *m, const p2p_collective *c, size_t i, float *tags);

/** The consensus step z = y + a s, with s and the duals as in p2p_laplacian. z may be y. */
P2P_API p2p_status p2p_laplacian_into(p2p_context *m, p2p_collective *c, double gain, p2p_duals *duals, p2p_view y,
                                      double a, p2p_vec z);

/** An edge of gossip with references. Both ends see the same exchanges, with `own` and `other` swapped. */
typedef struct {
    uint32_t node;
    double weight;       /* w_ij; 0: the edge is down, and the other members are not set */
    p2p_view own, other; /* the references of the two ends, with the messages of this stage */
    float own_tags[P2P_TAGS_MAX], other_tags[P2P_TAGS_MAX];
    int is_late; /* with `straggler-timeout`: this stage completes no exchange on the edge, so it has no tags and no gain */
    double dual_gain; /* m->dual_gain, on which both ends agree also with `straggler-timeout` */
    /* Factor of d_ij in d_i, also if the edge is down. It is 1, but with noisy gradients it falls while the edge is silent. */
    double trust;
} p2p_edge;

/**
 * Describe the edges of gossip with references, for a method that weights each entry itself. Call this once in `receive`,
 * instead of a Laplacian. With `straggler-timeout`, each such collective needs the call.
 *
 * @param edges set to an array with one entry for each neighbour. It is valid until `receive` returns.
 * @param count set to its length.
 */
P2P_API p2p_status p2p_edges(p2p_context *m, p2p_collective *c, const p2p_edge **edges, size_t *count);

/** d_ij for the neighbour j = node; no data: it is no neighbour. After a change of d_ij, call p2p_duals_add_up. */
P2P_API p2p_vec p2p_duals_edge(p2p_context *m, p2p_duals *duals, uint32_t node);

/** Compute d_i again from the vectors of the edges. Both ends of an edge must have made opposite changes. */
P2P_API void p2p_duals_add_up(p2p_context *m, p2p_duals *duals);

/** Returns 1 if the last restart has kept the iterate, because the new variables differ little from the old ones. */
P2P_API int p2p_restart_continues(const p2p_context *m);
/** Returns 0 if p2p_prox changes no point in this round. */
P2P_API int p2p_has_prox(const p2p_context *m);
/** Returns 1 if p2p_prox treats each entry separately, as with bounds and a 1-norm. */
P2P_API int p2p_prox_is_separable(const p2p_context *m);

/** As p2p_prox, with the step size steps[k] for entry k. All of them must be equal, unless the prox is separable. */
P2P_API p2p_status p2p_prox_by_entries(p2p_context *m, const double *steps, p2p_vec x);

/* ---- local variables */

/** Returns the table of a problem with local variables, else NULL. Its `width` and `share` are filled in. */
P2P_API const p2p_local_vt *p2p_local_table(const p2p_problem *problem);

/**
 * Call `solve` of the table, or do the gradient steps.
 *
 * @param residual set to the largest entry of the last gradient step, times the smoothness; 0 with `solve`.
 * @return P2P_OK; P2P_EINVAL: the problem has no local variables; P2P_EUSER: a result is not finite; a callback's status.
 */
P2P_API p2p_status p2p_local_solve(p2p_problem *problem, const double *w, const double *t, double *x,
                                   double *residual);

/** Returns the communication graph. It is valid as long as the node exists. */
P2P_API const p2p_topology *p2p_graph(const p2p_context *m);

/**
 * Returns 1 if the edge to a neighbour has failed, and its hold is over. A method with P2P_METHOD_LOCAL should keep the
 * multipliers of the edge until then. "Failures" in p2popt-gossip(7) gives the length of a hold.
 *
 * @param neighbour index in the neighbourhood of this node.
 */
P2P_API int p2p_is_released(const p2p_context *m, size_t neighbour);

#ifdef __cplusplus
}
#endif
#endif
