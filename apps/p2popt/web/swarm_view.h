/* Combines the health records of individual nodes into a view of all nodes and edges. */
#ifndef SWARM_VIEW_H
#define SWARM_VIEW_H

#include <jansson.h>
#include <p2popt/internal/all.h>

typedef struct swarm_view swarm_view;

/** The topology is borrowed. simulated: the nodes have a virtual clock. Returns NULL without memory. */
swarm_view *swarm_view_new(const p2p_topology *topology, bool simulated);
void swarm_view_destroy(swarm_view **self);

/** Copy a record that has arrived at the time `now`. A record that does not fit the topology is ignored. */
void swarm_view_take(swarm_view *self, const p2p_health *health, const p2p_statistics *statistics,
                     const p2p_neighbour *neighbours, double now);

/** Add the summary that a node has sent with its last record (node_public_summary). It is not trusted, and may be NULL. */
void swarm_view_end(swarm_view *self, size_t rank, const json_t *summary);
/** Note whether the node uses its earlier rows, because it has refused to reload its data. */
void swarm_view_refused_reload(swarm_view *self, size_t rank, bool has_refused);
/** Returns true if the node has a record, in which it has not ended. */
bool swarm_view_replies(const swarm_view *self, size_t rank);

typedef enum {
    NODE_SILENT, /* it does not reply to enquiries, but its neighbours may still reach it */
    NODE_FAILED
} node_loss;

/** Discard the record of a node, until a new one arrives. */
void swarm_view_lose(swarm_view *self, size_t rank, node_loss loss);

/** An object for each node: state, round, and the seconds of a round in gradient, encoding and waiting. */
json_t *swarm_view_nodes(const swarm_view *self);
/** For each edge with i < j: [i, j, state, bit/s from i to j, bit/s from j to i, reason of the state]. */
json_t *swarm_view_edges(const swarm_view *self);
/**
 * The summary of a swarm whose nodes have ended, preferably that of the node `own`, or null.
 *
 * @param labels a string for each node.
 */
json_t *swarm_view_summary(const swarm_view *self, size_t own, const json_t *labels);
/** The means over the records, with the keys of run.jsonl. Time and bytes only grow. NULL: there are no rounds. */
json_t *swarm_view_means(swarm_view *self);

#endif
