/*
 * Online estimate of step * mu. The optimal momentum depends on the strong convexity constant mu, which is unknown
 * for models with an intercept and for most user-defined problems.
 *
 * Each node measures the secant curvature of f_i along its slow drift, q_i = step (g - G)'(x - X) / |x - X|^2. X and
 * G are running means of its iterates and gradients over 1 / damping rounds, which filter out compression noise. The
 * estimate corrects itself: with too much damping the flattest direction dominates the drift and q_i falls, and with
 * too little, steeper directions oscillate and q_i rises.
 *
 * Only the mean of the q_i reflects f, since f_i may be flat where other nodes have data, so the nodes average them
 * by gossip in a message tag. New measurements are blended in no faster than gossip spreads them, because unequal
 * damping across nodes is unstable.
 */
#ifndef P2PI_MEASURED_MU_H
#define P2PI_MEASURED_MU_H

#include <p2popt/unstable/method.h>

/** All members are checkpointed. */
typedef struct {
    double q;     /* the estimate of step mu; 0: none */
    double begun; /* a round has set x and g */
    p2p_vec x, g; /* the running means; no data: mu is not measured */
} p2pi_measured_mu;

p2p_status p2pi_measured_mu_start(p2pi_measured_mu *self, p2p_method_context *m);
/** Call in `send`, with m->g the gradient at x. `mixing` is the fraction of disagreement gossip removes per round. */
void p2pi_measured_mu_update(p2pi_measured_mu *self, const p2p_method_context *m, p2p_view x, double damping,
                             double mixing);
/** In `receive`: average q with the tag number `tag` of the neighbours. */
void p2pi_measured_mu_hear(p2pi_measured_mu *self, p2p_method_context *m, const p2p_collective *c, size_t tag);

#endif
