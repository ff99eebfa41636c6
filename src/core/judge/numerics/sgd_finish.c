/*
 * Chooses the sums and the steps of the finish (sgd_finish.h). Scores are per row of a minibatch. The *unit* of the loss
 * is the standard deviation of g'x for one row, which needs no objective, but grows with an offset of the labels.
 */
#include "core/judge/numerics/sgd_finish.h"

#include "core/base/numeric/double_vectors.h"
#include "core/judge/numerics/hotelling_test.h"
#include "core/preconditioner/newton/lbfgs_pairs.h"
#include "core/problem/limits.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

/* ---- constants, chosen empirically with the SGD problems of transformed_problems.py */

/* The moments take so many draws from all sites together, and so many for each row of the matrix. */
enum { USUAL_DRAWS = 512, DRAWS_PER_ENTRY = 3, SITE_DRAWS_MIN = 8 };
/* After a step, they take so many that their noise is the last score divided by the first constant. */
enum { NOISE_DIVISOR = 16, FEWEST_DRAWS = 128, MOST_DRAWS = 1536 };
/* The score must exceed its noise by so many standard deviations. After a step, a false alarm is a small extra cost. */
enum { FIRST_SIGNIFICANT = 5, LATER_SIGNIFICANT = 3 };
/* The first test of a short run takes at most this share of its gradients. */
static const double FIRST_SHARE = 0.04;
/* A profile that shows nothing is repeated with so many draws from all sites together. */
enum { CAREFUL_DRAWS = 1024 };
/* A lower score is not worth a step. At the steep one, a better model would remove about a tenth of the loss. */
static const double SCORE_MIN = 1e-3, STEEP_SCORE = 0.1;
/* The steps are effective once they have divided the score by this. */
enum { EFFECTIVE_FACTOR = 4 };
/* If the budget ends after an effective step that has gained so many units, even this score is too high. */
static const double UNFINISHED_GAIN = 1e-3, UNFINISHED_SCORE = 0.02;
/* A change of the loss counts above so many standard errors. */
enum { SIGNIFICANT = 3 };
/* A profile ends at this multiple of the expected step, and moves to another range at most so often. */
enum { REACH = 4, SHIFTS_MAX = 8 };
enum { PAIRS = 5 };
/* An entry is pinned if it meets a limit within this share of the expected step. That may block others in turn. */
static const double PINNED_SHARE = 0.25;
enum { PINNING_PASSES = 8 };
/* In units: a negligible fall of the loss, and a short way to a limit. */
static const double GAIN_MIN = 1e-6, NEARNESS = 2e-3;
/* So many negligible steps in a row end the finish. A model that gains more units than the next constant is no trained network. */
enum { IDLE_STEPS_MAX = 3 };
static const double NETWORK_GAIN_MAX = 0.25;
/* Without a matrix, a higher alignment of the draws hides every slope but one. Means of 3 deviations give about this. */
static const double ALIGNMENT_MAX = 0.6;

struct p2pi_sgd_finish {
    p2pi_finish_setting setting;
    size_t dim;
    p2pi_hotelling_test test;
    p2pi_pairs_head head;
    p2pi_lbfgs_pairs pairs;
    p2pi_sampling_order order; /* whose sums are awaited */
    unsigned sums, steps;
    double spent;
    double first_score, score, unit;
    double gain;                                      /* of all steps */
    unsigned idle_steps;                              /* the latest ones, whose gain was negligible */
    enum { MAY_RETURN, RETURNING, STAYING } way_back; /* to the warm start */
    bool is_retrying;                                 /* the last search has failed */
    p2pi_finish_outcome outcome;

    /* The search along a direction. */
    p2p_vec direction, balance; /* the second is scratch */
    double reach, scale; /* the multiple of it at which the profile ends, and that of S^-1 in the initial matrix */
    unsigned shifts;
    double best_gain; /* at `best`; 0: there is no such knot */

    p2p_vec first, best; /* the model of SGD, and the lowest verified point */
    p2p_vec move, mean;  /* the last step, which may be 0, and the mean gradient before it */
};

