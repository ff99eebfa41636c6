/*
 * A node that waits silently appears to hang, so this module logs every long wait after the handshakes, saying which
 * nodes are awaited and for how much longer. It also measures idle time, and reports the swarm's bottleneck once.
 */
#ifndef P2PI_WAIT_LOG_H
#define P2PI_WAIT_LOG_H

#include "core/node/protocol/components.h"

/** Call at every tick. A wait is logged again whenever its duration has doubled. */
void p2pi_wait_log_tick(p2pi_machine *self);

#endif
