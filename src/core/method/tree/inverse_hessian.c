/*
 * The L-BFGS approximation H of the inverse Hessian (inverse_hessian.h). It starts from a multiple of the inverse of
 * a sketch V V' + c I, where c is the "level", and is updated with pairs of a step s and the resulting gradient
 * difference y.
 */
#include "core/method/tree/inverse_hessian.h"

#include <math.h>

p2p_status
p2pi_inverse_init(p2pi_inverse_hessian *self, p2p_method_context *m, size_t columns, size_t pairs)
{
    if ((self->head = p2p_state_bytes(m, "model", sizeof *self->head)) == NULL)
        return P2P_ENOMEM;
    self->pairs = (p2pi_lbfgs_pairs){ .head = &self->head->pairs, .capacity = pairs };
    P2P_TRY(p2pi_doubles_new(m, "model.columns", columns, &self->columns));
    P2P_TRY(p2pi_doubles_new(m, "model.steps", pairs, &self->pairs.steps));
    return p2pi_doubles_new(m, "model.changes", pairs, &self->pairs.changes);
}

/*
 * Start from a new sketch, storing its orthogonal columns as v / sqrt(|v|^2 + c). The level stays above the rounding
 * errors of the leading column, so that H is positive definite.
 */
void
p2pi_inverse_reset(p2pi_inverse_hessian *self, p2pi_hessian_sketch *sketch)
{
    p2pi_inverse_head *h = self->head;

    p2pi_sketch_reduce(sketch, self->columns.dim);
    *h = (p2pi_inverse_head){ .count = sketch->head->count, .level = sketch->head->level, .scale = 1 };
    if (h->count > 0)
        h->level = fmax(h->level, 1e-12 * sketch->values[0]);
    h->trace = (double)self->columns.dim * h->level;
    for (size_t j = 0; j < h->count; j++) {
        const p2p_vec v = p2pi_nth(self->columns, j);
        double square;

        p2pi_assign(v, p2pi_nth(sketch->columns, j));
        h->trace += square = p2pi_inner(v, v);
        p2p_vec_scale(v, 1 / sqrt(square + h->level));
    }
}

/* v = scale (V V' + c I)^-1 v, by the Woodbury identity. */
static void
invert_sketch(const p2pi_inverse_hessian *self, double scale, p2p_vec v)
{
    for (size_t j = 0; j < self->head->count; j++)
        p2pi_add(v, -p2pi_inner(p2pi_nth(self->columns, j), v), p2pi_nth(self->columns, j));
    p2p_vec_scale(v, scale / self->head->level);
}

/* Store a pair with s'y > 0, and scale the inverse sketch H_0 by s'y / y'H_0 y. Overwrites s. */
void
p2pi_inverse_learn(p2pi_inverse_hessian *self, p2p_vec s, p2p_vec y)
{
    if (!p2pi_pairs_add(&self->pairs, s, y))
        return;
    const double curvature = p2pi_pairs_newest(&self->pairs, &y);

    p2pi_assign(s, y);
    invert_sketch(self, 1, s);
    const double scale = curvature / p2pi_inner(y, s);

    if (scale > 0 && isnormal(scale))
        self->head->scale = scale;
}

static void
apply_initial(const void *context, p2p_vec v)
{
    const p2pi_inverse_hessian *self = context;

    invert_sketch(self, self->head->scale, v);
}

void
p2pi_inverse_apply(const p2pi_inverse_hessian *self, p2p_vec v)
{
    p2pi_pairs_apply(&self->pairs, NULL, apply_initial, self, v);
}
