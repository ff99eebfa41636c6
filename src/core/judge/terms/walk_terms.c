/* Prepares a site for the walk test (core/judge/numerics/walk_test.h), in the variables of the preconditioner. */
#include "core/judge/terms/evaluation_point.h"

#include <stdlib.h>

bool
p2pi_check_allows_walks(const p2pi_judge *self)
{
    return self->start.dim > 0 && !p2pi_problem_is_built_in(self->problem) &&
           !(self->problem->flags & (P2P_PROBLEM_VI | P2P_PROBLEM_CONSENSUS));
}

static double
scale_of(const void *user, size_t k)
{
    const p2pi_precond *precond = user;

    return p2pi_scale_value(precond->scales[k]);
}

/* v = R^-1 v */
static void
shape(const void *user, double *v)
{
    const p2pi_precond *precond = user;

    for (size_t i = precond->dim; i-- > 0;) {
        for (size_t k = i + 1; k < precond->dim; k++)
            v[i] -= p2pi_precond_factor(precond, i, k) * v[k];
        v[i] /= p2pi_precond_factor(precond, i, i);
    }
}

void
p2pi_check_apply_inverse_matrix(const p2pi_judge *self, double *v)
{
    for (size_t i = 0; i < self->dim; i++) {
        for (size_t k = 0; k < i; k++)
            v[i] -= p2pi_precond_factor(&self->precond, k, i) * v[k];
        v[i] /= p2pi_precond_factor(&self->precond, i, i);
    }
    shape(&self->precond, v);
}

void
p2pi_check_release_walker(p2pi_judge *self)
{
    if (self->sums.need == P2PI_NEEDS_WALK)
        self->sums.need = P2PI_NEEDS_NOTHING;
    self->sums.walker = NULL;
    free(self->walker);
    self->walker = NULL;
}

static p2pi_walker *
new_walker(const p2pi_judge *self)
{
    const size_t of_sums = p2pi_walk_sums_bytes(self->dim, P2PI_WALK_FAN);
    p2pi_walker *walker =
        calloc(1, sizeof *walker + of_sums + self->dim * sizeof(double) + p2pi_judge_vector_bytes(self));

    if (walker == NULL)
        return NULL;
    walker->sums = (void *)(walker + 1);
    walker->direction = (void *)((uint8_t *)walker->sums + of_sums);
    walker->point = (p2p_vec){ walker->direction + self->dim, self->dim, self->type };
    walker->other = self->work;
    return walker;
}

p2p_status
p2pi_check_begin_walk(p2pi_judge *self)
{
    const p2pi_walk_order order = self->s->request.walk;
    const bool has_scales = p2pi_precond_exists(&self->precond);
    const bool has_shape = has_scales && self->precond.head->has_matrix;

    if (order.stage == P2PI_NO_WALK) {
        p2pi_check_release_walker(self);
        return P2P_OK;
    }
    if (self->walker == NULL && (self->walker = new_walker(self)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory to test a result of %zu parameters", self->dim);
    self->walker->order = order;
    self->walker->ground = (p2pi_walk_ground){ .problem = self->problem,
                                               .x = p2p_view_of(self->point),
                                               .start = p2p_view_of(self->start),
                                               .gradient = p2p_view_of(self->sums.own),
                                               .scale = has_scales ? scale_of : NULL,
                                               .shape = has_shape ? shape : NULL,
                                               .user = &self->precond,
                                               .is_in_step = (self->flags & P2PI_CHECKS_APP_LOOP) &&
                                                             !(self->flags & P2PI_CHECKS_CYCLES) };
    p2pi_walk_sums_clear(self->walker->sums, order.stage, self->dim, self->precond.head->cycle);
    self->sums.walker = self->walker;
    return P2P_OK;
}
