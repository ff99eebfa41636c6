/*
 * No site has all rows, so none can compute the scores of the mean model alone. Each site adds weighted terms instead
 * (check_scores.h). PROTOCOL.md: "A check".
 */
#include "core/node/checks/check_scores.h"

#include "core/problem/bound.h"

#include <math.h>
#include <p2popt/unstable/problem_details.h>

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

p2pi_scores
p2pi_scores_at(p2p_problem *problem, p2p_problem *validation, p2p_view x, p2p_vec start)
{
    p2pi_scores scores = { .of[P2PI_SCORE_START_VALUE].sum = NAN };
    double loss;

    if (!p2pi_problem_is_built_in(problem) || (problem->flags & P2P_PROBLEM_GAME))
        return scores;
    scores.of[P2PI_SCORE_VALUE] = value_at(problem, x);
    scores.of[P2PI_SCORE_ACCURACY] = accuracy_at(problem, x);
    if (start.data != NULL && p2p_problem_start(problem, start) == P2P_OK)
        scores.of[P2PI_SCORE_START_VALUE] = value_at(problem, p2p_view_of(start));
    if (validation == NULL || p2p_problem_value(validation, x, NULL, 0, &loss) != P2P_OK)
        return scores;
    scores.of[P2PI_SCORE_VALIDATION_VALUE] = over_rows(validation, loss);
    scores.of[P2PI_SCORE_VALIDATION_ACCURACY] = accuracy_at(validation, x);
    return scores;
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

bool
p2pi_scores_show_no_fall(const p2pi_scores *self)
{
    const double start = p2pi_scores_mean(self, P2PI_SCORE_START_VALUE);

    return !isnan(start) && !(p2pi_scores_mean(self, P2PI_SCORE_VALUE) < start);
}
