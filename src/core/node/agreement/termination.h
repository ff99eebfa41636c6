/*
 * Distributed termination: all nodes stop after the same round, without a coordinator. If a node simply left when
 * asked to stop, its neighbours would continue, and their results would come from different rounds. PROTOCOL.md:
 * "Shutdown".
 *
 * A node that decides to stop chooses a stop round far enough ahead for every node to learn of it in time. The
 * earliest stop round wins.
 *
 * Alternatively, a node can vote to stop, and unanimity is detected with counters, as in the algorithm of Szymanski,
 * Shi and Prywes. A node's end count is 0 while it does not vote, and otherwise 1 plus the minimum of its own and its
 * neighbours' previous counts. A count above the diameter shows that all nodes have voted, so the node decides. The
 * count and the stop round are piggybacked on the header of every vector.
 *
 * Some methods have silent rounds, in which no node sends vectors. Such a round leaves the count unchanged and
 * postpones the stop round by one. Because a method might never send again, postponement ends after P2PI_SILENCE_MAX
 * consecutive silent rounds, and a vote then counts as a decision.
 */
#ifndef P2PI_TERMINATION_H
#define P2PI_TERMINATION_H

#include <stdint.h>

enum { P2PI_SILENCE_MAX = 1000 };

typedef struct {
    uint32_t end_count; /* after the last round that was closed */
    uint32_t stop;      /* the run ends after this many rounds; P2PI_NEVER: undecided */
    uint32_t minimum;   /* minimum count of the neighbours in the current round */
    uint32_t silence;   /* rounds since the last round with vectors */
} p2pi_termination;

void p2pi_termination_start(p2pi_termination *self);

/** Merge a stop round. The earlier one wins. */
void p2pi_termination_merge_stop(p2pi_termination *self, uint32_t stop);

/** Merge the votes in a vector of the current round. */
void p2pi_termination_merge_votes(p2pi_termination *self, uint32_t end_count, uint32_t stop);

/**
 * Update the end count and the stop round at the end of a round.
 *
 * @param completed number of rounds completed.
 * @param exchanged whether the method sent vectors in this round.
 * @param votes whether this node votes to stop.
 * @param decides whether this node stops the run regardless of the other votes.
 * @param reach the diameter of the graph, or an upper bound on it.
 */
void p2pi_termination_close(p2pi_termination *self, uint32_t completed, bool exchanged, bool votes, bool decides,
                            uint32_t reach);

#endif
