/*
 * Adaptive quantisation of the vectors in a check. At full precision, the checks of a large problem would cost as
 * much as its compressed rounds. Since the optimality measure is valid at any point, the nodes may round the mean's
 * difference from the previous point, which then compresses well (delta_coding.c). The gradient sums are never
 * rounded.
 *
 * A fixed precision would not work: after a long interval, or on an ill-conditioned problem, the rounded point could
 * have a much larger gradient than the mean. Each node therefore keeps enough bits to resolve its latest step, the
 * level at which the method itself perturbs the iterate.
 * Test: check_short_checks.c.
 *
 * The gradient in PRECOND keeps enough bits to reach the tolerance, or stays exact if the problem has bounds or a
 * proximal term. If the features are centred, the intercepts compensate for the rounding of the point. Checks with a
 * full Hessian and those of variational inequalities round none of these vectors.
 */
#include "core/base/numeric/inline_math.h"
#include "core/base/numeric/vector_entry.h"
#include "core/compress/coding/difference_code.h"
#include "core/compress/coding/ulp_code.h"
#include "core/judge/terms/evaluation_point.h"

#include <math.h>

/* Bits kept beyond the resolution of the latest step. With 0, dna and text in BENCH=large need more rounds. */
enum { SPARE_BITS = 4 };

/* Rounding would move an entry off its bound, or off the kink of a 1-norm. Test: rounding_leaves_an_entry_at_0. */
static bool
is_at_limit(const p2pi_judge *self, size_t k, double x_k)
{
    if (!self->problem->domain.active)
        return x_k == 0;
    const double fixed = p2pi_limits_fix_entry(self->problem, k, x_k);

    return x_k == 0 || p2pi_is_at_limit(p2pi_limits_of(self->problem, k), fixed);
}

/* Save x in self->sum during the countdown to a check, so that the last step can be measured. */
void
p2pi_check_remember_iterate(p2pi_judge *self, p2p_view x)
{
    if (!p2pi_check_may_round(self, &self->precond) || self->facts.is_ending || self->facts.countdown == 0)
        return;
    /* Only the last copy before the check is used. A margin of one round allows for rounds of unequal length. */
    if (self->facts.countdown > 2 * self->facts.hops_per_round)
        return;
    p2p_vec_copy(self->sum, x);
    self->s->has_last_iterate = true;
}

/*
 * Choose the precision of this check. An entry needs log2(distance from the previous point / latest step) bits to
 * resolve that step. The vector uses the average over its entries, which is independent of their units. self->sum
 * holds the previous round's iterate if has_last_iterate is set; otherwise nothing is rounded.
 */
void
p2pi_check_choose_bits(p2pi_judge *self, p2p_view x)
{
    double bits = 0;
    double count = 0;

    self->s->request.precision = 0;
    for (size_t k = 0; self->s->has_last_iterate && k < x.dim; k++) {
        const double x_k = p2pi_vector_entry(x, k);
        const double since_point = fabs(x_k - p2pi_vector_entry(p2p_view_of(self->point), k));
        const double last_move = fabs(x_k - p2pi_vector_entry(p2p_view_of(self->sum), k));

        if (since_point == 0 || is_at_limit(self, k, x_k))
            continue;
        bits += p2pi_fmin(p2pi_fmax(log2(since_point / last_move), 0), P2PI_DIFFERENCE_BITS_MAX);
        count++;
    }
    if (count > 0)
        self->s->request.precision = (uint32_t)fmin(ceil(bits / count) + SPARE_BITS, P2PI_DIFFERENCE_BITS_MAX);
}

/* Round the first `count` entries of self->sum relative to `terms` times the previous point. */
static void
round_entries(p2pi_judge *self, uint64_t terms, size_t count)
{
    const p2pi_difference_reference last = { p2p_view_of(self->point), (double)terms };

    for (size_t k = 0; k < count; k++) {
        const double sum_k = p2pi_vector_entry(p2p_view_of(self->sum), k);

        if (!is_at_limit(self, k, sum_k / (double)terms))
            p2pi_set_entry(self->sum, k, p2pi_difference_round(sum_k, last, k, self->s->request.precision));
    }
}

/*
 * On a plateau, an entry can grow until it overflows, while the gradient stays finite. The parent would take such a sum
 * for a forgery, so the previous point replaces it. Test: seed 4000002 of transformed_problems.py.
 */
static void
replace_if_overflowed(p2pi_judge *self, uint64_t terms)
{
    if (self->sums.probes == NULL || p2p_vec_first_nonfinite(p2p_view_of(self->sum)) == self->dim)
        return;
    p2p_vec_copy(self->sum, p2p_view_of(self->point));
    p2p_vec_scale(self->sum, (double)terms);
}

/*
 * The result of the final check must be the same at all nodes, but that of a neural network need not be the exact mean
 * of models that differ far more. Test: rounding_the_final_average_keeps_its_loss.
 */
static void
round_final_sum(p2pi_judge *self, uint64_t terms)
{
    const p2p_vec reference = self->facts.reference;

    if (reference.data == NULL ||
        !(self->problem->flags & (P2P_PROBLEM_NEURAL_NETWORK | P2P_PROBLEM_PSEUDO_GRADIENT)))
        return;
    p2p_vec_scale(reference, (double)terms);
    p2pi_ulp_round(self->sum, p2p_view_of(reference));
}

/*
 * Round self->sum, which is the sum of `terms` iterates. A rounding error in a weight shifts all predictions in
 * proportion to the column's mean, which may be a million times its spread. For a centred problem, the intercepts
 * therefore absorb these shifts and are not rounded.
 */
void
p2pi_check_round_sum(p2pi_judge *self, uint64_t terms)
{
    const p2pi_scales *centred = p2pi_problem_centres(self->problem);

    replace_if_overflowed(self, terms);
    round_final_sum(self, terms);
    if (self->s->request.precision == 0)
        return;
    p2pi_scales_centre(centred, self->sum);
    /* The weights precede the intercepts. Without centres, all entries are rounded. */
    round_entries(self, terms, centred != NULL ? centred->outputs * centred->features : self->sum.dim);
    p2pi_scales_uncentre(centred, self->sum);
}
