/*
 * The final check, which follows the rounds of a run with noisy gradients
 * (core/node/protocol/shutdown/final_average.h). It delivers the mean model to every node, sums scores instead of
 * gradients (check_scores.h), and always ends the run. The model first gets the steps of sgd_finish.h, and a
 * built-in one with a 1-norm is then made sparse (proximal_finish.h). A convex built-in model that cannot have the
 * former gets those of lbfgs_finish.h at the end.
 *
 * A node may withhold its model or its scores (p2pi_final_share). The result then excludes its site.
 *
 * A user-defined problem needs several evaluations, or *questions*: the loss at x_0 and at the model, and the minibatch
 * gradients of final_samples.h. Callbacks are evaluated all at once. An application-driven loop, if it has opted in,
 * receives one request at a time between two hops.
 */
#include "core/judge/kinds/check_kinds.h"
#include "core/judge/kinds/final_samples.h"
#include "core/judge/kinds/lbfgs_finish.h"
#include "core/judge/kinds/proximal_finish.h"
#include "core/judge/terms/evaluation_point.h"
#include "core/problem/bound.h"
#include "core/problem/evaluation.h"

#include <math.h>
#include <string.h>

/* A model with more parameters and unequal initial values may be a neural network, which the finish does not help. */
enum { STEPPED_DIM_MAX = 256 };
/* A built-in model is still improving if its last step has gained this share of its lead over a constant prediction. */
static const double STEEP_GAIN = 0.05;
/* A regression fits its rows below this share of the loss of a constant prediction. Chosen empirically. */
static const double FITTED_NUMBERS = 1e-8;

struct p2pi_final_evaluations {
    p2p_problem *validation;
    p2pi_final_share share;
    p2pi_scores scores;    /* summed so far, or those of the result */
    p2pi_score start_loss; /* a built-in problem's local loss at x_0; weight 0: unknown */
    p2p_vec start;         /* buffer for x_0; no data if the user-defined problem is not evaluated */
    bool has_start;        /* `start` has been filled */
    enum { AT_START, AT_MODEL, SAMPLING } question; /* the next one */
    bool has_samples; /* this site owes gradients, of which the first may come with AT_MODEL */
    uint32_t answers; /* so far, at all points */
    bool may_step, allows_lbfgs;
    enum { NO_LBFGS, LBFGS_DUE, LBFGS_BEGUN } lbfgs; /* root only */
    double sgd_value; /* root only: a built-in problem's loss before the steps; NaN once they are reviewed */
    bool owes_zeros;  /* root only: the proximal finish is still to come */
    size_t *rows;     /* minibatch rows; NULL if the application draws them */
    p2pi_gradient_guard guard;
    bool has_guard;
};

struct p2pi_final_evaluations *
p2pi_final_evaluations_new(p2pi_arena *arena, p2p_problem *validation)
{
    struct p2pi_final_evaluations *self = p2pi_arena_take(arena, sizeof *self);

    if (self != NULL)
        self->validation = validation;
    return self;
}

p2p_status
p2pi_final_enable_evaluations(p2pi_judge *self, bool has_app_loop, bool may_step)
{
    const size_t batch = p2pi_samples_batch(self);

    self->flags |= has_app_loop ? P2PI_CHECKS_APP_LOOP : 0;
    if (self->samples.trend != NULL)
        p2pi_check_allocate_vector(self, &self->final->start);
    if (self->problem->samples > 0 && batch > 0)
        self->final->rows = p2pi_arena_array(self->arena, batch, sizeof *self->final->rows);
    self->final->may_step = may_step && (self->samples.moments != NULL || self->samples.residual != NULL);
    self->final->allows_lbfgs = may_step && self->lbfgs_finish != NULL;
    return p2pi_arena_status(self->arena);
}

