/*
 * The final check, which follows the rounds of a run with noisy gradients
 * (core/node/protocol/shutdown/final_average.h). It delivers the mean model to every node, sums scores instead of
 * gradients (check_scores.h), and always ends the run.
 *
 * A node may withhold its model or its scores (p2pi_last_share). The GRADIENTS wave collects the sites without
 * scores, so that all nodes agree on which sites the result covers.
 */
#include "core/node/checks/check_state.h"

#include <math.h>
#include <string.h>

void
p2pi_checker_share(p2pi_checker *self, p2pi_last_share share)
{
    P2PI_ASSERT(p2pi_check_is_final(self));
    self->scores.share = share;
}

/* A withheld model contributes zero, but is saved in self->point as the fallback for choose_point. */
static void
copy_iterate(p2pi_checker *self, const p2pi_round_outcome *round)
{
    p2p_vec_copy(self->sum, round->x);
    if (self->scores.share.has_model)
        return;
    p2p_vec_copy(self->point, round->x);
    p2p_vec_zero(self->sum);
    self->s->terms = 0;
}

/* If no node contributed a model, all nodes take the root's. */
static p2p_status
choose_point(p2pi_checker *self)
{
    if (self->s->terms > 0)
        return p2pi_check_project_mean(self);
    p2p_vec_copy(self->sum, p2p_view_of(self->point));
    return P2P_OK;
}

/* Score the mean model on the local data, or list this site as missing if it withholds its scores. */
static p2p_status
evaluate(p2pi_checker *self, p2p_view x, bool has_copy)
{
    (void)x;
    (void)has_copy;
    memset(self->missing, 0, p2pi_rank_set_bytes(self->node));
    self->scores.sums = (p2pi_scores){ 0 };
    if (self->evaluations.slopes != NULL)
        p2pi_slope_test_begin(self->evaluations.slopes);
    if (!self->scores.share.has_data) {
        self->s->terms = 0;
        p2pi_rank_set_add(self->missing, self->node->rank);
        return P2P_OK;
    }
    if (!p2pi_problem_is_built_in(self->problem))
        return p2pi_check_evaluate_user_problem(self);
    self->scores.sums = p2pi_scores_at(self->problem, self->scores.validation, p2p_view_of(self->point), self->work);
    /* A node that has resumed or rejoined does not know its initial loss, which makes the sum unknown too. */
    self->scores.sums.of[P2PI_SCORE_START_VALUE] =
        self->scores.start.weight > 0 ? self->scores.start : (p2pi_score){ NAN, 1 };
    return P2P_OK;
}

/*
 * End the run (P2PI_ENDS_RUN). The steepness is already pooled over the sites, so it travels as a score of weight 1.
 */
static p2p_status
conclude(p2pi_checker *self, uint64_t bits, p2pi_judgement *j)
{
    const p2pi_slope_test *slopes = self->evaluations.slopes;

    (void)bits;
    if (slopes != NULL)
        self->scores.sums.of[P2PI_SCORE_STEEPNESS] =
            (p2pi_score){ p2pi_slope_test_steepness(slopes, (size_t)self->s->terms), 1 };
    j->result.nodes = (uint32_t)self->s->terms;
    j->result.flags = P2PI_ENDS_RUN;
    return P2P_OK;
}

const p2pi_check_kind p2pi_last_check = {
    .note_round = p2pi_check_watch_iterate,
    .copy_iterate = copy_iterate,
    .choose_point = choose_point,
    .evaluate = evaluate,
    .conclude = conclude,
};