p2pi_sgd_finish *
p2pi_sgd_finish_new(p2pi_arena *arena, p2pi_finish_setting setting)
{
    p2p_problem *problem = setting.profile->problem;
    const size_t dim = problem->dim;
    p2pi_sgd_finish *self = p2pi_arena_take(arena, sizeof *self);
    double *memory = p2pi_arena_array(arena, dim, (6 + 2 * PAIRS) * sizeof(double));

    if (self == NULL || memory == NULL)
        return NULL;
    const p2p_vec first = vec(dim, memory);

    *self = (p2pi_sgd_finish){ .setting = setting,
                               .dim = dim,
                               .pairs = { &self->head, p2pi_nth(first, 6), p2pi_nth(first, 6 + PAIRS), PAIRS },
                               .first = { p2pi_nth(first, 4).data, dim, problem->type },
                               .best = { memory, dim, problem->type },
                               .direction = p2pi_nth(first, 1),
                               .balance = p2pi_nth(first, 5),
                               .move = p2pi_nth(first, 2),
                               .mean = p2pi_nth(first, 3) };
    p2pi_hotelling_init(&self->test, arena, problem, setting.moments);
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

p2pi_finish_outcome
p2pi_sgd_finish_outcome(const p2pi_sgd_finish *self)
{
    return self->outcome;
}

void
p2pi_sgd_finish_undo(p2pi_sgd_finish *self, p2p_vec x)
{
    p2p_vec_copy(self->best, p2p_view_of(self->first));
    p2p_vec_copy(x, p2p_view_of(self->first));
    self->outcome = (p2pi_finish_outcome){ 0 };
}

static p2p_view
base_of(const p2pi_sgd_finish *self)
{
    return p2p_view_of(self->setting.profile->base);
}

static bool
is_effective(const p2pi_sgd_finish *self)
{
    return self->score < self->first_score / EFFECTIVE_FACTOR;
}

/* ---- orders */

static p2pi_sampling_order
place_order(p2pi_sgd_finish *self, double draws, bool is_profile)
{
    self->order = (p2pi_sampling_order){ (uint16_t)fmin(ceil(draws), P2PI_DRAWS_MAX), is_profile };
    self->spent += is_profile ? p2pi_profile_cost(self->order.draws) : self->order.draws;
    self->sums++;
    return self->order;
}

static p2pi_sampling_order
order_moments(p2pi_sgd_finish *self, double total, size_t sites)
{
    const double of_matrix = self->setting.moments->has_matrix ? DRAWS_PER_ENTRY * (double)self->dim : 0;

    return place_order(self, fmax(fmax(total, of_matrix) / (double)sites, SITE_DRAWS_MIN), false);
}

/* The next gradient will be smaller, so its noise must be well below the present score. */
static double
draws_after_step(const p2pi_sgd_finish *self)
{
    const double wanted = NOISE_DIVISOR * (double)self->test.rank / (self->score * self->setting.batch);

    return p2pi_clip(wanted, FEWEST_DRAWS, MOST_DRAWS);
}

/* A point that is not finite would be an invalid message. */
static p2pi_sampling_order
order_profile(p2pi_sgd_finish *self, double draws, p2p_vec next)
{
    for (size_t k = 0; k < self->dim; k++)
        p2p_vec_set(next, k,
                    p2p_vec_get(base_of(self), k) + self->reach * p2p_vec_get(p2p_view_of(self->direction), k));
    if (p2p_vec_first_nonfinite(p2p_view_of(next)) < self->dim)
        p2p_vec_copy(next, base_of(self));
    return place_order(self, draws, true);
}

static bool
is_exhausted(const p2pi_sgd_finish *self)
{
    return self->sums + 2 > P2PI_FINISH_SUMS_MAX || (self->steps > 0 && self->spent >= self->setting.budget);
}

static p2pi_sampling_order
end(p2pi_sgd_finish *self, p2p_vec next)
{
    p2p_vec_copy(next, p2p_view_of(self->best));
    return self->order = (p2pi_sampling_order){ 0 };
}

/* Ends although the mean gradient is significant. Test: test_a_small_network_is_not_overfitted. */
static p2pi_sampling_order
end_with_slope(p2pi_sgd_finish *self, p2p_vec next)
{
    const bool is_network = self->setting.may_be_network && self->gain < NETWORK_GAIN_MAX * self->unit;
    const bool is_idle = self->idle_steps == IDLE_STEPS_MAX, has_gained = self->steps > 0 && self->idle_steps == 0;
    const bool gains_much = is_effective(self) && self->outcome.last_gain > UNFINISHED_GAIN * self->unit;
    const bool is_unfinished = is_exhausted(self) && gains_much && !is_network;

    if (is_network && !is_effective(self)) {
        p2p_vec_copy(self->best, p2p_view_of(self->first));
        self->outcome.has_tested = false;
    } else
        self->outcome.is_untrained = has_gained && self->score > (is_unfinished ? UNFINISHED_SCORE : STEEP_SCORE);
    self->outcome.is_trusted = is_effective(self) || is_idle || self->score < UNFINISHED_SCORE;
    return end(self, next);
}

/* Other sites have another loss, so the pairs are forgotten. */
p2pi_sampling_order
p2pi_sgd_finish_begin(p2pi_sgd_finish *self, size_t sites, p2p_vec x)
{
    const double affordable = FIRST_SHARE * self->setting.budget * (double)sites;

    if (self->steps > 0)
        p2p_vec_copy(x, p2p_view_of(self->best));
    p2p_vec_zero(self->move);
    self->head.count = 0;
    self->way_back = self->steps == 0 && self->setting.warm_start.data != NULL ? MAY_RETURN : STAYING;
    self->outcome = (p2pi_finish_outcome){ 0 };
    return order_moments(self, p2pi_clip(affordable, FEWEST_DRAWS, USUAL_DRAWS), sites);
}

/* ---- the direction */

static void
apply_initial_matrix(const void *context, p2p_vec v)
{
    const p2pi_sgd_finish *self = context;

    p2pi_hotelling_solve(&self->test, v.data);
    p2p_vec_scale(v, self->scale);
}

/* Learn the pair of the last step. Overwrites the direction. */
static void
learn_curvature(p2pi_sgd_finish *self)
{
    double *change = self->direction.data, *mean = self->mean.data;

    for (size_t k = 0; k < self->dim; k++) {
        change[k] = p2pi_moments_mean(self->setting.moments, k) - mean[k];
        mean[k] = p2pi_moments_mean(self->setting.moments, k);
    }
    p2pi_pairs_add(&self->pairs, self->move, self->direction);
    p2p_vec_zero(self->move);
}

/*
 * Returns the multiple of S^-1 that fits the flattest pair, because noise only ever shortens that of a pair. Without
 * pairs, the unit of the loss gives a guess. Overwrites the direction.
 */
static double
initial_scale(p2pi_sgd_finish *self)
{
    double scale = 0;

    for (size_t i = 0; i < PAIRS && i < self->head.count; i++) {
        const p2p_vec change = p2pi_nth(self->pairs.changes, i);

        p2pi_assign(self->direction, change);
        p2pi_hotelling_solve(&self->test, self->direction.data);
        scale = fmax(scale, self->head.curvature[i] / p2pi_inner(change, self->direction));
    }
    return isnormal(scale) ? scale : 2 * self->unit / self->setting.batch;
}

/*
 * Returns true if the direction leads further entries into their limits at once. Their moves there are noted in
 * self->move, and they leave the test.
 */
static bool
pin_entries(p2pi_sgd_finish *self)
{
    const double *direction = self->direction.data;
    bool has_pinned = false;

    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->test.problem, k);
        const double x_k = p2p_vec_get(base_of(self), k), y_k = x_k + PINNED_SHARE * direction[k];
        const double stop = p2pi_clip(limits.l1 > 0 && x_k * y_k < 0 ? 0 : y_k, limits.lower, limits.upper);

        if (stop == y_k || self->test.is_free[k] == 0)
            continue;
        p2p_vec_set(self->move, k, stop - x_k);
        self->test.is_pinned[k] = has_pinned = true;
    }
    return has_pinned;
}

