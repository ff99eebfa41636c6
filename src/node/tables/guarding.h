/* Applies the limits, the consent and the record of a site to its own table (src/privacy). */
#ifndef P2PI_GUARDING_H
#define P2PI_GUARDING_H

#include "node/protocol/components.h"

/**
 * Check given.scan against the limits, and log a breach.
 *
 * @param breach set to its status. The last error then has the reason, which the other sites may read.
 */
p2p_status p2pi_guarding_table(p2pi_machine *self, const p2p_node_config *config, const p2pi_shard_rule *rule,
                               p2p_status *breach);

/** Check the size of the model, if the node has an own table. P2P_EINVAL. */
p2p_status p2pi_guarding_problem(const p2pi_machine *self, const p2p_problem *problem);

/** Log what the operator has agreed to. */
void p2pi_guarding_report(const p2pi_machine *self);

#endif
