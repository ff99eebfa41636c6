/*
 * Decides whether the slopes that noise hides from this site's finite differences matter (p2p_node_watch_slope_errors).
 * They do not if the functions of the other sites determine these entries, which the shared preconditioner shows.
 */
#include "core/judge/terms/evaluation_point.h"
#include "core/problem/limits.h"

#include <math.h>

/* Returns how far entry k of the minimum moves per unit of slope along it, or infinity if that is unknown. */
static double
compliance_of(const p2pi_judge *self, size_t k)
{
    const double mu = self->s->is_mu_refuted ? 0 : self->problem->user.strong_convexity;
    double v[P2PI_SMALL_DIM_MAX] = { 0 };

    if (self->dim > P2PI_SMALL_DIM_MAX || !p2pi_precond_exists(&self->precond) || !self->precond.head->has_matrix)
        return mu > 0 ? 1 / mu : INFINITY;
    v[k] = 1;
    p2pi_check_apply_inverse_matrix(self, v);
    return v[k];
}

/* Returns true if a slope of more than `error` presses entry k against its bound. */
static bool
is_pressed(const p2pi_judge *self, size_t k, double error)
{
    const double x_k = p2p_vec_get(p2p_view_of(self->point), k);
    const p2pi_limits limits = p2pi_limits_of(self->problem, k);

    if (!p2pi_precond_exists(&self->precond))
        return false;
    return (x_k <= limits.lower && self->precond.gradient[k] > error) ||
           (x_k >= limits.upper && self->precond.gradient[k] < -error);
}

bool
p2pi_check_has_hidden_slope(const p2pi_judge *self)
{
    const double *errors = self->problem->slope_errors, *radii = self->problem->slope_radii;
    const bool is_vi = (self->problem->flags & P2P_PROBLEM_VI) != 0; /* its preconditioner is no Hessian */

    for (size_t k = 0; errors != NULL && k < self->dim; k++) {
        if (errors[k] == 0)
            continue;
        if (is_vi || !(is_pressed(self, k, errors[k]) || errors[k] * compliance_of(self, k) <= radii[k]))
            return true;
    }
    return false;
}
