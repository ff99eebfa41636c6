/* The average of the later iterates of a stochastic variational inequality (tail_average.h). */
#include "core/method/games/tail_average.h"

/* The share of the rounds that the average leaves out. Chosen empirically on tests/campaigns/stochastic_games.py. */
static const double BURN_IN = 0.2;

p2p_status
p2pi_tail_average_start(p2pi_tail_average *self, p2p_method_context *m)
{
    if (m->setting->noisy_rounds == 0)
        return P2P_OK;
    P2P_TRY(p2p_state_scalar(m, "averaged", P2P_STATE_LOCAL, &self->count));
    return p2p_state_vector(m, "average", P2P_STATE_LOCAL, 0, &self->x);
}

/* A run that resumes with many more rounds is in its burn-in again, and drops the old average. */
void
p2pi_tail_average_end_round(p2pi_tail_average *self, p2p_method_context *m)
{
    const double rounds = (double)m->setting->noisy_rounds, done = m->round + 1.0;

    if (rounds == 0)
        return;
    self->count = done > BURN_IN * rounds ? self->count + 1 : 0;
    if (self->count == 0)
        return;
    const double share = 2 / (self->count + 1);

    p2p_vec_combine(self->x, 1 - share, p2p_view_of(self->x), share, p2p_view_of(m->x));
    if (done == rounds)
        p2p_vec_copy(m->x, p2p_view_of(self->x));
}
