/*
 * Makes the sums of the summaries (agreement/summary.h), with or without masks.
 *
 * A run without masks can go on without some sites. It then has no summaries. A swarm that tolerates Byzantine nodes
 * has none either, because any node can falsify a sum.
 */
#ifndef P2PI_SUMMARIES_H
#define P2PI_SUMMARIES_H

#include "node/protocol/components.h"

/** Make the component for sums, unless it exists. Errors of p2pi_sums_new. */
p2p_status p2pi_summaries_prepare(p2pi_machine *self);

/**
 * Make the sums of a list, as far as their results have arrived. *done counts its finished summaries.
 * Returns 1 if all are finished, and the node has not ended.
 */
int p2pi_summaries_advance(p2pi_machine *self, const p2pi_summary *list, void *owner, size_t *done);
/** The same for the summaries that need the problem, and come before the engine is made. */
int p2pi_summaries_before_rounds(p2pi_machine *self);
/** The same for the summaries of the final model. */
int p2pi_summaries_after_rounds(p2pi_machine *self);

/** Returns 1 if the node waits for a sum. */
int p2pi_summaries_wait(const p2pi_machine *self);
/** In a run without masks: skip the summaries after the rounds, if a neighbour that they need has failed. */
void p2pi_summaries_review(p2pi_machine *self);
/** Raise summaries.longest for the summaries that are left. */
void p2pi_summaries_measure(p2pi_machine *self);

#endif
