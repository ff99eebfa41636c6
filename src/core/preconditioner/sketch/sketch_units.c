/*
 * Chooses the diagonal scaling (the "units") of the next Hessian sketch (sketch_units.h): the measured scales, at
 * index 0, or the problem's own "plain" units, at index 1. Convergence is faster in the units with the larger
 *
 *     lowest curvature / level
 *
 * where the level is the curvature that the sketch assigns to all but its steepest directions.
 */
#include "core/preconditioner/sketch/sketch_units.h"

#include <math.h>

/* Plain units win unless they look worse by this factor. Chosen from a NumPy model on eleven problems. */
static const double PREFERENCE = 32;

static void
keep_minimum(double *least, double curvature)
{
    if (isnormal(curvature) && (*least == 0 || curvature < *least))
        *least = curvature;
}

/* The secant over the last cycle gives one curvature estimate in each kind of units. */
static void
learn_from_move(p2pi_sketch_units *self, const p2pi_measurement *m, const p2pi_precond *last)
{
    double bend = 0, scaled = 0, plain = 0;

    for (size_t k = 0; k < last->dim; k++) {
        const double move = m->x[k] - last->origin[k];

        bend += move * (m->g[k] - last->gradient[k]);
        scaled += pow(move / p2pi_scale_value(p2pi_curvature_scale(m->sums, k)), 2);
        plain += pow(move / p2pi_plain_unit(m->problem, k), 2);
    }
    keep_minimum(&self->flattest[0], fabs(bend) / scaled);
    keep_minimum(&self->flattest[1], fabs(bend) / plain);
}

/*
 * In plain units a very flat entry barely moves, so the secant misses it and the per-entry curvatures are needed too.
 * Entries whose scale is only a guess are ignored. Test: a_guessed_scale_does_not_count_for_the_units.
 */
static void
learn_from_entries(p2pi_sketch_units *self, const p2pi_measurement *m)
{
    double logarithms = 0, count = 0;

    for (size_t k = 0; k < m->problem->dim; k++) {
        /* A guess is marked by an offset that puts it above the range of scales. */
        if (m->sums->scales[k] > P2PI_SCALE_MAX)
            continue;
        const double curvature = pow(p2pi_plain_unit(m->problem, k) / p2pi_scale_value(m->sums->scales[k]), 2);

        keep_minimum(&self->flattest[1], curvature);
        logarithms += log(curvature);
        count++;
    }
    self->typical = count > 0 ? exp(logarithms / count) : 0;
}

void
p2pi_sketch_units_learn(p2pi_sketch_units *self, const p2pi_measurement *m, const p2pi_precond *last)
{
    if (p2pi_precond_exists(last))
        learn_from_move(self, m, last);
    learn_from_entries(self, m);
}

static double
known_or(double value, double guess)
{
    return value > 0 ? value : guess;
}

/*
 * Built-in problems always use their plain units, which are known to be good. A user-defined problem uses the
 * measured scales until a displacement allows a comparison.
 * Test: a_user_defined_problem_begins_with_a_sketch_in_its_scales.
 */
bool
p2pi_sketch_units_are_plain(const p2pi_sketch_units *self, const p2p_problem *problem)
{
    if (p2pi_problem_is_built_in(problem) || self->flattest[0] == 0 || self->typical == 0)
        return p2pi_problem_is_built_in(problem);
    /* Until a sketch has been made in some units, its level is taken as the typical curvature: 1 in the scales. */
    const double in_scales = fmin(self->flattest[0], 1) / known_or(self->level[0], 1);
    const double in_plain_units = self->flattest[1] / known_or(self->level[1], self->typical);

    return PREFERENCE * in_plain_units > in_scales;
}
