/*
 * Parameter-free step sizes for a stochastic variational inequality, one for each entry, because the players rarely
 * have the same units. With the anchor a of noisy_vi.h, the operator plus the dual vector f, and the round k:
 *
 *     size^2 = running mean of f^2
 *     r      = |a - x_0|, which it follows at once upwards, and slowly downwards
 *     t      = 3 h b r / (size sqrt(k + 10))         b = (mean of r size over the entries / (r size))^(1/3)
 *
 * As in DoG (arXiv:2302.12022), the distance covered so far stands in for that to the solution. It is measured at the
 * anchor, because an iterate that circles would otherwise lengthen its own steps. r size is in the units of the payoff
 * for every entry, so b can speed up a player whose solution is near x_0 without depending on any unit. The
 * *haste* h rises from 1 in the first rounds, for as long as f leads away from x_0.
 *
 * Neighbours exchange size^2 and 1 / t^2 as the levels of gradient_sizes.h. They average the first, because in a Nash
 * game only one node knows an entry of the operator, and weight their edge by the second.
 * The rule is a heuristic.
 */
#ifndef P2PI_NOISY_VI_STEPS_H
#define P2PI_NOISY_VI_STEPS_H

#include "core/method/gossip/gradient_sizes.h"

typedef struct {
    p2pi_gradient_sizes levels; /* its v holds size^2 for all entries, and then 1 / t^2 */
    p2p_vec origin;             /* x_0 */
    double *r;
    double rounds; /* that this node has begun */
    double haste;  /* the logarithm of h */
    double brake;  /* running mean of <f, x_0 - x>; r grows only while f leads away from x_0 */
    double *t;     /* of this round */
} p2pi_noisy_vi_steps;

p2p_status p2pi_noisy_vi_steps_start(p2pi_noisy_vi_steps *self, p2p_method_context *m);
/** Returns 1 / sqrt(k + 10). */
double p2pi_noisy_vi_decay(const p2p_method_context *m);
/** Set self->t, and send its levels. It is 0 in the first round of a node that has joined. */
p2p_status p2pi_noisy_vi_steps_send(p2pi_noisy_vi_steps *self, p2p_method_context *m, p2p_view f, p2p_view anchor,
                                    double factor);
/** *levels receives the levels at both ends of each edge. */
p2p_status p2pi_noisy_vi_steps_receive(p2pi_noisy_vi_steps *self, p2p_method_context *m, const p2p_edge **levels);

/** Returns the rounded 1 / t of entry k at one end of an edge. */
static inline double
p2pi_noisy_vi_inverse_step(const p2pi_noisy_vi_steps *self, p2p_view levels, size_t k)
{
    return self->levels.of_level[p2pi_level_at(levels, self->origin.dim + k)];
}

#endif