/*
 * With the moves p of the pinned entries, the quadratic model gives the others the gradient m + H p, where H is about
 * S / scale. Otherwise the intercept would still balance the full moves of entries with a large mean.
 * Test: seed 10001048 of transformed_problems.py.
 */
static void
solve_for_direction(p2pi_sgd_finish *self)
{
    double *direction = self->direction.data, *balance = self->balance.data;
    const double *move = self->move.data;

    p2p_vec_zero(self->balance);
    for (size_t k = 0; k < self->dim; k++) {
        direction[k] = -self->test.gradient[k];
        for (size_t i = 0; move[k] != 0 && self->setting.moments->has_matrix && i < self->dim; i++)
            balance[i] += p2pi_moments_covariance(self->setting.moments, i, k) * move[k];
    }
    p2pi_pairs_apply(&self->pairs, self->test.is_free, apply_initial_matrix, self, self->direction);
    p2pi_hotelling_solve(&self->test, balance);
    p2pi_add(self->direction, -1, self->balance);
    p2pi_add(self->direction, 1, self->move);
}

/* Only the plain gradient stays a direction of descent when it is projected onto a ball or a simplex. */
static void
choose_direction(p2pi_sgd_finish *self)
{
    const p2p_view gradient = view(self->dim, self->test.gradient);

    self->scale = initial_scale(self);
    if (self->is_retrying && !p2pi_is_separable_minimisation(self->test.problem)) {
        const double step = self->scale * self->test.score / p2p_vec_dot(gradient, gradient);

        p2p_vec_combine(self->direction, -step, gradient, 0, gradient);
        return;
    }
    solve_for_direction(self);
    for (unsigned pass = 0; pass < PINNING_PASSES && pin_entries(self); pass++) {
        p2pi_hotelling_compute(&self->test, base_of(self), NEARNESS * self->unit);
        solve_for_direction(self);
    }
    memset(self->test.is_pinned, 0, self->dim * sizeof *self->test.is_pinned);
    p2p_vec_zero(self->move);
}

