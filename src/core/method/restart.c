/* Periodic restarts to the average, for variational inequalities (restart.h). */
#include "core/method/restart.h"

enum { USUAL = 500 }; /* rounds between restarts; chosen empirically */

/*
 * Restarts help only for constrained or regularised VIs that are not strongly monotone. Otherwise the last iterate
 * converges just as fast without them. Test: matrix_games_are_solved_on_their_simplices.
 */
static bool
restarts_help(const p2p_method_context *m)
{
    const unsigned both = P2P_PROBLEM_VI | P2P_PROBLEM_PROX;

    return (p2p_problem_flags(m->problem) & both) == both && !(m->setting->convexity > 0);
}

p2p_status
p2pi_restart_start(p2pi_restart *self, p2p_method_context *m, p2p_duals *duals)
{
    const p2p_keeping keeping =
        duals != NULL ? P2P_STATE_LOCAL : P2P_STATE_REPLICATED; /* without duals, all nodes have the same x */

    if (self->every == P2P_AUTO_INT)
        self->every = restarts_help(m) ? USUAL : 0;
    if (self->every == 1 || self->every == 2)
        return p2p_fail(P2P_EINVAL,
                        "method \"%s\": restart=%d makes the iterates diverge: expected 0, or at least 3 rounds",
                        m->setting->method, (int)self->every);
    self->duals = duals;
    if (self->every == 0)
        return P2P_OK;
    P2P_TRY(p2p_state_vector(m, "mean", keeping, 0, &self->x));
    if (duals == NULL)
        return P2P_OK;
    return p2p_duals_new(m, "mean-d", &self->mean);
}

bool
p2pi_restart_is_fresh(const p2pi_restart *self, const p2p_method_context *m)
{
    return m->round == 0 || (self->every > 0 && m->round % self->every == 0);
}

/* Updates the running means of x and the duals, which replace them at the end of each period. */
void
p2pi_restart_end_round(p2pi_restart *self, p2p_method_context *m)
{
    const uint32_t count = self->every > 0 ? m->round % (uint32_t)self->every + 1 : 0;
    const double share = 1.0 / count;

    if (count == 0)
        return;
    p2p_vec_combine(self->x, 1 - share, p2p_view_of(self->x), share, p2p_view_of(m->x));
    if (self->duals != NULL)
        p2p_duals_blend(m, self->mean, 1 - share, self->duals, share);
    if (count < self->every)
        return;
    p2p_vec_copy(m->x, p2p_view_of(self->x));
    if (self->duals != NULL)
        p2p_duals_blend(m, self->duals, 0, self->mean, 1);
}
