/*
 * Halves the step size when the gradient steps oscillate. A robust swarm ignores the f largest values of L, so its
 * automatic step size can be too large for a site with high curvature. A clipping aggregator then turns the
 * divergence into a sustained oscillation.
 *
 * All roots see the same steps, so no agreement is needed. Byzantine nodes can force a halving only where their
 * vectors outweigh the honest ones, and there they could stop progress anyway.
 */
#ifndef P2PI_STEP_GUARD_H
#define P2PI_STEP_GUARD_H

#include <p2popt/unstable/method.h>

/** All members are state of the method. A zeroed guard that was not started changes nothing. */
typedef struct {
    p2p_vec previous; /* gradient step */
    double halvings;
    double reversals; /* successive steps against the previous one */
    double before;    /* length of the step before these */
    double rounds;    /* that this root has watched */
} p2pi_step_guard;

p2p_status p2pi_step_guard_start(p2pi_step_guard *self, p2p_method_context *m);
/** Returns the step size for this round. */
double p2pi_step_guard_size(const p2pi_step_guard *self, const p2p_method_context *m);
/**
 * Call this once in each round. Returns true if it halves the step size.
 *
 * @param step      change of the model without momentum.
 * @param corrected the other roots have changed the model of this root in this round.
 */
bool p2pi_step_guard_watch(p2pi_step_guard *self, p2p_method_context *m, p2p_view step, bool corrected);

#endif
