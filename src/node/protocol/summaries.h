/* Makes the sums of the summaries (agreement/summary.h) of a masked run. */
#ifndef P2PI_SUMMARIES_H
#define P2PI_SUMMARIES_H

#include "node/protocol/components.h"

/**
 * Make the sums of a list, as far as their results have arrived. *done counts its finished summaries.
 * Returns 1 if all are finished, and the node has not ended.
 */
int p2pi_summaries_advance(p2pi_machine *self, const p2pi_summary *list, void *owner, size_t *done);

/** Returns 1 if the node waits for a sum. */
int p2pi_summaries_wait(const p2pi_machine *self);

#endif
