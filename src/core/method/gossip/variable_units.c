/* Measures, exchanges and applies the units of variable_units.h. */
#include "core/method/gossip/variable_units.h"

#include "core/method/gossip/gradient_sizes.h"
#include "core/problem/noise_units.h"
#include "core/problem/problems.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

enum { LEVEL_OF_ONE = P2PI_LEVEL_MAX / 2 }; /* levels are positive, so that 0 can mean unknown */

static int
level_at(p2p_view levels, size_t k)
{
    return MAX(0, p2pi_level_at(levels, k));
}

/* Compute the units that these levels stand for, and return the largest. An entry without a level gets the unit 1. */
static double
find_units(p2p_view levels, double *units)
{
    size_t counts[P2PI_LEVEL_MAX + 1] = { 0 };
    int least = P2PI_LEVEL_MAX, median = 0;

    for (size_t k = 0; k < levels.dim; k++) {
        const int level = level_at(levels, k);

        counts[level]++;
        least = level > 0 ? MIN(least, level) : least;
    }
    for (size_t below = 0; 2 * below < levels.dim - counts[0];)
        below += counts[++median];
    for (size_t k = 0; k < levels.dim; k++)
        units[k] = level_at(levels, k) > 0 ? ldexp(1, median - level_at(levels, k)) : 1;
    return ldexp(1, MAX(0, median - least));
}

/* A node that joins does not know the initial point, so it measures the noise if its neighbours do. */
bool
p2pi_variable_units_begin(p2pi_variable_units *self, const p2p_method_context *m)
{
    if (m->round == 0 && p2p_vec_norminf(p2p_view_of(m->x)) == 0)
        self->gradients = 1;
    self->largest = find_units(p2p_view_of(self->levels), self->units);
    if (m->round > 0 && m->round == self->last_trial)
        return false;
    if (self->gradients > 0 || p2p_vec_norminf((p2p_view){ self->noise, m->x.dim, P2P_F64 }) == 0)
        return true;
    self->gradients = p2p_vec_norminf(p2p_view_of(self->levels)) > 0;
    return self->gradients > 0;
}

/* During the trial, NaN marks an entry that has had the same gradient twice in a row. */
void
p2pi_variable_units_take(p2pi_variable_units *self, const p2p_method_context *m, bool is_first, double *steps)
{
    const bool is_trial = m->round <= self->last_trial;

    if (self->gradients == 0)
        return;
    for (size_t k = 0; k < m->g.dim; k++) {
        const double g = p2pi_entry(p2p_view_of(m->g), k), difference = g - self->last[k];
        const bool is_measured = self->gradients > 1 && (is_trial || self->noise[k] > 0);

        if (is_first && is_trial)
            self->noise[k] = 0;
        else if (is_measured)
            self->noise[k] = is_trial && difference == 0 ? NAN : hypot(self->noise[k], difference);
        self->last[k] = g;
        steps[k] *= self->units[k];
    }
    self->gradients++;
}

/* The noise of round 0 includes the effect of its steps, so a wide spread only calls for a second trial. */
static void
conclude_trial(p2pi_variable_units *self, uint32_t round)
{
    double least = INFINITY, largest = 0;

    for (size_t k = 0; k < self->levels.dim; k++) {
        self->noise[k] = fmax(self->noise[k], 0);
        least = self->noise[k] > 0 ? fmin(least, self->noise[k]) : least;
        largest = fmax(largest, self->noise[k]);
    }
    if (largest > P2PI_WIDE_SPREAD * least)
        self->last_trial = 1;
    if (largest <= P2PI_WIDE_SPREAD * least || round == 0)
        memset(self->noise, 0, self->levels.dim * sizeof *self->noise);
}

