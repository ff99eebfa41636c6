/* Plain fits and standard errors of an objective. */
#include "solve/regression_solver.h"

#include "base/host.h"
#include "statistics/families.h"
#include "statistics/pooled_fit.h"

#include <p2popt/unstable/statistics.h>
#include <stdlib.h>
#include <string.h>

enum { STEPS_MAX = 300 };

static p2p_status
take_steps(p2p_objective *self, p2pi_fitter *fitter, p2pi_solver_progress *progress, const double *x)
{
    const p2pi_mean_problem *f = &self->mean;
    p2p_status st = P2P_OK;

    for (; st == P2P_OK && !p2pi_fitter_has_converged(fitter); progress->done++) {
        double norm;

        if ((st = p2pi_mean_residual(f, x, &norm, self->g, self->work)) != P2P_OK)
            return st;
        if ((norm > 0 || progress->config.tolerance > 0) && p2pi_solver_at_limit(progress, norm))
            return P2P_OK;
        if (progress->config.iterations == 0 && progress->done == STEPS_MAX)
            return p2p_fail(P2P_EDIVERGED, "no maximum of the likelihood after %d Newton steps", STEPS_MAX);
        if ((st = p2pi_solver_report(progress, norm)) == P2P_OK)
            st = p2pi_pooled_step(fitter, f->parts, f->count);
    }
    return st;
}

p2p_status
p2pi_solve_regression(p2p_objective *self, p2pi_solver_progress *progress, double *x)
{
    p2pi_fitter *fitter;
    p2p_status st = p2pi_fitter_new(&fitter, self->mean.parts[0], x, NULL);

    if (st == P2P_OK)
        st = take_steps(self, fitter, progress, x);
    p2pi_fitter_destroy(&fitter);
    return st;
}

/* A fit that does not exist has no figures. That is no error here. */
p2p_status
p2p_objective_fit(p2p_objective *self, const double *x, p2p_fit *out)
{
    const p2pi_mean_problem *f = self != NULL ? &self->mean : NULL;
    p2pi_fitter *fitter;
    p2p_status st;

    if (self == NULL || x == NULL || out == NULL)
        return p2pi_fail_null(__func__);
    *out = (p2p_fit){ .rows = 0 };
    if (f->count == 0 || !p2pi_fitter_accepts(f->parts[0]) || !p2pi_has_coefficient_table(f->parts[0]))
        return P2P_OK;
    free(self->fit_state);
    if ((self->fit_state = calloc(p2pi_fitter_state_count(f->parts[0]), sizeof *self->fit_state)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the standard errors");
    memcpy(self->work, x, f->dim * sizeof *x);
    st = p2pi_fitter_new(&fitter, f->parts[0], self->work, self->fit_state);
    while (st == P2P_OK && !p2pi_fitter_judge_start(fitter, out))
        st = p2pi_pooled_step(fitter, f->parts, f->count);
    p2pi_fitter_destroy(&fitter);
    return st == P2P_EDIVERGED ? P2P_OK : st;
}
