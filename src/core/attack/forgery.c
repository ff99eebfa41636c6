/*
 * Simulates attacks on control messages, by altering those of a node that follows the protocol and adding forged ones
 * (forgery.h).
 */
#include "core/attack/forgery.h"

#include "core/attack/false_post.h"
#include "core/wire/control.h"

#include <math.h>
#include <p2popt/node.h>
#include <stdlib.h>
#include <string.h>

enum { AHEAD = 4 };        /* rounds between a forged announcement and its effect */
enum { HUGE_BYTE = 0x47 }; /* a double of these bytes is 2e35, and a float is 5e4 */

/* Returns the parameter of a tactic, usually its first round, or NaN if the attack does not include it. */
static double
option(const p2pi_forgery *self, p2pi_tactic tactic)
{
    return p2pi_attack_control(self->role->attack, tactic);
}

/* Returns true during the first round at or after the tactic's start; the node may have skipped that exact round. */
static bool
begins(p2pi_forgery *self, p2pi_tactic tactic, const p2pi_header *h)
{
    if (self->first[tactic] == 0 && h->round >= option(self, tactic))
        self->first[tactic] = h->round + 1;
    return self->first[tactic] == h->round + 1;
}

/* Send neighbour i the first `known` bytes of `payload`, padded to h->payload bytes with huge numbers. */
static int
send_padded(const p2pi_forgery *self, size_t i, const p2pi_header *h, const uint8_t *payload, size_t known)
{
    p2pi_packet *packet = self->link->vt->packet(self->link, P2PI_HEADER_BYTES + h->payload);
    int sent;

    if (packet == NULL)
        return 0;
    p2pi_header_write(h, packet->bytes);
    memcpy(packet->bytes + P2PI_HEADER_BYTES, payload, known);
    memset(packet->bytes + P2PI_HEADER_BYTES + known, HUGE_BYTE, h->payload - known);
    sent = self->link->vt->send(self->link, i, packet);
    self->link->vt->release(self->link, packet);
    return sent;
}

static int
forge(const p2pi_forgery *self, size_t i, p2pi_header h, p2pi_kind kind, const uint8_t *payload, size_t len)
{
    h.kind = kind;
    h.flags = 0;
    h.payload = len;
    return send_padded(self, i, &h, payload, len);
}

static int
send_false_post(const p2pi_forgery *self, size_t i, p2pi_header h, const uint8_t *payload)
{
    const int kind = (int)option(self, P2PI_TACTIC_POST);

    if (kind == P2PI_FORGE_SILENT)
        return 1;
    uint8_t *forged = p2pi_false_post_new(i, &h, payload, kind, self->role->seed, self->signature);
    const int sent = forged != NULL ? send_padded(self, i, &h, forged, h.payload) : 0;

    free(forged);
    return sent;
}

static void
forge_bye(const p2pi_forgery *self, size_t i, const p2pi_header *h)
{
    static const p2pi_bye bye = { .end = P2P_END_FAILED,
                                  .status = P2P_EDIVERGED,
                                  .reason = "forged failure of the attack bye" };
    uint8_t bytes[P2PI_CONTROL_MAX];

    forge(self, i, *h, P2PI_BYE, bytes, p2pi_bye_write(bytes, &bye));
}

/*
 * Report all edges between other nodes as down, with the highest version so that no update can supersede the claim.
 */
static void
forge_link_state(const p2pi_forgery *self, size_t i, const p2pi_header *h)
{
    uint8_t bytes[P2PI_CONTROL_MAX];

    for (uint32_t low = 0; low < self->role->nodes; low++) {
        const p2p_neighbourhood near = p2p_topology_at(self->role->topology, low);

        for (size_t k = 0; k < near.degree; k++) {
            const p2pi_edge edge = { .low = low, .high = near.peers[k], .version = UINT32_MAX, .up = 0, .left = 0 };

            if (edge.low < edge.high && edge.low != h->sender && edge.high != h->sender)
                forge(self, i, *h, P2PI_LINK_STATE, bytes, p2pi_edge_write(bytes, &edge));
        }
    }
}

/*
 * Send a DATA message with any forgeries that are due. Skipping a sequence number makes the receiver drop the edge
 * and resynchronise.
 */
static int
send_vector(p2pi_forgery *self, size_t i, p2pi_header h, const uint8_t *payload)
{
    const p2pi_skip skip = { h.round + AHEAD, self->rounds - 1 };
    uint8_t bytes[P2PI_CONTROL_MAX];

    if (begins(self, P2PI_TACTIC_SKIP, &h))
        forge(self, i, h, P2PI_SKIP, bytes, p2pi_skip_write(bytes, &skip));
    if (begins(self, P2PI_TACTIC_LINK_STATE, &h))
        forge_link_state(self, i, &h);
    if (begins(self, P2PI_TACTIC_BYE, &h))
        forge_bye(self, i, &h);
    if (h.round >= option(self, P2PI_TACTIC_STOP))
        h.stop = h.round + AHEAD;
    if (begins(self, P2PI_TACTIC_RESYNC, &h) || fmod(h.round + 1, option(self, P2PI_TACTIC_FLAPPING)) == 0)
        h.sequence++;
    return send_padded(self, i, &h, payload, h.payload);
}

/* Inflate the smoothness constant L, which is the first number in phase 0 of the start-up agreement. */
static int
send_numbers(const p2pi_forgery *self, size_t i, const p2pi_header *h, const uint8_t *payload)
{
    uint8_t bytes[P2PI_CONTROL_MAX];
    p2pi_proposal p;

    if (h->kind == P2PI_PROPOSE)
        p2pi_proposal_read(payload, h->payload, &p);
    else
        p2pi_agree_read(payload, h->payload, &p.phase, &p.own);
    if (p.phase == 0)
        p.result.values[0] = p.own.values[0] *= option(self, P2PI_TACTIC_SMOOTHNESS);
    return forge(self, i, *h, h->kind, bytes,
                 h->kind == P2PI_PROPOSE ? p2pi_proposal_write(bytes, &p) : p2pi_agree_write(bytes, p.phase, &p.own));
}

/* Resynchronise with a state of huge numbers. The first attempt is one byte too long; later ones are well formed. */
static int
send_false_state(const p2pi_forgery *self, size_t i, p2pi_header h, const uint8_t *payload)
{
    p2pi_state_prefix prefix;

    p2pi_state_prefix_read(payload, h.payload, &prefix);
    h.payload += prefix.attempt == 1;
    return send_padded(self, i, &h, payload, P2PI_STATE_PREFIX_BYTES);
}

int
p2pi_forgery_send(p2pi_forgery *self, size_t neighbour, p2pi_header h, const uint8_t *payload)
{
    int sent;

    if (h.kind == P2PI_DATA)
        return send_vector(self, neighbour, h, payload);
    if ((h.kind == P2PI_PROPOSE || h.kind == P2PI_AGREE || h.kind == P2PI_AGREED) &&
        !isnan(option(self, P2PI_TACTIC_SMOOTHNESS)))
        return send_numbers(self, neighbour, &h, payload);
    if (h.kind == P2PI_POST && !isnan(option(self, P2PI_TACTIC_POST)))
        return send_false_post(self, neighbour, h, payload);
    if (h.kind == P2PI_STATE && self->first[P2PI_TACTIC_RESYNC] > 0)
        return send_false_state(self, neighbour, h, payload);
    sent = send_padded(self, neighbour, &h, payload, h.payload);
    if (h.kind == P2PI_HELLO && option(self, P2PI_TACTIC_BYE) == 0)
        forge_bye(self, neighbour, &h);
    return sent;
}
