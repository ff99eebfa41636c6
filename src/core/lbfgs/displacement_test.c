/* Displaces the model of gossip-lbfgs, and watches its way back (displacement_test.h). */
#include "core/lbfgs/displacement_test.h"

#include "core/base/numeric/probe_direction.h"
#include "core/preconditioner/curvature/precond_builder.h"

#include <math.h>

/* The distance that counts as a return, as a multiple of the optimistic estimate of the error. Chosen empirically. */
enum { ERROR_MARGIN = 30 };
/* A longer displacement, as a share of the size of x, might leave the basin. Chosen empirically. */
static const double SHARE_MAX = 0.01;

void
p2pi_displacement_test_init(p2pi_displacement_test *self, p2pi_shared_model *model, p2pi_lbfgs_memory *memory)
{
    *self = (p2pi_displacement_test){ .model = model };
    if (p2pi_problem_is_built_in(model->problem) || memory->dim <= P2PI_SMALL_DIM_MAX)
        return;
    self->s = p2pi_lbfgs_bytes(memory, "displacement", sizeof *self->s);
    self->anchor = p2pi_lbfgs_vectors(memory, "displacement.anchor", 1);
}

void
p2pi_displacement_test_abandon(p2pi_displacement_test *self)
{
    if (self->s != NULL)
        self->s->is_away = false;
}

bool
p2pi_displacement_test_is_away(const p2pi_displacement_test *self)
{
    return self->s != NULL && self->s->is_away;
}

/* An entry without any effect must keep its initial value. */
static void
draw_step(const p2pi_shared_model *model)
{
    const double *b = model->b.data, *start = model->start.data, *slope = model->slope.data;
    const double *t = model->inverse.t.data, *is_free = model->inverse.is_free.data;

    for (size_t k = 0; k < model->b.dim; k++) {
        const bool has_effect = b[k] != start[k] || slope[k] != 0;

        p2pi_doubles_of(model->step)[k] = is_free[k] && has_effect ? t[k] * p2pi_direction_entry(k, 0) : 0;
    }
}

double
p2pi_displacement_test_error_max(const p2pi_displacement_test *self, double size)
{
    return self->s != NULL ? SHARE_MAX * size * p2pi_least_component(self->model->b.dim) / ERROR_MARGIN : 0;
}

bool
p2pi_displacement_test_begin(p2pi_displacement_test *self, double error, double size, size_t nodes)
{
    p2pi_shared_model *model = self->model;
    const double length = ERROR_MARGIN * error / p2pi_least_component(model->b.dim);

    if (self->s == NULL || !(error <= p2pi_displacement_test_error_max(self, size)))
        return false;
    draw_step(model);
    const double share = length / p2pi_inverse_step_norm(&model->inverse, model->step);

    if (!isnormal(share))
        return false;
    *self->s = (p2pi_displacement_state){ .spacing = model->head->spacing, .is_away = true };
    p2pi_assign(self->anchor, model->x);
    p2p_vec_scale(model->step, share);
    p2pi_model_jump(model, nodes);
    return true;
}

/* The distance is measured, because bounds may have shortened the displacement, or a node may have rejected it. */
bool
p2pi_displacement_test_take(p2pi_displacement_test *self)
{
    p2pi_shared_model *model = self->model;

    p2p_vec_sub(model->step, p2p_view_of(self->anchor), p2p_view_of(model->b));
    const double distance = p2pi_inverse_step_norm(&model->inverse, model->step);

    self->s->farthest = fmax(self->s->farthest, distance);
    if (!(distance < p2pi_least_component(model->b.dim) * self->s->farthest))
        return false;
    p2pi_model_jump(model, 1);
    model->head->spacing = self->s->spacing;
    self->s->is_away = false;
    return true;
}
