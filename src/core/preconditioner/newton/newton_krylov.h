/*
 * Jacobian-free Newton-Krylov steps for a variational inequality with the operator F and any prox P. They seek a zero of
 * Robinson's normal map, which needs F only at the feasible point y:
 *
 *     N(z) = F(y) + (z - y) / s,     y = P(z) with the step size s,     all in the variables x / t
 *
 * GMRES computes each step, and each product with the Jacobian of N is a difference that takes one summed operator. The
 * differences are long, so that rounding errors leave a very flat direction visible, but they avoid the kinks of P.
 * A step along a curved surface raises |N| at first, so there is no line search.
 *
 * Usually s is 1. A weakly active constraint then puts z so near to a kink that the differences must be short. Steps
 * that *stretch* raise s until z is far from it, but resolve the force (z - y) / s less well.
 *
 * The steps are *conclusive* if they reduce |N| to the rounding errors of x, or to the noise of F and P. If they end
 * above the former, second differences of N measure the latter, and so tell it from a faint force that they could not
 * follow.
 *
 * Sources: Knoll, Keyes, J. Comput. Phys. 193, 2004. Robinson, Math. Oper. Res. 17, 1992.
 */
#ifndef P2PI_NEWTON_KRYLOV_H
#define P2PI_NEWTON_KRYLOV_H

#include "core/preconditioner/precond.h"
#include "core/problem/problems.h"

typedef struct p2pi_newton_krylov p2pi_newton_krylov;

typedef struct {
    double size, span; /* the length of x / t, with and without its offset */
    bool stretches;
} p2pi_krylov_demand;

typedef struct {
    double gain; /* the first |N| divided by the least one */
    bool is_conclusive;
} p2pi_krylov_outcome;

/**
 * Takes its scales from `precond`, and borrows the problem and `work`, which has its type. Returns NULL if out of
 * memory; otherwise the caller frees it.
 */
p2pi_newton_krylov *p2pi_newton_krylov_new(p2p_problem *problem, const p2pi_precond *precond,
                                           p2pi_krylov_demand demand, p2p_vec work);
/**
 * `f` holds F at `point`, and need not be finite. The first point is the caller's choice. Returns true if `f` now holds
 * the next one, and false if the steps have ended.
 */
bool p2pi_newton_krylov_advance(p2pi_newton_krylov *self, p2p_view point, p2p_vec f);
/** Get the best point. There may be none, unless the steps have gained or are conclusive. */
p2pi_krylov_outcome p2pi_newton_krylov_result(const p2pi_newton_krylov *self, p2p_vec out);

#endif
