/*
 * Retransmits *notices*, which are flooded facts about one node, until each neighbour acknowledges them.
 * See notice_queue.h.
 */
#include "core/node/membership/notice_queue.h"

/* Retransmission interval, chosen empirically. */
static const double pause_seconds = 0.5;

typedef struct queued_notice {
    struct queued_notice *next;
    p2pi_notice notice;
    uint8_t delivery[]; /* a p2pi_notice_delivery for each neighbour */
} queued_notice;

typedef struct {
    queued_notice *open;             /* the first notice that is not settled; NULL: none */
    uint32_t session;                /* the neighbour's session, to which the delivery states apply */
    double repeat_at, repeats_until; /* time of the next retransmission, and time to give up */
} notice_receiver;

struct p2pi_notice_queue {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_notice_filter *filter;
    const void *user;
    queued_notice *first, *last;
    notice_receiver of[];
};

p2pi_notice_queue *
p2pi_notice_queue_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2pi_notice_filter *filter, const void *user)
{
    return P2PI_COMPONENT(p2pi_notice_queue, node, .outbox = outbox, .filter = filter, .user = user);
}

void
p2pi_notice_queue_add(p2pi_notice_queue *self, p2pi_notice notice)
{
    const size_t degree = self->node->near.degree;
    queued_notice *q = p2pi_arena_take(self->node->arena, sizeof *q + degree);

    if (q == NULL)
        return;
    q->notice = notice;
    if (self->last != NULL)
        self->last->next = q;
    else
        self->first = q;
    self->last = q;
    for (size_t i = 0; i < degree; i++)
        if (self->of[i].open == NULL)
            self->of[i].open = q;
}

/* ---- sending */

static bool
transmit(p2pi_notice_queue *self, size_t i, const p2pi_notice *notice)
{
    uint8_t bytes[P2PI_CONTROL_MAX];
    const size_t len = p2pi_notice_write(bytes, notice);

    return p2pi_outbox_control(self->outbox, i, P2PI_NOTICE, self->node->round, bytes, len);
}

/* A neighbour that has restarted has forgotten all notices, so their delivery begins again. */
static void
follow_session(p2pi_notice_queue *self, size_t i)
{
    const uint32_t session = self->node->sessions[i].number;

    if (self->of[i].session == session)
        return;
    self->of[i] = (notice_receiver){ .open = self->first, .session = session };
    for (queued_notice *q = self->first; q != NULL; q = q->next)
        q->delivery[i] = P2PI_NOTICE_UNSENT;
}

/*
 * Send neighbour i its new notices and, if a retransmission is due, the unacknowledged ones. A notice
 * that the filter rejects reverts to unsent, so that it goes out as soon as it is relevant again.
 */
static void
send_to(p2pi_notice_queue *self, size_t i)
{
    notice_receiver *r = &self->of[i];
    const double now = self->node->now;
    const bool repeats = now >= r->repeat_at && now < r->repeats_until;

    for (queued_notice *q = r->open; q != NULL && p2pi_outbox_has_room(self->outbox, i, P2PI_FLOODED); q = q->next) {
        if (q->delivery[i] == P2PI_NOTICE_SETTLED)
            continue;
        if (!self->filter(self->user, &q->notice, i))
            q->delivery[i] = P2PI_NOTICE_UNSENT;
        else if (q->delivery[i] == P2PI_NOTICE_UNSENT && transmit(self, i, &q->notice)) {
            q->delivery[i] = P2PI_NOTICE_SENT;
            r->repeat_at = now + pause_seconds;
            r->repeats_until = now + P2PI_NOTICE_SECONDS;
        } else if (q->delivery[i] == P2PI_NOTICE_SENT && repeats) {
            transmit(self, i, &q->notice);
            r->repeat_at = now + pause_seconds;
        }
    }
}

void
p2pi_notice_queue_send(p2pi_notice_queue *self)
{
    for (size_t i = 0; self->first != NULL && i < self->node->near.degree; i++) {
        follow_session(self, i);
        send_to(self, i);
    }
}

/* ---- acknowledgements */

void
p2pi_notice_queue_acknowledge(p2pi_notice_queue *self, const p2pi_node_message *message, p2pi_notice notice)
{
    notice.is_acknowledgement = true;
    notice.session = message->header.session;
    transmit(self, message->from, &notice);
}

/* Returns the queue entry that matches `notice`, or NULL if there is none or it is settled for neighbour i. */
static queued_notice *
find_open(const p2pi_notice_queue *self, size_t i, const p2pi_notice *notice)
{
    for (queued_notice *q = self->of[i].open; q != NULL; q = q->next)
        if (q->notice.topic == notice->topic && q->notice.rank == notice->rank && q->notice.cause == notice->cause)
            return q->delivery[i] != P2PI_NOTICE_SETTLED ? q : NULL;
    return NULL;
}

/* Stop sending a notice to a neighbour that has acknowledged it or does not need it. */
void
p2pi_notice_queue_settle(p2pi_notice_queue *self, size_t i, const p2pi_notice *notice)
{
    notice_receiver *r = &self->of[i];
    queued_notice *q = find_open(self, i, notice);

    if (q == NULL)
        return;
    q->delivery[i] = P2PI_NOTICE_SETTLED;
    r->repeats_until = self->node->now + P2PI_NOTICE_SECONDS;
    while (r->open != NULL && r->open->delivery[i] == P2PI_NOTICE_SETTLED)
        r->open = r->open->next;
}

p2pi_notice_delivery
p2pi_notice_queue_delivery(const p2pi_notice_queue *self, size_t i, const p2pi_notice *notice)
{
    const queued_notice *q = find_open(self, i, notice);

    return q != NULL ? (p2pi_notice_delivery)q->delivery[i] : P2PI_NOTICE_SETTLED;
}
