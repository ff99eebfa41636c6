/* Random numbers and choices of the simulation. */
#ifndef RANDOM_CHOICE_H
#define RANDOM_CHOICE_H

#include <math.h>
#include <p2popt/random.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define PICK(random, array) (array)[(size_t)below(random, COUNT(array))]

/** A uniform number from 0 up to the limit. */
static inline double
below(p2p_random *random, double limit)
{
    double u;

    p2p_random_uniform(random, 1, &u);
    return u * limit;
}

/** A number from low to high, whose logarithm is uniform. */
static inline double
between(p2p_random *random, double low, double high)
{
    return low * pow(high / low, below(random, 1));
}

#endif
