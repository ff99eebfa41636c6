/*
 * A simplex with box constraints: lower[k] <= x[k] <= upper[k], with a given sum. No function here allocates memory.
 */
#ifndef P2PI_BOUNDED_SIMPLEX_H
#define P2PI_BOUNDED_SIMPLEX_H

#include <p2popt/vector.h>

/** NaN stays NaN, so that a divergence is noticed. */
static inline double
p2pi_clip(double value, double lower, double upper)
{
    if (value < lower)
        return lower;
    return value > upper ? upper : value;
}

/** The set is not empty, and all bounds lie between 0 and total. The arrays are borrowed. */
typedef struct {
    const double *lower, *upper;
    double total;
} p2pi_bounded_simplex;

/**
 * The point w with the least sign g'w fills the entries in ascending order of sign g[k]. Returns the entry that it
 * fills last. sign: 1 or -1.
 */
size_t p2pi_bounded_simplex_marginal(const p2pi_bounded_simplex *self, double sign, p2p_view g);
/** The least g'w over the points w of the set. */
double p2pi_bounded_simplex_lowest(const p2pi_bounded_simplex *self, p2p_view g);
/**
 * Subtract theta steps[k] from y_k, so that y has the total once it is clipped. steps NULL: they are 1. Only here may
 * the bounds be NULL, and are then 0 and total.
 */
void p2pi_bounded_simplex_shift(const p2pi_bounded_simplex *self, const double *steps, p2p_vec y);
/** Move x to the nearest point of the set. */
void p2pi_bounded_simplex_project(const p2pi_bounded_simplex *self, p2p_vec x);

#endif
