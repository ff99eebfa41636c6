/*
 * Wire format of a meeting (the rendezvous before a run). Every second, a guest sends its whole state in a knock, and
 * the inviter replies with its own, so lost messages and reconnections need no special handling. Sizes are in bytes:
 *
 *     knock    version (1)  stance (1)  trouble (1)  secret (16)  rank (4)  nodes (4)
 *              digest of the last offer (32)  proof (16)  reached (125)  peer record
 *     reply    kind (1)  trouble (1)  rank (4)  nodes (4)  number (4)  text
 *
 * A guest connects with a one-time key, which `proof` binds to the key in its peer record. Running nodes reject the
 * one-time key, so a knock can never reach a node.
 */
#ifndef P2PI_MEETING_MESSAGE_H
#define P2PI_MEETING_MESSAGE_H

#include "core/base/span.h"
#include "core/swarm/peer_record_text.h"
#include "start/meeting/offer.h"
#include "start/meeting/ticket.h"

enum { P2PI_OFFER_DIGEST = 32, P2PI_KNOCK_MAX = 200 + P2PI_PEER_RECORD_TEXT, P2PI_MEETING_NODES_MAX = 65535 };
/** People answer invitations, and sites can be cut off for days. */
enum { P2PI_INVITATION_SECONDS = 14 * 86400 };

/** Seconds without a message after which the other side counts as absent. */
enum { P2PI_MEETING_SILENCE = 8 };

typedef enum {
    P2PI_GUEST_WAITS,
    P2PI_GUEST_AGREES, /* to the offer with the digest */
    P2PI_GUEST_LEAVES,
    P2PI_GUEST_HAS_PEER_RECORDS
} p2pi_stance;

/** The reason for which a meeting does not advance. It reveals no data of a site. */
typedef enum {
    P2PI_TROUBLE_NONE,
    P2PI_TROUBLE_SILENT,
    P2PI_TROUBLE_STOPPED,
    P2PI_TROUBLE_DECLINED,
    P2PI_TROUBLE_UNFIT,
    P2PI_TROUBLE_FILE,
    P2PI_TROUBLE_LATE,
    P2PI_TROUBLE_EDGE,
    P2PI_TROUBLES
} p2pi_trouble;

/** The trouble of a site that has failed with this status. */
p2pi_trouble p2pi_trouble_of(p2p_status status);
/** The words that follow the names of the sites. */
const char *p2pi_trouble_text(p2pi_trouble trouble);

typedef struct {
    p2pi_trouble trouble;
    char sites[256]; /* such as "node 2 (bonn)" */
} p2pi_news;

typedef struct {
    uint8_t bits[(P2PI_OFFER_NODES_MAX + 7) / 8];
} p2pi_place_set;

static inline void
p2pi_place_set_add(p2pi_place_set *self, size_t rank)
{
    self->bits[rank / 8] |= (uint8_t)(1u << rank % 8);
}

static inline bool
p2pi_place_set_has(const p2pi_place_set *self, size_t rank)
{
    return self->bits[rank / 8] >> rank % 8 & 1;
}

typedef struct {
    p2pi_stance stance;
    p2pi_trouble trouble; /* of a guest that leaves */
    uint8_t secret[P2PI_SECRET_BYTES];
    size_t rank, nodes; /* only with a secret that all guests share */
    uint8_t offer[P2PI_OFFER_DIGEST];
    uint8_t proof[P2PI_SECRET_BYTES];
    p2pi_place_set reached; /* see edge_test.h */
    p2p_peer record;
} p2pi_knock;

/**
 * Get the proof for a one-time key. `own` and `other` are the guest and the door, in any order. False: a key is
 * invalid.
 */
bool p2pi_knock_proof(uint8_t proof[P2PI_SECRET_BYTES], const p2p_identity *own, const char *other,
                      const char *one_time_key);

/** Returns the number of bytes. */
size_t p2pi_knock_encode(const p2pi_knock *knock, uint8_t bytes[P2PI_KNOCK_MAX]);
/** P2P_EPROTO; P2P_ENOTSUP: another version; P2P_ENOMEM. */
p2p_status p2pi_knock_decode(p2pi_knock *out, const uint8_t *bytes, size_t len);

typedef enum {
    P2PI_REPLY_WAIT,         /* number: the nodes that are ready. text: the sites of the trouble */
    P2PI_REPLY_OFFER,        /* text: the settings */
    P2PI_REPLY_PEER_RECORDS, /* text: one line for each node */
    P2PI_REPLY_REFUSAL       /* number: a p2pi_admission. text: the sites of the trouble */
} p2pi_reply_kind;

typedef enum {
    P2PI_ADMITTED,
    P2PI_REFUSED_UNKNOWN,
    P2PI_REFUSED_USED,
    P2PI_REFUSED_EXPIRED,
    P2PI_REFUSED_WITHDRAWN,
    P2PI_REFUSED_BY_INVITER,
    P2PI_REFUSED_PEER_RECORD,
    P2PI_REFUSED_DUPLICATE,
    P2PI_REFUSED_VERSION,
    P2PI_REFUSED_NODES,
    P2PI_REFUSED_RANK,
    P2PI_REFUSED_ENDED,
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
    p2pi_trouble trouble;
} p2pi_reply;

/** Returns bytes from malloc, or NULL. */
uint8_t *p2pi_reply_encode(const p2pi_reply *reply, size_t *len);
/** The text points into the bytes. P2P_EPROTO. */
p2p_status p2pi_reply_decode(p2pi_reply *out, const uint8_t *bytes, size_t len);

/** The digest covers the number of nodes, because a guest agrees to that too. */
void p2pi_offer_digest(p2pi_span offer, size_t nodes, uint8_t digest[P2PI_OFFER_DIGEST]);

/** Returns the text of P2PI_REPLY_PEER_RECORDS from malloc, or NULL. */
char *p2pi_peer_records_format(const p2p_peer *records, size_t count);
/** Fails with P2P_EPROTO unless the text contains `count` valid peer records, or with P2P_ENOMEM. */
p2p_status p2pi_peer_records_parse(p2p_peer *records, size_t count, p2pi_span text);

#endif
