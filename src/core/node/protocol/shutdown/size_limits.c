#include "core/node/protocol/shutdown/size_limits.h"

#include "core/aggregate/column_precond.h"
#include "core/certificate/error_bound.h"
#include "core/preconditioner/jacobian_sums.h"

#include <stdio.h>

/* All nodes exceed the same limits, so only the first one warns unless each has its own log. */
static void
log_limit(const p2pi_machine *self, const char *limit, const char *feature)
{
    p2pi_node_log(
        &self->node, self->setup.is_site || self->node.rank == 0 ? P2P_LOG_WARNING : P2P_LOG_NOTICE,
        "with %zu parameters on %zu nodes, this run exceeds the %s for %s; see SIZE LIMITS in p2popt-features(7)",
        self->node.dim, p2p_swarm_size(self->node.swarm), limit, feature);
}

/* Returns true if the limit is exceeded. */
static bool
log_dim_limit(const p2pi_machine *self, size_t most, const char *feature)
{
    char limit[48];

    if (self->node.dim <= most)
        return false;
    snprintf(limit, sizeof limit, "limit of %zu parameters", most);
    log_limit(self, limit, feature);
    return true;
}

static void
log_robust(const p2pi_machine *self)
{
    static const char precond[] = "the robust preconditioner", certificate[] = "a certified error";
    const size_t nodes = p2p_swarm_size(self->node.swarm), f = self->node.tolerated, dim = self->node.dim;

    if (nodes > P2PI_COMPLETE_NODES_MAX && self->node.near.degree + 1 < nodes)
        log_limit(self, "node limit", "a complete default graph");
    if (self->values->is_first_order || (self->node.near.degree + 1 < nodes && self->values->max_byzantine == 0))
        return;
    if (!log_dim_limit(self, P2PI_COLUMN_PRECOND_WIDTH, precond) && !p2pi_column_precond_is_affordable(nodes, f, dim))
        log_limit(self, "work limit", precond);
    const p2p_proof obstacle = self->certification.obstacle;
    const bool is_too_large = obstacle == P2P_PROOF_TOO_MANY_PARAMETERS || obstacle == P2P_PROOF_TOO_MANY_SITES;

    if ((self->final_stats != NULL || is_too_large) && !log_dim_limit(self, P2PI_SMALL_DIM_MAX, certificate) &&
        p2pi_error_bound_has_too_many_sets(nodes, f, dim))
        log_limit(self, "work limit", certificate);
}

static void
log_minimisation(const p2pi_machine *self, const p2p_verdict *verdict)
{
    const p2p_problem *problem = self->provider->problem;

    if (problem->vt != NULL && problem->vt->least_hessian != NULL && !problem->has_penalty)
        log_dim_limit(self, P2PI_LOCAL_MU_DIM_MAX, "an error bound without a penalty");
    if (self->values->is_first_order || !p2pi_is_preconditionable_minimisation(problem))
        return;
    if (!p2pi_engine_traits_of(self->engine)->restarts) {
        if (verdict->measure != P2P_MEASURE_BOUND)
            log_dim_limit(self, P2PI_SMALL_DIM_MAX, "an error estimate without preconditioning");
    } else if (verdict->stall == P2P_STALLED_BY_ROUNDING)
        log_dim_limit(self, P2PI_CHEAP_MATRIX_DIM_MAX, "a Hessian that only estimates the error");
    else
        log_dim_limit(self, P2PI_MATRIX_DIM_MAX, "a dense Hessian");
}

void
p2pi_size_limits_log(const p2pi_machine *self)
{
    if (self->end.reason != P2P_END_ROUNDS || self->engine == NULL)
        return;
    const p2p_verdict verdict = p2pi_machine_verdict(self);

    if (verdict.outcome != P2P_NOT_CONVERGED)
        return;
    if (p2pi_is_robust(&self->node))
        log_robust(self);
    if (self->periodic_checks == NULL)
        return;
    if (!(self->plan.facts & P2PI_RUN_GAME))
        log_minimisation(self, &verdict);
    else if (p2pi_engine_traits_of(self->engine)->restarts && !self->values->is_first_order)
        log_dim_limit(self, P2PI_JACOBIAN_DIM_MAX, "Newton restarts");
}
