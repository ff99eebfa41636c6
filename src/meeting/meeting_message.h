/*
 * The messages of a meeting. A guest repeats its knock every second, and the inviter replies with its own state. So a
 * lost message or a new connection needs no treatment.
 *
 *     knock    version (1)  stance (1)  secret (16)  rank (4)  nodes (4)  digest of the last offer (32)  card
 *     reply    kind (1)  rank (4)  nodes (4)  number (4)  text
 */
#ifndef P2PI_MEETING_MESSAGE_H
#define P2PI_MEETING_MESSAGE_H

#include "base/span.h"
#include "meeting/ticket.h"
#include "swarm/card_text.h"

enum { P2PI_OFFER_DIGEST = 32, P2PI_KNOCK_MAX = 58 + P2PI_CARD_TEXT, P2PI_MEETING_NODES_MAX = 65535 };

/** Seconds without a message after which the other side counts as absent. */
enum { P2PI_MEETING_SILENCE = 8 };

typedef enum {
    P2PI_GUEST_WAITS,
    P2PI_GUEST_AGREES, /* to the offer with the digest */
    P2PI_GUEST_DECLINES,
    P2PI_GUEST_LEAVES,
    P2PI_GUEST_HAS_CARDS
} p2pi_stance;

typedef struct {
    p2pi_stance stance;
    uint8_t secret[P2PI_SECRET_BYTES];
    size_t rank, nodes; /* only with a secret that all guests share */
    uint8_t offer[P2PI_OFFER_DIGEST];
    p2p_card card;
} p2pi_knock;

/** Returns the number of bytes. */
size_t p2pi_knock_encode(const p2pi_knock *knock, uint8_t bytes[P2PI_KNOCK_MAX]);
/** P2P_EPROTO; P2P_ENOTSUP: another version; P2P_ENOMEM. */
p2p_status p2pi_knock_decode(p2pi_knock *out, const uint8_t *bytes, size_t len);

typedef enum {
    P2PI_REPLY_WAIT,   /* number: the nodes that are ready */
    P2PI_REPLY_OFFER,  /* text: the settings */
    P2PI_REPLY_CARDS,  /* text: one line for each node */
    P2PI_REPLY_REFUSAL /* number: a p2pi_admission */
} p2pi_reply_kind;

/** A refusal has no free text, so an inviter cannot write to the terminal of a guest. */
typedef enum {
    P2PI_ADMITTED,
    P2PI_REFUSED_UNKNOWN,
    P2PI_REFUSED_USED,
    P2PI_REFUSED_EXPIRED,
    P2PI_REFUSED_WITHDRAWN,
    P2PI_REFUSED_BY_INVITER,
    P2PI_REFUSED_CARD,
    P2PI_REFUSED_DUPLICATE,
    P2PI_REFUSED_VERSION,
    P2PI_REFUSED_NODES,
    P2PI_REFUSED_RANK,
    P2PI_REFUSED_ENDED,
    P2PI_REFUSED_GENERATION,
    P2PI_REFUSALS,
    P2PI_UNDECIDED /* the guest gets no reply, and knocks again */
} p2pi_admission;

/** What has happened, and what the guest can do. */
const char *p2pi_refusal_reason(p2pi_admission refusal);
const char *p2pi_refusal_remedy(p2pi_admission refusal);

typedef struct {
    p2pi_reply_kind kind;
    size_t rank, nodes; /* of the guest, and in all. 0 in a refusal */
    size_t number;
    p2pi_span text;
} p2pi_reply;

/** Returns bytes from malloc, or NULL. */
uint8_t *p2pi_reply_encode(const p2pi_reply *reply, size_t *len);
/** The text points into the bytes. P2P_EPROTO. */
p2p_status p2pi_reply_decode(p2pi_reply *out, const uint8_t *bytes, size_t len);

/** The digest covers the number of nodes, because a guest agrees to that too. */
void p2pi_offer_digest(p2pi_span offer, size_t nodes, uint8_t digest[P2PI_OFFER_DIGEST]);

/** Returns the text of P2PI_REPLY_CARDS from malloc, or NULL. */
char *p2pi_cards_format(const p2p_card *cards, size_t count);
/** P2P_EPROTO unless the text has `count` valid cards; P2P_ENOMEM. */
p2p_status p2pi_cards_parse(p2p_card *cards, size_t count, p2pi_span text);

#endif
