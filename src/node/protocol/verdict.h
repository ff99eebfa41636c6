/* The evidence about the tolerance. It comes from the method if that tests its iterate, else from optimality checks. */
#ifndef P2PI_VERDICT_H
#define P2PI_VERDICT_H

#include "node/protocol/components.h"

/** Between two rounds. */
p2pi_verdict p2pi_verdict_of(const p2pi_machine *self);
/** Returns 1 if the method has met the tolerance without some nodes, and return-timeout has passed. */
int p2pi_verdict_asks_to_stop(const p2pi_machine *self);
/** As p2p_node_fit. */
p2p_fit p2pi_verdict_fit(const p2pi_machine *self);

#endif
