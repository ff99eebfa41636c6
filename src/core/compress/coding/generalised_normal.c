/*
 * Models quantised entries by a generalised normal density with the scale alpha and the shape beta, which then
 * determine their entropy code (generalised_normal.h):
 *
 *     f(x) = beta / (2 alpha Gamma(1 / beta)) exp(-(|x| / alpha)^beta)
 */
#include "core/compress/coding/generalised_normal.h"

#include "core/base/os/os_math.h"

#include <math.h>

enum { SHAPE_MAX = 127, HALVINGS = 60, TERMS = 500 };

enum { SPIKE_STEPS = UINT8_MAX - P2PI_GENNORM_SPIKES };

static const double least_spike = 0.05, least_beta = 0.2, most_beta = 8;

/* mean(x^2) / mean(|x|)^2, decreasing in beta. */
static double
moment_ratio(double beta)
{
    return exp(p2pi_os_log_gamma(1 / beta) + p2pi_os_log_gamma(3 / beta) - 2 * p2pi_os_log_gamma(2 / beta));
}

/* Solves mean |x| = alpha Gamma(2 / beta) / Gamma(1 / beta) for alpha. */
static double
alpha_of(double beta, double mean)
{
    return mean * exp(p2pi_os_log_gamma(1 / beta) - p2pi_os_log_gamma(2 / beta));
}

/* Solves moment_ratio(beta) = ratio by bisection, as the ratio decreases with beta. */
static double
beta_of(double ratio)
{
    double low = least_spike, high = most_beta, beta = low;

    if (ratio >= moment_ratio(low))
        return low;
    if (ratio <= moment_ratio(high))
        return high;
    for (unsigned i = 0; i < HALVINGS; i++) {
        beta = 0.5 * (low + high);
        if (moment_ratio(beta) > ratio)
            low = beta;
        else
            high = beta;
    }
    return beta;
}

p2pi_gennorm
p2pi_gennorm_fit(double mean, double mean_square)
{
    p2pi_gennorm law = { 2, 0 };

    if (!(mean > 0))
        return law;
    law.beta = beta_of(mean_square / (mean * mean));
    law.alpha = alpha_of(law.beta, mean);
    return law;
}

static double
round_and_clamp(double v, double least, double most)
{
    return fmin(most, fmax(least, floor(v + 0.5)));
}

/* A "spike" is a sharply peaked distribution with a small beta. Its alpha can be 1e-30 times its mean magnitude, so
 * that mean is sent instead. */
static p2pi_gennorm_wire
round_spike(p2pi_gennorm law)
{
    const double shape = SPIKE_STEPS * log(law.beta) / log(least_spike);
    const double scale = 8 * log2(law.alpha / alpha_of(law.beta, 1));

    return (p2pi_gennorm_wire){ (uint8_t)(P2PI_GENNORM_SPIKES + round_and_clamp(shape, 0, SPIKE_STEPS)),
                                (int8_t)round_and_clamp(scale, INT8_MIN, INT8_MAX) };
}

/*
 * Quantises both parameters logarithmically: beta in SHAPE_MAX steps over its range, and alpha in 16 steps per
 * octave.
 */
p2pi_gennorm_wire
p2pi_gennorm_round(p2pi_gennorm law)
{
    const double shape = SHAPE_MAX * log(law.beta / least_beta) / log(most_beta / least_beta);
    const double scale = law.alpha > 0 ? 16 * log2(law.alpha) : INT8_MIN;

    if (law.beta < least_beta || (law.beta < 1 && scale < INT8_MIN))
        return round_spike(law);
    return (p2pi_gennorm_wire){ (uint8_t)round_and_clamp(shape, 0, SHAPE_MAX),
                                (int8_t)round_and_clamp(scale, INT8_MIN, INT8_MAX) };
}

/* Inverts p2pi_gennorm_round(). Spikes have their own shape codes, and a scale with 8 steps per octave. */
p2pi_gennorm
p2pi_gennorm_of(p2pi_gennorm_wire wire)
{
    p2pi_gennorm law = { 1, exp2(wire.scale / 16.0) };

    if (wire.shape >= P2PI_GENNORM_SPIKES) {
        law.beta = pow(least_spike, (wire.shape - P2PI_GENNORM_SPIKES) / (double)SPIKE_STEPS);
        law.alpha = alpha_of(law.beta, exp2(wire.scale / 8.0));
    } else if (wire.shape == P2PI_GENNORM_NORMAL)
        law.beta = 2;
    else if (wire.shape != P2PI_GENNORM_LAPLACE)
        law.beta = least_beta * pow(most_beta / least_beta, wire.shape / (double)SHAPE_MAX);
    return law;
}

/* ---- the regularised lower incomplete gamma function */

/* Returns the lower incomplete gamma function divided by x^a exp(-x), from its power series. */
static double
by_series(double a, double x)
{
    double term = 1 / a, sum = term;

    for (unsigned n = 1; n < TERMS && term > sum * 0x1p-60; n++) {
        term *= x / (a + n);
        sum += term;
    }
    return sum;
}

/* Lentz's continued fraction of the upper function. */
static double
by_fraction(double a, double x)
{
    double b = x + 1 - a, c = 1e300, d = 1 / b, product = d;

    for (unsigned n = 1; n < TERMS; n++) {
        const double an = n * (a - n);
        double change;

        b += 2;
        d = 1 / (an * d + b);
        c = b + an / c;
        change = c * d;
        product *= change;
        if (fabs(change - 1) < 0x1p-52)
            break;
    }
    return product;
}

/* Returns the regularised lower incomplete gamma function P(a, x). */
static double
lower_gamma(double a, double x)
{
    const double factor = x > 0 ? exp(a * log(x) - x - p2pi_os_log_gamma(a)) : 0;

    if (!(factor > 0))
        return x > a;
    return x < a + 1 ? factor * by_series(a, x) : 1 - factor * by_fraction(a, x);
}

/* ---- counts */

/* Pr[|x| <= edge]. */
static double
within(p2pi_gennorm law, double edge)
{
    return lower_gamma(1 / law.beta, pow(edge / law.alpha, law.beta));
}

/*
 * count[largest + c] is proportional to the probability of rounding to c, and at least 1 so that every symbol has a
 * code. The outermost symbols include the tails.
 */
void
p2pi_gennorm_counts(p2pi_gennorm law, unsigned largest, uint32_t *count)
{
    const double total_count = 0x1p24;
    double before = 0;

    for (unsigned c = 0; c <= largest; c++) {
        const double up_to = c < largest ? within(law, c + 0.5) : 1;
        const double share = (up_to - before) * (c == 0 ? 1 : 0.5);
        const uint32_t times = (uint32_t)fmax(1, floor(share * total_count + 0.5));

        count[largest + c] = count[largest - c] = times;
        before = up_to;
    }
}
