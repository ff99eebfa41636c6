/*
 * A service must survive any restart. With the start of a normal run, it would need all its sites at once each time,
 * and would pool their columns again. PROTOCOL.md: "A failure and a return".
 *
 * A service with checks is founded once (p2popt-membership(7)). Each node then keeps the start values, the pooled columns and
 * its last good model (state/state_file.h).
 *
 * With this state, a node needs nobody for its start. It begins like a node that has lost all its edges, and the usual
 * restoring of edges merges the parts. The quorum applies to the models instead.
 *
 * All other state is disposable. After a divergence, a stall, a removal or the last round, the node ends its session
 * (p2pi_shutdown_restart), and the driver starts it again (p2pi_machine_restart).
 */
#ifndef P2PI_SERVICE_H
#define P2PI_SERVICE_H

#include "core/node/protocol/components.h"

/** Read the state, if the node has one. A file that is damaged or has other settings is no error. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_service_open(p2pi_machine *self, const p2p_node_config *config);
/** Warn of a file or a key that has no effect. */
void p2pi_service_report(const p2pi_machine *self);
/** The rounds begin: keep the state, if the plan says so. P2P_ENOMEM. */
p2p_status p2pi_service_found(p2pi_machine *self);
/** The run has lost its checks, so it keeps no state. */
void p2pi_service_forget(p2pi_machine *self);

/** The next session starts from x_0, because the saved model may be the cause of the trouble. */
void p2pi_service_doubt_model(p2pi_machine *self);

/** Returns the start values of a founded service. */
p2pi_welcome p2pi_service_welcome(const p2pi_machine *self);
/** Returns true if the sender of the welcome belongs to another founding. */
bool p2pi_service_is_foreign(const p2pi_machine *self, const p2pi_welcome *welcome);
/** Returns the model at which the node starts. No data: it uses x_0. */
p2p_view p2pi_service_model(const p2pi_machine *self);

/** Returns true if all other members were removed. The node then does its rounds alone. */
bool p2pi_service_has_one_member(const p2pi_machine *self);

/** Returns true if the result of a check is a good model. The state then has it. */
bool p2pi_service_publish(p2pi_machine *self, p2p_view x, const p2p_verdict *verdict);
/** After each hop: returns true at the root of the checks if only a new session can give a good model. */
bool p2pi_service_is_stuck(p2pi_machine *self);
/** Returns the seconds since the last good model, or NaN. */
double p2pi_service_model_age(const p2pi_machine *self);

#endif
