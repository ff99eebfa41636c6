/*
 * The rules for exact gradients do not suit a program that draws minibatches, and the program need not declare that
 * it does. PROTOCOL.md: "A start".
 *
 * Between the handshakes and the agreement, a node compares two gradients of its program at x_0. If they differ at any
 * node, the swarm agrees on the rules for noisy gradients (p2popt-sgd(7)). A node that joins or resumes needs no test.
 */
#ifndef P2PI_NOISE_TEST_H
#define P2PI_NOISE_TEST_H

#include "core/node/protocol/components.h"

/** Begin the test, if the plan has one. Returns true if the node may continue. An error ends the node. */
bool p2pi_noise_test_advance(p2pi_machine *self);
/** Returns true while the test needs gradients of an own loop. */
bool p2pi_noise_test_runs(const p2pi_machine *self);
/** In that time: the next point, and its gradient. estimation.h asks the program. */
p2p_view p2pi_noise_test_point(const p2pi_machine *self, uint32_t *draw);
void p2pi_noise_test_use(p2pi_machine *self, p2p_view g);

#endif
