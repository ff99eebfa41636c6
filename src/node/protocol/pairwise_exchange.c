#include "node/protocol/pairwise_exchange.h"

#include <p2popt/random.h>

#include <math.h>
#include <string.h>

enum { OPEN_MAX = 40 };            /* open requests; another one would move the nodes by 2^-41 of their distance */
enum { NOT_YET, IN_ROUNDS, DONE }; /* first values of the count */

static const double slow = 4;          /* a reply is late after this multiple of the delay of the fastest neighbour */
static const double quick = 5e-3;      /* seconds before which no reply is late */
static const double noticeable = 1e-3; /* two vectors are close if an exchange moves x by a smaller fraction */

typedef struct {
    unsigned char open;  /* a request waits for its reply */
    unsigned char close; /* no exchange has moved this node noticeably since the last one with this neighbour began */
    uint32_t round;      /* of the open request */
    uint32_t count;
    double sent_at;
    double delay; /* moving average of the seconds until a reply; 0: unknown */
} partner;

struct p2pi_pairwise {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    uint32_t count;
    p2p_end finished;
    uint32_t extra;        /* requests since this node has finished, or since all have */
    const partner *latest; /* receiver of the last request, or NULL */
    uint64_t vectors;
    partner of[];
};

p2pi_pairwise *
p2pi_pairwise_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_pairwise, node, .outbox = outbox, .count = IN_ROUNDS);
}

uint64_t
p2pi_pairwise_vectors(const p2pi_pairwise *self)
{
    return self->vectors;
}

/* ---- time and receiver of the next request */

static int
is_free(const p2pi_pairwise *self, size_t i)
{
    const partner *p = &self->of[i];

    return p2pi_takes_part(self->node, i) && p->count != NOT_YET && !p->open && !(self->finished && p->close);
}

static size_t
count_free(const p2pi_pairwise *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += (size_t)is_free(self, i);
    return count;
}

static unsigned
count_open(const p2pi_pairwise *self)
{
    unsigned count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += self->of[i].open;
    return count;
}

/* The node does not wait at all for a neighbour whose replies are usually late. */
static double
waits_until(const p2pi_pairwise *self)
{
    double minimum = INFINITY, timeout;

    if (self->latest == NULL || !self->latest->open)
        return -INFINITY;
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->of[i].delay > 0)
            minimum = fmin(minimum, self->of[i].delay);
    timeout = minimum < INFINITY ? fmax(slow * minimum, quick) : quick;
    return self->latest->delay > timeout ? -INFINITY : self->latest->sent_at + timeout;
}

int
p2pi_pairwise_ready(const p2pi_pairwise *self)
{
    const p2pi_node_state *node = self->node;

    if (self->finished)
        return self->extra < node->round && count_open(self) == 0 && count_free(self) > 0;
    if (node->round >= (uint32_t)node->values->rounds || node->near.degree == 0)
        return 1;
    return count_free(self) > 0 && count_open(self) < OPEN_MAX && node->now >= waits_until(self);
}

double
p2pi_pairwise_due(const p2pi_pairwise *self)
{
    const double until = waits_until(self);

    return !self->finished && until > self->node->now && count_free(self) > 0 ? until : INFINITY;
}

static size_t
draw_partner(const p2pi_pairwise *self)
{
    const p2pi_node_state *node = self->node;
    p2p_random draw = p2p_random_open((uint64_t)node->values->seed, node->rank, node->round, P2P_STREAM_METHOD);
    size_t wanted;
    double u;

    draw.next = self->finished ? self->vectors : 0; /* after the last round, the draws must still differ */
    p2p_random_uniform(&draw, 1, &u);
    wanted = (size_t)(u * (double)count_free(self));
    for (size_t i = 0; i < node->near.degree; i++)
        if (is_free(self, i) && wanted-- == 0)
            return i;
    return P2PI_NOBODY;
}

/* ---- requests and replies */

static p2pi_packet *
pack_request(p2pi_pairwise *self, const uint8_t *bytes, size_t len)
{
    const p2pi_header h =
        p2pi_outbox_header(self->outbox, P2PI_PAIR_REQUEST, self->node->round, P2PI_REQUEST_PREFIX_BYTES + len);
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &h, NULL);

    if (packet == NULL)
        return NULL;
    packet->bytes[P2PI_HEADER_BYTES] = (uint8_t)count_open(self);
    memcpy(packet->bytes + P2PI_HEADER_BYTES + P2PI_REQUEST_PREFIX_BYTES, bytes, len);
    return packet;
}

