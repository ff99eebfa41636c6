/* Finds the entries of a checked point that should be 0 (exact_zeros.h). Tests: python/tests/test_exact_zeros.py. */
#include "core/judge/kinds/exact_zeros.h"

#include "core/problem/limits.h"

#include <p2popt/internal/problem_details.h>

/* Returns 1 / L, or else the step size of the method. It is 0 or NaN if neither is known. */
static double
common_step(const p2pi_judge *self)
{
    const p2pi_evidence *e = &self->s->evidence;

    return isfinite(e->smoothness) ? e->weight / e->smoothness : self->s->step;
}

/*
 * Make self->work the move that takes the superfluous entries to 0. Each entry has a step of about 1 / H_kk, because
 * 1 / L would leave those in small units alone. L belongs to the entry with the least scale. In centred variables,
 * the intercept takes over the mean effect of a column.
 */
static void
find_move(const p2pi_judge *self)
{
    const p2pi_scales *scales = p2pi_problem_best_scales(self->problem);
    const bool is_measured = self->precond.dim > 0 && p2pi_precond_exists(&self->precond);
    const double unit = sqrt(common_step(self)) / p2pi_scales_min(scales, self->dim);

    p2p_vec_copy(self->work, p2p_view_of(self->sum));
    p2pi_scales_centre_gradient(scales, self->work);
    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->problem, k);
        const double t =
            is_measured ? p2pi_scale_value(self->precond.scales[k]) : unit * p2pi_scales_factor(scales, k);
        const double x_k = p2p_vec_get(p2p_view_of(self->point), k);
        const double y_k = x_k - t * t * p2p_vec_get(p2p_view_of(self->work), k);
        const bool vanishes = limits.l1 > 0 && isfinite(y_k) && p2pi_limits_prox_entry(limits, t * t, y_k) == 0;

        p2p_vec_set(self->work, k, vanishes ? -x_k : 0);
    }
    p2pi_scales_uncentre(scales, self->work);
}

/* A ball or a user-defined prox couples the entries, so the whole step is taken. */
static p2p_status
find_sparser_point(const p2pi_judge *self)
{
    const double step = common_step(self);

    if (p2pi_set_is_preconditionable(self->problem)) {
        find_move(self);
        p2p_vec_axpy(self->work, 1, p2p_view_of(self->point));
        return P2P_OK;
    }
    p2p_vec_copy(self->work, p2p_view_of(self->point));
    if (!(step > 0))
        return P2P_OK;
    p2p_vec_axpy(self->work, -step, p2p_view_of(self->sum));
    return p2p_problem_prox(self->problem, step, self->work);
}

static size_t
count_zeros(p2p_view x)
{
    size_t count = 0;

    for (size_t k = 0; k < x.dim; k++)
        count += p2p_vec_get(x, k) == 0;
    return count;
}

/*
 * The zeros must not cost a run its success. They are given up if the round limit leaves no time to evaluate them, or
 * if they have missed the goal before and the run has stalled since. A resumed solution stays unchanged.
 */
static bool
may_try(const p2pi_judge *self)
{
    const bool has_time = self->facts.round + self->facts.hops_max < (uint64_t)self->values->rounds;

    if (!(self->problem->flags & P2P_PROBLEM_PROX) || (self->problem->flags & P2P_PROBLEM_VI) || self->facts.repeats)
        return false;
    return has_time && !(self->has_tried_zeros && p2pi_check_has_stalled(&self->s->history));
}

/* Each further point has more zeros than the last, so a check has only finitely many. */
p2p_status
p2pi_zeros_restore(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j)
{
    p2pi_point_request *request = &self->s->request;

    if (!p2pi_meets_goal(a) || !self->facts.includes_enough || !may_try(self))
        return P2P_OK;
    P2P_TRY(find_sparser_point(self));
    if (count_zeros(p2p_view_of(self->work)) <= count_zeros(p2p_view_of(self->point)))
        return P2P_OK;
    p2p_vec_copy(self->sum, p2p_view_of(self->work));
    request->is_trial = self->has_tried_zeros = j->has_next_point = true;
    request->order = (p2pi_sketch_order){ 0 };
    return P2P_OK;
}
