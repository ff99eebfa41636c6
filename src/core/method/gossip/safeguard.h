/*
 * The momentum of acold has no proof, and a given step size or gain can make it unstable. Tests:
 * an_unstable_run_diverges_without_the_safeguard, an_unstable_run_converges_with_the_safeguard.
 *
 * The safeguard of a method with momentum. It watches the iterates of one node, and doubles the friction if they grow or
 * oscillate. The friction never decreases again. An unstable run therefore ends with friction 1, which is no momentum.
 *
 * It measures the force |move - push| / step, with move = x_{k+1} - x_k and push the part of the move that is momentum.
 * Unlike the move, the force does not build up in a stable run.
 */
#ifndef P2PI_SAFEGUARD_H
#define P2PI_SAFEGUARD_H

#include <p2popt/method.h>

/** All members are state of the node. */
typedef struct {
    double damping;   /* the least that the node may use, from 0 to 1 */
    double rounds;    /* that this node has watched */
    double limit;     /* of the force */
    double reversals; /* successive moves against the push */
    double before;    /* force before these reversals */
} p2pi_safeguard;

p2p_status p2pi_safeguard_start(p2pi_safeguard *self, p2p_context *m);
/** Call this once in each round. dual: the sum over the edges. friction: the value that the round has used. */
void p2pi_safeguard_watch(p2pi_safeguard *self, p2p_context *m, p2p_view move, p2p_view push, p2p_view dual,
                          double damping);

#endif