void
p2pi_final_note_start(p2pi_judge *self, p2p_view x)
{
    if (self == NULL)
        return;
    if (self->samples.residual != NULL)
        p2pi_sampled_residual_note_start(self->samples.residual, x);
    else if (p2pi_problem_is_built_in(self->problem))
        self->final->start_loss = (p2pi_score){ p2pi_own_value(self->problem, x), self->problem->weight };
    if (self->final->start.data == NULL)
        return;
    p2p_vec_copy(self->final->start, x);
    self->final->has_start = true;
}

void
p2pi_final_note_gradient(p2pi_judge *self, uint32_t round, p2p_view g)
{
    if (self->samples.residual != NULL)
        p2pi_sampled_residual_note(self->samples.residual, g, round, self->values->rounds);
    else
        p2pi_trend_note(self->samples.trend, g, round, self->values->rounds);
}

void
p2pi_final_begin(p2pi_judge *self, p2pi_final_share share, const p2pi_gradient_guard *guard)
{
    self->final->share = share;
    self->final->has_guard = guard != NULL;
    if (guard != NULL)
        self->final->guard = *guard;
}

const p2pi_gradient_guard *
p2pi_final_guard(const p2pi_judge *self)
{
    return self != NULL && self->final->has_guard ? &self->final->guard : NULL;
}

static p2p_view
point_of(const p2pi_judge *self)
{
    if (self->final->question == SAMPLING)
        return p2pi_samples_point(self);
    return p2p_view_of(self->final->question == AT_START ? self->final->start : self->point);
}

static bool
wants_value(const p2pi_judge *self)
{
    return self->final->question != SAMPLING;
}

static bool
wants_gradient(const p2pi_judge *self)
{
    return self->final->question != AT_START && self->final->has_samples;
}

/* Returns the minibatch number, taken from the top of the range, which the rounds of a normal run never reach. */
static uint32_t
draw_of(const p2pi_judge *self)
{
    return P2P_ALL_SAMPLES - 1 - self->final->answers;
}

/*
 * Accumulate one evaluation and advance to the next. `value` includes the regulariser, and self->work is the
 * gradient. A profile must see where the gradients grow, so the guard does not clip them.
 */
static void
take_answer(p2pi_judge *self, double value)
{
    struct p2pi_final_evaluations *f = self->final;
    const int score = f->question == AT_START ? P2PI_SCORE_START_VALUE : P2PI_SCORE_VALUE;

    if (wants_value(self)) {
        f->scores.of[score].sum += value;
        f->scores.of[score].weight += self->problem->weight;
    }
    if (wants_gradient(self)) {
        if (f->has_guard && !self->s->request.sampling.is_profile)
            p2pi_gradient_guard_apply(&f->guard, self->work);
        f->has_samples = p2pi_samples_take(self, p2p_view_of(self->work));
    }
    if (f->question != AT_START && !f->has_samples)
        self->sums.need = P2PI_NEEDS_NOTHING;
    f->question = f->question == AT_START ? AT_MODEL : SAMPLING;
    f->answers++;
    self->sums.given_value = NAN;
}

/*
 * Compute the current question's gradient into self->work, on a minibatch drawn with replacement or, without one, on
 * all samples. A non-finite gradient is not an error here.
 */
static p2p_status
compute_gradient(p2pi_judge *self)
{
    const p2pi_minibatch_draw draw = { .rows = self->final->rows,
                                       .size = p2pi_samples_batch(self),
                                       .seed = (uint64_t)self->values->seed,
                                       .rank = self->rank,
                                       .number = draw_of(self),
                                       .is_on_walk = self->s->request.sampling.is_profile };

    return p2pi_problem_drawn_grad(self->problem, draw, point_of(self), self->work);
}

/* As in p2p_node_give_value, NaN means that no loss is available, so a non-finite loss is mapped to infinity. */
static double
compute_value(const p2pi_judge *self)
{
    if (!wants_value(self) || self->problem->user.objective == NULL)
        return NAN;
    const double value = p2pi_own_value(self->problem, point_of(self));

    return isfinite(value) ? value : INFINITY;
}

