/* Heartbeats and timeouts during the rounds. */
#ifndef P2PI_ROUND_TICKS_H
#define P2PI_ROUND_TICKS_H

#include "core/node/protocol/components.h"

void p2pi_round_tick(p2pi_machine *self);

#endif
