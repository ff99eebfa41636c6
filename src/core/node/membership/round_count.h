/*
 * Counts the rounds that each site has missed. Without convergence checks, nothing else establishes which sites
 * contributed to the result, yet the verdict must name those that did not. In such a run, a site is included if it
 * computed at least half of the rounds.
 *
 * A node counts the rounds that it computes and those in which other sites are unreachable. After a restart, it
 * recovers the earlier counts from its checkpoint and its neighbours' welcomes, taking the largest value that f + 1
 * neighbours support (quorum.h). A straggler that skips too many rounds announces this itself (notices.h).
 */
#ifndef P2PI_ROUND_COUNT_H
#define P2PI_ROUND_COUNT_H

#include "core/node/membership/absences.h"

/** Zero-initialise this struct. The arrays are allocated from the node's arena on first use. */
typedef struct {
    uint32_t counted;   /* rounds that this process has counted */
    uint32_t computed;  /* counted rounds that this node did not skip */
    uint32_t *missed;   /* by rank: rounds in which the site was unreachable */
    uint32_t *earlier;  /* counts from before this process started; see row_of */
    bool *has_welcomed; /* by neighbour: its welcome has been merged into `earlier` */
    uint32_t *totals;   /* result buffer of p2pi_round_count_totals */
} p2pi_round_count;

/** Count a completed round. `computed` is false if this node skipped it. */
void p2pi_round_count_round(p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                            bool computed);
/**
 * Returns the number of rounds that the counts cover. Until a joining node completes a round, this is the reported
 * number.
 */
uint32_t p2pi_round_count_rounds(const p2pi_round_count *self, const p2pi_node_state *node);
/** Returns the rounds that the site has missed, as far as this node knows. */
uint32_t p2pi_round_count_missed(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank);
/** Returns the round from which this node was absent, as far as f + 1 welcomes support it. */
uint32_t p2pi_round_count_absent_from(const p2pi_round_count *self, const p2pi_node_state *node);

/** Returns the missed rounds by rank, valid until the next call, or NULL if all are 0 or allocation fails. */
uint32_t *p2pi_round_count_totals(p2pi_round_count *self, const p2pi_node_state *node);
/** Restore the counts from the checkpoint of the current round. missed: the saved totals, or NULL. */
void p2pi_round_count_resume(p2pi_round_count *self, const p2pi_node_state *node, const uint32_t *missed);
/** Merge the counts from a welcome received while or after joining. Only a neighbour's first welcome is used. */
void p2pi_round_count_welcome(p2pi_round_count *self, const p2pi_node_state *node, size_t i,
                              const p2pi_welcome *welcome);

#endif
