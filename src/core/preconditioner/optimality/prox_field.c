/* Evaluates the field that replaces the gradient beside a ball or a user-defined prox (prox_field.h). */
#include "core/preconditioner/optimality/prox_field.h"

#include "core/base/numeric/double_vectors.h"
#include "core/problem/limits.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <stdlib.h>

enum { VECTORS = 6 };
/* A push that raises F by more has led to another face. Chosen empirically. */
enum { PRESSED_RISE_MAX = 1000 };

static double
step_of(const p2pi_prox_field *self, size_t k)
{
    const double t = p2pi_scale_value(self->precond.scales[k]);

    return t * t;
}

/* Set `after` to P(before). A user's prox takes the problem's type, so `before` is rounded to that first. */
static void
apply_prox(p2pi_prox_field *self)
{
    const p2pi_domain *domain = &self->problem->domain;
    const size_t dim = self->precond.dim;

    if (self->problem->user.prox != NULL) {
        p2p_vec_convert(self->work, view(dim, self->before));
        p2p_vec_convert(vec(dim, self->before), p2p_view_of(self->work));
        if (p2p_vec_first_nonfinite(p2p_view_of(self->work)) < dim ||
            p2p_problem_prox(self->problem, step_of(self, 0), self->work) != P2P_OK)
            p2p_vec_fill(self->work, NAN);
        p2p_vec_convert(vec(dim, self->after), p2p_view_of(self->work));
        return;
    }
    p2p_vec_copy(vec(dim, self->after), view(dim, self->before));
    for (size_t i = 0; i < domain->count; i++) {
        const p2pi_domain_part *part = &domain->parts[i];

        if (!p2pi_prox_is_separable(&part->prox))
            p2pi_domain_apply_part(part, step_of(self, part->offset), vec(part->dim, self->after + part->offset));
    }
}

/* Only the effect of the prox is added, because y - (y - s g) would lose a small gradient to cancellation. */
p2p_view
p2pi_prox_field_value(p2pi_prox_field *self, p2p_view y, p2p_view g)
{
    if (p2p_vec_first_nonfinite(g) < g.dim)
        return g;
    for (size_t k = 0; k < g.dim; k++)
        self->before[k] = p2p_vec_get(y, k) - step_of(self, k) * p2p_vec_get(g, k) + self->push[k];
    apply_prox(self);
    for (size_t k = 0; k < g.dim; k++) {
        const double effect = self->before[k] - self->after[k] - self->push[k] + self->shift[k];

        self->value[k] = p2p_vec_get(g, k) + effect / step_of(self, k);
    }
    return view(g.dim, self->value);
}

/* If the prox fails, x is the only point that is known to be feasible. */
void
p2pi_prox_field_place(p2pi_prox_field *self, p2p_vec point)
{
    const size_t dim = point.dim;

    p2p_vec_convert(vec(dim, self->shift), p2p_view_of(point));
    p2p_vec_combine(vec(dim, self->before), 1, view(dim, self->shift), 1, view(dim, self->normal));
    apply_prox(self);
    const bool has_failed = p2p_vec_first_nonfinite(view(dim, self->after)) < dim;

    p2p_vec_convert(point, view(dim, has_failed ? self->precond.origin : self->after));
    p2p_vec_axpy(vec(dim, self->shift), -1, view(dim, self->after));
}

void
p2pi_prox_field_force(const p2pi_prox_field *self, const double *move, double *out)
{
    for (size_t k = 0; k < self->precond.dim; k++)
        out[k] = move[k] / step_of(self, k);
}

void
p2pi_prox_field_return(p2pi_prox_field *self)
{
    p2p_vec_zero(vec(self->precond.dim, self->shift));
    p2p_vec_zero(vec(self->precond.dim, self->push));
}

static void
evaluate_at_origin(p2pi_prox_field *self, p2p_view g)
{
    const size_t dim = g.dim;

    p2p_vec_zero(vec(dim, self->shift));
    p2p_vec_convert(vec(dim, self->precond.gradient),
                    p2pi_prox_field_value(self, view(dim, self->precond.origin), g));
    p2p_vec_sub(vec(dim, self->normal), view(dim, self->before), view(dim, self->after));
}

/* Only the part that the prox undoes is normal to the set at x. Any other would move the solution. */
void
p2pi_prox_field_press(p2pi_prox_field *self, p2p_view g, const double *outwards)
{
    const size_t dim = g.dim;
    const p2p_vec push = vec(dim, self->push);
    const double before = p2p_vec_norm2(view(dim, self->precond.gradient));

    p2p_vec_combine(push, 1, view(dim, self->precond.origin), 1, view(dim, outwards));
    p2pi_prox_field_place(self, push);
    p2p_vec_copy(push, view(dim, self->shift));
    evaluate_at_origin(self, g);
    if (p2p_vec_norm2(view(dim, self->precond.gradient)) <= PRESSED_RISE_MAX * before)
        return;
    p2p_vec_zero(push);
    evaluate_at_origin(self, g);
}

p2p_status
p2pi_prox_field_new(p2p_problem *problem, p2p_view x, p2p_view g, const p2pi_block_sums *sums, double weight,
                    p2p_vec work, p2pi_prox_field **out)
{
    const size_t dim = x.dim;
    p2pi_prox_field *self = calloc(1, sizeof *self + VECTORS * dim * sizeof(double) + p2pi_precond_bytes(dim, false));

    *out = self;
    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory to test a stationary point of %zu parameters", dim);
    double *v = self->memory;

    *self = (p2pi_prox_field){ .problem = problem,
                               .precond = p2pi_precond_in(v + VECTORS * dim, dim, false),
                               .normal = v,
                               .shift = v + dim,
                               .before = v + 2 * dim,
                               .after = v + 3 * dim,
                               .value = v + 4 * dim,
                               .push = v + 5 * dim,
                               .work = work };
    p2pi_residual_steps(problem, x, sums, weight, self->before);
    for (size_t k = 0; k < dim; k++)
        self->precond.scales[k] = p2pi_scale_of(sqrt(self->before[k]));
    p2p_vec_convert(vec(dim, self->precond.origin), x);
    evaluate_at_origin(self, g);
    return P2P_OK;
}
