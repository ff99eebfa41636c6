/*
 * An edge that is dropped is soon restored. A neighbour with invalid messages or a flapping link could thus disturb
 * the rounds again and again. A quarantine keeps its edge down. PROTOCOL.md: "Byzantine nodes".
 *
 * Decides which neighbours are quarantined. One record for each neighbour counts three kinds of misbehaviour:
 *
 *   - An invalid message is a strike, and so is an excess of unneeded messages. P2PI_STRIKES strikes lead to a permanent
 *     quarantine. Valid vectors cancel strikes, so that rare accidents do not end a long run. In a founded service, the
 *     quarantine ends, because the site may have been repaired. The next strike renews it.
 *   - Each failure of an edge adds 1 to a penalty that decays with time, as in route flap damping (RFC 2439). This
 *     quarantine ends by itself, because a bad line can be repaired.
 *   - A neighbour that stalls the rounds (core/node/byzantine/stalls.h) is quarantined for a time that doubles at
 *     each repetition.
 */
#ifndef P2PI_QUARANTINE_H
#define P2PI_QUARANTINE_H

#include "core/node/common/node_state.h"

enum { P2PI_STRIKES = 4 };

typedef struct p2pi_quarantine p2pi_quarantine;

p2pi_quarantine *p2pi_quarantine_new(const p2pi_node_state *node);

/* ---- traffic */

typedef struct {
    uint64_t bytes, invalid;
} p2pi_intake;

/** Count the bytes of a packet. i may be P2PI_NOBODY. */
void p2pi_quarantine_count_bytes(p2pi_quarantine *self, size_t i, size_t len);
/** Bytes and invalid messages received from a neighbour. P2PI_NOBODY: from all senders. */
p2pi_intake p2pi_quarantine_intake(const p2pi_quarantine *self, size_t i);

/* ---- invalid messages. p2p_last_error() has the reason */

/**
 * Returns the neighbour that is responsible for the packet that is being received. If there is none, it calls
 * p2pi_quarantine_stranger and returns P2PI_NOBODY. sender: a rank, or P2PI_SENDER_UNKNOWN.
 */
size_t p2pi_quarantine_blame(p2pi_quarantine *self, uint32_t sender);
/** Count an invalid message of a node that is no neighbour, and end its connection. */
void p2pi_quarantine_stranger(p2pi_quarantine *self, uint32_t sender);
/** Count an invalid message of a neighbour. Returns P2PI_LOST, P2PI_EXPELLED or no change. */
p2pi_change p2pi_quarantine_strike(p2pi_quarantine *self, size_t i);
/** Count a valid vector. */
void p2pi_quarantine_good(p2pi_quarantine *self, size_t i);

/* ---- the rate limit */

/** The limit applies to all messages whose number does not grow with the number of rounds. */
typedef enum {
    P2PI_LIMITED,           /* counts as unneeded. It is discarded if it is part of a long backlog */
    P2PI_LIMITED_FINAL,     /* counts as unneeded. It is never discarded, because its sender does not repeat it */
    P2PI_PER_VECTOR,        /* as P2PI_LIMITED, unless it accompanies a vector */
    P2PI_LIMITED_IF_ROBUST, /* as P2PI_LIMITED if f > 0. Otherwise it is unlimited */
    P2PI_UNLIMITED          /* counts only if its handler returns P2PI_UNNEEDED */
} p2pi_rate_limit;

/** Apply the limit to the message that is being received. Returns P2PI_ACCEPTED, P2PI_INVALID, or no change to discard it. */
p2pi_change p2pi_quarantine_admit(p2pi_quarantine *self, size_t i, p2pi_rate_limit limit);
/** Count an unneeded message. P2PI_INVALID: the rate limit is exceeded. */
p2pi_change p2pi_quarantine_unneeded(p2pi_quarantine *self, size_t i);
/** Count a message that may come in each round. Returns true if it is exempt from the rate limit: a vector allows four. */
bool p2pi_quarantine_accompanies(p2pi_quarantine *self, size_t i);
/** This node has not run for some time. The messages of that time now arrive together, and exceed no rate limit. */
void p2pi_quarantine_slept(p2pi_quarantine *self, double seconds);
/** The same holds for the messages that have waited behind a long message of a neighbour, for this further time. */
void p2pi_quarantine_held_back(p2pi_quarantine *self, size_t i, double seconds);

/* ---- start and end of a quarantine. The start is logged */

/** Begin a permanent quarantine, with the reason in p2p_last_error(). */
void p2pi_quarantine_expel(p2pi_quarantine *self, size_t i);
/** Count the failure of an edge. Returns true if a quarantine begins. */
bool p2pi_quarantine_edge_failed(p2pi_quarantine *self, size_t i);
/** The neighbour has a new session. */
void p2pi_quarantine_restarted(p2pi_quarantine *self, size_t i);
/** The neighbour has stalled the rounds too often. Returns true if a quarantine begins. */
bool p2pi_quarantine_stalled(p2pi_quarantine *self, size_t i);
/** The neighbour has kept pace for long enough. Its next quarantine for stalls has the first length again. */
void p2pi_quarantine_kept_pace(p2pi_quarantine *self, size_t i);
/** Returns true once when a temporary quarantine is over. It ends early if no other neighbour is left. */
bool p2pi_quarantine_is_over(p2pi_quarantine *self, size_t i);
/** Cancel the strikes and the failures, because another node has taken the place of the neighbour. */
void p2pi_quarantine_pardon(p2pi_quarantine *self, size_t i);

#endif