/*
 * Begin to ask the application for its loss at x_0 and at the mean model. A resumed or rejoined node does not know
 * x_0. An unavailable loss is NaN, which makes the pooled loss unknown too.
 */
static void
begin_questions(p2pi_judge *self)
{
    const p2pi_score unknown = { NAN, 1 };

    if (!self->final->has_start)
        self->final->scores.of[P2PI_SCORE_START_VALUE] = unknown;
    /* The evaluations were never enabled with p2pi_final_enable_evaluations. */
    if (self->final->start.data == NULL) {
        self->final->scores.of[P2PI_SCORE_VALUE] = unknown;
        return;
    }
    self->final->question = self->final->has_start ? AT_START : AT_MODEL;
    self->sums.given_value = NAN;
    self->sums.need = P2PI_NEEDS_POINT;
}

static p2p_status
compute_answers(p2pi_judge *self, p2p_view x)
{
    (void)x;
    while (self->sums.need != P2PI_NEEDS_NOTHING) {
        if (wants_gradient(self))
            P2P_TRY(compute_gradient(self));
        take_answer(self, compute_value(self));
    }
    return P2P_OK;
}

/* ---- application-driven loops */

p2p_view
p2pi_final_question(const p2pi_judge *self, uint32_t *draw)
{
    if (self->sums.need == P2PI_NEEDS_NOTHING)
        return P2P_NO_VECTOR;
    *draw = draw_of(self);
    return point_of(self);
}

double *
p2pi_final_place_of_answer(p2pi_judge *self)
{
    return self->sums.need != P2PI_NEEDS_NOTHING && wants_value(self) ? &self->sums.given_value : NULL;
}

/* The application's loss excludes the regulariser psi, so it is added here. */
p2p_status
p2pi_final_answer(p2pi_judge *self, p2p_view g)
{
    double psi;

    if (self->sums.need == P2PI_NEEDS_NOTHING)
        return P2P_OK;
    P2P_TRY(p2p_problem_regulariser(self->problem, point_of(self), &psi));
    p2p_vec_copy(self->work, g);
    take_answer(self, self->sums.given_value + psi);
    return P2P_OK;
}

/* ---- the sums */

const p2pi_scores *
p2pi_final_scores(const p2pi_judge *self)
{
    return &self->final->scores;
}

void
p2pi_final_add(p2pi_judge *self, const p2pi_scores *scores, const p2pi_terms_layout *layout, const uint8_t *details)
{
    if (layout->is_auxiliary && layout->sampling.draws == 0 && p2pi_check_sums_all_rows(self)) {
        memcpy(self->work.data, details, p2pi_judge_vector_bytes(self));
        p2p_vec_axpy(self->sum, 1, p2p_view_of(self->work));
        self->s->evidence.weight += layout->evidence.weight;
        self->s->evidence.value += layout->evidence.value;
        return;
    }
    p2pi_scores_add(&self->final->scores, scores);
    p2pi_check_add_samples(self, layout, details);
}

void
p2pi_final_hear(p2pi_judge *self, const p2pi_scores *scores)
{
    self->final->scores = *scores;
}

/*
 * Begin the sum of the models with this node's. A withheld model contributes zero, but is saved in self->point as the
 * fallback for choose_point.
 */
static bool
copy_iterate(p2pi_judge *self, const p2pi_round_outcome *round)
{
    p2p_vec_copy(self->sum, round->x);
    if (self->final->share.has_model)
        return true;
    p2p_vec_copy(self->point, round->x);
    p2p_vec_zero(self->sum);
    return false;
}

static bool
has_constant_start(const p2pi_judge *self)
{
    const p2p_view start = p2p_view_of(self->final->start);
    bool is_constant = self->final->has_start;

    for (size_t k = 1; is_constant && k < start.dim; k++)
        is_constant = p2p_vec_get(start, k) == p2p_vec_get(start, 0);
    return is_constant;
}