bool
p2pi_variable_units_renew(p2pi_variable_units *self, const p2p_method_context *m)
{
    const size_t bytes = self->levels.dim * sizeof *self->units;

    if (m->round <= self->last_trial)
        conclude_trial(self, m->round);
    for (size_t k = 0; k < self->levels.dim; k++)
        p2p_vec_set(self->levels, k, fmin(fmax(floor(log2(self->noise[k])) + LEVEL_OF_ONE, 0), P2PI_LEVEL_MAX));
    memcpy(self->own.units, self->units, bytes);
    self->largest = find_units(p2p_view_of(self->levels), self->units);
    return m->round < self->last_trial || memcmp(self->own.units, self->units, bytes) != 0;
}

/*
 * A reference vector begins in the units of x, and the error of compression is proportional to the change from it.
 * Messages therefore use units of at most 1, so that this change is no larger than the message itself.
 */
p2p_view
p2pi_variable_units_encode(p2pi_variable_units *self, p2p_view message)
{
    for (size_t k = 0; k < message.dim; k++)
        p2p_vec_set(self->own.message, k, p2pi_entry(message, k) * (self->largest / self->units[k]));
    return p2p_view_of(self->own.message);
}

static p2p_view
decode_end(p2pi_decoded_end *end, p2p_view message, p2p_view levels)
{
    const double largest = find_units(levels, end->units);

    for (size_t k = 0; k < message.dim; k++)
        p2p_vec_set(end->message, k, p2pi_entry(message, k) * (end->units[k] / largest));
    return p2p_view_of(end->message);
}

p2p_edge
p2pi_variable_units_decode(p2pi_variable_units *self, const p2p_edge *edge, const p2p_edge *levels)
{
    p2p_edge decoded = *edge;

    if (edge->weight != 0) {
        decoded.own = decode_end(&self->own, edge->own, levels->own);
        decoded.other = decode_end(&self->other, edge->other, levels->other);
    }
    return decoded;
}

void
p2pi_variable_units_adopt(p2pi_variable_units *self, const p2p_edge *levels)
{
    for (size_t k = 0; levels->weight != 0 && k < self->levels.dim; k++)
        if (level_at(levels->other, k) > 0)
            self->noise[k] = fmax(self->noise[k], ldexp(1, level_at(levels->other, k) - LEVEL_OF_ONE));
}

static p2p_status
allocate_end(p2pi_decoded_end *end, p2p_method_context *m)
{
    end->units = p2p_method_alloc(m, m->x.dim * sizeof *end->units);
    return end->units != NULL ? p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &end->message) : P2P_ENOMEM;
}

/*
 * Built-in problems scale their columns themselves. In a large model, the vectors would be expensive, and small
 * gradients usually belong to rare features or to a neural network.
 */
p2p_status
p2pi_variable_units_start(p2pi_variable_units *self, p2p_method_context *m)
{
    const p2p_collective_config config = { .name = "unit-levels",
                                           .compressor = "round:limit=400,code=range",
                                           .memory = P2P_MEMORY_REFERENCE,
                                           .rate = 1,
                                           .gain = 1 };
    const size_t bytes = m->x.dim * sizeof(double);

    if (p2pi_problem_is_built_in(m->problem) || (m->problem->flags & P2P_PROBLEM_NEURAL_NETWORK) ||
        m->problem->dim > P2PI_SMALL_DIM_MAX || !p2p_prox_is_separable(m))
        return P2P_OK;
    self->noise = p2p_state_bytes(m, "noise", bytes);
    self->last = p2p_state_bytes(m, "last-gradient", bytes);
    self->units = p2p_method_alloc(m, bytes);
    if (self->noise == NULL || self->last == NULL || self->units == NULL)
        return P2P_ENOMEM;
    P2P_TRY(allocate_end(&self->own, m));
    P2P_TRY(allocate_end(&self->other, m));
    P2P_TRY(p2p_state_vector(m, P2PI_NOISE_LEVELS, P2P_STATE_LOCAL, 0, &self->levels));
    P2P_TRY(p2p_state_scalar(m, "noise-gradients", P2P_STATE_LOCAL, &self->gradients));
    P2P_TRY(p2p_state_scalar(m, "last-trial", P2P_STATE_LOCAL, &self->last_trial));
    return p2p_collective_open(m, &self->collective, &config);
}
