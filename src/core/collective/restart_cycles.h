/*
 * Gossip with P2P_RESTARTS. A node begins a new epoch whenever the news reaches it, and the nodes need no common round.
 *
 * Each message names the epoch of its sender. A reference begins at 0 with the first message of an epoch, so it stays equal
 * at both ends, whatever the epoch of the receiver is. An edge has the weight 0 while its ends differ. Each end sets the
 * dual vector to 0 when its epoch begins, so the two vectors are opposite when the edge counts again.
 */
#ifndef P2PI_RESTART_CYCLES_H
#define P2PI_RESTART_CYCLES_H

#include "core/collective/route.h"

#include <stdbool.h>

/** P2P_ENOMEM. */
p2p_status p2pi_restart_cycles_open(p2pi_comm *comm);
/** Set all state of this node to 0, except for its iterate, which is already in the new variables. */
void p2pi_restart_cycles_begin(p2pi_comm *comm, uint32_t cycle);

/** Call this before the message of a neighbour is added to its reference. */
void p2pi_restart_cycles_hear(const p2p_collective *c, size_t neighbour);
/** With patience: call this before a message is made from the reference of this node on the edge. */
void p2pi_restart_cycles_tell(const p2p_collective *c, size_t neighbour);
/** With patience: returns true if both references of the edge belong to the epoch of this node. */
bool p2pi_restart_cycles_agree(const p2pi_comm *comm, size_t neighbour);

/** Write the epoch for the shared state (resync.h), unless out is NULL. Returns its bytes. */
size_t p2pi_restart_cycles_export(const p2pi_comm *comm, uint8_t *out);
/** The edge has got its references and dual vectors. bytes: the export of the neighbour. */
void p2pi_restart_cycles_restore(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes);

#endif
