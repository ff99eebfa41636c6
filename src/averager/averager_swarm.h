/* Derives the configuration of an averager, and of its underlying node, from the application's configuration. */
#ifndef P2PI_AVERAGER_SWARM_H
#define P2PI_AVERAGER_SWARM_H

#include "averager/slicing.h"

/**
 * Copy the application's configuration and add the averager's defaults. The caller destroys *out, even after an
 * error. Fails with P2P_ENOTSUP if a given setting would have no effect.
 */
p2p_status p2pi_averager_swarm_new(p2p_swarm **out, const p2p_swarm *given);
/** Turn that copy into the configuration of the node, whose messages are at most `longest` bytes long. */
p2p_status p2pi_averager_swarm_finish(p2p_swarm *self, const p2pi_slicing *slicing, int hops, size_t longest);

#endif
