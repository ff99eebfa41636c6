/*
 * Rates the factors of a method's automatic parameters by "trials": dry runs on a synthetic quadratic, the surrogate
 * (trials.h). The "time" of a trial is that in which the gradient flow reaches the same error, in units of 1 / L, and
 * its speed is that time per round. A "hard" trial is longer, and has another curvature than the method assumes.
 *
 * `mixing` is the number of rounds for a consensus, `delay` that in which the compressors transmit the norm of a
 * vector, and `lag` that in which they transmit every entry. `spread` is the relative distance between the nodes'
 * optima.
 */
#include "core/search/trials.h"

#include "core/search/dry_run.h"

#include <p2popt/internal/topology_details.h>

/* The budget in operations: a base, a number of gradients of the real problem, and the limit of the scaled total. */
static const double BUDGET_BASE = 2e7, BUDGET_GRADIENTS = 200, BUDGET_MAX = 5e8;
/* The fixed cost of a vector, in entries. */
static const double VECTOR_OVERHEAD = 64;
/* A trial gets this many rounds per round of delay, and this many more for each round of mixing. */
static const double ROUNDS_PER_DELAY = 16, ROUNDS_PER_MIXING = 8;
/* Below this delay or lag, in rounds, compression is taken not to affect stability. */
static const double NEGLIGIBLE_DELAY = 1.1;
/* The spread of nodes that are almost equal. */
static const double SMALL_SPREAD = 1e-3;
/* p2pi_trials_allow multiplies L and the factor under test by these. */
static const double FLATTER_CURVATURE = 0.125, FACTOR_MARGIN = 1.15;
/* p2pi_trials_endure multiplies L and the factors of the gossip by these. */
static const double FLAT_CURVATURE = 1e-3, GOSSIP_MARGIN = 1.25;
/* p2pi_trials_confirm multiplies L by the first, plus up to the second if compression causes a delay. */
static const double STEEPER_CURVATURE = 1.03, DELAY_MARGIN = 0.25;
/* A step size follows L if doubling L leaves less than this fraction of it. */
static const double ABOUT_HALF = 0.6;

enum {
    PLAIN_DIM = 32,       /* of the surrogate, if nothing is compressed */
    COMPRESSED_DIM = 100, /* its least dimension otherwise, of which 1 % is an entry */
    DIM_MAX = 50000,      /* of a compressed vector: each trial makes one engine of this size */
    ROUNDS_MIN = 48,
    TRIALS_MIN = 6,  /* a comparison needs the budget for so many trials */
    HARD_LENGTH = 3, /* of a hard trial, as a multiple of the other ones */
    LONG_ROUNDS = 2000
};

/*
 * Returns true if st is P2P_OK. The search does not fail merely because a method refuses a surrogate or its
 * parameters.
 */
static bool
succeeds(p2pi_trials *self, p2p_status st)
{
    if (st == P2P_ENOMEM)
        self->status = st;
    return st == P2P_OK && self->status == P2P_OK;
}

/* ---- the size of a trial */

/*
 * Returns the number of gradients and messages that the search may spend. The budget counts operations and not
 * seconds, so that the result does not depend on the machine. A vector costs its entries and an overhead. Many
 * samples, many shards, slow mixing and strong compression make a run long, so that it repays a longer search.
 */
static double
budget_of(const p2pi_miniature *m)
{
    const double samples = (double)p2p_problem_samples(m->config.problem);
    const double gradient = samples * (double)p2p_problem_dim(m->config.problem);
    const double swarm = samples > 1 ? fmax(fmin((double)m->shape.nodes / 32, 8), fmin(m->mixing / 8, 16)) : 1;

    return fmin((BUDGET_BASE + BUDGET_GRADIENTS * gradient) * fmax(1, swarm) * fmin(m->delay, 4), BUDGET_MAX) /
           ((double)m->shape.dim + VECTOR_OVERHEAD);
}

