/* Tells the user which of the SIZE LIMITS in p2popt-features(7) may have kept a run from converging. */
#ifndef P2PI_SIZE_LIMITS_H
#define P2PI_SIZE_LIMITS_H

#include "core/node/protocol/components.h"

/** Call once the verdict is final. If the run has not converged, logs each relevant limit that it exceeds. */
void p2pi_size_limits_log(const p2pi_machine *self);

#endif
