/* Draws this site's gradients for the finish of robust SGD, and reviews its result (robust_finish.h). */
#include "core/certificate/robust_finish.h"

#include "core/certificate/site_samples.h"
#include "core/problem/evaluation.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/unstable/method.h>
#include <string.h>
#include <sys/param.h>

/* Per row, and chosen empirically: the bias that an attacker left on standardised columns scored up to 0.02. */
static const double STEEP_SCORE = 0.04;
/* A site's covariance must have full rank by itself, because it serves to judge the other sites. */
enum { DRAWS_PER_ENTRY = 2 };
/* At each site. With 16 rows per draw, the review then resolves about 0.2 % of a least-squares loss. */
enum { REVIEW_DRAWS = 512 };

struct p2pi_robust_finish {
    p2pi_robust_finish_setup setup;
    p2p_problem plain; /* without the constraints and the 1-norm, whose kinks would bend the path of the review */
    p2pi_sgd_finish *steps;
    p2pi_site_samples *inputs;
    p2pi_gradient_moments *moments;      /* first of this site, and then of all; so are the profiles */
    p2pi_loss_profile *profile, *review; /* the latter is on `plain` */

    p2p_vec model, point;    /* that of the rounds, and that of the order */
    p2pi_loss_profile *path; /* that the order measures; NULL: it asks for the moments */
    p2pi_finish_outcome outcome;

    bool is_drawing, has_guard;
    uint32_t answers;
    p2pi_gradient_guard guard;
    p2p_vec g;
    size_t *rows; /* of a minibatch; NULL: the application draws them */
};

static double
batch_of(const p2pi_robust_finish *self)
{
    return self->setup.batch > 0 ? (double)self->setup.batch : P2PI_ASSUMED_BATCH;
}

