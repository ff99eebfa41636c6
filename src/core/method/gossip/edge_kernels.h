/* The per-edge dual update of optimiser_acold.h. It dominates the cost of a round, so it is vectorised. */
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
 * d += min(own.gain size_own, other.gain size_other) (e_own - e_other) for the entries from .. end - 1. Swapping the
 * ends gives exactly the opposite change.
 *
 * References that differ by only a few rounding errors are treated as equal. Neither gossip nor equally tiny steps
 * can remove such a difference, so d would otherwise grow for ever. Test:
 * test_a_steep_fall_of_the_rate_keeps_the_duals_small.
 */
void p2pi_edge_add_difference(p2p_vec d, size_t from, size_t end, p2pi_edge_end own, p2pi_edge_end other);

#endif
