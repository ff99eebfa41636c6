/* The proximal gradient steps after SGD (proximal_finish.h). Tests: python/tests/test_exact_zeros.py. */
#include "core/judge/kinds/proximal_finish.h"

#include "core/problem/evaluation.h"
#include "core/problem/limits.h"

/* Independent columns need one or two steps, and those with a correlation of 0.8 up to seven. Chosen empirically. */
enum { STEPS = 10 };

struct p2pi_proximal_finish {
    p2p_vec x, g;         /* the best point, and its mean gradient */
    double value, weight; /* f at x, and the weight of the sites that it covers; 0: there is no such point */
    double step;          /* in the scaled variables, whose curvatures are near 1 */
    double squares;       /* of the latest move in those variables */
    unsigned steps;
};

static bool
has_1_norm(const p2p_problem *problem)
{
    for (size_t i = 0; i < problem->domain.count; i++)
        if (problem->domain.parts[i].limits.l1 > 0)
            return true;
    return false;
}

p2pi_proximal_finish *
p2pi_proximal_finish_new(const p2pi_judge *self)
{
    const p2p_problem *problem = self->problem;

    if (!p2pi_problem_is_built_in(problem) || !has_1_norm(problem) || !p2pi_is_separable_minimisation(problem))
        return NULL;
    p2pi_proximal_finish *finish = p2pi_arena_take(self->arena, sizeof *finish);

    if (finish != NULL && p2pi_check_allocate_vector(self, &finish->x))
        p2pi_check_allocate_vector(self, &finish->g);
    return finish;
}

void
p2pi_proximal_finish_begin(p2pi_judge *self)
{
    if (self->finish == NULL)
        return;
    *self->finish = (p2pi_proximal_finish){ .x = self->finish->x, .g = self->finish->g };
    self->s->request.is_auxiliary = true;
}

p2p_status
p2pi_proximal_finish_evaluate(p2pi_judge *self, bool has_data)
{
    const p2p_view x = p2p_view_of(self->point);

    self->s->evidence = (p2pi_evidence){ 0 };
    p2p_vec_zero(self->sum);
    if (!has_data)
        return P2P_OK;
    self->s->evidence = (p2pi_evidence){ .weight = self->problem->weight, .value = p2pi_own_value(self->problem, x) };
    return p2pi_problem_unchecked_grad(self->problem, x, NULL, 0, self->sum);
}

/* Returns the inverse of the curvature between the best point and the evaluated one, if that is positive. */
static double
secant_step(const p2pi_judge *self)
{
    const p2pi_proximal_finish *f = self->finish;
    double bend = 0;

    for (size_t k = 0; k < self->dim; k++)
        bend += (p2p_vec_get(p2p_view_of(self->point), k) - p2p_vec_get(p2p_view_of(f->x), k)) *
                (p2p_vec_get(p2p_view_of(self->sum), k) - p2p_vec_get(p2p_view_of(f->g), k));
    return bend > 0 ? f->squares / bend : f->step;
}

/* Accept or reject the evaluated point. If the sites have changed, earlier values no longer compare. */
static void
take_point(const p2pi_judge *self)
{
    p2pi_proximal_finish *f = self->finish;
    const p2pi_evidence *e = &self->s->evidence;
    const bool is_first = f->weight == 0 || e->weight != f->weight;
    const double value = e->value / e->weight;

    p2p_vec_scale(self->sum, 1 / e->weight);
    if (!is_first && !(value <= f->value)) {
        f->step = fmin(secant_step(self), f->step / 2);
        return;
    }
    f->step = is_first ? 1 : secant_step(self);
    f->value = value;
    f->weight = e->weight;
    p2p_vec_copy(f->x, p2p_view_of(self->point));
    p2p_vec_copy(f->g, p2p_view_of(self->sum));
}

/* Make self->sum the next point. Returns false if the step is 0 or not finite. */
static bool
take_step(const p2pi_judge *self)
{
    p2pi_proximal_finish *f = self->finish;
    const p2pi_scales *scales = p2pi_problem_best_scales(self->problem);

    p2p_vec_copy(self->sum, p2p_view_of(f->g));
    p2pi_scales_centre_gradient(scales, self->sum);
    f->squares = 0;
    for (size_t k = 0; k < self->dim; k++) {
        const double factor = p2pi_scales_factor(scales, k), step = f->step * factor * factor;
        const double x_k = p2p_vec_get(p2p_view_of(f->x), k);
        const double y_k = x_k - step * p2p_vec_get(p2p_view_of(self->sum), k);
        const double move = p2pi_limits_prox_entry(p2pi_limits_of(self->problem, k), step, y_k) - x_k;

        f->squares += isfinite(y_k) ? pow(move / factor, 2) : NAN;
        p2p_vec_set(self->sum, k, move);
    }
    p2pi_scales_uncentre(scales, self->sum);
    p2p_vec_axpy(self->sum, 1, p2p_view_of(f->x));
    p2pi_limits_fix_rounding(self->problem, self->sum);
    return isnormal(f->squares);
}

void
p2pi_proximal_finish_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    j->has_next_point = true;
    take_point(self);
    if (self->finish->steps++ < STEPS && take_step(self))
        return;
    p2p_vec_copy(self->sum, p2p_view_of(self->finish->x));
    self->s->request.is_auxiliary = false;
}
