/*
 * Solves H s = b by conjugate gradients, for the Hessian H at x (hessian_free.h). Each product is a forward
 * difference of gradients: H p = (g(x + h p) - g(x)) / h, with h = probe_length / |p|.
 */
#include "core/base/numeric/hessian_free.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>

p2pi_hessian_free
p2pi_hessian_free_begin(p2p_view x, p2p_view g, p2p_view b, double probe_length, double *memory)
{
    const p2p_vec first = vec(x.dim, memory);
    const p2pi_hessian_free self = { .x = x,
                                     .probe_length = probe_length,
                                     .g = first,
                                     .solution = p2pi_nth(first, 1),
                                     .residual = p2pi_nth(first, 2),
                                     .direction = p2pi_nth(first, 3),
                                     .work = p2pi_nth(first, 4),
                                     .b_norm = p2p_vec_norm2(b) };

    p2p_vec_convert(self.g, g);
    p2p_vec_convert(self.residual, b);
    p2p_vec_convert(self.direction, b);
    p2p_vec_zero(self.solution);
    return self;
}

void
p2pi_hessian_free_point(const p2pi_hessian_free *self, p2p_vec point)
{
    p2p_vec_convert(self->work, self->x);
    p2pi_add(self->work, self->probe_length / p2pi_length(self->direction), self->direction);
    p2pi_assign(point, self->work);
}

/* One conjugate gradient step, given g = g(x + h p). Returns false, without moving, unless p'H p is positive. */
bool
p2pi_hessian_free_step(p2pi_hessian_free *self, p2p_view g)
{
    const p2p_vec r = self->residual, p = self->direction, hp = self->work;
    const double squares = p2pi_inner(r, r);

    p2p_vec_convert(hp, g);
    p2pi_add(hp, -1, self->g);
    p2p_vec_scale(hp, p2pi_length(p) / self->probe_length);
    const double alpha = squares / p2pi_inner(p, hp);

    if (!(alpha > 0 && isfinite(alpha)))
        return false;
    self->curvature = p2pi_inner(p, hp) / p2pi_inner(p, p);
    self->steps++;
    p2pi_add(self->solution, alpha, p);
    p2pi_add(r, -alpha, hp);
    p2p_vec_axpby(p, 1, p2p_view_of(r), p2pi_inner(r, r) / squares);
    return true;
}

double
p2pi_hessian_free_residual(const p2pi_hessian_free *self)
{
    return p2pi_length(self->residual) / self->b_norm;
}
