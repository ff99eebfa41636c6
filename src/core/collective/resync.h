/*
 * Edges that fail and are restored. Both ends then send their shared state: their references and bases, the dual
 * vectors of the edge (held_duals.h), and the state that is equal at all nodes.
 */
#ifndef P2PI_RESYNC_H
#define P2PI_RESYNC_H

#include "core/collective/communicator.h"

#include <stdbool.h>

void p2pi_resync_drop(p2pi_comm *comm, size_t neighbour);
/** The node joins a running swarm, and has no state but its iterate. delays: see p2pi_hold_nothing. */
void p2pi_resync_join(p2pi_comm *comm, uint8_t delays);

/** Returns 1 if a node may copy the common state from another node. */
int p2pi_resync_has_common(const p2pi_comm *comm);
/** Write the shared state for a neighbour, unless out is NULL. Returns its size in bytes. */
size_t p2pi_resync_export(const p2pi_comm *comm, size_t neighbour, uint8_t *out);
/** Check the shared state of a neighbour. P2P_EPROTO. */
p2p_status p2pi_resync_check(const p2pi_comm *comm, const uint8_t *bytes);
/** Returns true if the edge must stay down for now, according to the shared state of the neighbour (p2pi_hold_postpone). */
bool p2pi_resync_postpone(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes);
/** Copy the common state from a checked shared state. */
void p2pi_resync_follow(p2pi_comm *comm, const uint8_t *bytes);
/** Use the edge again, with the checked shared state of the neighbour. */
void p2pi_resync_restore(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes);

#endif
