/*
 * Final averaging. With noisy gradients the nodes finish with different models, but the run must have a single
 * result. After the last round, or a stop, extra hops therefore carry the final check, which gives every node the
 * mean model (checker.h). The method's own model is untouched, so a resumed run is unaffected.
 *
 * In each hop, a node sends an empty keep-alive vector and waits for those of its neighbours. Failures are
 * thus detected as in a round, and the check restarts on the new tree. If the run waits for absent sites, the check
 * is suspended instead, and edges are restored between hops. PROTOCOL.md: "The final check".
 */
#ifndef P2PI_FINAL_AVERAGE_H
#define P2PI_FINAL_AVERAGE_H

#include "core/node/protocol/components.h"

/** Start the final check, if the run has one. Call when the round limit or the stop round is reached. */
void p2pi_final_average_begin(p2pi_machine *self);
/** Wind up the rounds of this node if neighbour i has already started sending keep-alives. */
void p2pi_final_average_follow(p2pi_machine *self, size_t i);
/** Returns true if the rounds are over and the final check needs another hop or has yet to deliver its result. */
bool p2pi_final_average_is_due(const p2pi_machine *self);
/** Send the messages of a hop. The caller flushes the outbox. P2P_ENOMEM. */
p2p_status p2pi_final_average_send(p2pi_machine *self);
/** Close the hop once the keep-alives have arrived. Returns P2P_ENOMEM or errors from the prox. */
p2p_status p2pi_final_average_receive(p2pi_machine *self);

#endif
