/* Logs each long wait of a node after its handshakes: for whom it waits, and how much longer. Names a slow neighbour once. */
#ifndef P2PI_WAITS_H
#define P2PI_WAITS_H

#include "core/node/protocol/components.h"

/** Call this at each tick. The line of a wait is repeated whenever its length has doubled. */
void p2pi_waits_log(p2pi_machine *self);

#endif
