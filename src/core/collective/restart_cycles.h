/*
 * Asynchronous restarts for gossip with P2P_COLLECTIVE_RESTARTS. Each node begins a new restart cycle as soon as it
 * learns of it, so the nodes need not agree on a round.
 *
 * Every message carries its sender's cycle. A reference vector is reset to 0 by the first message of a cycle, which
 * keeps both copies equal regardless of the receiver's cycle. An edge has weight 0 while its ends are in different
 * cycles. Each end zeroes its dual vector when its cycle begins, so the two vectors cancel when the edge becomes
 * active again.
 */
#ifndef P2PI_RESTART_CYCLES_H
#define P2PI_RESTART_CYCLES_H

#include "core/collective/route.h"

/** P2P_ENOMEM. */
p2p_status p2pi_restart_cycles_open(p2pi_comm *comm);
/** Set all state of this node to 0, except for its iterate, which is already in the new variables. */
void p2pi_restart_cycles_begin(p2pi_comm *comm, uint32_t cycle);

/** Call this before the message of a neighbour is added to its reference. */
void p2pi_restart_cycles_hear(const p2p_collective *c, size_t neighbour);
/** When skipping stragglers, call this before encoding a message against this node's reference on the edge. */
void p2pi_restart_cycles_tell(const p2p_collective *c, size_t neighbour);
/** When skipping stragglers: returns true if both references of the edge belong to this node's restart cycle. */
bool p2pi_restart_cycles_agree(const p2pi_comm *comm, size_t neighbour);

/** Serialise the restart cycle for resynchronisation (resync.h), unless out is NULL. Returns the size in bytes. */
size_t p2pi_restart_cycles_export(const p2pi_comm *comm, uint8_t *out);
/** The edge has got its references and dual vectors. bytes: the export of the neighbour. */
void p2pi_restart_cycles_restore(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes);

#endif
