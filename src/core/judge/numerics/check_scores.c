/*
 * No site holds all the data, so the mean model is scored by summing weighted terms from every site. Comparing its
 * loss with trivial baselines reveals a run that has learnt nothing. PROTOCOL.md: "Convergence checks".
 *
 * Each score is a weighted mean, sum / weight. Besides the model x and the initial point x_0, the loss is evaluated
 * BEHIND, at x_0 - (x - x_0), and AHEAD, at x + (x - x_0).
 */
#include "core/judge/numerics/check_scores.h"

#include "core/problem/bound.h"
#include "core/problem/evaluation.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <string.h>

/* Relative difference up to which two losses count as similar. It exceeds the residual noise of a typical run. */
static const double SIMILAR = 1e-3;

static p2pi_score
value_at(p2p_problem *problem, p2p_view x)
{
    return (p2pi_score){ p2pi_own_value(problem, x), problem->weight };
}

static p2pi_score
over_rows(const p2p_problem *problem, double mean)
{
    return (p2pi_score){ mean * (double)problem->samples, (double)problem->samples };
}

static p2pi_score
accuracy_at(p2p_problem *problem, p2p_view x)
{
    double accuracy;

    return p2p_problem_accuracy(problem, x, &accuracy) == P2P_OK ? over_rows(problem, accuracy) : (p2pi_score){ 0 };
}

/* Returns the loss at the feasible point nearest to x_0 + t (x - x_0), where x_0 is the start of the default SGD. */
static p2pi_score
value_on_line(p2p_problem *problem, p2p_view x, double t, p2p_vec work)
{
    if (p2pi_problem_start_in(problem, problem->for_sgd, work) != P2P_OK)
        return (p2pi_score){ 0 };
    p2p_vec_axpby(work, t, x, 1 - t);
    p2pi_domain_apply(&problem->domain, 0, work);
    return value_at(problem, p2p_view_of(work));
}

/* Evaluate the loss at the points with which the model is compared. */
static void
add_comparisons(p2pi_scores *self, p2p_problem *problem, p2p_view x, p2p_vec work)
{
    self->of[P2PI_SCORE_VALUE_AHEAD] = value_on_line(problem, x, 2, work);
    if (!p2pi_problem_constant_model(problem, work))
        return;
    self->of[P2PI_SCORE_CONSTANT_VALUE] = value_at(problem, p2p_view_of(work));
    self->of[P2PI_SCORE_VALUE_BEHIND] = value_on_line(problem, x, -1, work);
}

p2pi_scores
p2pi_scores_at(p2p_problem *problem, p2p_problem *validation, p2p_view x, p2p_vec work)
{
    p2pi_scores scores = { 0 };
    double loss;

    if (problem->flags & P2P_PROBLEM_VI)
        return scores;
    scores.of[P2PI_SCORE_VALUE] = value_at(problem, x);
    scores.of[P2PI_SCORE_ACCURACY] = accuracy_at(problem, x);
    add_comparisons(&scores, problem, x, work);
    if (validation == NULL || p2p_problem_value(validation, x, NULL, 0, &loss) != P2P_OK)
        return scores;
    scores.of[P2PI_SCORE_VALIDATION_LOSS] = over_rows(validation, loss);
    scores.of[P2PI_SCORE_VALIDATION_ACCURACY] = accuracy_at(validation, x);
    return scores;
}

size_t
p2pi_scores_bytes(const p2pi_findings *result)
{
    return offsetof(p2pi_scores, missed) + (result != NULL && result->unsolved > 0 ? sizeof(p2pi_missed_entries) : 0);
}

bool
p2pi_scores_read(p2pi_scores *self, const uint8_t *bytes, size_t len, size_t dim)
{
    self->missed.count = 0;
    memcpy(self, bytes, len);
    for (uint32_t k = 0; k < self->missed.count; k++)
        if (k == P2PI_NAMED_ENTRIES || self->missed.at[k] >= dim)
            return false;
    return true;
}

void
p2pi_scores_add(p2pi_scores *self, const p2pi_scores *other)
{
    for (int score = 0; score < P2PI_SCORES; score++) {
        self->of[score].sum += other->of[score].sum;
        self->of[score].weight += other->of[score].weight;
    }
}

double
p2pi_scores_mean(const p2pi_scores *self, int score)
{
    return self->of[score].weight > 0 ? self->of[score].sum / self->of[score].weight : NAN;
}

/* Returns true if the points BEHIND and AHEAD bracket a minimum on the line through x_0 and the model. */
static bool
brackets_minimum(const p2pi_scores *self)
{
    const double least =
        fmin(p2pi_scores_mean(self, P2PI_SCORE_START_VALUE), p2pi_scores_mean(self, P2PI_SCORE_VALUE));

    return p2pi_scores_mean(self, P2PI_SCORE_VALUE_BEHIND) > least &&
           p2pi_scores_mean(self, P2PI_SCORE_VALUE_AHEAD) > least;
}

/*
 * Returns true if the model fails to beat the constant prediction. A loss close to that of the constant prediction
 * has two possible causes. A short run may have barely moved, with the loss still falling along its path; it must
 * beat the constant by a margin. Or the optimum is nearly constant, as under a large penalty, and noise may leave the
 * model slightly worse, which is accepted.
 * Tests: test_a_short_run_is_no_better_than_a_constant, test_a_large_penalty_may_give_a_constant.
 */
static bool
is_like_constant(const p2pi_scores *self, const p2p_problem *problem)
{
    const double constant = p2pi_scores_mean(self, P2PI_SCORE_CONSTANT_VALUE);
    const double margin = SIMILAR * fabs(constant);
    double limit = constant - margin;

    if (brackets_minimum(self))
        limit = problem->has_penalty || problem->domain.active ? constant + margin : constant;
    return !isnan(constant) && !(p2pi_scores_mean(self, P2PI_SCORE_VALUE) < limit);
}

bool
p2pi_scores_have_risen(const p2pi_scores *self)
{
    return p2pi_loss_has_risen(p2pi_scores_mean(self, P2PI_SCORE_START_VALUE),
                               p2pi_scores_mean(self, P2PI_SCORE_VALUE),
                               p2pi_scores_mean(self, P2PI_SCORE_CONSTANT_VALUE));
}

bool
p2pi_scores_are_under_way(const p2pi_scores *self)
{
    const double value = p2pi_scores_mean(self, P2PI_SCORE_VALUE);
    const double gain = p2pi_scores_mean(self, P2PI_SCORE_START_VALUE) - value;

    return gain > 0 && value - p2pi_scores_mean(self, P2PI_SCORE_VALUE_AHEAD) > gain / 2;
}

p2p_baseline
p2pi_scores_no_better(const p2pi_scores *self, const p2p_problem *problem)
{
    if (is_like_constant(self, problem))
        return P2P_BASELINE_CONSTANT;
    return p2pi_scores_have_risen(self) ? P2P_BASELINE_INITIAL_POINT : P2P_BASELINE_NONE;
}
