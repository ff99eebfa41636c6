/* The proposals that a node has at the end of an exchange (proposals.h). */
#ifndef P2PI_BALLOT_H
#define P2PI_BALLOT_H

#include "core/node/common/node_state.h"

/** A number that exceeds the confirmed one by more than this factor is an outlier. */
enum { P2PI_PLAUSIBLE = 4 };

typedef struct {
    const p2pi_node_state *node;
    p2pi_proposal *own;             /* becomes the proposal of the next exchange */
    const p2pi_proposal **received; /* by neighbour: of this exchange or a later one; NULL: none */
    p2pi_numbers confirmed;         /* the largest own numbers that f + 1 of these nodes reach */
    double *column;                 /* scratch: a number for each neighbour and for this node */
} p2pi_ballot;

#endif
