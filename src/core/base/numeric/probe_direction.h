/*
 * Pseudo-random directions for finite-difference probes. They depend only on their number, so all nodes agree on
 * them.
 */
#ifndef P2PI_PROBE_DIRECTION_H
#define P2PI_PROBE_DIRECTION_H

#include <math.h>
#include <stddef.h>
#include <stdint.h>

/** The largest magnitude of an entry. */
#define P2PI_DIRECTION_MAX 1.5

/**
 * Returns entry k of a direction, with a random sign and a magnitude between 0.5 and 1.5, since equal magnitudes
 * could cancel. The hash follows the SplitMix64 finaliser.
 */
static inline double
p2pi_direction_entry(size_t k, size_t number)
{
    uint64_t bits = ((uint64_t)k << 8 | number) * 0x9E3779B97F4A7C15U + 0x632BE59BD9B4E019U;

    bits = (bits ^ bits >> 30) * 0xBF58476D1CE4E5B9U;
    bits = (bits ^ bits >> 27) * 0x94D049BB133111EBU;
    return (1 - 2 * (int)(bits >> 63)) * (0.5 + (double)(int)(bits >> 32 & 0xFFFFF) / 0x100000);
}

/** Any axis has about 1 / sqrt(dim) of a random direction. Returns the share that it exceeds 99 times in 100. */
static inline double
p2pi_least_component(size_t dim)
{
    return 0.01 / sqrt((double)dim);
}

/** out[k] = length scales[k] p2pi_direction_entry(k, number), for k < n. */
void p2pi_scaled_direction(size_t n, size_t number, double length, const double *scales, double *out);

#endif
