/*
 * Neighbours do not run in lockstep, and a connection that breaks loses messages. A vector that is used in the wrong
 * hop, or is left out, would make the references of an edge differ. PROTOCOL.md: "A round".
 *
 * Keeps received vectors and states until their hop, and detects missing ones by their sequence numbers.
 *
 * A neighbour is at most one hop ahead, because it cannot close a hop without the messages of this node. A queue for
 * each neighbour therefore holds the messages of two hops.
 *
 * After the last round, the hops of the last check have only empty vectors. These *beats* are counted, not queued.
 *
 * With patience, a hop may give up a neighbour, which is then late. Later hops read its messages as soon as all of them
 * are there, whatever their round is, and wait for them only as long as no neighbour has answered. A late neighbour
 * gets no further message, so the queues need not be longer.
 */
#ifndef P2PI_INBOX_H
#define P2PI_INBOX_H

#include "core/node/common/node_state.h"

typedef struct p2pi_inbox p2pi_inbox;

p2pi_inbox *p2pi_inbox_new(const p2pi_node_state *node);
void p2pi_inbox_free(p2pi_inbox *self);
/** Empty the queues, and size them for this number of messages in a hop. P2P_ENOMEM. */
p2p_status p2pi_inbox_reserve(p2pi_inbox *self, size_t messages);
/** Return all packets to the link. */
void p2pi_inbox_clear(p2pi_inbox *self);

/** Complete a short header. Returns false if it does not belong to the session, or to the recent vectors, of its sender. */
bool p2pi_inbox_complete(const p2pi_inbox *self, p2pi_node_message *message);
/** Check a vector, and unpack it if necessary. P2PI_ACCEPTED: it is the next one of its sender. */
p2pi_change p2pi_inbox_check(p2pi_inbox *self, p2pi_node_message *message);
/** Queue a vector that p2pi_inbox_check has accepted. */
void p2pi_inbox_push(p2pi_inbox *self, p2pi_node_message *message);
/** Compare the sequence number in a heartbeat with the received vectors. */
p2pi_change p2pi_inbox_heartbeat(p2pi_inbox *self, const p2pi_node_message *message);
/** Discard the state and the unread vectors of a neighbour. restarted: its sequence numbers begin at 0. */
void p2pi_inbox_forget(p2pi_inbox *self, size_t i, bool restarted);
/** Number of vectors that a neighbour has sent before the current hop. */
uint64_t p2pi_inbox_seniority(const p2pi_inbox *self, size_t i);

/** Process a STATE message. follows: a state over a live edge is valid, too. P2PI_ACCEPTED: it is kept. */
p2pi_change p2pi_inbox_keep_state(p2pi_inbox *self, p2pi_node_message *message, bool follows);
/** Remove and return the state of a neighbour for the current round, or NULL. The caller releases it. */
p2pi_packet *p2pi_inbox_state(p2pi_inbox *self, size_t i);

/** A queued vector, with the fields of its header that are still needed. */
typedef struct {
    p2pi_packet *packet;
    size_t len; /* of the payload, which is the end of the packet */
    uint32_t round, end_count, stop;
    uint16_t number;
    uint8_t hop, doublings; /* doublings: of the range of the quantiser */
} p2pi_queued;

/** Begin a hop with `expected` messages from each neighbour that takes part. */
void p2pi_inbox_listen(p2pi_inbox *self, size_t hop, size_t expected);
/** Read the next vector of a neighbour in this hop, or return NULL. It is valid until the hop is closed. */
const p2pi_queued *p2pi_inbox_next(p2pi_inbox *self, size_t i);
/** After all was read: check that no later vector replaces a missing one. target: see p2pi_round_skip_target. */
p2pi_change p2pi_inbox_overtaken(const p2pi_inbox *self, size_t i, uint32_t target);
/** Returns true if the hop has not read all vectors of this neighbour, and would still read them. */
bool p2pi_inbox_lacks(const p2pi_inbox *self, size_t i);
/** Returns true if the hop waits for vectors of this neighbour. P2PI_NOBODY: of any neighbour. */
bool p2pi_inbox_waits(const p2pi_inbox *self, size_t i);
/** Release the vectors that were read. */
void p2pi_inbox_close(p2pi_inbox *self);

/* ---- with patience */

/** The hop reads no more vectors of this neighbour. It is late if some are missing. */
void p2pi_inbox_give_up(p2pi_inbox *self, size_t i);
bool p2pi_inbox_is_late(const p2pi_inbox *self, size_t i);
/** Between two rounds or beats: returns true if the neighbour has already begun the next one. */
bool p2pi_inbox_is_ahead(const p2pi_inbox *self, size_t i);

/* ---- beats: the empty vectors of the hops after the last round (core/node/protocol/shutdown/final_average.h) */

/** Returns true if the sender of this header has no further round. */
static inline bool
p2pi_follows_rounds(const p2pi_node_state *node, const p2pi_header *h)
{
    return h->round >= node->values->rounds || h->round >= h->stop;
}

void p2pi_inbox_accept_beats(p2pi_inbox *self);
/** Returns true if the neighbour has completed its rounds. */
bool p2pi_inbox_has_beat(const p2pi_inbox *self, size_t i);
/** Returns the stop round in its beats, or P2PI_NEVER. */
uint32_t p2pi_inbox_stop_of_beats(const p2pi_inbox *self, size_t i);
/** Begin a hop that waits for the next beat of each neighbour. All other vectors are dropped from now on. */
void p2pi_inbox_await_beat(p2pi_inbox *self);

#endif
