/*
 * Evaluates a user-defined problem for the final check: the loss at x_0 and at the mean model, and minibatch
 * gradients for slope_test.h. The evaluations are numbered by `question`; number 0 is at x_0 and the rest are at the
 * mean. Callbacks are evaluated all at once. An application-driven loop, if it has opted in, receives one request at
 * a time between hops.
 */
#include "core/node/checks/check_state.h"
#include "core/problem/bound.h"
#include "core/problem/evaluation.h"

#include <math.h>
#include <p2popt/unstable/problem_details.h>

enum { AT_START, AT_MEAN, QUESTIONS = AT_MEAN + P2PI_SLOPE_DRAWS };

/* Enable these evaluations and allocate their buffers. `start` takes only its shape from self->work. */
p2p_status
p2pi_checker_evaluate_user_problem(p2pi_checker *self, bool has_app_loop, bool tests_slope)
{
    const p2pi_node_state *node = self->node;
    const size_t batch = (size_t)node->values->batch;

    self->flags |= has_app_loop ? P2PI_CHECKS_APP_LOOP : 0;
    self->evaluations.start = self->work;
    self->evaluations.start.data = p2pi_arena_take(node->arena, p2pi_check_vector_bytes(self));
    if (self->problem->samples > 0 && batch > 0)
        self->evaluations.rows = p2pi_arena_array(node->arena, batch, sizeof *self->evaluations.rows);
    if (tests_slope)
        self->evaluations.slopes = p2pi_slope_test_new(node->arena, node->dim, batch);
    return p2pi_arena_status(node->arena);
}

void
p2pi_checker_note_start(p2pi_checker *self, p2p_view x)
{
    if (self == NULL)
        return;
    if (p2pi_problem_is_built_in(self->problem) && !(self->problem->flags & P2P_PROBLEM_GAME))
        self->scores.start = (p2pi_score){ p2pi_own_value(self->problem, x), self->problem->weight };
    if (self->evaluations.start.data == NULL)
        return;
    p2p_vec_copy(self->evaluations.start, x);
    self->evaluations.has_start = true;
}

static p2p_view
point_of(const p2pi_checker *self)
{
    return p2p_view_of(self->evaluations.question == AT_START ? self->evaluations.start : self->point);
}

static bool
wants_value(const p2pi_checker *self)
{
    return self->evaluations.question <= AT_MEAN;
}

static bool
wants_gradient(const p2pi_checker *self)
{
    return self->evaluations.question >= AT_MEAN && self->evaluations.slopes != NULL;
}

/* Returns the minibatch number, taken from the top of the range, which the rounds of a normal run never reach. */
static uint32_t
draw_of(const p2pi_checker *self)
{
    return P2P_ALL_SAMPLES - QUESTIONS + self->evaluations.question;
}

/* Accumulate one evaluation and advance to the next. `value` includes the regulariser. */
static void
take_answer(p2pi_checker *self, double value, p2p_view g)
{
    const int score = self->evaluations.question == AT_START ? P2PI_SCORE_START_VALUE : P2PI_SCORE_VALUE;

    if (wants_value(self)) {
        self->scores.sums.of[score].sum += value;
        self->scores.sums.of[score].weight += self->problem->weight;
    }
    if (wants_gradient(self))
        p2pi_slope_test_take(self->evaluations.slopes, self->evaluations.question - AT_MEAN, g);
    self->evaluations.question++;
    self->sums.given_value = NAN;
    if (!wants_value(self) && (!wants_gradient(self) || self->evaluations.question == QUESTIONS))
        self->sums.need = P2PI_NEEDS_NOTHING;
}

/*
 * Compute the current question's gradient into self->work, on a minibatch drawn with replacement or, without one, on
 * all samples. A non-finite gradient is not an error here.
 */
static p2p_status
compute_gradient(p2pi_checker *self)
{
    const p2pi_description *v = self->node->values;
    const p2p_batch batch = { (size_t)v->batch, false };
    size_t *rows = self->evaluations.rows, count = 0;

    if (rows != NULL)
        P2P_TRY(p2p_problem_batch(self->problem, &batch, (uint64_t)v->seed, self->node->rank, draw_of(self), rows,
                                  &count));
    return p2pi_problem_unchecked_grad(self->problem, point_of(self), count > 0 ? rows : NULL, count, self->work);
}

/* As in p2p_node_give_value, NaN means that no loss is available, so a non-finite loss is mapped to infinity. */
static double
compute_value(const p2pi_checker *self)
{
    if (!wants_value(self) || self->problem->user.value == NULL)
        return NAN;
    const double value = p2pi_own_value(self->problem, point_of(self));

    return isfinite(value) ? value : INFINITY;
}

/*
 * A resumed or rejoined node does not know x_0. An unavailable loss is NaN, which makes the pooled loss unknown too.
 */
p2p_status
p2pi_check_evaluate_user_problem(p2pi_checker *self)
{
    const p2pi_score unknown = { NAN, 1 };

    if (!self->evaluations.has_start)
        self->scores.sums.of[P2PI_SCORE_START_VALUE] = unknown;
    /* The evaluations were never enabled with p2pi_checker_evaluate_user_problem. */
    if (self->evaluations.start.data == NULL) {
        self->scores.sums.of[P2PI_SCORE_VALUE] = unknown;
        return P2P_OK;
    }
    self->evaluations.question = self->evaluations.has_start ? AT_START : AT_MEAN;
    self->sums.given_value = NAN;
    self->sums.need = P2PI_NEEDS_POINT;
    while (!(self->flags & P2PI_CHECKS_APP_LOOP) && self->sums.need != P2PI_NEEDS_NOTHING) {
        if (wants_gradient(self))
            P2P_TRY(compute_gradient(self));
        take_answer(self, compute_value(self), p2p_view_of(self->work));
    }
    return P2P_OK;
}

/* ---- application-driven loops */

p2p_view
p2pi_checker_question(const p2pi_checker *self, uint32_t *draw)
{
    if (self->sums.need == P2PI_NEEDS_NOTHING)
        return p2p_nothing;
    *draw = draw_of(self);
    return point_of(self);
}

double *
p2pi_checker_place_of_answer(p2pi_checker *self)
{
    return self->sums.need != P2PI_NEEDS_NOTHING && wants_value(self) ? &self->sums.given_value : NULL;
}

/* The application's loss excludes the regulariser psi, so it is added here. */
p2p_status
p2pi_checker_answer(p2pi_checker *self, p2p_view g)
{
    double psi;

    if (self->sums.need == P2PI_NEEDS_NOTHING)
        return P2P_OK;
    P2P_TRY(p2p_problem_regulariser(self->problem, point_of(self), &psi));
    take_answer(self, self->sums.given_value + psi, g);
    return P2P_OK;
}
