/*
 * If a node cannot be created, for example because its data set is invalid, the other sites would wait for it without
 * knowing why. This module opens a temporary link to announce its withdrawal (core/node/membership/notices.h), using
 * only an outbox and the notices component instead of a full machine.
 */
#ifndef P2PI_FAILED_START_H
#define P2PI_FAILED_START_H

#include "core/node/membership/notices.h"

#include <p2popt/internal/node_details.h>

/**
 * Announce the cause, and wait up to 10 s for the neighbours to acknowledge it. The endpoints and keys in `config`
 * must be valid, and its listen_fd stays open. Errors are ignored. Nothing is sent if the endpoint is in use, since
 * the node may already be running.
 *
 * @param error passed to on_withdraw or, if that is NULL, logged before the wait, and never sent to other nodes.
 */
void p2pi_failed_start_announce(const p2p_node_config *config, p2p_withdraw_fn *on_withdraw, p2pi_excuse excuse,
                                const char *error);

#endif
