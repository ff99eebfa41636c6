/*
 * P(|T| > t) = I_x(n/2, 1/2) with x = n / (n + t^2). The incomplete beta function I is evaluated here by its
 * continued fraction, because the C libraries that provide it, GSL and Rmath, are under the GPL.
 *
 * Source: NIST Digital Library of Mathematical Functions, 8.17.4 and 8.17.22.
 */
#include "compare/student_t.h"

#include <math.h>

enum { FRACTION_DEPTH = 400 };

/* Gamma(a + 1/2) / Gamma(a). The series is DLMF 5.11.8. lgamma would lose digits, and is not thread-safe. */
static double
gamma_ratio(double a)
{
    return a < 100 ? tgamma(a + 0.5) / tgamma(a) : sqrt(a) * exp(-1 / (8 * a) + 1 / (192 * a * a * a));
}

/* 1 + d_1 / (1 + d_2 / ...), from the inside. It converges fast for x < (a + 1) / (a + b + 2). */
static double
fraction(double a, double b, double x)
{
    double value = 1;

    for (double m = FRACTION_DEPTH; m > 0; m--) {
        const double even = m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m));
        const double odd = -(a + m - 1) * (a + b + m - 1) * x / ((a + 2 * m - 2) * (a + 2 * m - 1));

        value = 1 + odd / (1 + even / value);
    }
    return value;
}

/*
 * The p-value is the regularised incomplete beta function I_x(a, 1/2). Its continued fraction converges quickly only
 * for small x, so a large x uses 1 - I_y(1/2, a).
 */
double
p2pi_two_sided_p(double t, double degrees)
{
    const double a = degrees / 2, odds = t * t / degrees, x = 1 / (1 + odds), y = odds * x;
    double density;

    if (!isfinite(t * t))
        return isnan(t) ? NAN : 0;
    density = exp(-a * log1p(odds)) * sqrt(y) * gamma_ratio(a) / tgamma(0.5);
    if (x < (a + 1) / (a + 2.5))
        return density / (a * fraction(a, 0.5, x));
    return 1 - density / (0.5 * fraction(0.5, a, y));
}
