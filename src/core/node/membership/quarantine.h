/*
 * Scores misbehaving neighbours and decides when to quarantine them. A dropped edge is soon restored, so a neighbour
 * that sends invalid messages or has a flapping link could disrupt the rounds repeatedly. A quarantine keeps its edge
 * down. PROTOCOL.md: "Byzantine nodes". There are three grounds:
 *
 *   - Each invalid message is a strike, as is exceeding the rate limit on unneeded messages (outbox.h).
 *     P2PI_STRIKES strikes lead to a permanent quarantine. Valid vectors gradually cancel strikes, so that rare
 *     accidents do not add up over a long run. In continuous mode with saved state, the quarantine
 *     expires because the site may have been repaired, but the next strike renews it.
 *   - Each edge failure adds 1 to a penalty that decays exponentially, as in route flap damping (RFC 2439). The
 *     resulting quarantine is temporary, because a bad link can be repaired.
 *   - A neighbour that stalls the rounds (core/node/byzantine/stalls.h) is quarantined with exponential backoff.
 *
 * This component only decides; the caller changes the edge state. f is the number of Byzantine nodes tolerated.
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

/** Count the bytes of a received packet, including the transport overhead. i may be P2PI_NOBODY. */
void p2pi_quarantine_count_bytes(p2pi_quarantine *self, size_t i, size_t len);
/** Bytes and invalid messages received from a neighbour. P2PI_NOBODY: from all senders. */
p2pi_intake p2pi_quarantine_intake(const p2pi_quarantine *self, size_t i);

/* ---- invalid messages; the caller puts the reason in p2p_last_error() */

/**
 * Returns the neighbour that is responsible for the packet that is being received. If there is none, it calls
 * p2pi_quarantine_stranger and returns P2PI_NOBODY. sender: a rank, or P2PI_SENDER_UNKNOWN.
 */
size_t p2pi_quarantine_blame(p2pi_quarantine *self, uint32_t sender);
/** Count an invalid message from a sender that is not a neighbour, and close its connection. */
void p2pi_quarantine_stranger(p2pi_quarantine *self, uint32_t sender);
/**
 * Count an invalid message from a neighbour. Returns P2PI_EXPELLED at the last strike, P2PI_LOST if the edge should
 * merely be dropped, and otherwise P2PI_NO_CHANGE.
 */
p2pi_change p2pi_quarantine_strike(p2pi_quarantine *self, size_t i);
/** Count a valid vector, which helps to cancel a strike and renews the allowance of p2pi_quarantine_use_exemption. */
void p2pi_quarantine_good(p2pi_quarantine *self, size_t i);

/* ---- the rate limit */

/**
 * How a message kind is rate-limited. The limit covers the kinds whose volume does not grow with the number of
 * rounds.
 */
typedef enum {
    P2PI_LIMITED,           /* counts as unneeded */
    P2PI_PER_VECTOR,        /* as P2PI_LIMITED, unless it accompanies a vector */
    P2PI_LIMITED_IF_ROBUST, /* as P2PI_LIMITED if f > 0. Otherwise it is unlimited */
    P2PI_UNLIMITED          /* counts only if its handler returns P2PI_UNNEEDED */
} p2pi_rate_limit;

/**
 * Apply the limit to the message being received. Returns P2PI_ACCEPTED to process it, P2PI_NO_CHANGE to discard it,
 * or P2PI_INVALID if the limit is exceeded.
 */
p2pi_change p2pi_quarantine_admit(p2pi_quarantine *self, size_t i, p2pi_rate_limit limit);
/** Count an unneeded message. P2PI_INVALID: the rate limit is exceeded. */
p2pi_change p2pi_quarantine_unneeded(p2pi_quarantine *self, size_t i);
/** Use up one of the four rate-limit exemptions that each valid vector grants. Returns false if none is left. */
bool p2pi_quarantine_use_exemption(p2pi_quarantine *self, size_t i);

/* ---- starting and ending a quarantine; the start is logged */

/** Begin a quarantine that is permanent, except as described above. The reason is taken from p2p_last_error(). */
void p2pi_quarantine_expel(p2pi_quarantine *self, size_t i);
/** Count the failure of an edge. Returns true if a quarantine begins. */
bool p2pi_quarantine_edge_failed(p2pi_quarantine *self, size_t i);
/** Clear the flap penalty of a neighbour that has restarted, unless f > 0. */
void p2pi_quarantine_restarted(p2pi_quarantine *self, size_t i);
/** The neighbour has stalled the rounds too often. Returns true if a quarantine begins. */
bool p2pi_quarantine_stalled(p2pi_quarantine *self, size_t i);
/** Reset the backoff for stalls, because the neighbour has kept pace for long enough. */
void p2pi_quarantine_kept_pace(p2pi_quarantine *self, size_t i);
/**
 * Returns true, once, when a temporary quarantine expires. Unless it was imposed for strikes, it ends early if no
 * other neighbour is left.
 */
bool p2pi_quarantine_lift_if_due(p2pi_quarantine *self, size_t i);
/** Cancel the strikes and the failures, because another node has taken the place of the neighbour. */
void p2pi_quarantine_pardon(p2pi_quarantine *self, size_t i);

#endif
