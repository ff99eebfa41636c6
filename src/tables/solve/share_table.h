/*
 * Combines the aggregator shares last reported by each node into the influence of each site on the whole swarm.
 *
 * A node that the others exclude still uses its own vector, but this has no effect on them. The fraction of its
 * weight that a site retains is therefore taken only from other nodes' reports, if there are any. A node that no
 * other node has heard from is not taking part in the swarm, so its report contributes no weights.
 */
#ifndef P2PI_SHARE_TABLE_H
#define P2PI_SHARE_TABLE_H

#include <p2popt/internal/node_details.h>

typedef struct p2pi_share_table p2pi_share_table;

/**
 * ignored: a flag for each node of which only the weights count; borrowed, may be NULL. Returns NULL without memory.
 */
p2pi_share_table *p2pi_share_table_new(size_t nodes, const unsigned char *ignored);
void p2pi_share_table_destroy(p2pi_share_table **self);

/** Replace the shares of the reporting node, if the report has any. P2P_EINVAL: there is no such site; P2P_ENOMEM. */
p2p_status p2pi_share_table_take(p2pi_share_table *self, size_t rank, const p2p_report_details *report);

/** As p2p_monitor_shares. */
size_t p2pi_share_table_join(p2pi_share_table *self, const p2p_site_share **shares);

#endif
