/*
 * The rounds that each site has computed. The result of a run without checks includes the sites that have computed at
 * least half of the rounds.
 *
 * A node counts its own rounds, and the rounds in which other sites were out of reach. After a restart, it gets its own
 * count from a neighbour. A site that leaves out rounds with patience sends a notice (notices.h).
 */
#ifndef P2PI_ROUND_COUNT_H
#define P2PI_ROUND_COUNT_H

#include "core/node/membership/absences.h"

#include <stdbool.h>

/** Set all members to 0 at the start. The memory is from the arena of the node. */
typedef struct {
    uint32_t computed; /* rounds of this site, also before a restart */
    uint32_t since;    /* the first round that this node has counted; 0: none */
    uint32_t *missed;  /* by rank; NULL until a site misses a round */
} p2pi_round_count;

/** A round is complete. computed: this node has not left it out. */
void p2pi_round_count_round(p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                            bool computed);
/** Returns the rounds that the site has computed, as far as this node knows. */
uint32_t p2pi_round_count_of(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank);
/** Returns true if the site has missed more than half of the rounds, or if this node has never had it in reach. */
bool p2pi_round_count_lacks(const p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                            uint32_t rank);

#endif
