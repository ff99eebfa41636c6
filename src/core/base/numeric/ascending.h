/* A comparison function on doubles for qsort and bsearch. */
#ifndef P2PI_ASCENDING_H
#define P2PI_ASCENDING_H

static inline int
p2pi_ascending(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

#endif
