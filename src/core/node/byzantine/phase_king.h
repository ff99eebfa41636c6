/*
 * Makes the agreed numbers equal on a complete graph, although Byzantine nodes equivocate.
 *
 * The nodes 0 to f are king in turn, each for two exchanges. In the first exchange, each node finds the range of all
 * results without the f lowest and the f highest ones. In the second exchange, it takes the claim of the king,
 * limited to this range. An honest king claims the (2 f + 1)-th lowest result, which is in all ranges if there are
 * more than 4 f nodes. From then on, all ranges are one point. With any number of nodes, a result stays between two
 * honest ones.
 *
 * byzantine_agreement.h cannot replace this protocol. Its exchanges have their own time limits, so a Byzantine node could
 * delay the start beyond the limit of quorum.h. It also needs all its exchanges if every node is honest. This
 * protocol then needs two.
 *
 * This is a variant of the phase king protocol: Berman, Garay, ICALP 1989.
 */
#ifndef P2PI_PHASE_KING_H
#define P2PI_PHASE_KING_H

#include "core/node/byzantine/ballot.h"

typedef struct {
    double low[P2PI_AGREE_MAX], high[P2PI_AGREE_MAX];
} p2pi_phase_king;

/** Close an exchange. Returns true if the result is final. */
bool p2pi_phase_king_exchange(p2pi_phase_king *self, const p2pi_ballot *ballot);

#endif
