/*
 * Floods the notice "node X was missing" if f > 0, because link-state updates then lack their confirmation on a sparse
 * graph. Any member can forge a notice, so it changes only the log and the reports. Each end of a broken edge
 * sends the notice about the other end.
 *
 * An edge carries each notice once in each direction, and once more after it is restored.
 */
#ifndef P2PI_MISSING_H
#define P2PI_MISSING_H

#include "node/core/outbox.h"
#include "node/membership/absences.h"
#include "node/membership/broken_edges.h"

typedef struct p2pi_missing p2pi_missing;

/** The component reads both records. It takes further memory from the arena at the first absence or notice. */
p2pi_missing *p2pi_missing_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_absences *absences,
                               const p2pi_broken_edges *broken);

/** Process a MISSING message. Returns P2PI_INVALID or P2PI_NO_CHANGE. */
p2pi_change p2pi_missing_take(p2pi_missing *self, const p2pi_node_message *message);
/** After each round and change of the graph: make notices of new absences, and send the outstanding notices. */
void p2pi_missing_review(p2pi_missing *self);
/**
 * The ranks that notices name and that have no absence, in ascending order. They are valid until the next call of the
 * component. with_ends: 1 adds the ends of the broken edges.
 */
const uint32_t *p2pi_missing_unconfirmed(p2pi_missing *self, int with_ends, size_t *count);

#endif
