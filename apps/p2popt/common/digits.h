/* Chooses the number of significant digits in human-readable output. */
#ifndef DIGITS_H
#define DIGITS_H

#include <math.h>

/**
 * Returns the precision of "%.*g" for a number whose distance from 1 or -1 matters, such as an eigenvalue or an
 * accuracy. It is 3, or as many digits as show two digits of that distance: 0.99959 instead of 1.
 */
static inline int
digits_near_one(double value)
{
    const double distance = 1 - fabs(value), rounding_error = 1e-12;

    return distance > rounding_error ? (int)fmax(3, 1 - floor(log10(distance))) : 3;
}

/** The two arguments of "%.*g" for such a number. */
#define NEAR_ONE(value) digits_near_one(value), (value)
/** The same for a fraction that is printed in per cent. */
#define PER_CENT(fraction) digits_near_one(fraction), 100 * (fraction)

#endif
