/* The loop over the entries of an edge in optimiser_acold.h. It is the main cost of a round, so it has vector code. */
#ifndef P2PI_EDGE_KERNELS_H
#define P2PI_EDGE_KERNELS_H

#include <p2popt/vector.h>

/** One end of an edge. The vectors have the size and type of d. */
typedef struct {
    const void *reference;
    const void *levels; /* of gradient_sizes.h; NULL at both ends: all sizes are 1 */
    double gain;
} p2pi_edge_end;

/**
 * d += min(own.gain size_own, other.gain size_other) (e_own - e_other), for the entries from .. end - 1. Swapped ends
 * give exactly the opposite change.
 *
 * References within a few rounding errors count as equal. Gossip cannot remove such a difference. Steps that are as
 * short cannot either, so d would grow for ever. Test: test_a_steep_fall_of_the_rate_keeps_the_duals_small.
 */
void p2pi_edge_add_difference(p2p_vec d, size_t from, size_t end, p2pi_edge_end own, p2pi_edge_end other);

#endif