/* ---- the moments */

/* SGD leaves entries just beside their limits, where they would block a step at once, so they count as being there. */
static bool
has_slope(p2pi_sgd_finish *self)
{
    p2pi_hotelling_compute(&self->test, base_of(self), NEARNESS * self->unit);
    self->score = p2pi_hotelling_excess(&self->test) / self->setting.batch;
    return p2pi_hotelling_errors(&self->test) > (self->steps > 0 ? LATER_SIGNIFICANT : FIRST_SIGNIFICANT) &&
           self->score > SCORE_MIN;
}

static p2pi_sampling_order
begin_search(p2pi_sgd_finish *self, p2p_vec next)
{
    learn_curvature(self);
    choose_direction(self);
    self->reach = REACH;
    self->shifts = 0;
    self->best_gain = 0;
    return order_profile(self, 1, next);
}

/*
 * The first steps of SGD are far too long for raw columns, so the rounds can spoil a warm start. Returns true if the
 * loss clearly falls towards it, and makes that the direction. Test: test_a_short_run_keeps_a_warm_start.
 */
static bool
leads_to_warm_start(p2pi_sgd_finish *self)
{
    const p2pi_gradient_moments *moments = self->setting.moments;
    double *way = self->direction.data, slope = 0;

    for (size_t k = 0; k < self->dim; k++) {
        way[k] = p2p_vec_get(self->setting.warm_start, k) - p2p_vec_get(base_of(self), k);
        slope += way[k] * p2pi_moments_mean(moments, k);
    }
    const double deviation = p2pi_moments_deviation_along(moments, p2p_view_of(self->direction));

    return slope < -SIGNIFICANT * deviation / sqrt(p2pi_moments_count(moments));
}

/* Few draws suffice for a long step, but not to end the steps. */
static p2pi_sampling_order
take_moments(p2pi_sgd_finish *self, size_t sites, p2p_vec next)
{
    const double deviation = p2pi_moments_deviation_along(self->setting.moments, base_of(self));

    self->unit = isnormal(deviation) ? deviation * sqrt(self->setting.batch) : 1;
    const bool is_significant = has_slope(self);
    const bool is_rough = self->steps > 0 && p2pi_moments_count(self->setting.moments) < USUAL_DRAWS;

    if (self->steps == 0) {
        self->first_score = self->score;
        p2p_vec_copy(self->first, base_of(self));
    }
    self->outcome.has_tested |= self->test.rank > 0;
    self->outcome.is_blind =
        p2pi_moments_alignment(self->setting.moments) - 1 / (double)self->test.rank > ALIGNMENT_MAX;
    self->outcome.is_trusted = !is_significant && self->test.rank > 0 && !self->outcome.is_blind;
    if (self->outcome.is_blind)
        return end(self, next);
    if (!is_significant && is_rough && !is_exhausted(self)) {
        p2p_vec_copy(next, base_of(self));
        return order_moments(self, USUAL_DRAWS, sites);
    }
    if (!is_significant)
        return end(self, next);
    if (is_exhausted(self) || self->idle_steps == IDLE_STEPS_MAX)
        return end_with_slope(self, next);
    self->way_back = self->way_back == MAY_RETURN && leads_to_warm_start(self) ? RETURNING : STAYING;
    if (self->way_back == STAYING)
        return begin_search(self, next);
    self->reach = 1;
    return order_profile(self, 1, next);
}

/* ---- the search */

static p2pi_sampling_order
take_step(p2pi_sgd_finish *self, size_t sites, p2p_vec next)
{
    for (size_t k = 0; k < self->dim; k++)
        p2p_vec_set(self->move, k, p2p_vec_get(p2p_view_of(self->best), k) - p2p_vec_get(base_of(self), k));
    self->gain += self->best_gain;
    self->outcome.last_gain = self->best_gain;
    self->idle_steps = self->best_gain < GAIN_MIN * self->unit ? self->idle_steps + 1 : 0;
    self->steps++;
    self->is_retrying = false;
    p2p_vec_copy(next, p2p_view_of(self->best));
    return order_moments(self, draws_after_step(self), sites);
}

