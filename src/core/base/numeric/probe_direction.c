/* Pseudo-random directions for finite-difference probes (probe_direction.h). */
#include "core/base/numeric/probe_direction.h"

#include "core/base/numeric/clones.h"

P2PI_CLONES static void
scaled_direction(size_t n, size_t number, double length, const double *scales, double *out)
{
    P2PI_INDEPENDENT
    for (size_t k = 0; k < n; k++)
        out[k] = length * scales[k] * p2pi_direction_entry(k, number);
}

void
p2pi_scaled_direction(size_t n, size_t number, double length, const double *scales, double *out)
{
    scaled_direction(n, number, length, scales, out);
}