p2pi_robust_finish *
p2pi_robust_finish_new(p2pi_arena *arena, p2pi_robust_finish_setup setup)
{
    p2p_problem *problem = setup.problem;
    const size_t dim = problem->dim, width = p2p_dtype_size(problem->type);
    p2pi_robust_finish *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    self->setup = setup;
    self->plain = (p2p_problem){ .dim = dim, .type = problem->type };
    self->inputs = p2pi_site_samples_new(arena, &self->plain, setup.has_matrix, setup.sites, setup.f);
    self->moments = p2pi_moments_new(arena, dim, setup.has_matrix);
    self->profile = p2pi_profile_new(arena, problem, setup.rank);
    self->review = p2pi_profile_new(arena, &self->plain, setup.rank);
    self->point = (p2p_vec){ p2pi_arena_array(arena, dim, width), dim, problem->type };
    self->g = (p2p_vec){ p2pi_arena_array(arena, dim, width), dim, problem->type };
    if (problem->samples > 0 && setup.batch > 0)
        self->rows = p2pi_arena_array(arena, setup.batch, sizeof *self->rows);
    if (p2pi_arena_status(arena) != P2P_OK)
        return NULL;
    /* Only the size may decide about a network, because a restarted site does not know the initial point. */
    self->steps =
        p2pi_sgd_finish_new(arena, (p2pi_finish_setting){ .moments = self->moments,
                                                          .profile = self->profile,
                                                          .batch = batch_of(self),
                                                          .budget = P2PI_FINISH_DRAWS_PER_ROUND * setup.rounds,
                                                          .may_be_network = dim > P2PI_TOY_DIM_MAX });
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

void
p2pi_robust_finish_guard(p2pi_robust_finish *self, const p2pi_gradient_guard *guard)
{
    self->has_guard = guard != NULL;
    if (guard != NULL)
        self->guard = *guard;
}

/* ---- this site's gradients */

static p2pi_finish_progress
begin_drawing(p2pi_robust_finish *self, p2pi_loss_profile *path, unsigned draws)
{
    const unsigned draws_min = self->setup.has_matrix ? DRAWS_PER_ENTRY * (unsigned)self->point.dim : 0;

    self->path = path;
    self->is_drawing = true;
    p2pi_site_samples_clear(self->inputs);
    if (path != NULL)
        p2pi_profile_begin(path, p2p_view_of(self->point), draws);
    else {
        p2pi_profile_set_base(self->profile, p2p_view_of(self->point));
        p2pi_moments_begin(self->moments, MAX(draws, draws_min));
    }
    return P2PI_FINISH_GOES_ON;
}

void
p2pi_robust_finish_begin(p2pi_robust_finish *self, p2p_vec model)
{
    self->model = model;
    self->plain.weight = self->setup.problem->weight;
    p2p_vec_copy(self->point, p2p_view_of(model));
    begin_drawing(self, NULL, p2pi_sgd_finish_begin(self->steps, self->setup.sites, self->point).draws);
}

/* The numbers of the minibatches come from the top of the range, which the rounds never reach. */
p2p_view
p2pi_robust_finish_question(const p2pi_robust_finish *self, uint32_t *draw)
{
    *draw = P2P_ALL_SAMPLES - 1 - self->answers;
    if (!self->is_drawing)
        return (p2p_view){ 0 };
    return p2p_view_of(self->path != NULL ? self->path->point : self->point);
}

/* A path may lead to far longer gradients, or out of the domain of the loss, which the guard must not conceal. */
void
p2pi_robust_finish_answer(p2pi_robust_finish *self, p2p_view g)
{
    self->answers++;
    if (self->path != NULL) {
        self->is_drawing = p2pi_profile_take(self->path, g);
        return;
    }
    if (g.data != self->g.data)
        p2p_vec_copy(self->g, g);
    if (self->has_guard)
        p2pi_gradient_guard_apply(&self->guard, self->g);
    self->is_drawing = p2pi_moments_take(self->moments, p2p_view_of(self->g), self->setup.problem->weight);
}

p2p_status
p2pi_robust_finish_run(p2pi_robust_finish *self)
{
    p2pi_minibatch_draw draw = { .rows = self->rows,
                                 .size = self->setup.batch,
                                 .seed = self->setup.seed,
                                 .rank = self->setup.rank,
                                 .is_on_walk = self->path != NULL };

    while (self->is_drawing) {
        const p2p_view x = p2pi_robust_finish_question(self, &draw.number);

        P2P_TRY(p2pi_problem_drawn_grad(self->setup.problem, draw, x, self->g));
        p2pi_robust_finish_answer(self, p2p_view_of(self->g));
    }
    return P2P_OK;
}

/* ---- the exchange */

p2p_view
p2pi_robust_finish_subject(const p2pi_robust_finish *self)
{
    return p2p_view_of(self->point);
}

size_t
p2pi_robust_finish_write(const p2pi_robust_finish *self, uint8_t *bytes)
{
    return self->path != NULL ? p2pi_site_samples_write_profile(&self->path->sums, self->setup.weight, bytes)
                              : p2pi_site_samples_write_moments(self->moments, self->setup.weight, bytes);
}

void
p2pi_robust_finish_read(p2pi_robust_finish *self, const uint8_t *bytes, size_t len)
{
    p2pi_site_samples_read(self->inputs, self->path != NULL, bytes, len);
}

/* ---- the decisions */

static double
rise_of_penalty(const p2pi_robust_finish *self)
{
    double before, after;

    if (p2p_problem_regulariser(self->setup.problem, p2p_view_of(self->model), &before) != P2P_OK ||
        p2p_problem_regulariser(self->setup.problem, p2p_view_of(self->point), &after) != P2P_OK)
        return NAN;
    return after - before;
}

/*
 * Returns true if the loss of the typical site falls steeply along the reviewed path. The slope at its start is about
 * twice the mean one, and its square over the variance of one draw is the score of that direction.
 */
static bool
falls_steeply(p2pi_robust_finish *self, double penalty)
{
    p2pi_measured_rise at[P2PI_KNOTS];

    p2pi_site_samples_pool_profile(self->inputs, self->review);
    p2pi_profile_rises(self->review, at);
    const double slope = 2 * (at[P2PI_KNOTS - 1].rise + penalty), draws = self->review->sums.sites * REVIEW_DRAWS;

    return slope < -at[P2PI_KNOTS - 1].error * sqrt(STEEP_SCORE * batch_of(self) * draws);
}

static p2pi_finish_progress
conclude_review(p2pi_robust_finish *self)
{
    const double penalty = rise_of_penalty(self);

    self->outcome = p2pi_sgd_finish_outcome(self->steps);
    if (p2pi_site_samples_fall_for_all(self->inputs, penalty)) {
        p2p_vec_copy(self->model, p2p_view_of(self->point));
        return P2PI_FINISH_REPLACES_MODEL;
    }
    self->outcome.is_trusted = false;
    self->outcome.is_untrained |= falls_steeply(self, penalty);
    return P2PI_FINISH_KEEPS_MODEL;
}

/* Returns the number of sites in the pooled sums. */
static size_t
pool(p2pi_robust_finish *self)
{
    if (self->path != NULL) {
        p2pi_site_samples_pool_profile(self->inputs, self->path);
        return (size_t)self->path->sums.sites;
    }
    p2pi_site_samples_pool_moments(self->inputs, p2p_view_of(self->point), self->moments);
    return (size_t)self->moments->sums->sites;
}

static bool
has_moved(const p2pi_robust_finish *self)
{
    return memcmp(self->point.data, self->model.data, self->point.dim * p2p_dtype_size(self->point.type)) != 0;
}

/* A step shows that the model was not optimal, so it counts as untrained unless the finish reaches its review. */
p2pi_finish_progress
p2pi_robust_finish_continue(p2pi_robust_finish *self)
{
    if (!p2pi_site_samples_suffice(self->inputs))
        return P2PI_FINISH_KEEPS_MODEL;
    if (self->path == self->review)
        return conclude_review(self);
    const p2pi_sampling_order order = p2pi_sgd_finish_take(self->steps, pool(self), self->point);

    if (order.draws == 0 && !has_moved(self)) {
        self->outcome = p2pi_sgd_finish_outcome(self->steps);
        return P2PI_FINISH_KEEPS_MODEL;
    }
    self->outcome.is_untrained |= !order.is_profile && has_moved(self);
    if (order.draws > 0)
        return begin_drawing(self, order.is_profile ? self->profile : NULL, order.draws);
    p2pi_profile_set_base(self->review, p2p_view_of(self->model));
    return begin_drawing(self, self->review, REVIEW_DRAWS);
}

p2pi_finish_outcome
p2pi_robust_finish_outcome(const p2pi_robust_finish *self)
{
    return self != NULL ? self->outcome : (p2pi_finish_outcome){ 0 };
}
