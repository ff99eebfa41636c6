/*
 * An orthonormal basis B of the subspace in which a large model is certified, and the products B'v and B step
 * (subspace.h). A NULL subspace is the whole space, with B = I.
 */
#include "core/certificate/subspace.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>

/* What orthogonalisation leaves of a direction with entries up to 1 is a rounding error if it is shorter than this. */
static const double REMAINDER_MIN = 1e-12;

p2pi_subspace *
p2pi_subspace_new(const p2p_problem *problem, p2pi_arena *arena)
{
    p2pi_subspace *self = p2pi_arena_take(arena, sizeof *self);
    double *work = p2pi_arena_array(arena, problem->dim, sizeof *work);

    if (self == NULL || work == NULL)
        return NULL;
    *self = (p2pi_subspace){ .reduced.type = problem->type, .work = vec(problem->dim, work), .arena = arena };
    return self;
}

/* Gram-Schmidt runs twice, because once does not make a nearly dependent direction orthogonal. */
p2p_status
p2pi_subspace_add(p2pi_subspace *self, p2p_view v)
{
    const size_t count = self->reduced.dim;
    const double size = p2p_vec_norminf(v);

    if (count == P2PI_SMALL_DIM_MAX || p2p_vec_first_nonfinite(v) < v.dim || !isnormal(size))
        return P2P_OK;
    p2p_vec_convert(self->work, v);
    p2p_vec_scale(self->work, 1 / size);
    for (int pass = 0; pass < 2; pass++)
        for (size_t k = 0; k < count; k++)
            p2pi_add(self->work, -p2pi_inner(self->work, self->columns[k]), self->columns[k]);
    if (p2pi_length(self->work) < REMAINDER_MIN)
        return P2P_OK;
    if (self->columns[count].data == NULL)
        self->columns[count] = vec(v.dim, p2pi_arena_array(self->arena, v.dim, sizeof(double)));
    P2P_TRY(p2pi_arena_status(self->arena));
    p2p_vec_scale(self->work, 1 / p2pi_length(self->work));
    p2pi_assign(self->columns[self->reduced.dim++], self->work);
    return P2P_OK;
}

void
p2pi_subspace_project(const p2pi_subspace *self, p2p_view v, double *out)
{
    if (self == NULL) {
        p2p_vec_convert(vec(v.dim, out), v);
        return;
    }
    p2p_vec_convert(self->work, v);
    for (size_t k = 0; k < self->reduced.dim; k++)
        out[k] = p2pi_inner(self->work, self->columns[k]);
}

void
p2pi_subspace_move(const p2pi_subspace *self, const double *step, p2p_vec x)
{
    if (self != NULL) {
        p2p_vec_zero(self->work);
        for (size_t k = 0; k < self->reduced.dim; k++)
            if (step[k] != 0)
                p2pi_add(self->work, step[k], self->columns[k]);
        step = self->work.data;
    }
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(x, k, p2p_vec_get(p2p_view_of(x), k) + step[k]);
}
