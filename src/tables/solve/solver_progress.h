/* Iteration counting, user-defined stopping criteria and the progress callback of the reference solvers. */
#ifndef P2PI_SOLVER_PROGRESS_H
#define P2PI_SOLVER_PROGRESS_H

#include "core/base/fail.h"

#include <p2popt/internal/objective.h>

typedef struct {
    p2p_solver_config config;
    uint32_t done; /* iterations, counted by the solver */
} p2pi_solver_progress;

/** Returns true if one of the caller's limits stops the solver at this residual, which is not a failure. */
static inline bool
p2pi_solver_at_limit(const p2pi_solver_progress *self, double residual)
{
    const p2p_solver_config *c = &self->config;

    return residual <= c->tolerance || (c->iterations > 0 && self->done >= c->iterations);
}

/** Returns true if another iteration is allowed. `most` is the maximum of the algorithm. */
static inline bool
p2pi_solver_continues(const p2pi_solver_progress *self, double residual, uint32_t most)
{
    return !p2pi_solver_at_limit(self, residual) && (self->config.iterations > 0 || self->done < most);
}

static inline p2p_status
p2pi_solver_report(const p2pi_solver_progress *self, double residual)
{
    const p2p_solver_config *c = &self->config;

    return c->on_progress != NULL ? P2PI_CALLBACK(c->on_progress(c->user, self->done, residual)) : P2P_OK;
}

#endif
