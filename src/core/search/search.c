/*
 * A pattern search on a logarithmic grid. Source: Hooke, Jeeves, Journal of the ACM 8(2), 1961.
 *
 * It looks for factors that multiply the values of a method's automatic formulas, judging each candidate by trial
 * runs on a synthetic quadratic (trials.h). P2PI_FORMULAS has every factor equal to 1.
 */
#include "core/search/search.h"

#include "core/base/numeric/flush.h"
#include "core/search/trials.h"

/* Index of the step size among the factors. */
enum { STEP = 0 };

/* Relative gains of speed that justify a move, and a departure from the formulas. */
static const double move_gain = 0.07, total_gain = 0.2;

enum { HALVINGS_MAX = 10, GAIN_HALVINGS_MAX = 4 };

typedef struct {
    p2pi_trials trials;
    p2pi_scope scope;
    p2pi_factors safe; /* those of the formulas, with stable gossip */
    p2pi_factors best;
    double speed;  /* with `best` */
    bool hopeless; /* every step size has diverged */
} search;

/* Whether speed > other + gain |other|. */
static bool
exceeds(double speed, double other, double gain)
{
    return speed > other * (other > 0 ? 1 + gain : 1 - gain);
}

/*
 * Returns true if factor i may take its next value. Above the safe value, that requires stability on flatter
 * problems.
 */
static bool
allows(search *self, const p2pi_factors *next, size_t i, double speed)
{
    return next->of[i] <= self->safe.of[i] || (p2pi_trials_allow(&self->trials, next, i, speed) &&
                                               (!self->scope.gossips || p2pi_trials_endure(&self->trials, next)));
}

/* Multiply the step size by `step` and factor i by `other`, as long as this helps. Returns true if it helped. */
static bool
walk(search *self, double step, size_t i, double other)
{
    for (bool moved = false;; moved = true) {
        p2pi_factors next = self->best;
        double speed;

        next.of[STEP] *= step;
        next.of[i] *= other;
        speed = p2pi_trials_speed(&self->trials, &next);
        if (!exceeds(speed, self->speed, move_gain) || (other > 1 && !allows(self, &next, i, speed)))
            return moved;
        self->best = next;
        self->speed = speed;
    }
}

static bool
scale_step(search *self, double factor)
{
    return walk(self, factor, STEP, 1);
}

static void
improve_step(search *self)
{
    const double large_increase = 2, small_increase = 1.5, decrease = 0.625;
    if (!scale_step(self, large_increase) && !scale_step(self, small_increase))
        scale_step(self, decrease);
}

/* A better value of another option often helps only because it allows a larger step size. */
static bool
improve_others(search *self)
{
    bool moved = false;

    for (size_t i = 1; i < self->scope.count; i++)
        moved |= walk(self, 1.5, i, 2) || walk(self, 1, i, 2) || walk(self, 1.5, i, 0.5) || walk(self, 1, i, 0.5);
    return moved;
}

/* The fastest values are near the limit of stability. The step size shrinks until it also passes hard trials. */
static bool
confirm(search *self, double of_formulas)
{
    static const double reductions[] = { 1, 0.75, 0.75, 0.625, 0.625, 0.5, 0.5, 0.25 };

    for (size_t k = 0; k < sizeof reductions / sizeof *reductions; k++) {
        self->best.of[STEP] *= reductions[k];
        self->speed *= reductions[k];
        if (!exceeds(self->speed, fmax(0, of_formulas), total_gain))
            break;
        if (p2pi_trials_confirm(&self->trials, &self->best, self->speed))
            return true;
    }
    return false;
}

/* Search from coarse to fine changes of the step size. Returns true if `best` is confirmed to beat the formulas. */
static bool
find_faster(search *self)
{
    const double of_formulas = self->speed = p2pi_trials_speed(&self->trials, &self->best);

    scale_step(self, 4);
    do
        improve_step(self);
    while (improve_others(self));
    scale_step(self, 1.25);
    return confirm(self, of_formulas);
}

/*
 * Halve the step size until a trial converges, and once more as a margin, because the formulas of most inexact
 * methods ignore the lag of a compressor. Returns true if `best` should replace `safe`, and false if the first trial
 * converges or none does.
 */
static bool
find_stable(search *self)
{
    self->best = self->safe;
    for (int halvings = 0; halvings <= HALVINGS_MAX; halvings++) {
        const p2pi_outcome outcome = p2pi_trials_outcome(&self->trials, &self->best);

        self->best.of[STEP] /= 2;
        self->hopeless = outcome == P2PI_DIVERGES;
        if (outcome == P2PI_CONVERGES)
            return halvings > 0;
    }
    return false;
}

/*
 * Returns the factors, with all but that of the step size halved until the gossip is stable. No step size helps if
 * the gossip is unstable. If no smaller values help either, the formulas stay.
 */
static p2pi_factors
stable_gossip(search *self)
{
    p2pi_factors factors = P2PI_FORMULAS;

    for (int halvings = 0; self->scope.gossips && halvings <= GAIN_HALVINGS_MAX; halvings++) {
        if (p2pi_trials_endure(&self->trials, &factors))
            return factors;
        for (size_t i = 1; i < self->scope.count; i++)
            factors.of[i] /= 2;
    }
    return P2PI_FORMULAS;
}

static p2pi_factors
choose_factors(search *self)
{
    self->best = self->safe = stable_gossip(self);
    if (self->scope.for_speed && p2pi_trials_can_compare(&self->trials) && find_faster(self))
        return self->best;
    if (p2pi_trials_can_guard(&self->trials) && find_stable(self))
        return self->best;
    return self->safe;
}

p2p_status
p2pi_search(const p2pi_engine_config *config, double diagonal, p2pi_factors *out)
{
    search self = { .speed = 0 };
    p2p_status st = p2pi_factors_scope(config, &self.scope);
    unsigned before;

    *out = P2PI_FORMULAS;
    if (st != P2P_OK || self.scope.count == 0)
        return st;
    before = p2pi_flush_enter();
    if (p2pi_trials_open(&self.trials, config, diagonal))
        *out = choose_factors(&self);
    p2pi_flush_leave(before);
    P2P_TRY(p2pi_trials_close(&self.trials));
    if (!self.hopeless)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP,
                    "method \"%s\" with compressor \"%s\" diverges on a test problem with every step size; use "
                    "automatic options or a compressor with a smaller error, or set a step",
                    config->table->entry.name, config->compressor);
}
