/* A link wrapper that tampers with a Byzantine node's outgoing bytes. */
#include "core/attack/hostile_link.h"

#include "core/wire/header.h"

#include <p2popt/random.h>

#include <stdlib.h>
#include <string.h>

static void
randomise_payload(uint64_t seed, const p2pi_header *h, uint8_t *bytes)
{
    p2p_random random = p2p_random_open(seed, h->sender, h->round, P2P_STREAM_ATTACK);

    for (size_t at = 0; at < h->payload; at += 4) {
        uint32_t word;

        p2p_random_words(&random, 1, &word);
        memcpy(bytes + at, &word, h->payload - at < 4 ? h->payload - at : 4);
    }
}

static int
send_changed(p2pi_hostile_link *self, size_t neighbour, const p2pi_packet *packet, const p2pi_header *h)
{
    p2pi_packet *copy = self->inner->vt->packet(self->inner, packet->len);
    int sent;

    if (copy == NULL)
        return 0;
    memcpy(copy->bytes, packet->bytes, packet->len);
    if (p2pi_attack_tactic(self->attack) == P2PI_TACTIC_GARBAGE)
        randomise_payload(self->seed, h, copy->bytes + P2PI_HEADER_BYTES);
    else if (p2pi_attack_tactic(self->attack) == P2PI_TACTIC_NAN && h->payload > p2p_dtype_size(h->type))
        p2pi_attack_poison(self->attack, h->type, copy->bytes + P2PI_HEADER_BYTES + 1);
    sent = p2pi_forgery_send(&self->forgery, neighbour, *h, copy->bytes + P2PI_HEADER_BYTES);
    self->inner->vt->release(self->inner, copy);
    return sent;
}

/* A silent node takes part in the handshakes and the agreement, so that the rounds begin. */
static int
send_packet(p2pi_link *link, size_t neighbour, p2pi_packet *packet)
{
    p2pi_hostile_link *self = (p2pi_hostile_link *)link;
    const p2pi_tactic tactic = p2pi_attack_tactic(self->attack);
    p2pi_header h;

    p2pi_header_read(&h, packet->bytes, packet->len);
    self->begun |= h.kind == P2PI_DATA;
    if (tactic == P2PI_TACTIC_SILENT && self->begun)
        return 1;
    if (h.kind != P2PI_DATA)
        return p2pi_forgery_send(&self->forgery, neighbour, h, packet->bytes + P2PI_HEADER_BYTES);
    if (tactic == P2PI_TACTIC_REPLAY && self->first.bytes == NULL &&
        (self->first.bytes = malloc(packet->len)) != NULL)
        memcpy(self->first.bytes, packet->bytes, self->first.len = packet->len);
    if (self->first.bytes != NULL && h.sequence > 0) {
        packet = &self->first;
        p2pi_header_read(&h, packet->bytes, packet->len);
    }
    return send_changed(self, neighbour, packet, &h);
}

/* ---- functions that the inner link does */

static p2pi_link *
inner_of(p2pi_link *link)
{
    return ((p2pi_hostile_link *)link)->inner;
}

static p2pi_packet *
make_packet(p2pi_link *link, size_t len)
{
    return inner_of(link)->vt->packet(inner_of(link), len);
}

static void
release(p2pi_link *link, p2pi_packet *packet)
{
    inner_of(link)->vt->release(inner_of(link), packet);
}

static int
answer(p2pi_link *link, p2pi_packet *packet)
{
    return inner_of(link)->vt->reply(inner_of(link), packet);
}

static int
origin(p2pi_link *link)
{
    return inner_of(link)->vt->origin(inner_of(link));
}

static void
cut(p2pi_link *link)
{
    inner_of(link)->vt->disconnect(inner_of(link));
}

static void
reconnect(p2pi_link *link, size_t neighbour, bool must_resume)
{
    inner_of(link)->vt->reconnect(inner_of(link), neighbour, must_resume);
}

p2pi_link *
p2pi_hostile_link_wrap(p2pi_hostile_link *self, p2pi_link *inner, const p2pi_role *role, uint32_t rounds,
                       size_t signature)
{
    static const p2pi_link_vt vt = { .packet = make_packet,
                                     .release = release,
                                     .send = send_packet,
                                     .reply = answer,
                                     .origin = origin,
                                     .disconnect = cut,
                                     .reconnect = reconnect,
                                     .unsent = NULL };

    *self = (p2pi_hostile_link){ .base = { &vt }, .inner = inner, .attack = role->attack, .seed = role->seed };
    self->forgery = (p2pi_forgery){ .link = inner, .role = role, .signature = signature, .rounds = rounds };
    return &self->base;
}

void
p2pi_hostile_link_clear(p2pi_hostile_link *self)
{
    free(self->first.bytes);
}
