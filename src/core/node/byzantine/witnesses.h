/*
 * Makes the start values (proposals.h) identical on a graph that is not complete. Each node confirms values only
 * within its neighbourhood, so the step sizes would differ, while simply flooding the maximum would let one Byzantine
 * node dictate it. Test: a_false_witness_confirms_nothing.
 *
 * Each node therefore claims its confirmed value and names f + 1 witnesses, which are nodes whose inputs are at least
 * as large. The first exchanges flood the largest claim. A node refuses a claim that is an outlier locally, or that
 * falsely names this node or a neighbour as a witness. The remaining exchanges flood objections, which a node raises
 * if any neighbour holds a different claim. A false claim has to name an honest node, whose objection reaches all
 * others along honest paths.
 *
 * If no node objects, the claim is the result. Otherwise each node keeps its own confirmed value.
 */
#ifndef P2PI_WITNESSES_H
#define P2PI_WITNESSES_H

#include "core/node/byzantine/ballot.h"

/** Close an exchange. Returns true if the result is final. */
bool p2pi_witnesses_exchange(const p2pi_ballot *ballot);
/** Object to all claims, because the node cannot complete its exchanges. */
void p2pi_witnesses_object(const p2pi_ballot *ballot);

#endif
