/* A masked run, from its handshakes to its first round. It replaces starting.h. */
#ifndef P2PI_MASKED_START_H
#define P2PI_MASKED_START_H

#include "node/protocol/components.h"

/** Make the components of a masked run. P2P_ENOTSUP: the node has a setting that masks cannot serve. */
p2p_status p2pi_masked_start_assemble(p2pi_machine *self);
/** Go on as far as the results of the sums have arrived. */
void p2pi_masked_start_advance(p2pi_machine *self, int report);

#endif
