/*
 * Makes the start values (proposals.h) identical on a complete graph, even if Byzantine nodes equivocate. This is a
 * real-valued variant of the phase king protocol (Berman, Garay, ICALP 1989).
 *
 * After the initial exchange, nodes 0 to f take turns as king, for two exchanges each. In the first, every node
 * computes the range of all current results without the f lowest and f highest. In the second, it adopts the king's
 * claim, clamped to that range. An honest king claims the (2 f + 1)-th lowest result, which lies in every honest
 * node's range if there are more than 4 f nodes. From then on, all ranges are a single point. Even with fewer nodes,
 * results stay within the range of the honest ones. A node stops early if it sees that all results are equal.
 *
 * byzantine_agreement.h is not a substitute. It has a separate timeout for each exchange, so a Byzantine node could
 * delay start-up beyond the limit in quorum.h. It also always runs all its exchanges, whereas this protocol needs
 * only two if every node is honest.
 */
#ifndef P2PI_PHASE_KING_H
#define P2PI_PHASE_KING_H

#include "core/node/byzantine/ballot.h"

typedef struct {
    double low[P2PI_AGREE_MAX], high[P2PI_AGREE_MAX]; /* trimmed range of each value in the current phase */
} p2pi_phase_king;

/** Close an exchange. Returns true if the result is final. */
bool p2pi_phase_king_exchange(p2pi_phase_king *self, const p2pi_ballot *ballot);

#endif
