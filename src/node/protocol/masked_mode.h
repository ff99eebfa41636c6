/* The mode (mode.h) of a masked run. */
#ifndef P2PI_MASKED_MODE_H
#define P2PI_MASKED_MODE_H

#include "node/protocol/components.h"

/** Process a BYE. */
p2pi_change p2pi_masked_mode_bye(p2pi_machine *self, p2pi_node_message *message);
/** Greet silent sites again, and end the node after a failure that ends the run. Call this at each tick of all phases. */
void p2pi_masked_mode_review(p2pi_machine *self);

#endif
