/*
 * Detects stochastic gradients. An application need not declare that it samples minibatches, but the step size rules
 * for exact gradients would not suit it. Between the handshakes and the agreement, each node therefore evaluates the
 * gradient twice at x_0, and begins a noise trial with them (core/problem/noise.h). If they are stochastic at any
 * node, the whole swarm uses the rules of p2popt-sgd(7). A node that resumes skips the test, and one that joins only
 * measures its own noise. The same gradients give the node's mark (gradient_mark.h).
 * PROTOCOL.md: "Start-up".
 */
#ifndef P2PI_NOISE_TEST_H
#define P2PI_NOISE_TEST_H

#include "core/node/protocol/components.h"

/** Begin the test, if the plan has one. Returns true if the node may continue. An error ends the node. */
bool p2pi_noise_test_advance(p2pi_machine *self);
/**
 * Run the test before the handshakes, unless it needs the application's loop. Returns true if the gradients are known to
 * be full. After an error, p2pi_noise_test_advance begins afresh.
 */
bool p2pi_noise_test_preview(p2pi_machine *self);
/** Let a node that joins repeat a preview that has found noise, because a running swarm has already decided. */
void p2pi_noise_test_reconsider(p2pi_machine *self);
/**
 * Repeat the test once, with a probe, if the neighbours have returned a mark that this node's does not match
 * (gradient_mark.h). Returns true if the node may continue. An error ends the node.
 */
bool p2pi_noise_test_review_mark(p2pi_machine *self);
/** Returns true while the test is waiting for gradients from an application-driven loop. */
bool p2pi_noise_test_runs(const p2pi_machine *self);
/** Returns true while it is waiting for one at the probe, which need not be finite. */
bool p2pi_noise_test_probes(const p2pi_machine *self);
/** Get the next point, and supply its gradient, while the test runs. estimation.h makes the requests. */
p2p_view p2pi_noise_test_point(const p2pi_machine *self, uint32_t *draw);
p2p_status p2pi_noise_test_use(p2pi_machine *self, p2p_view g);

#endif
