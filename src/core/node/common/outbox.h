/*
 * Every outgoing message passes through the outbox, which fills in the common header fields, counts the bytes and
 * writes the sent log (a site's audit log). It also numbers the vectors so that receivers can detect losses, and
 * coalesces short messages into bundles. Sending functions that return a bool return false if the message could not
 * be sent. PROTOCOL.md: "The wire".
 *
 * A token bucket per neighbour keeps the node within the rate limit that the neighbour enforces (quarantine.h). The
 * outbox queues nothing: a component that floods asks p2pi_outbox_has_room, and remembers what is still to be sent.
 * PROTOCOL.md: "The rate limit".
 *
 * A short header omits the fields that the receiver can infer from the handshake and the previous vector. A bundle is
 * a single packet that holds several messages. The link is the transport, which also allocates the packets.
 */
#ifndef P2PI_OUTBOX_H
#define P2PI_OUTBOX_H

#include "core/engine/engine.h"
#include "core/node/common/node_state.h"

typedef struct p2pi_outbox p2pi_outbox;

p2pi_outbox *p2pi_outbox_new(const p2pi_node_state *node);
void p2pi_outbox_free(p2pi_outbox *self);
/** Forget the vectors, the votes and the buffers of a session. */
void p2pi_outbox_restart(p2pi_outbox *self);

/**
 * Hook for the sent log, called before a message is sent (`sent` is 0) and again afterwards (`sent` is its size on
 * the wire). The first call can veto the message by setting errno and returning false. `receiver` is a rank, or
 * P2PI_NOBODY for a reply.
 */
typedef bool p2pi_record_fn(void *record, size_t receiver, const uint8_t *message, size_t len, size_t sent);
/** Report all further messages to `note`. Its argument `record` is borrowed. */
void p2pi_outbox_record(p2pi_outbox *self, p2pi_record_fn *note, void *record);
/** Returns the errno of the first failure to log a message to a neighbour, or 0. */
int p2pi_outbox_record_error(const p2pi_outbox *self);
/**
 * Disable short headers and bundles, so that a simulated attacker's link can modify each message. Nor does the outbox
 * of an attacker refuse messages beyond the rate limit.
 */
void p2pi_outbox_use_full_headers(p2pi_outbox *self);
/** Set the votes on the end of the run (termination.h) for all further headers. */
void p2pi_outbox_vote(p2pi_outbox *self, uint32_t end_count, uint32_t stop);

/** Tokens that the bucket of each neighbour gains in a second. */
enum { P2PI_TOKENS_PER_SECOND = 256 };

/** Each priority must leave tokens in the bucket for the higher ones, so that it cannot starve them. */
typedef enum {
    P2PI_BULK,    /* forwarded messages of which other members can provoke any number */
    P2PI_FLOODED, /* the other messages that can wait for a token */
    P2PI_DIRECT,  /* messages about one edge, which are refused without a token and are then retransmitted */
    P2PI_VITAL    /* STATE and BYE, which are sent only once */
} p2pi_priority;

/** Returns the capacity of a bucket, which is the same at all nodes. */
double p2pi_outbox_burst(const p2pi_node_state *node);
/** Returns true if the bucket of neighbour i has a token for a message of this priority. */
bool p2pi_outbox_has_room(const p2pi_outbox *self, size_t i, p2pi_priority priority);
/** Give up the tokens for P2PI_BULK, because an earlier process of this node may just have spent them. */
void p2pi_outbox_forfeit_bulk(p2pi_outbox *self);

/** Start collecting short messages into one bundle per neighbour (core/wire/bundle.h). They are reported as sent. */
void p2pi_outbox_hold(p2pi_outbox *self);
/** Send the collected bundles and stop collecting. */
void p2pi_outbox_flush(p2pi_outbox *self);

p2pi_header p2pi_outbox_header(const p2pi_outbox *self, p2pi_kind kind, uint32_t round, size_t len);
/**
 * Build a packet. If `payload` is NULL, the caller fills it in. Logs an error and returns NULL if memory runs out.
 */
p2pi_packet *p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload);
/** Send a packet, which may be NULL. The caller keeps ownership and may send it again. */
bool p2pi_outbox_share(p2pi_outbox *self, size_t i, p2pi_packet *packet);
/** Send and release a packet, which may be NULL. */
bool p2pi_outbox_send(p2pi_outbox *self, size_t i, p2pi_packet *packet);

/** Make a message from its kind and its payload, and send it with p2pi_outbox_send. */
bool p2pi_outbox_control(p2pi_outbox *self, size_t i, p2pi_kind kind, uint32_t round, const void *payload,
                         size_t len);
/** Send to every active neighbour other than `except`, which may be P2PI_NOBODY. */
void p2pi_outbox_flood(p2pi_outbox *self, size_t except, p2pi_kind kind, const void *payload, size_t len);
/** Reply to the packet that is being received. Its sender need not be a neighbour. */
void p2pi_outbox_reply(p2pi_outbox *self, p2pi_kind kind, const void *payload, size_t len);
/** Send a DROPPED or RESTORE, tagged with the number of the current attempt to restore the edge. */
void p2pi_outbox_edge_message(p2pi_outbox *self, size_t i, p2pi_kind kind, uint32_t round, const char *reason);

/** Offset of the state in a STATE packet. */
enum { P2PI_STATE_AT = P2PI_HEADER_BYTES + P2PI_STATE_PREFIX_BYTES };
/**
 * Make a STATE packet with the digest of the common state and space for len bytes of shared state, or return NULL.
 */
p2pi_packet *p2pi_outbox_state(p2pi_outbox *self, size_t i, uint64_t digest, size_t len);

/** Allocate slots for this many zero-copy buffers. P2P_ENOMEM. */
p2p_status p2pi_outbox_reserve(p2pi_outbox *self, size_t buffers);
/** Returns a buffer from which a message of exactly `len` bytes can be sent without copying. `user` is the outbox. */
p2pi_place_fn p2pi_outbox_buffer;
/** Return these buffers and the unsent bundles to the link. */
void p2pi_outbox_clear(p2pi_outbox *self);

/** Send the vector of a P2PI_TASK_SEND to all active neighbours except stragglers. P2P_ENOMEM. */
p2p_status p2pi_outbox_vector(p2pi_outbox *self, const p2pi_task *task);
/** Pop the next neighbour to which a vector could not be sent. Returns P2PI_NOBODY when none is left. */
size_t p2pi_outbox_unreachable(p2pi_outbox *self);
/** Use up a sequence number for a state that was sent to all neighbours, so that they notice its loss. */
void p2pi_outbox_count_state(p2pi_outbox *self);

typedef struct {
    uint64_t sequence; /* of the next vector */
    uint64_t bytes;    /* in the TCP streams */
} p2pi_output;

p2pi_output p2pi_outbox_totals(const p2pi_outbox *self);
uint64_t p2pi_outbox_bytes_to(const p2pi_outbox *self, size_t i);

#endif