/* Returns the number of rounds that the whole budget pays for. */
static double
affordable_rounds(const p2pi_miniature *m)
{
    return budget_of(m) / (2 * (double)(m->shape.nodes + p2p_topology_edges(m->config.topology)));
}

/* A trial must be longer than the delays of compression, of gossip and of momentum. */
static double
rounds_for(const p2pi_miniature *m, double delay)
{
    return floor(ROUNDS_MIN + delay * (ROUNDS_PER_DELAY + ROUNDS_PER_MIXING * m->mixing) +
                 sqrt(m->shape.smoothness / m->shape.convexity));
}

/* ---- opening */

static bool
resize(p2pi_trials *self, const p2pi_engine_config *config, double diagonal, size_t dim)
{
    p2pi_miniature_close(&self->small);
    return succeeds(self, p2pi_miniature_open(&self->small, config, diagonal, dim));
}

/* Find a shorter vector with the same compression error, which holds two blocks of the surrogate. */
static bool
shorten(p2pi_trials *self, const p2pi_engine_config *config, double diagonal)
{
    const size_t whole = p2p_problem_dim(config->problem);

    if (whole < 2 * COMPRESSED_DIM || !succeeds(self, p2pi_miniature_open(&self->whole, config, diagonal, whole)))
        return false;
    for (size_t dim = COMPRESSED_DIM; 2 * dim <= whole; dim *= 2)
        if ((double)dim * self->whole.shape.diagonal >= 2 * self->whole.shape.smoothness &&
            resize(self, config, diagonal, dim) && p2pi_miniature_resembles(&self->small, &self->whole))
            return true;
    return false;
}

/*
 * Opens the smallest surrogate on which the compressors behave as they do on the real vector. Returns false if that
 * vector is too long to search for, or the method rejects the surrogate.
 */
static bool
choose_dimension(p2pi_trials *self, const p2pi_engine_config *config, double diagonal)
{
    if (resize(self, config, diagonal, PLAIN_DIM) && !self->small.compresses)
        return true;
    if (p2p_problem_dim(config->problem) > DIM_MAX)
        return false;
    if (shorten(self, config, diagonal))
        return true;
    p2pi_miniature_close(&self->whole);
    return resize(self, config, diagonal, p2p_problem_dim(config->problem));
}

bool
p2pi_trials_open(p2pi_trials *self, const p2pi_engine_config *config, double diagonal)
{
    *self = (p2pi_trials){ .status = P2P_OK };
    if (!choose_dimension(self, config, diagonal))
        return false;
    self->budget = budget_of(&self->small);
    return true;
}

p2p_status
p2pi_trials_close(p2pi_trials *self)
{
    p2pi_miniature_close(&self->small);
    p2pi_miniature_close(&self->whole);
    return self->status;
}

/* ---- one trial */

static bool
is_shortened(const p2pi_trials *self)
{
    return self->whole.first != NULL;
}

/* Get the parameters that the factors give in the real swarm. Returns false if the method refuses them. */
static bool
parameters_of(p2pi_trials *self, const p2pi_factors *factors, p2pi_parameters *out)
{
    return succeeds(self, p2pi_miniature_parameters(is_shortened(self) ? &self->whole : &self->small, factors, out));
}

/* Many formulas depend on the dimension, so a shorter vector needs other factors for the same parameters. */
static bool
write_spec(p2pi_trials *self, p2pi_factors factors, char spec[P2PI_SPEC_MAX])
{
    p2pi_parameters real;

    if (is_shortened(self) && !(parameters_of(self, &factors, &real) &&
                                succeeds(self, p2pi_miniature_factors(&self->small, &real, &factors))))
        return false;
    return succeeds(self, p2pi_factors_replace(&self->small.config, factors.of, spec));
}

