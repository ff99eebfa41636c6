/*
 * Each node knows only the constants of its own data, but the method needs equal parameters at all nodes. A node that
 * finds the swarm in its rounds takes these values from a welcome instead, and *joins*. PROTOCOL.md: "A start".
 *
 * From the handshakes to the first round. When all handshakes of a node are complete, the swarm agrees on L and mu.
 * Nodes with different x_0 choose one. Each node makes its engine with these values. The swarm then agrees on the
 * numbers of the method and on the checkpoint.
 */
#ifndef P2PI_STARTUP_H
#define P2PI_STARTUP_H

#include "core/node/protocol/components.h"

/** Go as far towards the first round as the messages allow. report: send the numbers of this node (again). */
void p2pi_startup_advance(p2pi_machine *self, int report);
/** Instead of the start: test whether the data of this node allow it to join a swarm with these start values. */
p2p_status p2pi_startup_dry_run(p2pi_machine *self, const p2pi_welcome *welcome);
/** Part from a neighbour if its last hello, which came from this session, belongs to another run. */
void p2pi_startup_separate(p2pi_machine *self, size_t i, uint32_t session);
/** Join the swarm if a welcome shows that it has begun without this node. */
void p2pi_startup_welcome(p2pi_machine *self, size_t i, const p2pi_welcome *welcome);
/** A neighbour is in its rounds without this node: ask it for the results of the agreement. */
void p2pi_startup_missed(p2pi_machine *self, size_t i);
/** A neighbour refuses this node, which may end the run. running: the neighbour is in its rounds. */
void p2pi_startup_refused(p2pi_machine *self, size_t i, int running, const char *why);

#endif
