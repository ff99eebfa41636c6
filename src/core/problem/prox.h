/*
 * Proximal operators of simple functions and projections onto simple sets, selected by specs such as
 * "l1:lambda=0.01".
 */
#ifndef P2PI_PROX_H
#define P2PI_PROX_H

#include "core/base/spec.h"

#include <p2popt/option.h>
#include <p2popt/vector.h>

/** A function r, or a set as the function that is 0 in it and infinite outside. */
typedef struct {
    int kind;
    double a, b; /* lambda; lo, hi; radius; total */
} p2pi_prox;

/** The effect of r on a single entry x_k. */
typedef struct {
    double lower, upper;
    double l1; /* weight of |x_k| */
} p2pi_limits;

/** Parentheses around the text are taken off: they protect a comma. @return P2P_EPARSE, P2P_EINVAL: the message
 * lists what is allowed. */
p2p_status p2pi_prox_parse(p2pi_prox *out, p2pi_span text);

/** Write the canonical spec. */
void p2pi_prox_format(const p2pi_prox *self, char *text, size_t cap);

/** x = prox_{step r}(x) = argmin_z r(z) + ||z - x||^2 / (2 step): for a set the nearest point, whatever the step. */
void p2pi_prox_apply(const p2pi_prox *self, double step, p2p_vec x);

/** Move each entry of x to the nearest point from lower[k] to upper[k]. */
void p2pi_prox_clip(const double *lower, const double *upper, p2p_vec x);

/** r(x); of a set 0, whether x is in it or not. */
double p2pi_prox_value(const p2pi_prox *self, p2p_view x);

/** Whether r is 0 everywhere. */
bool p2pi_prox_is_free(const p2pi_prox *self);
/** Whether the entries may also have bounds. */
bool p2pi_prox_allows_bounds(const p2pi_prox *self);
/** Whether r is a sum over the entries, so that each entry may have its own step size. */
bool p2pi_prox_is_separable(const p2pi_prox *self);
bool p2pi_prox_is_simplex(const p2pi_prox *self);
/** Returns the limits of each entry. A ball has none. */
p2pi_limits p2pi_prox_limits(const p2pi_prox *self);
/** Whether r is that of a bounded set, which prox_lowest needs. */
bool p2pi_prox_is_bounded(const p2pi_prox *self);
/** The least g'w over the points w of a bounded set. */
double p2pi_prox_lowest(const p2pi_prox *self, p2p_view g);

#endif
