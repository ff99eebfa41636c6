/* The mode (mode.h) of a masked run. */
#ifndef P2PI_MASKED_MODE_H
#define P2PI_MASKED_MODE_H

#include "node/protocol/components.h"

/** Process a BYE. */
p2pi_change p2pi_masked_mode_bye(p2pi_machine *self, p2pi_node_message *message);

#endif
