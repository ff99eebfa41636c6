/*
 * A stability safeguard for acold, whose momentum has no convergence proof and can be destabilised by an explicit
 * step size or gain. It watches one node's iterates and doubles the damping whenever they grow or oscillate. The
 * damping is never lowered again, so a persistently unstable run ends up at damping 1, without momentum.
 *
 * The monitored quantity is the force |move - push| / step, where move = x_{k+1} - x_k and push is its momentum
 * component. Unlike the move, the force does not build up in a stable run.
 *
 * Tests: an_unstable_run_diverges_without_the_safeguard, an_unstable_run_converges_with_the_safeguard.
 */
#ifndef P2PI_SAFEGUARD_H
#define P2PI_SAFEGUARD_H

#include <p2popt/unstable/method.h>

/** All members are checkpointed. */
typedef struct {
    double damping;   /* lower limit on the node's damping, from 0 to 1 */
    double rounds;    /* rounds watched so far */
    double limit;     /* a larger force counts as growth */
    double reversals; /* successive moves against the push */
    double before;    /* force before these reversals */
} p2pi_safeguard;

p2p_status p2pi_safeguard_start(p2pi_safeguard *self, p2p_method_context *m);
/** Call once per round. `dual` is the sum over the edges, and `damping` the value that the round used. */
void p2pi_safeguard_watch(p2pi_safeguard *self, p2p_method_context *m, p2p_view move, p2p_view push, p2p_view dual,
                          double damping);

#endif
