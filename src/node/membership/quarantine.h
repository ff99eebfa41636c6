/*
 * Limits for misbehaviour. An invalid message is a strike, and so is an excess of unneeded messages. A neighbour with
 * P2PI_STRIKES strikes is quarantined. Valid vectors cancel strikes, so that rare accidents do not end a long run.
 */
#ifndef P2PI_QUARANTINE_H
#define P2PI_QUARANTINE_H

#include "node/core/node_state.h"

enum { P2PI_STRIKES = 4 };

typedef struct p2pi_quarantine p2pi_quarantine;

p2pi_quarantine *p2pi_quarantine_new(const p2pi_node_state *node);

/**
 * Check the header of a packet, and make a message of it. sender is the rank that the link has authenticated.
 *
 * @return P2PI_ACCEPTED; P2PI_INVALID: out->from is responsible; P2PI_NO_CHANGE: ignore the packet.
 */
p2pi_change p2pi_quarantine_open(p2pi_quarantine *self, uint32_t sender, p2pi_packet *packet, p2pi_node_message *out);

/** Count an invalid message; p2p_last_error() has the reason. Returns P2PI_LOST, P2PI_EXPELLED or no change. */
p2pi_change p2pi_quarantine_strike(p2pi_quarantine *self, size_t i);
/** Count an invalid message of a node that is no neighbour, and end its connection. */
void p2pi_quarantine_stranger(p2pi_quarantine *self, uint32_t sender);
/** Count an unneeded message. P2PI_INVALID: the rate limit is exceeded. */
p2pi_change p2pi_quarantine_unneeded(p2pi_quarantine *self, size_t i);
/** This node has not run for some time. The messages of that time now arrive together, and exceed no rate limit. */
void p2pi_quarantine_slept(p2pi_quarantine *self, double seconds);
/** Count a valid vector. */
void p2pi_quarantine_good(p2pi_quarantine *self, size_t i);
/** Count a message that may come in each round. Returns 1 if it is exempt from the rate limit: a vector allows four. */
int p2pi_quarantine_accompanies(p2pi_quarantine *self, size_t i);
/** Cancel all strikes, because another node has taken the place of the neighbour. */
void p2pi_quarantine_pardon(p2pi_quarantine *self, size_t i);

typedef struct {
    uint64_t bytes, invalid;
} p2pi_intake;

/** Bytes and invalid messages received from a neighbour. P2PI_NOBODY: from all senders. */
p2pi_intake p2pi_quarantine_intake(const p2pi_quarantine *self, size_t i);

#endif