/* A neural network cannot start with equal weights, because its hidden units would stay identical. */
static bool
may_be_neural_network(const p2pi_judge *self)
{
    return (self->problem->flags & P2P_PROBLEM_NEURAL_NETWORK) ||
           !(p2pi_problem_is_built_in(self->problem) || has_constant_start(self));
}

/* Steps would undo an early stop against overfitting, or the exact zeros of a result that is only scored again. */
static bool
takes_steps(const p2pi_judge *self)
{
    const bool is_large_network = self->dim > STEPPED_DIM_MAX && may_be_neural_network(self);
    const bool is_sparse = self->finish != NULL && self->facts.repeats;

    return self->final->may_step && self->facts.round >= self->values->rounds && !is_large_network && !is_sparse;
}

/* Turn the sum into the final model. If no node contributed a model, all nodes take the root's. */
static p2p_status
choose_point(p2pi_judge *self)
{
    const bool has_all_rounds = self->facts.round >= self->values->rounds;

    self->final->lbfgs = self->final->allows_lbfgs && has_all_rounds ? LBFGS_DUE : NO_LBFGS;
    if (self->facts.contributors == 0) {
        p2p_vec_copy(self->sum, p2p_view_of(self->point));
        return P2P_OK;
    }
    self->final->sgd_value = NAN;
    self->final->owes_zeros = self->finish != NULL && takes_steps(self);
    if (!self->facts.repeats && !takes_steps(self))
        p2pi_proximal_finish_begin(self);
    P2P_TRY(p2pi_check_project_mean(self));
    if (self->samples.residual != NULL) {
        const bool is_judged = self->final->may_step || p2pi_sampled_residual_has_notes(self->samples.residual);

        self->s->request.sampling.draws = is_judged ? P2PI_RESIDUAL_DRAWS : 0;
        return P2P_OK;
    }
    const bool may_be_network = self->dim > P2PI_TOY_DIM_MAX && may_be_neural_network(self);
    const bool may_be_warm = self->final->has_start && !has_constant_start(self);
    const p2p_view warm_start = may_be_warm ? p2p_view_of(self->final->start) : P2P_NO_VECTOR;

    return takes_steps(self) ? p2pi_samples_order_first(self, may_be_network, warm_start) : P2P_OK;
}

/* Prepare the questions at a point. The trend of the rounds accompanies each one that is scored. */
static void
evaluate_minimisation(p2pi_judge *self, bool counts)
{
    const p2pi_point_request *request = &self->s->request;
    struct p2pi_final_evaluations *f = self->final;

    self->sums.need = P2PI_NEEDS_NOTHING;
    if (self->samples.trend != NULL)
        p2pi_trend_begin(self->samples.trend, counts && !request->is_auxiliary);
    f->has_samples = p2pi_samples_begin(self, counts && f->may_step);
    if (counts && !request->is_auxiliary && !p2pi_problem_is_built_in(self->problem))
        begin_questions(self);
    else if (f->has_samples) {
        f->question = SAMPLING;
        self->sums.need = P2PI_NEEDS_POINT;
    }
}

/* A game has no loss, and is only asked for its operator. */
static void
evaluate_game(p2pi_judge *self, bool counts)
{
    const unsigned draws = self->final->may_step ? self->s->request.sampling.draws : 0;

    p2pi_sampled_residual_begin(self->samples.residual, counts, draws);
    self->final->has_samples = counts && draws > 0;
    self->final->question = SAMPLING;
    self->sums.need = self->final->has_samples ? P2PI_NEEDS_POINT : P2PI_NEEDS_NOTHING;
}

static bool
wants_all_rows(const p2pi_judge *self)
{
    return p2pi_check_sums_all_rows(self) && self->s->request.is_auxiliary && self->s->request.sampling.draws == 0;
}

