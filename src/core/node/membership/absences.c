/*
 * Records which nodes were unreachable, and when, so that reports can name the sites whose data the result may lack.
 */
#include "core/node/membership/absences.h"

#include "core/base/grow.h"

/*
 * Insert an absence, or merge it into the node's existing entry, which keeps its first round. Across separate
 * absences, the entry keeps the largest count of reachable nodes.
 */
static void
add(p2pi_absences *self, p2p_absence absence)
{
    size_t i = self->count;

    while (i > 0 && self->list[i - 1].rank > absence.rank)
        i--;
    if (i > 0 && self->list[i - 1].rank == absence.rank) {
        p2p_absence *known = &self->list[i - 1];

        if (known->until != P2P_STILL_ABSENT && absence.reachable > known->reachable)
            known->reachable = absence.reachable;
        known->until = absence.until;
        return;
    }
    if (p2pi_grow("node", &self->list, &self->capacity, self->count + 1, sizeof absence) != P2P_OK)
        return;
    memmove(self->list + i + 1, self->list + i, (self->count++ - i) * sizeof absence);
    self->list[i] = absence;
}

void
p2pi_absences_join(p2pi_absences *self, const p2pi_node_state *node, uint32_t from)
{
    self->count = 0;
    self->joining = true;
    add(self, (p2p_absence){ .rank = node->rank, .from = from, .until = P2P_STILL_ABSENT, .reachable = 1 });
}

static void
forget(p2pi_absences *self, uint32_t rank)
{
    size_t count = 0;

    for (size_t k = 0; k < self->count; k++)
        if (self->list[k].rank != rank)
            self->list[count++] = self->list[k];
    self->count = count;
}

/*
 * Close an open absence if the node is reachable again. An absence since round 0 is removed instead if it belongs to
 * a newly admitted member, or to this node restarting from its saved state in continuous mode. Neither is a failure,
 * so reports must not list it as one. Test: failed_sites in seats.py.
 */
static void
end_if_reached(p2pi_absences *self, const p2pi_node_state *node, p2p_absence *absence, const uint32_t *reached)
{
    if (!reached[absence->rank] || absence->until != P2P_STILL_ABSENT)
        return;
    const bool is_own_restart = node->has_saved_startup && absence->rank == node->rank;

    /*
     * A seat's serial number is 0 until a peer record is issued for it, so founders are not treated as new members.
     */
    if (absence->from == 0 && (is_own_restart || p2pi_seats_serial(node->swarm, absence->rank) > 0))
        forget(self, absence->rank);
    else
        absence->until = node->round;
}

/*
 * Open and close absences after a change of the graph. A joining node would see all others as absent, so it records
 * nothing until it has a live edge and reaches another node. A vacant seat has no member that could be absent.
 */
void
p2pi_absences_update(p2pi_absences *self, const p2pi_node_state *node, const uint32_t *reached)
{
    const size_t nodes = p2p_swarm_size(node->swarm);

    for (size_t i = 0; i < node->near.degree && self->joining; i++)
        self->joining = node->edges[i].state != P2PI_LIVE || node->graph.reached == 1;
    if (self->joining)
        return;
    for (size_t i = self->count; i-- > 0;)
        end_if_reached(self, node, &self->list[i], reached);
    for (uint32_t rank = 0; rank < nodes; rank++)
        if (!reached[rank] && !p2pi_is_vacant_seat(node, rank))
            add(self, (p2p_absence){ .rank = rank,
                                     .from = node->round,
                                     .until = P2P_STILL_ABSENT,
                                     .reachable = (uint32_t)node->graph.reached });
}

void
p2pi_absences_seat(p2pi_absences *self, const p2pi_node_state *node, uint32_t seat)
{
    forget(self, seat);
    if (!self->joining && !p2pi_is_vacant_seat(node, seat))
        add(self,
            (p2p_absence){
                .rank = seat, .from = 0, .until = P2P_STILL_ABSENT, .reachable = (uint32_t)node->graph.reached });
}

static const p2p_absence *
find(const p2pi_absences *self, uint32_t rank)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->list[i].rank == rank)
            return &self->list[i];
    return NULL;
}

bool
p2pi_absences_has(const p2pi_absences *self, uint32_t rank)
{
    return find(self, rank) != NULL;
}

bool
p2pi_absences_lacks(const p2pi_absences *self, uint32_t rank)
{
    const p2p_absence *absence = find(self, rank);

    return absence != NULL && absence->until == P2P_STILL_ABSENT;
}

uint32_t
p2pi_absences_since(const p2pi_absences *self, const p2pi_node_state *node, uint32_t rank)
{
    const p2p_absence *absence = find(self, rank);

    return absence != NULL ? absence->from : node->round;
}

size_t
p2pi_absences_lacking(const p2pi_absences *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->count; i++)
        count += self->list[i].until == P2P_STILL_ABSENT;
    return count;
}

void
p2pi_absences_copy(p2pi_absences *self, const p2pi_absences *from)
{
    if (from->count == 0 ||
        p2pi_grow("node", &self->list, &self->capacity, from->count, sizeof *self->list) != P2P_OK)
        return;
    memcpy(self->list, from->list, from->count * sizeof *self->list);
    self->count = from->count;
}

void
p2pi_absences_add_own(p2pi_absences *self, const p2pi_node_state *node, uint32_t from)
{
    add(self, (p2p_absence){ .rank = node->rank, .from = from, .until = node->round, .reachable = 1 });
}

/*
 * Close the absence of a node that is unreachable now but included in the result. This node's own absence ends in the
 * current round; any other reverts to its entry in `earlier`. Returns false if the absence is still open, in which
 * case the caller drops it.
 */
static bool
end_absence(p2p_absence *absence, const p2pi_node_state *node, const p2pi_absences *earlier)
{
    const p2p_absence *before = find(earlier, absence->rank);

    if (absence->rank == node->rank)
        absence->until = node->round;
    else if (before != NULL)
        *absence = *before;
    return absence->until != P2P_STILL_ABSENT;
}

/* Make the list match the final result, so that a node that failed after contributing is not reported as absent. */
void
p2pi_absences_settle(p2pi_absences *self, const p2pi_node_state *node, const p2pi_absences *earlier,
                     const uint8_t *missing)
{
    const uint32_t nodes = (uint32_t)p2p_swarm_size(node->swarm);
    uint32_t included = nodes;
    size_t count = 0;

    for (size_t k = 0; k < self->count; k++) {
        p2p_absence absence = self->list[k];
        const bool is_missing = missing != NULL && p2pi_rank_set_has(missing, absence.rank);

        if (is_missing || absence.until != P2P_STILL_ABSENT || end_absence(&absence, node, earlier))
            self->list[count++] = absence;
    }
    self->count = count;
    for (uint32_t rank = 0; missing != NULL && rank < nodes; rank++)
        included -= p2pi_rank_set_has(missing, rank);
    for (uint32_t rank = 0; missing != NULL && rank < nodes; rank++)
        if (p2pi_rank_set_has(missing, rank) && !p2pi_is_vacant_seat(node, rank))
            add(self,
                (p2p_absence){ .rank = rank, .from = node->round, .until = P2P_STILL_ABSENT, .reachable = included });
}
