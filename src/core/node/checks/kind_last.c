/*
 * The last check follows the rounds of a run with noisy gradients (core/node/protocol/closing.h). It gives each node the
 * mean model, adds scores instead of gradients (check_scores.h), and always ends the run.
 */
#include "core/node/checks/check_state.h"

static void
copy_iterate(p2pi_optimality *self, const p2pi_round_outcome *round)
{
    p2p_vec_copy(self->sum, round->x);
}

static p2p_status
evaluate(p2pi_optimality *self, p2p_view x, bool has_copy)
{
    const p2p_vec start = self->node->start == NULL ? self->work : (p2p_vec){ 0 };

    (void)x;
    (void)has_copy;
    self->scores.sums = p2pi_scores_at(self->problem, self->scores.validation, p2p_view_of(self->point), start);
    return P2P_OK;
}

static p2p_status
conclude(p2pi_optimality *self, uint64_t bits, p2pi_judgement *j)
{
    (void)bits;
    j->result.nodes = (uint32_t)self->s->terms;
    j->result.flags = P2PI_IS_LAST;
    return P2P_OK;
}

const p2pi_check_kind p2pi_last_check = {
    .note_round = p2pi_check_watch_iterate,
    .copy_iterate = copy_iterate,
    .choose_point = p2pi_check_project_mean,
    .evaluate = evaluate,
    .conclude = conclude,
};
