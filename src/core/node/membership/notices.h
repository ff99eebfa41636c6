/*
 * Some facts must reach all nodes, also when no vectors travel: before the rounds, or while a round waits.
 * PROTOCOL.md: "A failure and a return".
 *
 * A notice is a flooded fact about one node. Each edge repeats it until it is acknowledged (notice_queue.h).
 *
 *     topic        meaning                             effect                 if f > 0
 *     stop         the node was asked to stop          all nodes stop         only its neighbours log it
 *     missing      the node was missing                log and reports        it exists only then
 *     withdrawal   the node gives up its start         log                    only its neighbours log it
 *     late         the node has left out most rounds   the result lacks it    it is ignored
 *
 * Any member can forge a notice about another node. With f > 0, a notice therefore never changes the run.
 *
 * A notice of a missing node replaces the link-state updates that lack their confirmation on a sparse graph. Each end
 * of a broken edge sends it about the other end.
 *
 * A withdrawal needs no handshake, because the node may have no problem and no record. The other nodes forward it
 * before their rounds, and wait for the next start of the node.
 */
#ifndef P2PI_NOTICES_H
#define P2PI_NOTICES_H

#include "core/node/common/outbox.h"
#include "core/node/membership/absences.h"
#include "core/node/membership/broken_edges.h"

#include <stdbool.h>

typedef struct p2pi_notices p2pi_notices;

/** The component reads both records. They may be NULL if the node only withdraws. */
p2pi_notices *p2pi_notices_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_absences *absences,
                               const p2pi_broken_edges *broken);

/** This node was asked to stop. Only the first request or notice counts. */
void p2pi_notices_stop(p2pi_notices *self);
/** This node has left out more than half of the rounds of the run. */
void p2pi_notices_late(p2pi_notices *self);
/** Returns true if the node with this rank has sent that notice. */
bool p2pi_notices_is_late(const p2pi_notices *self, uint32_t rank);
/** This node withdraws, and sends no other notice from now on. Only the first cause counts. */
void p2pi_notices_withdraw(p2pi_notices *self, p2pi_excuse excuse);
/** Returns true if the neighbours have acknowledged the withdrawal of this node, or if its time is up. */
bool p2pi_notices_has_withdrawn(const p2pi_notices *self);

/**
 * Process a NOTICE, and set *out to it.
 *
 * @return P2PI_ACCEPTED: it is a stop that this node must obey, or a withdrawal of its sender; P2PI_INVALID;
 *         P2PI_NO_CHANGE.
 */
p2pi_change p2pi_notices_take(p2pi_notices *self, const p2pi_node_message *message, p2pi_notice *out);
/** At each tick, round and change of the graph: make notices of new absences, and send the notices that are due. */
void p2pi_notices_review(p2pi_notices *self);
/** Before the bye: send a stop also to the neighbours whose edges are down. */
void p2pi_notices_finish(p2pi_notices *self);

/**
 * The ranks that notices call missing and that have no absence, in ascending order. They are valid until the next call
 * of the component. with_ends adds the ends of the broken edges.
 */
const uint32_t *p2pi_notices_unconfirmed(p2pi_notices *self, bool with_ends, size_t *count);

#endif