size_t
p2pi_pairwise_request(p2pi_pairwise *self, const uint8_t *bytes, size_t len)
{
    const size_t i = draw_partner(self);
    int sent;

    if (i == P2PI_NOBODY)
        return P2PI_NOBODY;
    self->vectors++;
    self->extra += self->finished != P2P_END_NONE;
    sent = p2pi_outbox_send(self->outbox, i, pack_request(self, bytes, len));
    self->of[i].open = 1;
    self->of[i].round = self->node->round;
    self->of[i].sent_at = self->node->now;
    self->latest = &self->of[i];
    return sent ? P2PI_NOBODY : i;
}

double
p2pi_pairwise_take(p2pi_pairwise *self, const p2pi_node_message *message)
{
    const p2pi_header *h = &message->header;
    partner *p = &self->of[message->from];
    const double took = self->node->now - p->sent_at;

    p->count = h->end_count;
    if (h->kind == P2PI_PAIR_REQUEST) {
        const int crossed = p->open && self->node->rank < h->sender;
        const int open = message->payload[0];

        return p2pi_takes_part(self->node, message->from) && open < OPEN_MAX && !crossed ? ldexp(0.5, -open) : 0;
    }
    if (h->kind != P2PI_PAIR_REPLY || !p->open || h->round != p->round)
        return 0;
    p->open = 0;
    if (h->payload > 0)
        p->delay = p->delay > 0 ? 0.75 * p->delay + 0.25 * took : took;
    return h->payload > 0;
}

static void
forget_close(p2pi_pairwise *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i].close = 0;
}

void
p2pi_pairwise_moved(p2pi_pairwise *self, const p2pi_node_message *message, double moved)
{
    self->vectors += message->header.kind == P2PI_PAIR_REQUEST;
    if (moved > noticeable)
        forget_close(self);
    else
        self->of[message->from].close = 1;
}

void
p2pi_pairwise_expire(p2pi_pairwise *self, size_t i, double before)
{
    if (self->of[i].sent_at < before)
        self->of[i].open = 0;
}

void
p2pi_pairwise_reset(p2pi_pairwise *self, size_t i)
{
    self->of[i].open = 0;
    self->of[i].count = NOT_YET;
}

/* ---- termination detection */

void
p2pi_pairwise_announce(p2pi_pairwise *self)
{
    p2pi_outbox_vote(self->outbox, self->count, P2PI_NEVER, self->finished == P2P_END_STOPPED);
    p2pi_outbox_flood(self->outbox, P2PI_NOBODY, P2PI_HEARTBEAT, NULL, 0);
}

void
p2pi_pairwise_finish(p2pi_pairwise *self, int stop)
{
    if (self->finished == P2P_END_STOPPED)
        return;
    if (!self->finished) {
        forget_close(self);
        self->count = DONE;
    }
    self->finished = stop ? P2P_END_STOPPED : P2P_END_ROUNDS;
    p2pi_pairwise_announce(self);
}

p2p_end
p2pi_pairwise_finished(const p2pi_pairwise *self)
{
    return self->finished;
}

/* Returns 1 if all neighbours are close, or if the node has sent as many requests after its rounds as in them. */
static int
is_settled(const p2pi_pairwise *self)
{
    return count_open(self) == 0 && (count_free(self) == 0 || self->extra >= self->node->round);
}

int
p2pi_pairwise_count(p2pi_pairwise *self)
{
    const uint32_t diameter = self->node->graph.diameter, all_done = DONE + diameter,
                   all_close = all_done + 1 + diameter;
    uint32_t next = all_close;

    if (!self->finished)
        return 0;
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (p2pi_takes_part(self->node, i) && self->of[i].count < next)
            next = self->of[i].count + 1;
    if (next > all_done && !is_settled(self))
        next = all_done;
    if (next > self->count) {
        if (self->count < all_done && next >= all_done)
            self->extra = 0;
        self->count = next;
        p2pi_pairwise_announce(self);
    }
    return self->count >= all_close;
}
