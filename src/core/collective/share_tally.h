/*
 * Cumulative statistics on how much each group member's vectors contributed to the aggregate.
 *
 * Early rounds have little influence on the final model, so round k counts k + 1 times in the mean weight and share.
 */
#ifndef P2PI_SHARE_TALLY_H
#define P2PI_SHARE_TALLY_H

#include "core/collective/group.h"
#include "core/collective/named_state.h"

#include <p2popt/internal/aggregator_details.h>

typedef struct p2pi_share_tally p2pi_share_tally;

/** The group is borrowed. Returns NULL without memory. */
p2pi_share_tally *p2pi_share_tally_new(const p2pi_group *group, p2pi_arena *arena);

/** Add one result of the aggregator. Vector i of count was from members[i]. */
void p2pi_share_tally_add(p2pi_share_tally *self, size_t count, const size_t *members, const p2p_share *shares);

/** The means of all members in ascending order of rank, owned by self. Returns 0 before the first result. */
size_t p2pi_share_tally_means(p2pi_share_tally *self, const p2p_site_share **means);

/** Visit the sums, for a checkpoint. */
p2p_status p2pi_share_tally_memory(p2pi_share_tally *self, p2pi_memory_fn *visit, void *user);

#endif
