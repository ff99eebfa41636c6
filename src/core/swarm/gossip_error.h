/* The error of a compressor as acold will use it, for decisions that are made before any node has started. */
#ifndef P2PI_GOSSIP_ERROR_H
#define P2PI_GOSSIP_ERROR_H

#include <p2popt/compressor.h>

/**
 * Returns the excess error u of error_gains.h, which is 0 for the default compressor. It is also 0 if the compressor
 * does not fit the shape, because the nodes report that.
 */
double p2pi_gossip_excess_error(const char *spec, const p2p_vector_shape *shape);

#endif
