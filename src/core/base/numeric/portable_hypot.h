/*
 * A hypot that uses only correctly rounded operations, and so gives the same bits on every platform. The last bit of
 * the one in libm depends on the library and on whether the processor has a fused multiply-add.
 *
 * Source: Borges, "An improved algorithm for hypot(a, b)", arXiv:1904.09481.
 */
#ifndef P2PI_PORTABLE_HYPOT_H
#define P2PI_PORTABLE_HYPOT_H

#include "core/base/numeric/inline_math.h"

static inline double
p2pi_hypot(double x, double y)
{
    if (x == 0 || y == 0 || !isfinite(x) || !isfinite(y))
        return hypot(x, y); /* these cases are exact */
    const double large = p2pi_fmax(fabs(x), fabs(y)), small = p2pi_fmin(fabs(x), fabs(y));
    const int exponent = p2pi_ilogb(p2pi_fmax(large, DBL_MIN));
    const double a = p2pi_ldexp(large, -exponent), b = p2pi_ldexp(small, -exponent), root = sqrt(a * a + b * b);
    const double over_a = root - a, over_b = root - b;
    /* root^2 - a^2 - b^2 without cancellation, for one Newton step */
    const double residual = root <= 2 * b ? a * (2 * over_b - a) + (over_b - 2 * (a - b)) * over_b
                                          : 2 * over_a * (a - 2 * b) + ((4 * over_a - b) * b + over_a * over_a);

    return p2pi_ldexp(root - residual / (2 * root), exponent);
}

#endif
