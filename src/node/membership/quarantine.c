#include "node/membership/quarantine.h"

#include "wire/short_header.h"

#include <math.h>
#include <stdio.h>

enum {
    WORTH = 256,     /* valid vectors that cancel a strike */
    CAPACITY = 1024, /* of the leaky bucket for unneeded messages; see capacity_of */
    LEAK = 256       /* messages that leave the bucket in a second */
};

typedef struct {
    int connection;         /* of the last control message; -1: none */
    unsigned strikes, good; /* good: vectors since the last strike was cancelled */
    unsigned allowed;       /* messages that may still accompany the last vector */
    double bucket, filled_at;
    double backlog; /* messages that may have waited while this node did not run */
    p2pi_intake intake;
} record;

struct p2pi_quarantine {
    const p2pi_node_state *node;
    p2pi_intake total;
    uint64_t strangers; /* invalid messages of nodes that are no neighbours */
    record of[];
};

p2pi_quarantine *
p2pi_quarantine_new(const p2pi_node_state *node)
{
    p2pi_quarantine *self = P2PI_COMPONENT(p2pi_quarantine, node, .strangers = 0);

    for (size_t i = 0; self != NULL && i < node->near.degree; i++)
        self->of[i].connection = -1;
    return self;
}

p2pi_intake
p2pi_quarantine_intake(const p2pi_quarantine *self, size_t i)
{
    return i == P2PI_NOBODY ? self->total : self->of[i].intake;
}

/* ---- counting */

void
p2pi_quarantine_stranger(p2pi_quarantine *self, uint32_t sender)
{
    char who[32] = "someone";

    self->total.invalid++;
    if (sender != P2PI_SENDER_UNKNOWN)
        snprintf(who, sizeof who, "node %u", sender);
    if (p2pi_worth_a_line(++self->strangers))
        p2pi_node_log(self->node, 1, "a bad message from %s (%llu so far): %s", who,
                      (unsigned long long)self->strangers, p2p_last_error());
    self->node->link->vt->cut(self->node->link);
}

p2pi_change
p2pi_quarantine_strike(p2pi_quarantine *self, size_t i)
{
    self->total.invalid++;
    self->of[i].intake.invalid++;
    if (self->node->edges[i].standing == P2PI_BANNED)
        return P2PI_NO_CHANGE;
    if (++self->of[i].strikes >= P2PI_STRIKES)
        return P2PI_EXPELLED;
    if (!p2pi_takes_part(self->node, i))
        return P2PI_NO_CHANGE;
    return p2pi_because(P2PI_LOST, "it sent a bad message: %s", p2p_last_error());
}

/* An honest neighbour may send an update for each edge at once, and with f > 0 a notice for each node (missing.h). */
static double
capacity_of(const p2pi_node_state *node)
{
    const size_t notices = node->tolerated > 0 ? p2p_swarm_size(node->swarm) : 0;

    return CAPACITY + (double)(p2p_topology_edges(node->layout->topology) + notices);
}

p2pi_change
p2pi_quarantine_unneeded(p2pi_quarantine *self, size_t i)
{
    const double capacity = capacity_of(self->node);
    record *r = &self->of[i];

    r->bucket = fmax(0, r->bucket - LEAK * (self->node->now - r->filled_at)) + 1;
    r->filled_at = self->node->now;
    if (r->bucket <= capacity)
        return P2PI_NO_CHANGE;
    r->bucket = 0;
    return p2pi_because(P2PI_INVALID, "more than %g unneeded messages", capacity);
}

void
p2pi_quarantine_slept(p2pi_quarantine *self, double seconds)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i].backlog = fmax(self->of[i].backlog, LEAK * seconds);
}

void
p2pi_quarantine_good(p2pi_quarantine *self, size_t i)
{
    record *r = &self->of[i];

    r->allowed = 4;
    if (r->strikes > 0 && ++r->good == WORTH) {
        r->strikes--;
        r->good = 0;
    }
}

int
p2pi_quarantine_accompanies(p2pi_quarantine *self, size_t i)
{
    return self->of[i].allowed > 0 && self->of[i].allowed--;
}

void
p2pi_quarantine_pardon(p2pi_quarantine *self, size_t i)
{
    self->of[i].strikes = 0;
}

/* ---- packets */

