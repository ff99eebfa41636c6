/*
 * Persistent state for continuous mode. A continuous swarm must survive any restart, but
 * a normal start-up would need all sites online at once and would pool their column statistics again. PROTOCOL.md:
 * "Failure and rejoin".
 *
 * A continuous swarm with convergence checks therefore goes through start-up only once, which is called its founding
 * (p2popt-membership(7)). Each node then saves the agreed start values, the pooled columns and the latest converged
 * model (state/state_file.h). With this state it can restart on its own: it begins with all edges down, and the
 * normal rejoin protocol merges the partitions. A majority is needed only to publish a model.
 *
 * All other state is disposable, as in crash-only software. After a divergence, a stall, the removal of a member or
 * the last usable round, the node ends its session (p2pi_shutdown_restart) and the driver starts a new one
 * (p2pi_machine_restart).
 *
 * A robust service (robust_service.h) repeats its start-up for each fit, so its file has no start values and no model.
 * It serves only to test the site's data after a restart, and to keep the age of the model.
 */
#ifndef P2PI_CONTINUOUS_MODE_H
#define P2PI_CONTINUOUS_MODE_H

#include "core/node/protocol/components.h"

/**
 * Read the state file, if any. One that is damaged or has other settings is ignored. P2P_EIO, P2P_ENOMEM; in a robust
 * service, also the refusal of the data by p2pi_provider_recall.
 */
p2p_status p2pi_continuous_open(p2pi_machine *self, const p2p_node_config *config);
/** Warn about an ignored state file or setting. */
void p2pi_continuous_report(const p2pi_machine *self);
/**
 * When the rounds begin, create and save the state if the run plan needs it and it does not exist yet. P2P_ENOMEM.
 */
p2p_status p2pi_continuous_found(p2pi_machine *self);
/** Before joining from the state, convert its model if the levels or classes have changed. P2P_ENOMEM. */
p2p_status p2pi_continuous_carry_model(p2pi_machine *self);
/** Delete the state, because the run turns out to have no convergence checks. */
void p2pi_continuous_forget(p2pi_machine *self);

/** Make the next session start from x_0, because the saved model may have caused the failure. */
void p2pi_continuous_doubt_model(p2pi_machine *self);

/** Returns the saved start values in the form of a WELCOME. */
p2pi_welcome p2pi_continuous_welcome(const p2pi_machine *self);
/** Returns true if the sender of the WELCOME has start values from a different founding. */
bool p2pi_continuous_is_foreign(const p2pi_machine *self, const p2pi_welcome *welcome);
/** Returns the model to start from. A view without data means x_0. */
p2p_view p2pi_continuous_model(const p2pi_machine *self);

/** Returns true if all other members were removed. The node then does its rounds alone. */
bool p2pi_continuous_has_one_member(const p2pi_machine *self);

/** Record that a model is published now, and save the state. */
void p2pi_continuous_note_model(p2pi_machine *self);
/** Accept and save the checked point x if it has converged and covers enough members. Returns true if so. */
bool p2pi_continuous_publish(p2pi_machine *self, p2p_view x, const p2p_verdict_record *verdict);
/**
 * Call after every hop. Returns true, at the root of the tree only, if progress has stalled and needs a new session.
 */
bool p2pi_continuous_detect_stall(p2pi_machine *self);
/** Returns the age of the latest converged model in seconds, or NaN. */
double p2pi_continuous_model_age(const p2pi_machine *self);

#endif
