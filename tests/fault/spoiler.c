#include "spoiler.h"

#include "core/wire/header.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum { COPIES = 4096 };

struct spoiler {
    p2pi_link base;
    p2pi_link *inner;
    spoil how;
    uint32_t from;
    p2pi_packet *first;
};

static p2pi_packet *
make_packet(p2pi_link *link, size_t len)
{
    p2pi_link *inner = ((spoiler *)link)->inner;

    return inner->vt->packet(inner, len);
}

static void
release_packet(p2pi_link *link, p2pi_packet *packet)
{
    p2pi_link *inner = ((spoiler *)link)->inner;

    inner->vt->release(inner, packet);
}

static int
answer_packet(p2pi_link *link, p2pi_packet *packet)
{
    p2pi_link *inner = ((spoiler *)link)->inner;

    return inner->vt->reply(inner, packet);
}

static int
find_origin(p2pi_link *link)
{
    p2pi_link *inner = ((spoiler *)link)->inner;

    return inner->vt->origin(inner);
}

static void
cut_origin(p2pi_link *link)
{
    p2pi_link *inner = ((spoiler *)link)->inner;

    inner->vt->disconnect(inner);
}

static void
reconnect(p2pi_link *link, size_t neighbour, bool must_resume)
{
    p2pi_link *inner = ((spoiler *)link)->inner;

    inner->vt->reconnect(inner, neighbour, must_resume);
}

static p2pi_packet *
copy(p2pi_link *link, const p2pi_packet *packet)
{
    p2pi_packet *out = make_packet(link, packet->len);

    if (out != NULL)
        memcpy(out->bytes, packet->bytes, packet->len);
    return out;
}

/* The packet is this node's own from now. */
static void
change(const spoiler *self, p2pi_packet *packet, p2pi_header h)
{
    switch (self->how) {
    case SPOIL_HEADER:
        for (size_t i = 0; i < P2PI_HEADER_BYTES; i++)
            packet->bytes[i] = (uint8_t)(17 * i + h.round);
        return;
    case SPOIL_LENGTH:
        h.payload += 100;
        break;
    case SPOIL_ROUND:
        h.round += 1000;
        break;
    case SPOIL_DIMENSION:
        h.dim = (uint64_t)1 << 40;
        break;
    case SPOIL_NAN:
        memset(packet->bytes + P2PI_HEADER_BYTES, 0xff, packet->len - P2PI_HEADER_BYTES);
        break;
    default:
        break;
    }
    p2pi_header_write(&h, packet->bytes);
}

static int
send_spoilt(spoiler *self, size_t neighbour, const p2pi_packet *packet, const p2pi_header *h)
{
    p2pi_packet *other = copy(&self->base, self->how == SPOIL_REPLAY ? self->first : packet);
    int sent;

    if (other == NULL)
        return 0;
    if (self->how != SPOIL_REPLAY)
        change(self, other, *h);
    sent = self->inner->vt->send(self->inner, neighbour, other);
    for (int i = 0; self->how == SPOIL_FLOOD && i < COPIES; i++)
        self->inner->vt->send(self->inner, neighbour, other);
    release_packet(&self->base, other);
    return sent;
}

/* ---- recordings */

static struct {
    size_t count;
    struct recording {
        size_t neighbour, len;
        uint8_t bytes[1024];
    } at[COPIES];
} * tape;

void
spoiler_insert_tape(void)
{
    tape = mmap(NULL, sizeof *tape, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

static void
record(size_t neighbour, const p2pi_packet *packet)
{
    if (tape->count == COPIES || packet->len > sizeof tape->at->bytes)
        return;
    tape->at[tape->count] = (struct recording){ .neighbour = neighbour, .len = packet->len };
    memcpy(tape->at[tape->count++].bytes, packet->bytes, packet->len);
}

/* The tape is longer than the queue of the link, so the sender waits for space. The receiver may have ended. */
static void
send_blocking(spoiler *self, size_t neighbour, p2pi_packet *packet)
{
    for (int ms = 0; ms < 1000 && !self->inner->vt->send(self->inner, neighbour, packet); ms++)
        poll(NULL, 0, 1);
}

/* The tape runs backwards, so the messages of this session come before the hello of the earlier one. */
static void
play_back(spoiler *self, size_t neighbour)
{
    for (size_t k = tape->count; k-- > 0;) {
        struct recording *r = &tape->at[k];
        p2pi_packet *packet;

        if (r->neighbour != neighbour)
            continue;
        packet = copy(&self->base, &(p2pi_packet){ r->bytes, r->len });
        send_blocking(self, neighbour, packet);
        release_packet(&self->base, packet);
    }
}

static int
send_packet(p2pi_link *link, size_t neighbour, p2pi_packet *packet)
{
    spoiler *self = (spoiler *)link;
    p2pi_header h;

    if (self->how >= SPOIL_RECORD)
        record(neighbour, packet);
    if (p2pi_header_read(&h, packet->bytes, packet->len) != P2P_OK || h.kind != P2PI_DATA)
        return self->inner->vt->send(self->inner, neighbour, packet);
    if (self->first == NULL)
        self->first = copy(link, packet);
    if (self->how == SPOIL_PLAYBACK && h.round == self->from)
        play_back(self, neighbour);
    if (h.round < self->from || self->how >= SPOIL_RECORD)
        return self->inner->vt->send(self->inner, neighbour, packet);
    return send_spoilt(self, neighbour, packet, &h);
}

static const p2pi_link_vt link_vt = { .packet = make_packet,
                                      .release = release_packet,
                                      .send = send_packet,
                                      .reply = answer_packet,
                                      .origin = find_origin,
                                      .disconnect = cut_origin,
                                      .reconnect = reconnect,
                                      .unsent = NULL };

spoiler *
spoiler_new(p2pi_link *link, spoil how, uint32_t from)
{
    spoiler *self = calloc(1, sizeof *self);

    if (self == NULL)
        return NULL;
    self->base.vt = &link_vt;
    self->inner = link;
    self->how = how;
    self->from = from;
    return self;
}

p2pi_link *
spoiler_link(spoiler *self)
{
    return &self->base;
}

void
spoiler_destroy(spoiler *self)
{
    if (self->first != NULL)
        release_packet(&self->base, self->first);
    free(self);
}
