/*
 * Floods the notice "node X was missing" if f > 0, because link-state updates then lack their confirmation on a sparse
 * graph. Any member can forge a notice, so it changes only the log and the reports.
 *
 * An edge carries each notice once in each direction, and once more after it is restored.
 */
#ifndef P2PI_MISSING_H
#define P2PI_MISSING_H

#include "node/core/outbox.h"
#include "node/membership/absences.h"

typedef struct p2pi_missing p2pi_missing;

/** The component reads *absences. It takes further memory from the arena at the first absence or notice. */
p2pi_missing *p2pi_missing_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_absences *absences);

/** Process a MISSING message. Returns P2PI_INVALID or P2PI_NO_CHANGE. */
p2pi_change p2pi_missing_take(p2pi_missing *self, const p2pi_node_message *message);
/** After each round and change of the graph: make notices of new absences, and send the outstanding notices. */
void p2pi_missing_review(p2pi_missing *self);
/** The ranks that only notices name, in ascending order. They are valid until the next call of the component. */
const uint32_t *p2pi_missing_unconfirmed(p2pi_missing *self, size_t *count);

#endif
