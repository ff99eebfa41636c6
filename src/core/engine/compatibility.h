/* Checks that method, compressor, aggregator, channel, topology and problem work together. */
#ifndef P2PI_COMPATIBILITY_H
#define P2PI_COMPATIBILITY_H

#include "core/engine/part.h"

/** Check the method's declared traits, before its `start` runs. Fails with P2P_ENOTSUP. */
p2p_status p2pi_fits_declared(const p2pi_part *part, unsigned compressor_traits);
/** Check the features that `start` actually used. Fails with P2P_ENOTSUP. */
p2p_status p2pi_fits_started(p2pi_part *part, unsigned compressor_traits);
/** Returns the reason why the straggler-timeout setting cannot be used, or NULL. */
const char *p2pi_obstacle_to_skipping(const p2pi_part *part);
/** Computes p2pi_engine_traits.exact for a started method. */
bool p2pi_is_exact(const p2pi_part *part);

/** Returns true if a method with these traits uses each edge of a directed or time-varying graph both ways. */
bool p2pi_method_needs_both_directions(unsigned method_traits, unsigned topology_traits);

#endif
