/*
 * Schedules checks by extrapolating linear convergence, and detects stalls (check_schedule.h).
 * Tests: few_checks_find_the_end, the_speed_shows_the_first_and_the_last_check.
 *
 * Times are in hops. The optimality measure falls as exp(-rate t), with the rate of the last two checks, so it needs
 * log(measure / goal) / rate more hops. Between checks, the speed of the root's iterate, in distance per hop, serves
 * as a proxy for the measure, and can start a check early ("hurry").
 */
#include "core/judge/numerics/check_schedule.h"

#include <math.h>

/* ---- constants, chosen empirically */

/*
 * The first check is due when the speed falls to this fraction of its peak. A bound has then gained about three
 * digits.
 */
static const double FIRST_SLOWDOWN = 1.0 / 32;
/* A measure counts as progress if it is below this fraction of the last one that did. */
static const double PROGRESS = 0.9;
/* Minimum number of checks without progress before a run counts as stalled or hopeless. */
enum { IDLE_CHECKS = 2 };
/* A run has stalled at this multiple of the time of its last progress. */
static const double STALLED_AFTER = 1.5;
/* A run is hopeless at this multiple of the time of its last progress. */
enum { HOPELESS_AFTER = 3 };
/* However cheap the checks, the cap on the delay is at least the elapsed time divided by this. */
enum { DELAY_DIVISOR = 20 };
/* However expensive they are, the cap is at most the elapsed time divided by this. */
enum { LONGEST_DELAY_DIVISOR = 2 };
/* With a delay of this many times their cost, the checks take 1 % of the run. */
enum { HOPS_PER_COST = 100 };
/* The schedule aims at the goal divided by this, to avoid a near miss. */
static const double GOAL_MARGIN = 1.1;
/* The speed is averaged over at least the elapsed time divided by this. */
enum { WATCH_DIVISOR = 32 };

/* Record the measure `bound` of a check at time `at`. It counts as progress if it is below PROGRESS times `least`. */
void
p2pi_check_record(p2pi_check_history *self, double at, double bound, double goal)
{
    /* The first check is not expected to meet the goal, so starting it early does not count as a miss. */
    self->motion.misses += self->motion.has_hurried && self->at[0] > 0;
    self->motion.has_hurried = false;
    self->motion.checked = self->motion.speed;
    self->motion.checked_at = self->motion.at;
    self->at[1] = self->at[0];
    self->at[0] = at;
    self->goal_ratio[1] = self->goal_ratio[0];
    self->goal_ratio[0] = bound / goal;
    self->since++;
    if (!(self->least > 0) || bound < PROGRESS * self->least) {
        self->least = bound;
        self->least_at = at;
        self->since = 0;
    }
}

/*
 * Returns true if there has been no progress for IDLE_CHECKS checks, during which the run has grown by the factor
 * STALLED_AFTER.
 */
bool
p2pi_check_has_stalled(const p2pi_check_history *self)
{
    return self->since >= IDLE_CHECKS && self->at[0] >= STALLED_AFTER * self->least_at;
}

bool
p2pi_check_is_hopeless(const p2pi_check_history *self)
{
    return self->since >= IDLE_CHECKS && self->at[0] >= HOPELESS_AFTER * self->least_at;
}

/*
 * Returns the hops in which the measure would fall by `factor` at its latest rate, or infinity if it did not fall.
 * Index 0 is the latest check.
 */
double
p2pi_check_hops_to_gain(const p2pi_check_history *self, double factor)
{
    if (!(self->goal_ratio[1] > self->goal_ratio[0]))
        return INFINITY;
    const double rate = log(self->goal_ratio[1] / self->goal_ratio[0]) / (self->at[0] - self->at[1]);

    return log(factor) / rate;
}

/*
 * Schedule the check for when linear convergence would reach the goal. A noisy measure can suggest a wrong rate, so
 * the delay is capped at half the elapsed time, or less if the checks still cost at most 1 %. The minimum delay
 * balances the cost of checks against that of needless rounds, like the checkpoint interval of Young, CACM 17(9),
 * 1974.
 */
double
p2pi_check_delay(const p2pi_check_history *self, double now, double cost)
{
    const double ratio = self->goal_ratio[0];
    double delay =
        ratio <= 1 ? 0 : fmin(now / LONGEST_DELAY_DIVISOR, fmax(now / DELAY_DIVISOR, HOPS_PER_COST * cost));

    if (ratio > 1)
        delay = fmin(delay, self->at[0] + p2pi_check_hops_to_gain(self, GOAL_MARGIN * ratio) - now);
    return fmax(delay, fmax(cost, sqrt(2 * cost * now)));
}

/* ---- the speed of the iterate */

/*
 * Update the speed from a sketch of x, which saves storing the previous iterate. A random-sign sketch approximately
 * preserves distances. Source: Alon, Matias, Szegedy, STOC 1996.
 */
void
p2pi_check_watch(p2pi_check_history *self, p2p_view x, double now, double shortest)
{
    p2pi_check_motion *m = &self->motion;
    double sketch[P2PI_SKETCH_SUMS] = { 0 }, squares = 0;

    if (m->at > 0 && now - m->at < fmax(shortest, now / WATCH_DIVISOR))
        return;
    for (size_t i = 0; i < x.dim; i++) {
        const uint64_t hash = (uint64_t)i * i * 0x9e3779b97f4a7c15;

        sketch[i % P2PI_SKETCH_SUMS] += (1 - 2 * (double)(hash >> 63)) * p2p_vec_get(x, i);
    }
    for (size_t k = 0; k < P2PI_SKETCH_SUMS; k++) {
        squares += (sketch[k] - m->sketch[k]) * (sketch[k] - m->sketch[k]);
        m->sketch[k] = sketch[k];
    }
    if (m->at > 0)
        m->speed = sqrt(squares) / (now - m->at);
    if (m->at > 0 && isnan(m->checked)) /* the speed at the latest measure was discarded */
        m->checked = m->speed;
    m->fastest = fmax(m->fastest, m->speed);
    m->at = now;
}

/* Returns the decimal digits per hop that the iterate's speed has lost since the latest measure, or 0 if unknown. */
double
p2pi_check_slowdown_rate(const p2pi_check_history *self)
{
    const p2pi_check_motion *m = &self->motion;
    const double rate = log10(m->checked / m->speed) / (m->at - m->checked_at);

    return isfinite(rate) ? rate : 0;
}

/*
 * Returns true if the latest measure, scaled by the slowdown since, is at most half the goal. The iterate can slow
 * down for other reasons, so each early check that missed the goal doubles this margin.
 * Test: a_misleading_speed_causes_few_checks.
 */
static bool
expects_goal(const p2pi_check_history *self, bool is_bound)
{
    const p2pi_check_motion *m = &self->motion;
    const double slowdown = m->speed / m->checked;
    const double ratio = self->goal_ratio[0] * (is_bound ? slowdown * slowdown : slowdown);

    return self->goal_ratio[0] > 1 && ratio * exp2(1 + m->misses) <= 1;
}

/*
 * Returns true, at most once between two measures, if a check should start now. Before the first measure, that
 * requires the speed to have fallen well below its peak. This saves 40 % of the rounds on table/words1.svm/lasso:3e-3 of the battery.
 */
bool
p2pi_check_try_hurry(p2pi_check_history *self, bool is_bound)
{
    p2pi_check_motion *m = &self->motion;

    if (m->has_hurried)
        return false;
    m->has_hurried = self->at[0] > 0 ? expects_goal(self, is_bound) : m->speed < FIRST_SLOWDOWN * m->fastest;
    return m->has_hurried;
}
