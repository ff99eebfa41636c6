/*
 * Chooses the diagonal scaling (the "units") of the next sketch (sketch_sums.h). Variables with mixed units need the
 * measured scales. However, those scales also spread out the equal eigenvalues of a ridge penalty, which forfeits
 * most of the benefit of a sketch, so the problem's plain units are often better.
 *
 * The convergence rate of a restart cycle depends on q = lowest curvature / level of the sketch. The root estimates q
 * for both choices, taking the lowest curvature from the displacements of the cycles so far.
 */
#ifndef P2PI_SKETCH_UNITS_H
#define P2PI_SKETCH_UNITS_H

#include "core/preconditioner/optimality/scaled_residual.h"

/** Zero-initialised and free of pointers. Index 0 is for the scales and 1 for plain units; a 0 value is unknown. */
typedef struct {
    double flattest[2]; /* lowest curvature seen */
    double level[2];    /* level of the latest sketch; set by precond_sketch.c */
    double typical;     /* geometric mean of the entries' curvatures in plain units */
} p2pi_sketch_units;

/** Returns the plain unit of entry k: the column scale of a built-in problem (centred, if it is), or else 1. */
static inline double
p2pi_plain_unit(const p2p_problem *problem, size_t k)
{
    const p2pi_scales *scales = p2pi_problem_best_scales(problem);

    return scales != NULL ? scales->factors[k] : 1;
}

/** Update the estimates from a check that measured the scales. `last` is its preconditioner, possibly cycle 0. */
void p2pi_sketch_units_learn(p2pi_sketch_units *self, const p2pi_measurement *m, const p2pi_precond *last);
/** Returns true if the next sketch should have the plain units instead of the measured scales. */
bool p2pi_sketch_units_are_plain(const p2pi_sketch_units *self, const p2p_problem *problem);

#endif
