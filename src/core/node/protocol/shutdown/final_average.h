/*
 * With noisy gradients, the nodes have different models after their last round, but the run must have one result.
 * PROTOCOL.md: "A check".
 *
 * The hops after the last round of a run with noisy gradients. They carry the last check, which gives all nodes the mean
 * of their models (core/node/checks/optimality.h). They also follow a stop. The method keeps its own model, so a run that
 * resumes is not affected.
 *
 * The method rests. In each hop, a node sends a *beat*, which is an empty vector, and waits for the beats of its
 * neighbours. So it detects failures as in a round, and the check starts again on the new tree.
 * If the run waits for absent sites, the check is suspended instead, and edges are restored between its hops.
 */
#ifndef P2PI_FINAL_AVERAGE_H
#define P2PI_FINAL_AVERAGE_H

#include "core/node/protocol/components.h"

/** The swarm has no further round, because of its limit or of a stop. Begin the last check, if the run has one. */
void p2pi_final_average_begin(p2pi_machine *self);
/** A node that is still in its rounds follows a neighbour whose beats have begun. */
void p2pi_final_average_follow(p2pi_machine *self, size_t i);
/** Returns true if the rounds are complete, and the last check needs another hop or has yet to send its result. */
bool p2pi_final_average_is_due(const p2pi_machine *self);
/** Send the messages of a hop. The caller flushes the outbox. P2P_ENOMEM. */
p2p_status p2pi_final_average_send(p2pi_machine *self);
/** The beats have arrived. P2P_ENOMEM, and errors of the prox. */
p2p_status p2pi_final_average_receive(p2pi_machine *self);

#endif
