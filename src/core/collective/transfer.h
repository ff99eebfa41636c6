/*
 * A transfer holds one message per group member for the duration of a hop, all encoded with the same compressor.
 *
 * Each message is validated on arrival and later read in one of three ways. Uncompressed reals are read in place;
 * other messages are accumulated either directly from their bytes or from a vector decoded during validation.
 *
 * A message may end with a trailer of floats: the method's tags, the quantiser's range, and 1 + the restart cycle.
 * With P2PI_DATED, these are followed by doubles: the gain of the dual vectors, and the range for a quantiser that
 * does not determine its own. That range is negative if the sender fitted it to the vector.
 */
#ifndef P2PI_TRANSFER_H
#define P2PI_TRANSFER_H

#include "core/collective/group.h"
#include "core/collective/named_state.h"
#include "core/compress/echo.h"

#include <p2popt/unstable/method.h>

enum { P2PI_DOUBLINGS_MAX = 64, P2PI_SHORT_VECTOR = 4096 /* entries */ };

typedef struct {
    const uint8_t *bytes;
    size_t len;         /* 0: the sender has no vector */
    unsigned doublings; /* the sender has doubled its range this often (shared_range.h) */
    uint32_t round;     /* in which it was sent; only when skipping stragglers */
} p2pi_message;

enum {
    P2PI_MAY_BE_EMPTY = 1,
    P2PI_PRESENCE_BIT = 2, /* papers count one bit that says whether the message is empty */
    P2PI_DECODED = 4,      /* decode each message when it arrives */
    P2PI_LOCAL = 8,        /* the message is not sent: every node is a root, and computes it itself */
    P2PI_PERSONAL = 16,    /* each neighbour gets its own message, and the message of this node is not sent */
    P2PI_ECHOED = 32,      /* encoding or checking a message leaves an echo, which costs a byte for each entry */
    P2PI_RECEIVED = 64,    /* this node never has a message of its own: it is a worker in a broadcast */
    P2PI_RANGED = 128,     /* each message has its own range */
    P2PI_CYCLES = 512,     /* each message carries its sender's restart cycle (restart_cycles.h) */
    P2PI_DATED = 256       /* a message may be used in another round, so it has the gain and the range of its round */
};

typedef struct p2pi_transfer p2pi_transfer;
typedef p2p_status p2pi_accept_fn(p2pi_transfer *self, size_t member, p2pi_message message);

/** A separate message for each neighbour. */
typedef struct {
    p2p_compressor *compressor;
    uint8_t *bytes;
    p2pi_message *message; /* len 0: the neighbour gets the message of the transfer */
} p2pi_personal;

struct p2pi_transfer {
    /* Set before p2pi_transfer_init. */
    p2p_compressor *compressor; /* NULL: the owner writes and checks the bytes */
    p2p_view shape;             /* of its vectors; no data */
    size_t bound;               /* maximum bytes of a message; 0: that of the compressor */
    unsigned flags;
    size_t tag_count;
    uint32_t stream;        /* of random numbers */
    uint32_t drawer;        /* node whose random numbers all messages use; 0: those of the sender */
    p2pi_accept_fn *accept; /* checks a received message; NULL: p2pi_transfer_accept */
    void *owner;            /* for accept */

    p2pi_transfer *next;
    p2pi_group *group;
    uint32_t id;     /* number in the order of opening */
    unsigned listed; /* bit i: state i of the compressor is among the named states */
    bool plain;      /* uncompressed: a message ends with the reals themselves */
    uint8_t *buffer;
    uint8_t *placed;    /* memory of the driver that replaces `buffer`, or NULL */
    p2pi_state decoded; /* one vector for each member; count 0: none */
    p2pi_personal personal;
    p2pi_echo *echo; /* of each member; NULL: none */
    double scale;    /* range of a P2P_COMPRESSOR_ABSOLUTE compressor in this round, before doublings */
    unsigned doublings;
    float tags[P2P_TAGS_MAX]; /* for the messages of this node */
    double gain;              /* as well, with P2PI_DATED */
    bool fits;                /* with P2PI_DATED: the range is fitted to each vector, as with P2PI_RANGED */