/* Noise may have spoilt the direction. It is measured once more, and without pairs, except for a trained network. */
static p2pi_sampling_order
give_up_direction(p2pi_sgd_finish *self, size_t sites, p2p_vec next)
{
    const bool has_hope =
        !self->setting.may_be_network || is_effective(self) || !p2pi_is_separable_minimisation(self->test.problem);

    if (self->is_retrying || !has_hope || is_exhausted(self))
        return end_with_slope(self, next);
    self->is_retrying = true;
    self->head.count = 0;
    p2p_vec_copy(next, base_of(self));
    return order_moments(self, 2 * draws_after_step(self), sites);
}

/* Returns the knot with the lowest rise among those that are negative by so many errors, or P2PI_KNOTS. */
static unsigned
lowest_knot(const p2pi_measured_rise *at, double errors)
{
    unsigned lowest = P2PI_KNOTS;

    for (unsigned j = 0; j < P2PI_KNOTS; j++)
        if (at[j].rise < -errors * at[j].error && (lowest == P2PI_KNOTS || at[j].rise < at[lowest].rise))
            lowest = j;
    return lowest;
}

/* Returns the number of leading knots at which the loss has not clearly risen. */
static unsigned
level_knots(const p2pi_measured_rise *at)
{
    unsigned count = 0;

    while (count < P2PI_KNOTS && at[count].rise <= SIGNIFICANT * at[count].error)
        count++;
    return count;
}

/*
 * A quick profile moves on to longer or shorter steps if the minimum lies outside its range. If it shows no clear fall
 * within that range, a careful one follows over the promising part.
 */
static p2pi_sampling_order
take_profile(p2pi_sgd_finish *self, size_t sites, p2p_vec next)
{
    p2pi_measured_rise at[P2PI_KNOTS];

    p2pi_profile_rises(self->setting.profile, at);
    const unsigned best = lowest_knot(at, SIGNIFICANT), level = level_knots(at), hopeful = lowest_knot(at, 0);
    const bool has_time = self->sums + 2 <= P2PI_FINISH_SUMS_MAX && self->shifts++ < SHIFTS_MAX;
    const bool is_quick = self->order.draws == 1, may_shift = is_quick && has_time;
    const bool has_gained = best < P2PI_KNOTS && -at[best].rise > self->best_gain;

    if (has_gained) {
        self->best_gain = -at[best].rise;
        p2pi_profile_knot(self->setting.profile, best, self->best);
    }
    if (may_shift && (has_gained ? best + 1 == P2PI_KNOTS : self->best_gain == 0 && level < 2)) {
        self->reach *= has_gained ? 1 / p2pi_profile_share(1) : p2pi_profile_share(1);
        return order_profile(self, 1, next);
    }
    if (self->best_gain > 0)
        return take_step(self, sites, next);
    if (!has_time || level == 0 || !(is_quick || lowest_knot(at, 1) + 2 < P2PI_KNOTS))
        return give_up_direction(self, sites, next);
    self->reach *= p2pi_profile_share(MIN(hopeful + is_quick, level - 1));
    return order_profile(self, fmax(CAREFUL_DRAWS / (double)sites, 2), next);
}

/*
 * Unless the model of SGD is the better one, begin again at the warm start. The way there says little about the
 * curvature near it, so it gives no pair.
 */
static p2pi_sampling_order
take_return(p2pi_sgd_finish *self, size_t sites, p2p_vec next)
{
    p2pi_measured_rise at[P2PI_KNOTS];

    self->way_back = STAYING;
    p2pi_profile_rises(self->setting.profile, at);
    if (!(at[P2PI_KNOTS - 1].rise < -SIGNIFICANT * at[P2PI_KNOTS - 1].error))
        return begin_search(self, next);
    p2pi_profile_knot(self->setting.profile, P2PI_KNOTS - 1, next);
    return order_moments(self, USUAL_DRAWS, sites);
}

/* A site that computes no gradients at the end, or has restarted, would leave its loss out of the decision. */
p2pi_sampling_order
p2pi_sgd_finish_take(p2pi_sgd_finish *self, size_t sites, p2p_vec next)
{
    if (self->order.is_profile && !p2pi_profile_is_complete(self->setting.profile, (double)sites))
        return end(self, next);
    if (self->order.is_profile)
        return self->way_back == RETURNING ? take_return(self, sites, next) : take_profile(self, sites, next);
    p2p_vec_copy(self->best, base_of(self));
    return sites > 0 && self->setting.moments->sums->sites == (double)sites ? take_moments(self, sites, next)
                                                                            : end(self, next);
}
