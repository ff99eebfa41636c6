/* The size of a packed triangular matrix. */
#ifndef P2PI_TRIANGLE_H
#define P2PI_TRIANGLE_H

#include <stddef.h>

/** Returns the number of entries in a triangle with n columns, including its diagonal. */
static inline size_t
p2pi_triangle(size_t n)
{
    return n * (n + 1) / 2;
}

#endif
