/*
 * The shares that each node has last reported, and the shares of the sites in the whole swarm.
 *
 * A node that the others leave out still uses its own vector, but this does not influence them. So only the reports of
 * the other nodes count for a site, if there are any. They give the fraction of its weight that the site has kept.
 * A node that no other has heard takes no part in the swarm, so its report gives no weights.
 */
#ifndef P2PI_SHARE_TABLE_H
#define P2PI_SHARE_TABLE_H

#include <p2popt/unstable/node_details.h>

typedef struct p2pi_share_table p2pi_share_table;

/** ignored: a flag for each node of which only the weights count; borrowed, may be NULL. Returns NULL without memory. */
p2pi_share_table *p2pi_share_table_new(size_t nodes, const unsigned char *ignored);
void p2pi_share_table_destroy(p2pi_share_table **self);

/** Replace the shares of the reporting node, if the report has any. P2P_EINVAL: there is no such site; P2P_ENOMEM. */
p2p_status p2pi_share_table_take(p2pi_share_table *self, size_t rank, const p2p_report_details *report);

/** As p2p_monitor_shares. */
size_t p2pi_share_table_join(p2pi_share_table *self, const p2p_site_share **shares);

#endif