/* Score the model on the local data, unless this site withholds its scores. */
static p2p_status
evaluate(p2pi_judge *self, bool has_copy, bool *counts)
{
    (void)has_copy;
    self->final->scores = (p2pi_scores){ 0 };
    *counts = self->final->share.has_data;
    if (self->samples.residual != NULL) {
        evaluate_game(self, *counts);
        return P2P_OK;
    }
    evaluate_minimisation(self, *counts);
    if (wants_all_rows(self))
        return p2pi_proximal_finish_evaluate(self, *counts);
    if (!*counts || self->s->request.is_auxiliary || !p2pi_problem_is_built_in(self->problem))
        return P2P_OK;
    self->final->scores =
        p2pi_scores_at(self->problem, self->final->validation, p2p_view_of(self->point), self->work);
    /* A node that has resumed or rejoined does not know its initial loss, which makes the sum unknown too. */
    self->final->scores.of[P2PI_SCORE_START_VALUE] =
        self->final->start_loss.weight > 0 ? self->final->start_loss : (p2pi_score){ NAN, 1 };
    return P2P_OK;
}

/* Nearly all entries share the noise that has blinded the finish, so any of them serve as examples. */
static p2pi_missed_entries
first_noisy_entries(const p2pi_judge *self)
{
    p2pi_missed_entries entries = { 0 };

    for (size_t k = 0; k < self->dim && entries.count < P2PI_NAMED_ENTRIES; k++)
        if (p2pi_moments_covariance(self->samples.moments, k, k) > 0)
            entries.at[entries.count++] = (uint32_t)k;
    return entries;
}

/* The finish knows more than the trend, except about a network whose score it cannot lower. */
static void
judge_training(const p2pi_judge *self, p2pi_check_result *result)
{
    const p2pi_gradient_trend *trend = self->samples.trend;
    const size_t sites = (size_t)self->facts.contributors;
    p2pi_scores *scores = &self->final->scores;
    p2pi_finish_outcome found = { 0 };

    if (self->samples.finish != NULL)
        found = p2pi_sgd_finish_outcome(self->samples.finish);
    if (!found.has_tested)
        found.is_untrained = p2pi_trend_is_untrained(trend, sites);
    if (found.is_blind)
        scores->missed = first_noisy_entries(self);
    else if (!found.is_trusted && may_be_neural_network(self))
        scores->missed = p2pi_trend_missed(trend, sites, p2pi_check_batch(self), p2p_view_of(self->point));
    scores->of[P2PI_SCORE_TRAINING] = (p2pi_score){ found.is_untrained ? -1 : found.is_trusted, 1 };
    result->findings.unsolved = scores->missed.count > 0 ? scores->missed.at[0] + 1 : 0;
}

/* A few hard rows keep the score of a good classifier high, so the loss must confirm it. */
static void
judge_built_in(const p2pi_judge *self)
{
    const p2pi_finish_outcome found = p2pi_sgd_finish_outcome(self->samples.finish);
    p2pi_scores *scores = &self->final->scores;
    const double lead =
        p2pi_scores_mean(scores, P2PI_SCORE_CONSTANT_VALUE) - p2pi_scores_mean(scores, P2PI_SCORE_VALUE);

    if (found.is_untrained && found.last_gain > STEEP_GAIN * lead)
        scores->of[P2PI_SCORE_TRAINING] = (p2pi_score){ -1, 1 };
}

/*
 * Steps would then gain little and send many matrices. If the classes are separable, they would also make the model
 * far too confident. Test: test_separable_classes_are_not_overfitted.
 */
static bool
fits_rows(const p2pi_scores *scores)
{
    const double share = scores->of[P2PI_SCORE_ACCURACY].weight > 0 ? P2PI_FITTED_CLASSES : FITTED_NUMBERS;

    return p2pi_scores_mean(scores, P2PI_SCORE_VALUE) < share * p2pi_scores_mean(scores, P2PI_SCORE_CONSTANT_VALUE);
}

/*
 * Returns true if self->sum has become the next point of a built-in problem. The draws can miss rare rows that a step
 * harms, so the loss over all rows decides whether the steps are kept.
 */