static double
speed_on(p2pi_trials *self, const p2pi_surrogate_config *shape, const p2pi_factors *factors, double rounds,
         bool strict, double *budget)
{
    p2pi_engine_config config = self->small.config;
    p2pi_surrogate *surrogate = NULL;
    char spec[P2PI_SPEC_MAX];
    double speed = -INFINITY;

    config.method = spec;
    config.seed = shape->seed;
    if (write_spec(self, *factors, spec) && succeeds(self, p2pi_surrogate_new(&surrogate, shape)))
        succeeds(self, p2pi_dry_run(&config, surrogate, (uint32_t)rounds, strict, budget, &speed));
    p2pi_surrogate_destroy(&surrogate);
    return speed;
}

/* ---- speed */

bool
p2pi_trials_can_compare(const p2pi_trials *self)
{
    return TRIALS_MIN * rounds_for(&self->small, self->small.delay) <= affordable_rounds(&self->small);
}

/*
 * Record the parameters with this hash. Returns false if they were tried before. Different factors can give equal
 * parameters, because methods limit their values.
 */
static bool
record_if_new(p2pi_trials *self, uint64_t hash)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->tried[i] == hash)
            return false;
    self->tried[self->count++] = hash;
    return true;
}

double
p2pi_trials_speed(p2pi_trials *self, const p2pi_factors *factors)
{
    p2pi_parameters p;

    if (self->budget < 0 || self->count == P2PI_TRIALS_MAX)
        return -INFINITY;
    if (!parameters_of(self, factors, &p) || p.warns || !record_if_new(self, p.hash))
        return -INFINITY;
    return speed_on(self, &self->small.shape, factors, rounds_for(&self->small, self->small.delay), true,
                    &self->budget);
}

/* Returns the shape with L multiplied by `curvature`. */
static p2pi_surrogate_config
with_scaled_curvature(p2pi_surrogate_config shape, double curvature)
{
    shape.smoothness *= curvature;
    shape.diagonal *= curvature;
    shape.convexity = fmin(shape.convexity, shape.smoothness);
    return shape;
}

/*
 * Returns the speed of a hard trial with L times `curvature`. `one_block` makes the nodes almost equal, so that they
 * make the same compression errors, which then add up.
 */
static double
hard_speed(p2pi_trials *self, const p2pi_factors *factors, double curvature, bool one_block)
{
    p2pi_surrogate_config shape = with_scaled_curvature(self->small.shape, curvature);
    double budget = budget_of(&self->small);

    shape.one_block = one_block;
    shape.spread = one_block ? SMALL_SPREAD : shape.spread;
    shape.seed = one_block ? 2 : 1;
    return speed_on(self, &shape, factors, HARD_LENGTH * rounds_for(&self->small, self->small.delay), true, &budget);
}

/*
 * Returns true if the method also works with a larger factor i on a much flatter problem. Curvature damps the
 * oscillations of compressed gossip, and a classifier loses its curvature near the optimum.
 */
bool
p2pi_trials_allow(p2pi_trials *self, const p2pi_factors *factors, size_t i, double speed)
{
    const double curvature = fmax(FLATTER_CURVATURE, self->small.shape.convexity / self->small.shape.smoothness);
    p2pi_factors larger = *factors;
    p2pi_parameters p;

    if (self->small.delay < NEGLIGIBLE_DELAY)
        return true;
    larger.of[i] *= FACTOR_MARGIN;
    return hard_speed(self, parameters_of(self, &larger, &p) ? &larger : factors, curvature, false) >
           curvature * speed / 3;
}

/*
 * Returns true if the method keeps a good part of its speed on steeper problems. Small blocks are hard for the noise
 * of a compressor. One block is hard for its delay. With a large compression error, the limit of stability depends on
 * details that the surrogate does not have.
 */
bool
p2pi_trials_confirm(p2pi_trials *self, const p2pi_factors *factors, double speed)
{
    const double delay = self->small.delay, margin = STEEPER_CURVATURE + DELAY_MARGIN * fmin(1, delay - 1);

    return hard_speed(self, factors, margin, false) > speed / 2 &&
           (delay == 1 || hard_speed(self, factors, margin, true) > speed / 3);
}

