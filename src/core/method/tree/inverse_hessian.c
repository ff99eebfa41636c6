/*
 * The L-BFGS approximation H of the inverse Hessian (inverse_hessian.h). It starts from a multiple of the inverse of
 * a sketch V V' + c I, where c is the "level", and is updated with pairs of a step s and the resulting gradient
 * difference y.
 */
#include "core/method/tree/inverse_hessian.h"

#include <math.h>
#include <sys/param.h>

p2p_status
p2pi_inverse_init(p2pi_inverse_hessian *self, p2p_context *m, size_t columns, size_t pairs)
{
    self->capacity = pairs;
    if ((self->head = p2p_alloc_state(m, "model", sizeof *self->head)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_doubles_new(m, "model.columns", columns, &self->columns));
    P2P_TRY(p2pi_doubles_new(m, "model.steps", pairs, &self->steps));
    return p2pi_doubles_new(m, "model.changes", pairs, &self->changes);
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
    p2pi_inverse_head *h = self->head;
    const size_t slot = (size_t)(h->pairs % self->capacity);
    const double curvature = p2pi_inner(s, y);
    double scale;

    if (!(curvature > 0 && isnormal(curvature)))
        return;
    h->pairs++;
    h->curvature[slot] = curvature;
    p2pi_assign(p2pi_nth(self->steps, slot), s);
    p2pi_assign(p2pi_nth(self->changes, slot), y);
    p2pi_assign(s, y);
    invert_sketch(self, 1, s);
    scale = curvature / p2pi_inner(y, s);
    h->scale = scale > 0 && isnormal(scale) ? scale : h->scale;
}

/* v = H v, by the two-loop recursion. */
void
p2pi_inverse_apply(const p2pi_inverse_hessian *self, p2p_vec v)
{
    const p2pi_inverse_head *h = self->head;
    const uint64_t oldest = h->pairs - MIN(h->pairs, self->capacity);
    double factor[P2PI_PAIRS_MAX] = { 0 };

    for (uint64_t k = h->pairs; k-- > oldest;) {
        const size_t i = (size_t)(k % self->capacity);

        factor[i] = p2pi_inner(p2pi_nth(self->steps, i), v) / h->curvature[i];
        p2pi_add(v, -factor[i], p2pi_nth(self->changes, i));
    }
    invert_sketch(self, h->scale, v);
    for (uint64_t k = oldest; k < h->pairs; k++) {
        const size_t i = (size_t)(k % self->capacity);

        p2pi_add(v, factor[i] - p2pi_inner(p2pi_nth(self->changes, i), v) / h->curvature[i],
                 p2pi_nth(self->steps, i));
    }
}
