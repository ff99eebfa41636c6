/* The choice for a description with the key tolerate. It depends only on the graph, and is not a matter of speed. */
#ifndef P2PI_TOLERANT_CHOICE_H
#define P2PI_TOLERANT_CHOICE_H

#include "start/choose/situation.h"

/** As p2p_swarm_choose. The reason goes to the choice of the situation. */
p2p_status p2pi_tolerant_choice(p2p_swarm *swarm, p2pi_situation *situation);

#endif
