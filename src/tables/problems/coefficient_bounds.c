/*
 * Applies the constraint in a method's prox option to the coefficients that the model reports (coefficient_bounds.h).
 */
#include "tables/problems/coefficient_bounds.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/problem/evaluation.h"

#include <p2popt/internal/statistics.h>
#include <p2popt/internal/swarm_details.h>
#include <stdlib.h>

/* The model reports x_k / spread. Intercepts are free, and so are reference levels, whose coefficient is always 0. */
static void
convert_limits(const p2p_problem *self, p2pi_limits limits, double *lower, double *upper)
{
    const p2p_schema *schema = &self->data->schema;
    const size_t coefficients = self->dim - self->intercept.count;
    size_t feature = 0;

    for (size_t k = 0; k < self->dim; k++) {
        const bool is_free = k >= coefficients || p2pi_problem_is_reference(self, k);

        lower[k] = is_free ? -INFINITY : limits.lower;
        upper[k] = is_free ? INFINITY : limits.upper;
    }
    for (size_t i = 0; i < schema->column_count; i++) {
        const p2p_column *column = &schema->columns[i];

        for (size_t k = feature; column->level_count == 0 && k < coefficients; k += self->data->rows.cols) {
            lower[k] *= column->scale;
            upper[k] *= column->scale;
        }
        feature += column->level_count > 0 ? column->level_count : 1;
    }
}

static p2p_status
add_bounds(p2p_problem *self, p2pi_limits limits)
{
    double *lower;
    p2p_status st;

    if (self->domain.count == 0)
        P2P_TRY(p2pi_problem_set(self, "none"));
    if ((lower = calloc(2 * self->dim, sizeof *lower)) == NULL)
        return p2pi_fail_memory("bounds", 2 * self->dim * sizeof *lower);
    convert_limits(self, limits, lower, lower + self->dim);
    st = p2pi_domain_set_bounds(&self->domain, self->arena, lower, lower + self->dim);
    free(lower);
    self->flags |= self->domain.active ? P2P_PROBLEM_PROX : 0;
    self->lasso = 0; /* its duality gap ignores bounds, and would never vanish */
    return st;
}

/* An application may use the same problem for a second run with another method. */
static void
remove_bounds(p2p_problem *self)
{
    self->domain.lower = self->domain.upper = NULL;
    self->domain.bounded = false;
    self->lasso = self->labels.loss == P2PI_SQUARES && self->labels.l2 == 0 ? self->labels.l1 : 0;
    if (self->labels.l1 > 0)
        return;
    self->domain = (p2pi_domain){ 0 };
    self->flags &= ~(unsigned)P2P_PROBLEM_PROX;
}

static bool
reports_other_units(const p2p_problem *self)
{
    return self->data->schema.scale != P2P_SCALE_NONE && !(self->vt->traits & P2PI_PROBLEM_RESCALES);
}

p2p_status
p2pi_coefficient_bounds_set(p2p_problem *self, const p2p_spec *method)
{
    const bool is_linear = (self->vt->traits & P2PI_PROBLEM_LINEAR) && !(self->flags & P2P_PROBLEM_VI);
    p2pi_prox prox;
    p2p_text set;

    if (self->data == NULL || self->vt->describe == NULL)
        return P2P_OK;
    if (self->domain.lower != NULL)
        remove_bounds(self);
    P2P_TRY(p2pi_prox_of_method(method, &prox));
    const p2pi_limits limits = p2pi_prox_limits(&prox);
    const bool is_set = p2pi_prox_is_bounded(&prox) || isfinite(limits.lower);

    if (is_set && is_linear && p2pi_prox_is_separable(&prox))
        return add_bounds(self, limits);
    if (!is_set || (!reports_other_units(self) && self->inputs == NULL))
        return P2P_OK;
    p2pi_prox_format(&prox, set.s, sizeof set.s);
    if (self->inputs != NULL)
        return p2p_fail(P2P_EINVAL,
                        "prox=%s would constrain the weights of the standardised columns, not those that the model "
                        "reports: expected columns of order 1, which a network does not standardise",
                        set.s);
    return p2p_fail(P2P_EINVAL,
                    "prox=%s would constrain the weights of the scaled columns, not those that the model reports: "
                    "expected %sunscaled data, as in csv:scale=none:FILE",
                    set.s, is_linear ? "box, orthant, or " : "");
}

p2p_status
p2p_problem_bound_coefficients(p2p_problem *problem, const p2p_swarm *swarm)
{
    if (problem == NULL || swarm == NULL)
        return p2pi_fail_null(__func__);
    return p2pi_coefficient_bounds_set(problem, p2p_swarm_spec(swarm, "method"));
}
