/*
 * The root chooses the units of the next sketch (sketch_sums.h). The measured scales spread the equal eigenvalues of a
 * penalty, and thus spoil most of the gain of a sketch. But entries with mixed units need them.
 *
 * The speed of an epoch follows q = least curvature / level of the sketch. The root keeps q for both kinds of units. The
 * least curvature is that along the moves of the epochs so far.
 */
#ifndef P2PI_SKETCH_UNITS_H
#define P2PI_SKETCH_UNITS_H

#include "core/preconditioner/scaling.h"

/** It has no pointers, and begins with zeros. Index 0: in the scales; 1: in plain units. A number 0 is unknown. */
typedef struct {
    double flattest[2]; /* curvature */
    double level[2];    /* of the last sketch. The owner sets it */
    double typical;     /* curvature of an entry in plain units */
} p2pi_sketch_units;

/** The plain units are those of x, or the scales that a table knows from its columns. They include its centres. */
static inline double
p2pi_plain_unit(const p2p_problem *problem, size_t k)
{
    const p2pi_scales *scales = problem->centred != NULL ? problem->centred : problem->scales;

    return scales != NULL ? scales->factors[k] : 1;
}

/** Learn from a check that has measured the scales. last: its metric, which need not have a name. */
void p2pi_sketch_units_learn(p2pi_sketch_units *self, const p2pi_measurement *m, const p2pi_precond *last);
/** Returns true if the next sketch should have the plain units instead of the measured scales. */
bool p2pi_sketch_units_are_plain(const p2pi_sketch_units *self, const p2p_problem *problem);

#endif
