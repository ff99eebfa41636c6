/* Combines the aggregator shares reported by individual nodes, for display on the web page. */
#ifndef SHARE_VIEW_H
#define SHARE_VIEW_H

#include <jansson.h>
#include <p2popt/internal/all.h>

typedef struct share_view share_view;

/**
 * The topology is borrowed. Returns NULL without memory.
 *
 * @param attack   ATTACK@NODES of a test, or NULL.
 * @param observer the only node whose records count; SIZE_MAX: all honest nodes.
 */
share_view *share_view_new(const p2p_topology *topology, const char *attack, size_t observer);
void share_view_destroy(share_view **self);

/** Take the shares of one node. A list that does not fit the topology is ignored. */
void share_view_take(share_view *self, size_t rank, const p2p_report_details *shares);

/** The ranks of the nodes that attack. */
json_t *share_view_attackers(const share_view *self);
/** An object for each site with a share: rank, weight, share, clipped, rejected, cut_back and left_out. */
json_t *share_view_sites(share_view *self);

#endif
