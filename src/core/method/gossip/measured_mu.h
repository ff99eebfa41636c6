/*
 * The best momentum depends on mu, but tables with an intercept and most programs have none.
 *
 * The product step mu for a method with momentum that does not know mu.
 *
 * A node measures the curvature of f_i along its slow movement: q_i = step (g - G)'(x - X) / |x - X|^2, where X and G are
 * running means of its points and gradients over 1 / friction rounds. The means remove the noise of the compressor. If
 * the friction is too large, the flattest direction dominates the movement, and q_i falls. If it is too small, steeper
 * directions oscillate, and q_i rises.
 *
 * Only the mean of the q_i is the curvature of f, because f_i may be flat where other nodes have data. So the nodes
 * average them in a tag. New measurements enter no faster than gossip spreads them, because unequal frictions are unstable.
 */
#ifndef P2PI_MEASURED_MU_H
#define P2PI_MEASURED_MU_H

#include <p2popt/method.h>

/** All members are state of the node. */
typedef struct {
    double q;     /* the estimate of step mu; 0: none */
    double begun; /* a round has set x and g */
    p2p_vec x, g; /* the running means; no data: mu is not measured */
} p2pi_measured_mu;

p2p_status p2pi_measured_mu_start(p2pi_measured_mu *self, p2p_context *m);
/** In `send`, with m->g the gradient at x. mixing: the share of a disagreement that gossip removes in a round. */
void p2pi_measured_mu_update(p2pi_measured_mu *self, const p2p_context *m, p2p_view x, double damping, double mixing);
/** In `receive`: average q with the tag number `tag` of the neighbours. */
void p2pi_measured_mu_hear(p2pi_measured_mu *self, p2p_context *m, const p2p_collective *c, size_t tag);

#endif
