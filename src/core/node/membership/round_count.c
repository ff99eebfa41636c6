/*
 * Counts the rounds that each site has missed. In a run without convergence checks, the result includes a site if it
 * computed at least half of them. See round_count.h.
 */
#include "core/node/membership/round_count.h"

#include <string.h>

static uint32_t
sites_of(const p2pi_node_state *node)
{
    return (uint32_t)p2p_swarm_size(node->swarm);
}

static uint32_t
saturating_sub(uint32_t a, uint32_t b)
{
    return a > b ? a - b : 0;
}

/* ---- counts from before this process started */

/*
 * Each row of `earlier` holds the f + 1 largest values reported for one quantity, in descending order. Row r holds
 * the rounds missed by rank r, except that this node's own row holds the rounds that it computed. Two final rows hold
 * the number of rounds that the reports cover, and the round from which this node was absent.
 */
static uint32_t *
row_of(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t row)
{
    return self->earlier + row * (p2pi_max_faulty(node) + 1);
}

/* Returns the largest number of a row that f + 1 sources support. */
static uint32_t
earlier(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t row)
{
    return self->earlier != NULL ? row_of(self, node, row)[p2pi_max_faulty(node)] : 0;
}

/* Allocate the arrays on first use. Returns false if out of memory. */
static bool
allocate_earlier(p2pi_round_count *self, const p2pi_node_state *node)
{
    if (self->has_welcomed == NULL)
        self->has_welcomed = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *self->has_welcomed);
    if (self->earlier == NULL && self->has_welcomed != NULL)
        self->earlier =
            p2pi_arena_array(node->arena, (sites_of(node) + 2) * (p2pi_max_faulty(node) + 1), sizeof *self->earlier);
    return self->earlier != NULL;
}

/* Insert a value in sorted position, dropping the smallest of the row. */
static void
insert(p2pi_round_count *self, const p2pi_node_state *node, uint32_t row, uint32_t number)
{
    uint32_t *largest = row_of(self, node, row);

    for (size_t k = 0; k <= p2pi_max_faulty(node); k++) {
        const uint32_t kept = largest[k];

        if (number > kept) {
            largest[k] = number;
            number = kept;
        }
    }
}

static uint32_t
missed_since_start(const p2pi_round_count *self, uint32_t rank)
{
    return self->missed != NULL ? self->missed[rank] : 0;
}

/*
 * Merge one report covering `rounds` rounds. `missed` is a possibly unaligned uint32_t array by rank, or NULL for
 * zeros. A report that arrives late overlaps with this process's own counts, so those are subtracted.
 */
static void
insert_all(p2pi_round_count *self, const p2pi_node_state *node, uint32_t rounds, const void *missed)
{
    for (uint32_t rank = 0; rank < sites_of(node); rank++) {
        uint32_t number = 0;

        if (missed != NULL)
            memcpy(&number, (const uint8_t *)missed + rank * sizeof number, sizeof number);
        if (rank == node->rank)
            insert(self, node, rank, saturating_sub(saturating_sub(rounds, number), self->counted));
        else
            insert(self, node, rank, saturating_sub(number, missed_since_start(self, rank)));
    }
    insert(self, node, sites_of(node), rounds);
}

/*
 * Restore the counts from the checkpoint of the current round. The node trusts its own checkpoint, so it inserts
 * these numbers f + 1 times.
 */
void
p2pi_round_count_resume(p2pi_round_count *self, const p2pi_node_state *node, const uint32_t *missed)
{
    for (size_t k = 0; k <= p2pi_max_faulty(node) && allocate_earlier(self, node); k++)
        insert_all(self, node, node->round, missed);
}

/* Merge the counts from neighbour i's first welcome. */
void
p2pi_round_count_welcome(p2pi_round_count *self, const p2pi_node_state *node, size_t i, const p2pi_welcome *welcome)
{
    if (!allocate_earlier(self, node) || self->has_welcomed[i])
        return;
    self->has_welcomed[i] = true;
    insert_all(self, node, welcome->rounds, welcome->missed_bytes > 0 ? welcome->missed : NULL);
    insert(self, node, sites_of(node) + 1, welcome->absent_from);
}

uint32_t
p2pi_round_count_absent_from(const p2pi_round_count *self, const p2pi_node_state *node)
{
    return earlier(self, node, sites_of(node) + 1);
}

/* ---- the counts of this process */

static void
count_missed(p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank, uint32_t rounds)
{
    if (self->missed == NULL)
        self->missed = p2pi_arena_array(node->arena, sites_of(node), sizeof *self->missed);
    if (self->missed != NULL)
        self->missed[rank] += rounds;
}

/*
 * Count a completed round. A site that is absent in the first counted round is assumed to have missed all rounds
 * since the last report as well.
 */
void
p2pi_round_count_round(p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                       bool computed)
{
    const uint32_t rounds = self->counted == 0 ? saturating_sub(node->round, earlier(self, node, sites_of(node))) : 1;

    /* A joining node has no valid list of absences until its first edge is live. */
    if (absences->joining)
        return;
    self->counted++;
    if (computed)
        self->computed++;
    for (size_t k = 0; k < absences->count; k++)
        if (absences->list[k].until == P2P_STILL_ABSENT)
            count_missed(self, node, absences->list[k].rank, rounds);
}

/* ---- all counts */

uint32_t
p2pi_round_count_rounds(const p2pi_round_count *self, const p2pi_node_state *node)
{
    const uint32_t reported = earlier(self, node, sites_of(node));

    return self->counted == 0 && reported > node->round ? reported : node->round;
}

uint32_t
p2pi_round_count_missed(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank)
{
    const uint64_t missed = (uint64_t)earlier(self, node, rank) + missed_since_start(self, rank);

    /* This node's own row holds computed rounds (row_of), so it has missed all the others. */
    if (rank == node->rank)
        return saturating_sub(saturating_sub(p2pi_round_count_rounds(self, node), self->computed),
                              earlier(self, node, rank));
    return missed < UINT32_MAX ? (uint32_t)missed : UINT32_MAX;
}

/* Returns the missed rounds by rank, or NULL if all are 0 or memory runs out. */
uint32_t *
p2pi_round_count_totals(p2pi_round_count *self, const p2pi_node_state *node)
{
    bool has_missed = false;

    for (uint32_t rank = 0; rank < sites_of(node) && !has_missed; rank++)
        has_missed = p2pi_round_count_missed(self, node, rank) > 0;
    if (!has_missed)
        return NULL;
    if (self->totals == NULL)
        self->totals = p2pi_arena_array(node->arena, sites_of(node), sizeof *self->totals);
    for (uint32_t rank = 0; self->totals != NULL && rank < sites_of(node); rank++)
        self->totals[rank] = p2pi_round_count_missed(self, node, rank);
    return self->totals;
}
