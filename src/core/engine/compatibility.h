/* Checks that method, compressor, aggregator, channel, topology and problem work together. */
#ifndef P2PI_COMPATIBILITY_H
#define P2PI_COMPATIBILITY_H

#include "core/engine/part.h"

/** Before `start` of the method, by its traits. P2P_ENOTSUP. */
p2p_status p2pi_fits_declared(const p2pi_part *part, unsigned compressor_traits);
/** After `start`, by the features that it has used. P2P_ENOTSUP. */
p2p_status p2pi_fits_started(p2pi_part *part, unsigned compressor_traits);
/** Returns the reason why the swarm key patience cannot work, or NULL. */
const char *p2pi_obstacle_to_skipping(const p2pi_part *part);
/** After the start: as the member `exact` of p2pi_engine_traits. */
bool p2pi_is_exact(const p2pi_part *part);

#endif
