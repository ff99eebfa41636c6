/*
 * Anti-entropy protocol for the signed peer records ("cards") of a swarm with dynamic membership
 * (core/swarm/seats.h). A new record is handed to one node, but every node must admit the new member or exclude the
 * removed one. PROTOCOL.md: "Failure and rejoin".
 *
 * A CARDS message contains an 8-byte digest of the sender's records, followed by all the records or, in an
 * acknowledgement, by none. A node retransmits its records until the neighbour reports the same digest, so nothing is
 * sent while the membership is stable.
 *
 * Each node works on a private copy of the configuration, so that a record does not affect other nodes in the same
 * process.
 *
 * A seat is a rank that a member can occupy. Each new record for a seat has a higher serial number; 0 means that none
 * has been issued.
 */
#ifndef P2PI_PEER_RECORD_EXCHANGE_H
#define P2PI_PEER_RECORD_EXCHANGE_H

#include "core/node/common/outbox.h"

typedef struct p2pi_peer_record_exchange p2pi_peer_record_exchange;

/**
 * Replace node->swarm with a private copy, load the saved peer records into it, and verify that they can be saved.
 * Fails with P2P_EREFUSED if this node has lost its seat, or with P2P_EIO or P2P_ENOMEM.
 */
p2p_status p2pi_peer_record_exchange_new(p2pi_peer_record_exchange **out, p2pi_node_state *node, p2pi_outbox *outbox);
void p2pi_peer_record_exchange_free(p2pi_peer_record_exchange *self);
/** Returns the maximum payload size of a CARDS message. */
size_t p2pi_peer_record_exchange_longest(const p2pi_node_state *node);

/** Process a CARDS message. Some records may have been accepted even if the result is P2PI_INVALID. */
p2pi_change p2pi_peer_record_exchange_take(p2pi_peer_record_exchange *self, const p2pi_node_message *message);
/** Merge in the peer records of another configuration. Fails like p2pi_seats_take. */
p2p_status p2pi_peer_record_exchange_admit(p2pi_peer_record_exchange *self, const p2p_swarm *swarm);
/** Returns the next seat whose record has changed, or P2PI_NEVER if none is left. Each change is returned once. */
uint32_t p2pi_peer_record_exchange_next(p2pi_peer_record_exchange *self);
/** Send the records to the neighbours that have not confirmed them, if a transmission is due. self may be NULL. */
void p2pi_peer_record_exchange_send(p2pi_peer_record_exchange *self);
/**
 * Returns the total number of member removals, excluding changes that p2pi_peer_record_exchange_next has yet to
 * return.
 */
uint64_t p2pi_peer_record_exchange_removals(const p2pi_peer_record_exchange *self);
/** Returns true if the current session of neighbour i may have missed a removal. self may be NULL. */
bool p2pi_peer_record_exchange_lags(p2pi_peer_record_exchange *self, size_t i);
/** Forget what the neighbours have confirmed, because this node begins a new session. self may be NULL. */
void p2pi_peer_record_exchange_restart(p2pi_peer_record_exchange *self);

#endif
