/*
 * Reliable flooding of notices, which are facts about one node that must spread even when no vectors are being
 * exchanged: before the rounds, or while a round is blocked. notice_queue.h retransmits them on each edge until they
 * are acknowledged. PROTOCOL.md: "Failure and rejoin".
 *
 * Any member can forge a notice about another node, so notices never affect a run that tolerates f > 0 Byzantine
 * nodes.
 *
 *   topic       meaning                        effect with f = 0       effect with f > 0
 *   stop        the node was asked to stop     all nodes stop          logged by its neighbours
 *   missing     the node was unreachable       invalid                 logged and reported
 *   withdrawal  the node abandons its start    logged                  logged by its neighbours
 *   late        the node skipped most rounds   the result excludes it  ignored
 *
 * "Missing" notices stand in for link-state updates that cannot gather f + 1 confirmations on a sparse graph. Each
 * endpoint of a broken edge also sends one about the other.
 *
 * A withdrawal requires no handshake, because the node may have failed before it could set up its problem. Nodes that
 * are still starting forward it and wait for the node to be restarted.
 */
#ifndef P2PI_NOTICES_H
#define P2PI_NOTICES_H

#include "core/node/common/outbox.h"
#include "core/node/membership/absences.h"
#include "core/node/membership/broken_edges.h"

typedef struct p2pi_notices p2pi_notices;

/** `absences` and `broken` are borrowed. They may be NULL if the node will only withdraw. */
p2pi_notices *p2pi_notices_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_absences *absences,
                               const p2pi_broken_edges *broken);

/** Announce that this node was asked to stop, unless a stop notice is already queued. */
void p2pi_notices_stop(p2pi_notices *self);
/** Announce that this node, as a straggler, has skipped more than half of the run's rounds. */
void p2pi_notices_straggler(p2pi_notices *self);
/** Returns true if there is a "late" notice for this rank. */
bool p2pi_notices_is_straggler(const p2pi_notices *self, uint32_t rank);
/** Announce that this node withdraws, and suppress all other notices. Repeated calls keep the first cause. */
void p2pi_notices_withdraw(p2pi_notices *self, p2pi_excuse excuse);
/** Returns true once the neighbours have acknowledged this node's withdrawal, or the wait has timed out. */
bool p2pi_notices_has_withdrawn(const p2pi_notices *self);

/**
 * Decode a NOTICE into *out and process it.
 *
 * @return P2PI_ACCEPTED for a stop that this node must obey or for the sender's own withdrawal; otherwise
 *     P2PI_INVALID or P2PI_NO_CHANGE.
 */
p2pi_change p2pi_notices_take(p2pi_notices *self, const p2pi_node_message *message, p2pi_notice *out);
/** Queue notices for new absences and send those that are due. Call after every tick, round and graph change. */
void p2pi_notices_review(p2pi_notices *self);
/** Call before the bye, to send any stop notice to the neighbours whose edges are down as well. */
void p2pi_notices_finish(p2pi_notices *self);

/**
 * Returns, in ascending order, the ranks that notices report as missing but for which this node has recorded no
 * absence. with_ends also includes the endpoints of broken edges. The array is valid until the next call into this
 * component.
 */
const uint32_t *p2pi_notices_unconfirmed(p2pi_notices *self, bool with_ends, size_t *count);

#endif
