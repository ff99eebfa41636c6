/*
 * Resynchronises a failed edge when it is restored. Both ends send their shared state: their reference vectors, their
 * bases and the edge's dual vectors (held_duals.h). Each vector is preceded by a presence byte, and an omitted vector
 * is 0, as most are after a node restarts.
 *
 * The common state, which is identical at all nodes, is transferred separately by copying it from one neighbour.
 */
#ifndef P2PI_RESYNC_H
#define P2PI_RESYNC_H

#include "core/base/cursor.h"
#include "core/collective/communicator.h"

void p2pi_resync_drop(p2pi_comm *comm, size_t neighbour);
/** The node joins a running swarm, and has no state but its iterate. delays: see p2pi_hold_nothing. */
void p2pi_resync_join(p2pi_comm *comm, uint8_t delays);

/** Write the shared state for a neighbour, unless out is NULL. Returns its size in bytes. */
size_t p2pi_resync_export(const p2pi_comm *comm, size_t neighbour, uint8_t *out);
/** Returns the largest size of a shared state. */
size_t p2pi_resync_longest(const p2pi_comm *comm);
/** Read and check the shared state of a neighbour. P2P_EPROTO. */
p2p_status p2pi_resync_check(const p2pi_comm *comm, p2pi_reader *shared);
/** Read a checked shared state. Returns true if the edge must stay down for now (p2pi_hold_postpone). */
bool p2pi_resync_postpone(p2pi_comm *comm, size_t neighbour, p2pi_reader *shared);
/** Read a checked shared state, and use the edge again. */
void p2pi_resync_restore(p2pi_comm *comm, size_t neighbour, p2pi_reader *shared);

/** Returns true if a node may copy the common state from another node. */
bool p2pi_resync_has_common(const p2pi_comm *comm);
/** Returns true if all bytes of the vector are 0. */
bool p2pi_is_zero(p2p_vec v);
/** Returns true if all state except the common one is 0. */
bool p2pi_resync_has_only_common(const p2pi_comm *comm);
/** Visit the vectors of the common state, if a node may copy it. */
void p2pi_resync_visit_common(const p2pi_comm *comm, p2pi_bytes_fn *visit, void *user);
/** Read and check a common state, which has the right size. P2P_EPROTO. */
p2p_status p2pi_resync_check_common(const p2pi_comm *comm, p2pi_reader *common);
/** Read a checked common state, and copy it. */
void p2pi_resync_follow(p2pi_comm *comm, p2pi_reader *common);

#endif
