/* What the preconditioner of user-defined SGD (variable_units.h) shares with the final test (slope_test.h). */
#ifndef P2PI_NOISE_UNITS_H
#define P2PI_NOISE_UNITS_H

/** RMSProp copes with entries whose gradients differ in size by up to this factor. Chosen empirically. */
enum { P2PI_WIDE_SPREAD = 30 };

/** The name of a vector in the state of the method, which is positive for the entries that have a unit. */
#define P2PI_NOISE_LEVELS "noise-levels"

#endif
