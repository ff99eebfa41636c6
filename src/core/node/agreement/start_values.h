/*
 * Each node knows only its own L, mu and checkpoints, but all nodes must choose the same parameters and the same
 * first round. PROTOCOL.md: A start.
 *
 * Numbers that become their maximum over the swarm. They are combined up a spanning tree (tree_reduce.h), and the
 * result is sent down. A robust aggregator uses proposals.h instead.
 *
 * Phase 0 has the constants of the problem. Phase 1 has the numbers of the method and of the checkpoints. A node that
 * starts during the rounds receives both results in a welcome.
 */
#ifndef P2PI_START_VALUES_H
#define P2PI_START_VALUES_H

#include "core/node/common/outbox.h"
#include "core/search/factors.h"

/**
 * Numbers of phase 0: L, -mu, whether they are known, p2pi_problem_diagonal, the number of the run, and the
 * factors of the automatic parameters, which the root of the tree chooses. The digest of x_0 and its negative
 * follow, or zeros for the x_0 of a built-in problem. Their maxima add up to 0 only if all x_0 are equal.
 */
enum {
    P2PI_AGREED_L,
    P2PI_AGREED_MU,
    P2PI_AGREED_UNKNOWN,
    P2PI_AGREED_DIAGONAL,
    P2PI_AGREED_RUN,
    P2PI_AGREED_FACTORS,
    P2PI_AGREED_DIGEST = P2PI_AGREED_FACTORS + P2PI_FACTORS_MAX
};

/**
 * The values of P2PI_AGREED_UNKNOWN. P2PI_ESTIMATED: L or mu of some node is an estimate. P2PI_RANDOM: the
 * gradients of some node are random. L is then the largest one that a node knows.
 */
enum { P2PI_GIVEN, P2PI_ESTIMATED, P2PI_L_UNKNOWN, P2PI_RANDOM };

typedef struct p2pi_start_values p2pi_start_values;

p2pi_start_values *p2pi_start_values_new(const p2pi_node_state *node, p2pi_outbox *outbox);
void p2pi_start_values_free(p2pi_start_values *self);

/** Set the numbers of this node for the current phase. */
void p2pi_start_values_propose(p2pi_start_values *self, const p2pi_numbers *own);
/**
 * If this node and all children have their numbers, send the maximum to the parent. The root of the tree gets it in
 * *total instead. Otherwise *total is unchanged. Repeat this at each tick, because messages may be lost.
 * P2P_EPROTO: a child sent another count of numbers.
 */
p2p_status p2pi_start_values_report(p2pi_start_values *self, p2pi_numbers *total);
/** Complete the phase, and send its result to the children. */
void p2pi_start_values_conclude(p2pi_start_values *self, const p2pi_numbers *result);
/** Process an AGREE, an AGREED or a PROPOSE, which may complete the phase. P2PI_ACCEPTED: report again. */
p2pi_change p2pi_start_values_take(p2pi_start_values *self, const p2pi_node_message *message);
/** Store the welcome of a neighbour that is in its rounds. Returns true if the node must now join the swarm. */
bool p2pi_start_values_welcome(p2pi_start_values *self, size_t i, const p2pi_welcome *welcome);
/** Take the result of a phase from these welcomes. own: the numbers of this node. P2P_EPROTO. */
p2p_status p2pi_start_values_join(p2pi_start_values *self, unsigned phase, const p2pi_numbers *own);
/** The number of complete phases, and their results. */
const p2pi_welcome *p2pi_start_values_results(const p2pi_start_values *self);

#endif
