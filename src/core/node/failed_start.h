/*
 * If a node cannot be made, for example because its table is invalid, the other sites would wait for it without
 * knowing why. Such a node therefore opens a link only to withdraw (core/node/membership/notices.h). It has no
 * machine, only an outbox and the notices.
 */
#ifndef P2PI_FAILED_START_H
#define P2PI_FAILED_START_H

#include "core/node/membership/notices.h"

/**
 * Wait until the neighbours know the cause, for up to 10 s. The endpoints and keys of the config must be valid, and its
 * listen_fd stays open. Errors are ignored. If the endpoint is in use, the node may run already, and nothing is sent.
 *
 * @param error goes to on_withdraw before the wait, and does not leave the node.
 */
void p2pi_failed_start_announce(const p2p_node_config *config, p2pi_excuse excuse, const char *error);

#endif