    /* This hop. */
    uint8_t *out;            /* memory for the message of this node; NULL: the transfer is not used */
    p2pi_message *message;   /* of each member; bytes NULL: it has not arrived */
    double nominal, vectors; /* nominal bits of the message of this node, and the vectors that it stands for */
};

p2p_status p2pi_transfer_init(p2pi_transfer *self, p2pi_group *group, p2pi_arena *arena);
/**
 * Allocate one outgoing message per neighbour, for a transfer that sends each of them something different.
 * `compressor` is borrowed, and may be NULL if the caller encodes these messages itself. Fails with P2P_ENOMEM.
 */
p2p_status p2pi_transfer_init_personal(p2pi_transfer *self, p2p_compressor *compressor, p2pi_arena *arena);
/** Forget the messages of the last hop. */
void p2pi_transfer_clear(p2pi_transfer *self);
p2p_message_context p2pi_transfer_env(const p2pi_transfer *self, uint32_t sender, unsigned doublings);
/** Remove the trailer from a checked message that is not empty. Returns the environment that decodes the rest. */
p2p_message_context p2pi_transfer_unwrap(const p2pi_transfer *self, uint32_t sender, p2pi_message *message);
/** Returns tag i of a checked message that is not empty. */
float p2pi_transfer_tag(const p2pi_transfer *self, p2pi_message message, size_t i);
/** Returns the restart cycle of such a message. */
uint32_t p2pi_transfer_cycle(const p2pi_transfer *self, p2pi_message message);
/** Returns true if a validated message is non-empty and belongs to this node's restart cycle. */
bool p2pi_transfer_counts(const p2pi_transfer *self, p2pi_message message);
/**
 * Returns the factor of w_ij for P2P_COLLECTIVE_WEIGHTED, from the two messages of an edge. It is 0 unless both
 * count.
 */
double p2pi_transfer_weight(const p2pi_transfer *self, p2pi_message mine, p2pi_message theirs);

/** Returns the gain in a checked message of a transfer with P2PI_DATED. */
double p2pi_transfer_gain(const p2pi_transfer *self, p2pi_message message);
/** Returns true if the sender of such a message has fitted its range. */
bool p2pi_transfer_is_fitted(const p2pi_transfer *self, p2pi_message message);

/** The first len bytes at self->out are the message of this node. */
void p2pi_transfer_put(p2pi_transfer *self, size_t len, double nominal, double vectors);
/**
 * The message of this node is C(x - h). h may have data only if self->plain. P2P_EDIVERGED: an entry is not finite.
 */
p2p_status p2pi_transfer_encode(p2pi_transfer *self, p2p_view x, p2p_view h);
/** The message for one neighbour is C(x). Errors as above. */
p2p_status p2pi_transfer_encode_for(p2pi_transfer *self, size_t neighbour, const p2p_message_context *env,
                                    p2p_view x);
/** Let an earlier message of this node take the place of the current one. Its bytes are borrowed. */
p2p_status p2pi_transfer_recall(p2pi_transfer *self, p2pi_message message);
/** Returns the message of this node for a neighbour. */
p2pi_message p2pi_transfer_sent_to(const p2pi_transfer *self, size_t neighbour);

/** Check the message of a neighbour by the compressor. P2P_EPROTO. */
p2pi_accept_fn p2pi_transfer_accept;

/** Returns the reals of a member, at any alignment. NULL: its message is empty, or not decoded. */
const void *p2pi_transfer_reals(const p2pi_transfer *self, size_t member);
/** y += a q, or y = q, with q the vector of a member. An empty message counts as 0. */
p2p_status p2pi_transfer_add(const p2pi_transfer *self, size_t member, double a, p2p_vec y);
p2p_status p2pi_transfer_get(const p2pi_transfer *self, size_t member, p2p_vec y);

/** A compressor refuses a vector of the right shape only if an entry is not finite or too large. */
static inline p2p_status
p2pi_diverged_if_refused(p2p_status st)
{
    return st == P2P_EINVAL ? P2P_EDIVERGED : st;
}

#endif