static bool
continue_built_in(p2pi_judge *self)
{
    struct p2pi_final_evaluations *f = self->final;
    const double value = p2pi_scores_mean(&f->scores, P2PI_SCORE_VALUE);

    if (!self->s->request.is_auxiliary && self->s->request.sampling.draws > 0) {
        f->sgd_value = value;
        if (fits_rows(&f->scores))
            self->s->request.sampling = (p2pi_sampling_order){ 0 };
    }
    if (p2pi_samples_conclude(self))
        return true;
    const bool has_risen = isfinite(f->sgd_value) && !(value <= f->sgd_value), goes_on = has_risen || f->owes_zeros;

    if (has_risen)
        p2pi_sgd_finish_undo(self->samples.finish, self->sum);
    else if (goes_on)
        p2p_vec_copy(self->sum, p2p_view_of(self->point));
    if (f->owes_zeros)
        p2pi_proximal_finish_begin(self);
    f->sgd_value = NAN;
    f->owes_zeros = false;
    return goes_on;
}

/* Begin the L-BFGS steps at the scored model, or else judge their result. */
static p2p_status
continue_without_moments(p2pi_judge *self, p2pi_judgement *j)
{
    struct p2pi_final_evaluations *f = self->final;
    const bool is_scored = isfinite(p2pi_scores_mean(&f->scores, P2PI_SCORE_VALUE));

    j->has_next_point = f->lbfgs == LBFGS_DUE && is_scored && !fits_rows(&f->scores);
    if (j->has_next_point) {
        f->lbfgs = LBFGS_BEGUN;
        return p2pi_lbfgs_finish_begin(self, &f->scores);
    }
    if (f->lbfgs == LBFGS_BEGUN && p2pi_lbfgs_finish_is_untrained(self->lbfgs_finish))
        f->scores.of[P2PI_SCORE_TRAINING] = (p2pi_score){ -1, 1 };
    return P2P_OK;
}

static p2p_status
judge_game(const p2pi_judge *self)
{
    p2pi_residual_estimate found;

    P2P_TRY(p2pi_sampled_residual_estimate(self->samples.residual, (size_t)self->facts.contributors,
                                           p2p_view_of(self->point), &found));
    self->final->scores.of[P2PI_SCORE_RESIDUAL] = (p2pi_score){ found.value, 1 };
    self->final->scores.of[P2PI_SCORE_RESIDUAL_ERROR] = (p2pi_score){ found.error, 1 };
    return P2P_OK;
}

/* End the run (P2PI_ENDS_RUN), unless a finish needs another point. */
static p2p_status
conclude(p2pi_judge *self, p2pi_judgement *j)
{
    if (wants_all_rows(self) && self->final->lbfgs == LBFGS_BEGUN)
        p2pi_lbfgs_finish_conclude(self, j);
    else if (wants_all_rows(self))
        p2pi_proximal_finish_conclude(self, j);
    else if (self->lbfgs_finish != NULL)
        P2P_TRY(continue_without_moments(self, j));
    else if (p2pi_problem_is_built_in(self->problem) && self->samples.finish != NULL)
        j->has_next_point = continue_built_in(self);
    else
        j->has_next_point = p2pi_samples_conclude(self);
    if (j->has_next_point)
        return P2P_OK;
    if (self->samples.trend != NULL)
        judge_training(self, &j->result);
    else if (self->samples.finish != NULL)
        judge_built_in(self);
    if (self->samples.residual != NULL && self->s->request.sampling.draws > 0)
        P2P_TRY(judge_game(self));
    j->result.nodes = (uint32_t)self->facts.contributors;
    j->result.flags = P2PI_ENDS_RUN;
    return P2P_OK;
}

const p2pi_check_kind p2pi_final_check = {
    .note_round = p2pi_check_watch_iterate,
    .copy_iterate = copy_iterate,
    .choose_point = choose_point,
    .evaluate = evaluate,
    .compute = compute_answers,
    .conclude = conclude,
};
