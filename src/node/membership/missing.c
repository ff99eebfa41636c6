#include "node/membership/missing.h"

typedef struct {
    unsigned char queued;
    unsigned char received; /* from a neighbour */
    unsigned char recorded; /* by this node, as an absence */
    unsigned char absent;   /* that absence had not ended at the last review */
} missing_record;

struct p2pi_missing {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    const p2pi_absences *absences;
    const p2pi_broken_edges *broken;
    missing_record *records; /* by rank; NULL until the first notice or absence */
    uint32_t *queue;         /* ranks in the order of their notices */
    uint32_t *unconfirmed;   /* for reports */
    size_t count;            /* of the queue */
    size_t of[];             /* notices that were sent to the neighbour since its edge is up */
};

p2pi_missing *
p2pi_missing_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_absences *absences,
                 const p2pi_broken_edges *broken)
{
    return P2PI_COMPONENT(p2pi_missing, node, .outbox = outbox, .absences = absences, .broken = broken);
}

/* Returns 0 without memory. */
static int
allocate(p2pi_missing *self)
{
    const size_t n = p2p_swarm_size(self->node->swarm);

    if (self->records == NULL &&
        (self->queue = p2pi_arena_array(self->node->arena, 2 * n, sizeof(uint32_t))) != NULL) {
        self->unconfirmed = self->queue + n;
        self->records = p2pi_arena_array(self->node->arena, n, sizeof(missing_record));
    }
    return self->records != NULL;
}

static void
enqueue(p2pi_missing *self, uint32_t rank)
{
    if (!self->records[rank].queued && rank != self->node->rank) {
        self->records[rank].queued = 1;
        self->queue[self->count++] = rank;
    }
}

/* All others seem absent to a node that is cut off. It must not name them when it rejoins. */
static void
withdraw_own_notices(p2pi_missing *self)
{
    const size_t count = self->count;

    self->count = 0;
    for (size_t k = 0; k < count; k++) {
        missing_record *r = &self->records[self->queue[k]];

        if ((r->queued = r->received))
            self->queue[self->count++] = self->queue[k];
    }
}

static void
send_queue(p2pi_missing *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    uint8_t bytes[P2PI_CONTROL_MAX];

    if (node->edges[i].standing != P2PI_LIVE)
        self->of[i] = 0;
    while (node->edges[i].standing == P2PI_LIVE && self->of[i] < self->count &&
           p2pi_outbox_control(self->outbox, i, P2PI_MISSING, node->round, bytes,
                               p2pi_rank_write(bytes, self->queue[self->of[i]])))
        self->of[i]++;
}

/* A node that wakes up loses its edges one after the other, and may complete two rounds meanwhile. */
static void
enqueue_other_ends(p2pi_missing *self)
{
    const p2pi_node_state *node = self->node;

    for (size_t k = 0; k < self->broken->count; k++) {
        const p2pi_broken_edge *edge = &self->broken->list[k];

        if ((edge->low == node->rank || edge->high == node->rank) && node->round > edge->round + 2)
            enqueue(self, edge->low + edge->high - node->rank);
    }
}

void
p2pi_missing_review(p2pi_missing *self)
{
    const p2pi_node_state *node = self->node;

    if (node->tolerated == 0 || node->phase != P2PI_RUNNING ||
        self->absences->count + self->broken->count + self->count == 0 || !allocate(self))
        return;
    for (size_t k = 0; k < self->absences->count; k++) {
        const p2p_absence *a = &self->absences->list[k];
        missing_record *r = &self->records[a->rank];

        if (!r->recorded || (!r->absent && a->until == P2P_STILL_ABSENT))
            enqueue(self, a->rank);
        r->recorded = 1;
        r->absent = a->until == P2P_STILL_ABSENT;
    }
    enqueue_other_ends(self);
    if (node->graph.reached == 1)
        withdraw_own_notices(self);
    for (size_t i = 0; i < node->near.degree; i++)
        send_queue(self, i);
}

p2pi_change
p2pi_missing_take(p2pi_missing *self, const p2pi_node_message *message)
{
    const p2pi_node_state *node = self->node;
    uint32_t rank;

    if (node->tolerated == 0)
        return p2pi_because(P2PI_INVALID, "a notice of a missing node needs a robust aggregator");
    if (p2pi_rank_read(message->payload, message->header.payload, p2p_swarm_size(node->swarm), &rank) != P2P_OK)
        return P2PI_INVALID;
    if (rank == node->rank || !allocate(self) || self->records[rank].received)
        return P2PI_NO_CHANGE;
    self->records[rank].received = 1;
    if (!self->records[rank].recorded) /* the line names no sender, which may be an honest forwarder */
        p2pi_node_log(node, p2pi_has_left(node, p2pi_neighbour_of(node, rank)) ? 2 : 1,
                      "unconfirmed notice: node %u was missing", rank);
    enqueue(self, rank);
    p2pi_missing_review(self);
    return P2PI_NO_CHANGE;
}

const uint32_t *
p2pi_missing_unconfirmed(p2pi_missing *self, int with_ends, size_t *count)
{
    *count = 0;
    if (self->count + (with_ends ? self->broken->count : 0) == 0 || !allocate(self))
        return NULL;
    for (uint32_t rank = 0; rank < p2p_swarm_size(self->node->swarm); rank++)
        if ((self->records[rank].received || (with_ends && p2pi_broken_edges_touch(self->broken, rank))) &&
            !p2pi_absences_has(self->absences, rank))
            self->unconfirmed[(*count)++] = rank;
    return self->unconfirmed;
}
