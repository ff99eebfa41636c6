/*
 * A node that waits in silence looks as if it hung. This module logs each long wait after the handshakes: for which
 * nodes it waits, and how much longer. It also measures the share of the waits, and names a slow neighbour once.
 */
#ifndef P2PI_WAIT_LOG_H
#define P2PI_WAIT_LOG_H

#include "core/node/protocol/components.h"

/** Call this at each tick. The line of a wait is repeated whenever its length has doubled. */
void p2pi_wait_log_tick(p2pi_machine *self);

#endif