static p2p_status
read_header(uint32_t sender, const p2pi_packet *packet, p2pi_header *h)
{
    const int is_short = p2pi_header_is_short(packet->bytes, packet->len);

    if ((is_short ? p2pi_short_header_read : p2pi_header_read)(h, packet->bytes, packet->len) != P2P_OK)
        return P2P_EPROTO;
    if (sender != P2PI_SENDER_UNKNOWN && h->sender != sender)
        return p2p_fail(P2P_EPROTO, "it claims to be node %u", h->sender);
    return P2P_OK;
}

static int
is_foreign(const p2pi_node_state *node, const p2pi_packet *packet, const p2pi_header *h)
{
    return !p2pi_header_is_short(packet->bytes, packet->len) && h->fingerprint != node->fingerprint &&
           h->kind != P2PI_REFUSE;
}

/* Without authentication, an invalid packet counts against the neighbour that used its connection last. */
static p2pi_change
blame(p2pi_quarantine *self, uint32_t sender, size_t *culprit)
{
    const p2pi_node_state *node = self->node;
    const int connection = sender == P2PI_SENDER_UNKNOWN ? node->link->vt->origin(node->link) : -1;

    *culprit = p2pi_neighbour_of(node, sender);
    for (size_t i = 0; connection >= 0 && *culprit == P2PI_NOBODY && i < node->near.degree; i++)
        if (self->of[i].connection == connection)
            *culprit = i;
    if (*culprit != P2PI_NOBODY)
        return P2PI_INVALID;
    p2pi_quarantine_stranger(self, sender);
    return P2PI_NO_CHANGE;
}

/* Replies to a whole backlog would exceed the rate limit of the neighbour. It repeats the messages that still matter. */
static int
skips_backlog(record *r, double now)
{
    if (r->backlog < 1 || r->bucket - LEAK * (now - r->filled_at) < CAPACITY / 4)
        return 0;
    r->backlog--;
    return 1;
}

/* The rate limit applies to all messages whose number does not grow with the number of rounds. */
static p2pi_change
admit(p2pi_quarantine *self, size_t i, p2pi_kind kind)
{
    p2pi_link *link = self->node->link;

    if (self->node->edges[i].standing == P2PI_BANNED) {
        link->vt->cut(link);
        return P2PI_NO_CHANGE;
    }
    if ((kind == P2PI_SIGNED_DIGESTS || kind == P2PI_ALIGN) && p2pi_quarantine_accompanies(self, i))
        return P2PI_ACCEPTED;
    if (kind == P2PI_DATA || kind == P2PI_ASK || kind == P2PI_ANSWER || kind == P2PI_SET || kind == P2PI_MEAN ||
        (kind == P2PI_CHECK && self->node->tolerated == 0))
        return P2PI_ACCEPTED;
    self->of[i].connection = link->vt->origin(link);
    if (kind != P2PI_BYE && skips_backlog(&self->of[i], self->node->now))
        return P2PI_NO_CHANGE;
    return p2pi_quarantine_unneeded(self, i) == P2PI_INVALID ? P2PI_INVALID : P2PI_ACCEPTED;
}

p2pi_change
p2pi_quarantine_open(p2pi_quarantine *self, uint32_t sender, p2pi_packet *packet, p2pi_node_message *out)
{
    const p2pi_header *h = &out->header;

    out->packet = packet;
    self->total.bytes += packet->len;
    if (read_header(sender, packet, &out->header) != P2P_OK)
        return blame(self, sender, &out->from);
    out->payload = packet->bytes + packet->len - h->payload;
    out->from = p2pi_neighbour_of(self->node, h->sender);
    if (h->kind == P2PI_HELLO || h->kind == P2PI_ENQUIRY)
        return out->from == P2PI_NOBODY ? P2PI_ACCEPTED : admit(self, out->from, h->kind);
    if (out->from == P2PI_NOBODY) {
        p2p_fail(P2P_EPROTO, "%s from a node that is not a neighbour", p2pi_kind_name(h->kind));
        return blame(self, h->sender, &out->from);
    }
    self->of[out->from].intake.bytes += packet->len;
    if (!is_foreign(self->node, packet, h))
        return admit(self, out->from, h->kind);
    /* Before its hello, a neighbour may still end an earlier run with other settings. */
    if (!self->node->sessions[out->from].greeted)
        return P2PI_UNNEEDED;
    p2p_fail(P2P_EPROTO, "%s with the fingerprint of another swarm", p2pi_kind_name(h->kind));
    return blame(self, sender, &out->from);
}
