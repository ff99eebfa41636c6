/*
 * A run without checks has no check that lists its sites, but its verdict must still name the sites that the result
 * lacks.
 *
 * The rounds that each site has computed. The result of a run without checks includes the sites that have computed at
 * least half of the rounds.
 *
 * A node counts its own rounds, and the rounds in which other sites were out of reach. After a restart, it gets the earlier
 * counts from its checkpoint, and from the welcomes of its neighbours. It takes the largest count that f + 1 neighbours
 * support. A site that leaves out rounds with patience sends a notice (notices.h).
 */
#ifndef P2PI_ROUND_COUNT_H
#define P2PI_ROUND_COUNT_H

#include "core/node/membership/absences.h"

#include <stdbool.h>

/** Set all members to 0 at the start. The memory is from the arena of the node, and each array is NULL until its use. */
typedef struct {
    uint32_t counted;   /* rounds that this process has counted */
    uint32_t computed;  /* those that it has not left out */
    uint32_t *missed;   /* by rank: those in which the site was out of reach */
    uint32_t *earlier;  /* for each rank and for the round: the f + 1 largest earlier numbers */
    bool *has_welcomed; /* by neighbour: `earlier` has the counts of its welcome */
    uint32_t *totals;   /* for p2pi_round_count_totals */
} p2pi_round_count;

/** A round is complete. computed: this node has not left it out. */
void p2pi_round_count_round(p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                            bool computed);
/** Returns the rounds to which the counts refer. A node that joins knows them before it has a round itself. */
uint32_t p2pi_round_count_rounds(const p2pi_round_count *self, const p2pi_node_state *node);
/** Returns the rounds that the site has missed, as far as this node knows. */
uint32_t p2pi_round_count_missed(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank);

/** Returns the missed rounds of all sites, which are valid until the next call. NULL: all are 0, or no memory. */
uint32_t *p2pi_round_count_totals(p2pi_round_count *self, const p2pi_node_state *node);
/** The node has loaded the checkpoint of its current round. missed: the totals of that time, or NULL. */
void p2pi_round_count_resume(p2pi_round_count *self, const p2pi_node_state *node, const uint32_t *missed);
/** The node joins, or has joined. Only the first welcome of a neighbour counts. */
void p2pi_round_count_welcome(p2pi_round_count *self, const p2pi_node_state *node, size_t i,
                              const p2pi_welcome *welcome);

#endif
