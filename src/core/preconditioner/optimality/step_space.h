/*
 * The space in which the tests of a stationary point move (stationarity_test.h, valley_search.h): the active face of the
 * feasible set at that point, with the norm and the preconditioner of its check.
 */
#ifndef P2PI_STEP_SPACE_H
#define P2PI_STEP_SPACE_H

#include "core/preconditioner/optimality/scaled_residual.h"
#include "core/preconditioner/variables/active_face.h"

typedef struct {
    const p2p_problem *problem;
    size_t dim;
    p2pi_precond precond;  /* its origin is the tested point x, and its gradient the one there */
    p2pi_active_face face; /* used only with a matrix */
    double *work;          /* two vectors */
    uint8_t *held;         /* 1 for each entry that no step changes */
} p2pi_step_space;

/** Returns the size of the memory that the space needs, which must be aligned for doubles. */
size_t p2pi_step_space_bytes(const p2pi_precond *next);
/** Copies what it needs of `next`, the preconditioner that has been built from the measurement. */
p2pi_step_space p2pi_step_space_in(void *memory, const p2pi_measurement *m, const p2pi_precond *next);

/** Returns |(a - b) / t| in the centred variables. b may be NULL. */
double p2pi_step_distance(const p2pi_step_space *self, const double *a, const double *b);
/** Returns |x / t| without the centring, which sets the rounding errors of x and of its gradient. */
double p2pi_step_magnitude(const p2pi_step_space *self);
/** Returns the length of a gradient in the dual norm, |t g|. */
double p2pi_step_slope(const p2pi_step_space *self, const double *g);
/** Set `out` to the gradient on the face, including that of the 1-norm. */
void p2pi_step_gradient(const p2pi_step_space *self, p2p_view g, double *out);
/** Set `direction` to the preconditioned direction of steepest descent, and return the length of g in that norm. */
double p2pi_step_descent(const p2pi_step_space *self, const double *g, double *direction);
/** Set `out` to y + share direction, within the bounds and the orthant, and `move` to out - y after rounding. */
void p2pi_step_place(const p2pi_step_space *self, const double *y, double share, const double *direction, p2p_vec out,
                     double *move);
/** Set `out` to a random step of about the same scaled length in each free entry that the run has touched. */
void p2pi_step_at_random(const p2pi_step_space *self, p2p_view start, size_t number, double *out);

#endif
