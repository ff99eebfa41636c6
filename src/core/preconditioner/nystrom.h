/*
 * A program gives only gradients, and a whole Hessian would cost one for each entry. A few products H q are enough
 * for its steepest directions.
 *
 * A node finds the sketch of its own Hessian H at x from differences of gradients: H q = (g(x + h q) - g(x)) / h.
 *
 *     Q = orthonormal basis of H (random signs), or I if it has as many columns as x has entries
 *     Q'H Q = U diag(w) U',  c = 0.9 min |w|,  V = (H - c I) Q U diag|w - c|^(-1/2)
 *
 * Source: Frangella, Tropp, Udell, "Randomized Nystrom preconditioning", SIAM J. Matrix Anal. Appl. 44(2), 2023.
 */
#ifndef P2PI_NYSTROM_H
#define P2PI_NYSTROM_H

#include "core/preconditioner/hessian_sketch.h"

#include <p2popt/random.h>

/** Its sketch holds Q and H Q until the end. */
typedef struct {
    p2pi_hessian_sketch *sketch;
    p2p_random random;
    p2p_dtype type;       /* of the gradients */
    double point, slope;  /* |x| and |g(x)| */
    double h;             /* length of a probe */
    size_t width, done;   /* columns of Q, and of H Q so far */
    size_t trials;        /* of h that are left */
    int needs_power_step; /* Q still has random signs, and H Q will replace it */
} p2pi_nystrom;

/** Begin with h = 1, for a caller that chooses the length of each probe itself. The sketch has 2 `width` columns. */
void p2pi_nystrom_begin(p2pi_nystrom *self, p2pi_hessian_sketch *sketch, p2p_random random, size_t width);
/** Instead, let the first probes search h. g is the gradient at x. */
void p2pi_nystrom_search(p2pi_nystrom *self, p2pi_hessian_sketch *sketch, p2p_random random, size_t width, p2p_view x,
                         p2p_vec g);
/** y += h q, for the next direction q. */
void p2pi_nystrom_move(const p2pi_nystrom *self, p2p_vec y);
/** Take the change of the gradient in this direction. It need not be finite. Returns false if the sketch is complete. */
bool p2pi_nystrom_take(p2pi_nystrom *self, p2p_vec change);

#endif
