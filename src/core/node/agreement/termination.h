/*
 * If a node just left when it was asked to stop, its neighbours would continue without it, and the results would be
 * of different rounds. PROTOCOL.md: An end.
 *
 * Requests to stop: all nodes end after the same round, without a coordinator.
 *
 * A node that decides to stop chooses a stop round that all nodes learn in time. The earliest stop round wins.
 *
 * A node can instead vote for the end. Its end count is 0 without a vote. Otherwise it is 1 + the minimum of the last
 * counts of the node and its neighbours. A count above the diameter shows that all nodes vote, and the node then
 * decides. The header of every vector has the count and the stop round.
 *
 * Some methods send no vectors in some rounds, which are the same at all nodes. Such a round does not increase the
 * count, and it postpones the stop round by one round. A method may never send again, so this ends after
 * P2PI_SILENCE_MOST such rounds in a row. A vote then counts as a decision.
 */
#ifndef P2PI_TERMINATION_H
#define P2PI_TERMINATION_H

#include <stdint.h>

enum { P2PI_SILENCE_MOST = 1000 };

typedef struct {
    uint32_t end_count; /* after the last round that was closed */
    uint32_t stop;      /* number of rounds of the run; P2PI_NEVER: not chosen */
    uint32_t minimum;   /* minimum count of the neighbours in the current round */
    uint32_t silence;   /* rounds since the last round with vectors */
} p2pi_termination;

void p2pi_termination_start(p2pi_termination *self);

/** Merge a stop round. The earlier one wins. */
void p2pi_termination_merge_stop(p2pi_termination *self, uint32_t stop);

/** Merge the votes in a vector of the current round. */
void p2pi_termination_merge_votes(p2pi_termination *self, uint32_t end_count, uint32_t stop);

/**
 * End of a round.
 *
 * @param completed rounds that are now done.
 * @param exchanged whether the method sent vectors in the round.
 * @param votes     whether this node votes for the end.
 * @param decides   whether this node ends without the votes of the others.
 * @param reach     the diameter of the graph, or an upper bound.
 */
void p2pi_termination_close(p2pi_termination *self, uint32_t completed, int exchanged, int votes, int decides,
                            uint32_t reach);

#endif
