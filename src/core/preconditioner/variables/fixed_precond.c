/*
 * A preconditioner whose matrix R'R stays fixed for a whole robust run (fixed_precond.h). The caller supplies the
 * triangular R, and this file fills in the fields that a convergence check would normally provide.
 */
#include "core/preconditioner/variables/fixed_precond.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/portable_hypot.h"

#include <math.h>

/* The trust radius, step_limit * size, is infinite. Only entries whose bounds coincide are held fixed. */
p2p_status
p2pi_fixed_precond_new(p2pi_precond *out, const p2p_problem *problem, p2pi_arena *arena)
{
    void *memory = p2pi_arena_take(arena, p2pi_precond_bytes(problem->dim, true));

    if (memory == NULL)
        return P2P_ENOMEM;
    *out = p2pi_precond_in(memory, problem->dim, true);
    out->head->has_matrix = true;
    out->head->asks_hessian = true; /* the probes of search/start_hessian.c then measure the Hessian */
    out->head->step_limit = INFINITY;
    out->head->size = INFINITY;
    p2pi_domain_apply(&problem->domain, 0, vec(out->dim, out->origin));
    for (size_t k = 0; k < out->dim; k++)
        out->held[k] = p2pi_limits_of(problem, k).lower == p2pi_limits_of(problem, k).upper;
    return P2P_OK;
}

/* The scale of entry k is (R'R)_kk^(-1/2), the reciprocal of the norm of column k. */
void
p2pi_fixed_precond_seal(const p2pi_precond *self)
{
    for (size_t k = 0; k < self->dim; k++) {
        double length = 0;

        for (size_t i = 0; i <= k; i++)
            length = p2pi_hypot(length, self->factor[p2pi_triangle_at(self->dim, i, k)]);
        self->scales[k] = p2pi_scale_of(1 / length);
    }
    /* No convergence check made it, so its timestamp and first round are 0. */
    p2pi_precond_seal(self, 0, 0);
}

void
p2pi_fixed_precond_enter(const p2pi_precond *self, p2pi_coordinates *coordinates, p2p_view x, p2p_vec z)
{
    p2p_view zero;

    p2pi_coordinates_join(coordinates, self, 0, x, z);
    /* The origin in z serves as a zero vector. The stored mean gradient is 0 too, so the correction vanishes. */
    zero = p2pi_coordinates_origin(coordinates);
    p2pi_coordinates_set_correction(coordinates, zero);
    p2pi_coordinates_point(coordinates, p2p_view_of(z));
}
