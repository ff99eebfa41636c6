/*
 * Whole vectors would make the checks of a large problem as expensive as its compressed rounds. But any point gives a true
 * figure, so the nodes may round the mean. They round its difference from the last point, which is short to send
 * (delta_coding.c). The gradients at the point are never rounded.
 *
 * A fixed precision would fail. After a long interval or on an ill-conditioned problem, the rounded point could have a far
 * larger gradient than the mean. So a node keeps the bits that resolve the move of its last round. The method itself
 * disturbs the iterate at that level. Test: check_short_checks.c.
 */
#include "core/compress/coding/difference_code.h"
#include "core/node/checks/check_state.h"

#include <math.h>

/* The point keeps this number of bits beyond the last move. With 0, dna and text of BENCH=large need more rounds. */
enum { SPARE_BITS = 4 };
/* These further bits keep the error of the gradient of a metric four times below the goal of the residual. */
enum { GRADIENT_SPARE_BITS = 2 };
/* The verdict may need more than that goal. With these bits, an epoch can still gain almost four digits. */
enum { GRADIENT_BITS_LEAST = 12 };

/*
 * Returns true if the checks round their vectors. Those with a Hessian do not: it is far longer than the vectors, and
 * a problem that needs it also needs all their digits.
 */
static bool
may_round(const p2pi_optimality *self, const p2pi_precond *precond)
{
    return p2pi_check_sends_differences(self) && !precond->head->asks_hessian;
}

/* Rounding would move an entry off its bound, or off the kink of a 1-norm. Test: rounding_leaves_an_entry_at_0. */
static bool
is_at_limit(const p2pi_optimality *self, size_t k, double x_k)
{
    if (!self->problem->domain.active)
        return x_k == 0;
    const double fixed = p2pi_limits_fix_entry(self->problem, k, x_k);

    return x_k == 0 || p2pi_is_at_limit(p2pi_limits_of(self->problem, k), fixed);
}

void
p2pi_check_remember_iterate(p2pi_optimality *self, p2p_view x)
{
    if (!may_round(self, &self->precond) || self->s->wave != P2PI_WAVE_START || self->s->countdown == 0)
        return;
    p2p_vec_copy(self->sum, x);
    self->s->has_last_iterate = true;
}

/*
 * An entry needs log2(distance from the last point / last move) bits to resolve its last move. The vector gets the
 * mean of these numbers, which does not depend on the units of the entries.
 */
void
p2pi_check_choose_bits(p2pi_optimality *self, p2p_view x)
{
    double bits = 0;
    double count = 0;

    self->s->bits = 0;
    for (size_t k = 0; self->s->has_last_iterate && k < x.dim; k++) {
        const double x_k = p2p_vec_get(x, k);
        const double since_point = fabs(x_k - p2p_vec_get(p2p_view_of(self->point), k));
        const double last_move = fabs(x_k - p2p_vec_get(p2p_view_of(self->sum), k));

        if (since_point == 0 || is_at_limit(self, k, x_k))
            continue;
        bits += fmin(fmax(log2(since_point / last_move), 0), P2PI_DIFFERENCE_BITS_MOST);
        count++;
    }
    if (count > 0)
        self->s->bits = (uint32_t)fmin(ceil(bits / count) + SPARE_BITS, P2PI_DIFFERENCE_BITS_MOST);
}

static void
round_entries(p2pi_optimality *self, uint64_t terms, size_t count)
{
    const p2pi_difference_reference last = { p2p_view_of(self->point), (double)terms };

    for (size_t k = 0; k < count; k++) {
        const double sum_k = p2p_vec_get(p2p_view_of(self->sum), k);

        if (!is_at_limit(self, k, sum_k / (double)terms))
            p2p_vec_set(self->sum, k, p2pi_difference_round(sum_k, last, k, self->s->bits));
    }
}

/*
 * The error of a weight moves all scores by the mean of its column, which may be a million times its spread. So the
 * intercepts of a centred problem make up for these errors, and are not rounded.
 */
void
p2pi_check_round_sum(p2pi_optimality *self, uint64_t terms)
{
    const p2pi_scales *centred = p2pi_problem_centres(self->problem);

    if (self->s->bits == 0)
        return;
    p2pi_scales_centre(centred, self->sum);
    round_entries(self, terms, centred != NULL ? centred->outputs * centred->features : self->sum.dim);
    p2pi_scales_uncentre(centred, self->sum);
}

/*
 * An epoch converges to the point whose gradient is the error of this rounding (core/preconditioner/coordinates.h). With a
 * prox, the gradient does not tend to 0, so a relative error would never vanish.
 * Test: the_gradient_of_a_preconditioner_is_exact_with_a_set.
 */
void
p2pi_check_round_gradient(const p2pi_optimality *self, const p2pi_precond *next, double residual)
{
    const double goal = residual * next->head->size;
    double length = 0;

    if (!may_round(self, next) || self->problem->domain.active || self->problem->user.prox != NULL)
        return;
    for (size_t k = 0; k < next->dim; k++)
        length = hypot(length, p2pi_scale_value(next->scales[k]) * next->gradient[k]);
    const double needed = fmax(ceil(log2(length / goal)) + GRADIENT_SPARE_BITS, GRADIENT_BITS_LEAST);
    const unsigned bits = (unsigned)fmin(needed, P2PI_DIFFERENCE_BITS_MOST);

    for (size_t k = 0; k < next->dim; k++)
        next->gradient[k] = p2pi_difference_round(next->gradient[k], (p2pi_difference_reference){ 0 }, k, bits);
}
