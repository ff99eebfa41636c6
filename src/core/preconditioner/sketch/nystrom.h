/*
 * Randomised Nystrom approximation of a node's local Hessian H. A user-defined problem supplies only gradients, and
 * the full Hessian would cost one evaluation per entry, but a few finite-difference products
 * H q = (g(x + h q) - g(x)) / h are enough to find the steepest directions:
 *
 *     Q = orthonormal basis of H (random signs), or I if it has as many columns as x has entries
 *     Q'H Q = U diag(w) U',  c = 0.9 min |w|,  V = (H - c I) Q U diag|w - c|^(-1/2)
 *
 * Source: Frangella, Tropp, Udell, "Randomized Nystrom preconditioning", SIAM J. Matrix Anal. Appl. 44(2), 2023.
 */
#ifndef P2PI_NYSTROM_H
#define P2PI_NYSTROM_H

#include "core/preconditioner/sketch/hessian_sketch.h"

#include <p2popt/random.h>

/** A measurement in progress. Until it is complete, the columns of `sketch` hold Q and H Q. */
typedef struct {
    p2pi_hessian_sketch *sketch;
    p2p_random random;
    p2p_dtype type;        /* of the gradients */
    double point, slope;   /* |x| and |g(x)| */
    double h;              /* length of a probe */
    size_t width, done;    /* columns of Q, and of H Q so far */
    size_t trials;         /* remaining probes in the search for h */
    bool needs_power_step; /* Q still has random signs, and H Q will replace it */
} p2pi_nystrom;

/** Start with h = 1, for a caller that scales each probe itself. The sketch needs a capacity of 2 `width`. */
void p2pi_nystrom_begin(p2pi_nystrom *self, p2pi_hessian_sketch *sketch, p2p_random random, size_t width);
/** Like p2pi_nystrom_begin, but the first probes search for a suitable h. g is the gradient at x. */
void p2pi_nystrom_search(p2pi_nystrom *self, p2pi_hessian_sketch *sketch, p2p_random random, size_t width, p2p_view x,
                         p2p_vec g);
/** y += h q, for the next direction q. */
void p2pi_nystrom_move(const p2pi_nystrom *self, p2p_vec y);
/** Record the gradient difference along q, which need not be finite. Returns false once the sketch is complete. */
bool p2pi_nystrom_take(p2pi_nystrom *self, p2p_vec change);

#endif