/* ---- stability */

/*
 * Classifies a trial by its gradient-flow time, which is negative if the error has grown: -1 corresponds to a factor
 * of up to e^2. A trial that exhausts its budget is inconclusive, and counts as converging.
 */
static p2pi_outcome
outcome_on(p2pi_trials *self, const p2pi_surrogate_config *shape, const p2pi_factors *factors, double rounds,
           bool strict)
{
    double budget = 4 * budget_of(&self->small); /* a round may have several gradients and vectors */
    const double time = rounds * speed_on(self, shape, factors, rounds, strict, &budget);

    if (time > 0 || budget < 0)
        return P2PI_CONVERGES;
    return time > -1 ? P2PI_STALLS : P2PI_DIVERGES;
}

/*
 * Returns false if the compressed gossip diverges on a flat problem. Along a flat direction, only the gossip damps
 * the errors of the compressor. An instability can grow for thousands of rounds, so the trial is long, and its
 * factors have a margin. An error that stays near its initial value is no failure.
 */
bool
p2pi_trials_endure(p2pi_trials *self, const p2pi_factors *factors)
{
    const p2pi_miniature *m = &self->small;
    const p2pi_surrogate_config flat =
        with_scaled_curvature(m->shape, fmax(FLAT_CURVATURE, m->shape.convexity / m->shape.smoothness));
    const double rounds = fmin(LONG_ROUNDS, affordable_rounds(m) / 2);
    p2pi_factors larger = *factors;
    p2pi_parameters p;

    if (m->lag < NEGLIGIBLE_DELAY || rounds < rounds_for(m, m->lag / 8))
        return true;
    for (size_t i = 1; i < P2PI_FACTORS_MAX; i++)
        larger.of[i] *= GOSSIP_MARGIN;
    return outcome_on(self, &flat, parameters_of(self, &larger, &p) ? &larger : factors, rounds, true) !=
           P2PI_DIVERGES;
}

/*
 * Returns true if the automatic step size is roughly proportional to 1 / L. Any other step size, such as Adam's,
 * depends on the scale of x, which the surrogate does not model.
 */
static bool
step_follows_curvature(p2pi_trials *self)
{
    p2pi_miniature steeper = self->small;
    p2pi_parameters usual, other;

    steeper.config.smoothness *= 2;
    steeper.config.convexity *= 2;
    return succeeds(self, p2pi_miniature_parameters(&self->small, &P2PI_FORMULAS, &usual)) &&
           succeeds(self, p2pi_miniature_parameters(&steeper, &P2PI_FORMULAS, &other)) &&
           other.value[0] < ABOUT_HALF * usual.value[0];
}

/*
 * Returns true if compression can make the step size unstable, and an affordable trial can show it. A trial of a few
 * lags already shows a strong instability.
 */
bool
p2pi_trials_can_guard(p2pi_trials *self)
{
    const p2pi_miniature *m = &self->small;

    return m->lag >= NEGLIGIBLE_DELAY && rounds_for(m, m->lag / 8) <= affordable_rounds(m) &&
           step_follows_curvature(self);
}

/*
 * Find out whether the method converges, stalls or diverges with these factors. The error floor of an inexact method
 * grows with the spread. Shards of a data set usually have related optima. Other problems may have independent ones.
 * This outcome can refuse a run, so a method may use its safeguard.
 */
p2pi_outcome
p2pi_trials_outcome(p2pi_trials *self, const p2pi_factors *factors)
{
    p2pi_surrogate_config shape = self->small.shape;
    const double rounds = fmin(rounds_for(&self->small, self->small.lag), affordable_rounds(&self->small));

    shape.spread = p2p_problem_samples(self->small.config.problem) > 1 ? 1 : fmin(3, sqrt((double)shape.nodes));
    return outcome_on(self, &shape, factors, rounds, false);
}
