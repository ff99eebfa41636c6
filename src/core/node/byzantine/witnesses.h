/*
 * Makes the agreed numbers equal on a graph that is not complete. Each node confirms numbers only among its
 * neighbours, so the nodes would get different step sizes. A plain flood of the maximum would let one Byzantine node
 * choose it. Test: a_false_witness_confirms_nothing.
 *
 * Each node claims its confirmed number, and names f + 1 nodes that reach it as witnesses. The first exchanges flood
 * the largest claim. The remaining exchanges flood objections. A node objects if a neighbour has another claim, if
 * the claim is an outlier here, or if it names this node or a neighbour without reason. A false claim names an honest
 * node, whose objection reaches all others along honest paths.
 *
 * The result is the claim if no node objects. Otherwise each node keeps its confirmed number.
 */
#ifndef P2PI_WITNESSES_H
#define P2PI_WITNESSES_H

#include "core/node/byzantine/ballot.h"

/** Close an exchange. Returns true if the result is final. */
bool p2pi_witnesses_exchange(const p2pi_ballot *ballot);
/** Object to all claims, because the node cannot complete its exchanges. */
void p2pi_witnesses_object(const p2pi_ballot *ballot);

#endif
