/*
 * The inner loops of gossip. They are memory-bound, so each is fused to read all of its operands in one pass.
 *
 * Operands marked loose may be unaligned, as message payloads are.
 */
#ifndef P2PI_GOSSIP_KERNELS_H
#define P2PI_GOSSIP_KERNELS_H

#include <p2popt/vector.h>

/** z = a y + b sum_j weight_j source_j, in the order of j; y is not read if a = 0. Sources are loose. */
void p2pi_gossip_mix(double a, p2p_view y, double b, size_t count, const void *const *source, const double *weight,
                     p2p_vec z);

/** The use of a Laplacian s: z = y + a s. If y has no data, z = s. If z has no data, s is not needed. */
typedef struct {
    p2p_vec z;
    p2p_view y;
    double a;
} p2pi_gossip_result;

/** Use a Laplacian that exists as a vector. */
void p2pi_gossip_use(p2p_view s, p2pi_gossip_result out);

/**
 * s = sum_j weight_j (own - source_j) over j < count, with own = source[count]. Sources are loose. If dual is not
 * NULL, also dual_j += c weight_j (own - source_j), and dual[count] = sum_j dual_j.
 *
 * The difference at the other end of the edge is the exact negative, so the two duals stay negatives of each other.
 */
void p2pi_gossip_laplacian(p2p_view shape, size_t count, const void *const *source, const double *weight, double c,
                           void *const *dual, p2pi_gossip_result out);

/** sum = sum_j dual_j, with the bits that p2pi_gossip_laplacian would leave. */
void p2pi_gossip_sum(size_t count, void *const *dual, p2p_vec sum);

/** e += a q, q loose. */
void p2pi_gossip_update(p2p_vec e, double a, const void *q);

/** q = y - e, with q loose. e may have no data. Returns the index of the first q_i that is not finite, or y.dim. */
size_t p2pi_gossip_innovation(p2p_view y, p2p_view e, void *q);

/** Whether dim reals, loose, are all finite. */
bool p2pi_gossip_is_finite(size_t dim, p2p_dtype type, const void *q);

/** How many entries have |x_i| > limit. */
size_t p2pi_gossip_outside(p2p_view x, double limit);

#endif
