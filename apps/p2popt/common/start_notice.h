/* Warns people who start their nodes by hand that a robust swarm does not wait long for its last members. */
#ifndef START_NOTICE_H
#define START_NOTICE_H

#include "common/command.h"

#include <p2popt/internal/all.h>

/** Print the notice on stderr, unless the swarm waits for all nodes. Its aggregator must have been chosen. */
void start_notice_print(const command *cmd, const p2p_swarm *swarm);

#endif
