/*
 * Lets the tests of a stationary point x (stationarity_test.h, valley_search.h) work with a ball or a user-defined
 * prox P, which does not reveal its active face. They search a field without those constraints, for the step s:
 *
 *     F(w) = (w - P(y - s g(y))) / s,     y = P(w + n),     n = z - P(z) for z = x - s g(x)
 *
 * F vanishes at a solution, and needs the gradient g only at the feasible point y. Its Jacobian there is symmetric:
 * the Hessian along the face, and 1 / s across it. Where P changes nothing, F is exactly g.
 * P includes the simplices of other layers, but their bounds and 1-norms are left to step_space.h.
 */
#ifndef P2PI_PROX_FIELD_H
#define P2PI_PROX_FIELD_H

#include "core/preconditioner/precond.h"
#include "core/problem/residual.h"

typedef struct {
    p2p_problem *problem;
    p2pi_precond precond; /* x, F(x), and the scales sqrt(s), which are equal within each block of the residual */
    double *normal;       /* n */
    double *push;         /* is added to y - s g(y), as if f had a further linear term; usually 0 */
    double *shift;        /* w - y of the latest probe */
    double *before, *after, *value; /* adjacent scratch: the argument of P, its result, and F */
    p2p_vec work;
    double memory[];
} p2pi_prox_field;

/**
 * g is the mean gradient at x, and `sums` are those of its residual, from nodes of this weight. Borrows the problem
 * and `work`, which has its type. The caller frees *out. P2P_ENOMEM.
 */
p2p_status p2pi_prox_field_new(p2p_problem *problem, p2p_view x, p2p_view g, const p2pi_block_sums *sums,
                               double weight, p2p_vec work, p2pi_prox_field **out);
/**
 * Make a weakly active constraint firm, by adding this step to the argument of P. Otherwise the field has a kink so near
 * to the solution that Newton steps cannot reach it. g is as above.
 */
void p2pi_prox_field_press(p2pi_prox_field *self, p2p_view g, const double *outwards);
/** Replace w by y. */
void p2pi_prox_field_place(p2pi_prox_field *self, p2p_vec point);
/** Returns F(w) for the mean gradient g at the latest y, or NaN if the prox fails. It is valid until the next call. */
p2p_view p2pi_prox_field_value(p2pi_prox_field *self, p2p_view y, p2p_view g);
/** Set `out` to move / s, the part of F that such a shift causes. They may be the same. */
void p2pi_prox_field_force(const p2pi_prox_field *self, const double *move, double *out);
/** Make x itself the latest y, with w = x, and remove any push. */
void p2pi_prox_field_return(p2pi_prox_field *self);

#endif
