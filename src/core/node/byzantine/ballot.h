/* The proposals collected in one exchange, which proposals.c passes to phase_king.c or witnesses.c for evaluation. */
#ifndef P2PI_BALLOT_H
#define P2PI_BALLOT_H

#include "core/node/common/node_state.h"

/** A number that exceeds the confirmed one by more than this factor is an outlier. */
enum { P2PI_PLAUSIBLE = 4 };

typedef struct {
    const p2pi_node_state *node;
    p2pi_proposal *own;             /* this node's proposal, updated in place for the next exchange */
    const p2pi_proposal **received; /* by neighbour: of this exchange or a later one; NULL: none */
    p2pi_numbers confirmed;         /* the (f + 1)-th largest inputs among this node and its neighbours */
    double *column;                 /* scratch: a number for each neighbour and for this node */
} p2pi_ballot;

#endif
