/* The choice for sites with their own tables. A method with masks comes before any faster one. */
#ifndef P2PI_MASKED_CHOICE_H
#define P2PI_MASKED_CHOICE_H

#include "choose/situation.h"

/**
 * Returns the method that makes the swarm masked on a complete graph, or NULL if the keys, the problem or the links
 * exclude masks. *seconds is set to the time in which the shares of one round reach node 0.
 */
const char *p2pi_masked_choice(const p2p_swarm *swarm, const p2pi_situation *situation, double *seconds);

#endif
