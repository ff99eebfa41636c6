/*
 * If a node ended in another round than its neighbours, they would take it for failed, and the results would differ.
 * The nodes therefore agree on the last round, by a check or by votes in the headers of their vectors. Each node then
 * sends a *bye* with its reason. This module has the requests to stop, the votes, and the byes of this node and of
 * its neighbours. PROTOCOL.md: "An end".
 */
#ifndef P2PI_SHUTDOWN_H
#define P2PI_SHUTDOWN_H

#include "core/node/protocol/components.h"

#define P2PI_ASK_FOR_MODEL "if other nodes have finished, ask one of them for the model"

/** Why a service begins a new session. */
typedef enum {
    P2PI_RESTART_LAST_ROUND,
    P2PI_RESTART_REMOVAL, /* from a seat. The cards tell the other nodes */
    /* The other causes *reset* the service: all nodes in reach restart too, and begin at x_0. */
    P2PI_RESTART_DIVERGENCE,
    P2PI_RESTART_STALL,
    P2PI_RESTART_LOST_KEY, /* a removal without seats */
    P2PI_RESTART_NEIGHBOUR /* its bye resets the service */
} p2pi_restart_cause;

/** Report the end, send the bye, and stop all work, unless the node stays (linger.h). */
void p2pi_shutdown_finish(p2pi_machine *self, p2p_end reason);
/** In the rounds of a founded service: end the session, and ask for a new one. Otherwise it returns false. */
bool p2pi_shutdown_restart(p2pi_machine *self, p2pi_restart_cause cause, const char *why);
/** Returns true for P2P_OK. Any other status ends the run or the session, with the message in p2p_last_error(). */
bool p2pi_shutdown_ok(p2pi_machine *self, p2p_status status);

/** Count the votes in a vector of a neighbour. */
void p2pi_shutdown_merge_votes(p2pi_machine *self, size_t i, const p2pi_queued *vector);
/** Update the votes after a round. */
void p2pi_shutdown_vote(p2pi_machine *self);
/** The end count for the vectors of the next round. A request to stop precedes the vote on a plateau. */
uint32_t p2pi_shutdown_count(const p2pi_machine *self);
/** Between two rounds: the reason why the swarm has no further round, or P2P_END_NONE. */
p2p_end p2pi_shutdown_due(const p2pi_machine *self);
/** Returns P2P_END_STOPPED or P2P_END_LEFT if the node was asked to end, else P2P_END_NONE. */
p2p_end p2pi_shutdown_requested(const p2pi_machine *self);
/** Returns true if a request to stop waits for the neighbours, which start their sessions again too. */
bool p2pi_shutdown_keeps_stop(const p2pi_machine *self);
/** End a node that was asked to end, if it cannot complete its rounds, or one without its record. Call this at each tick. */
void p2pi_shutdown_review(p2pi_machine *self);
/** The node stays, and the neighbour is in its rounds: send it the end and the bye. */
void p2pi_shutdown_answer(p2pi_machine *self, size_t i);
/** Process a BYE. */
p2pi_change p2pi_shutdown_bye(p2pi_machine *self, p2pi_node_message *message);
/**
 * Returns true while nodes are absent, and return-timeout has not passed. A robust swarm waits only for too few vectors,
 * and a run with noisy gradients only if p2pi_waits_for_sites.
 */
bool p2pi_shutdown_awaits_return(const p2pi_machine *self);
/** Returns true if the node stays only for its neighbours (p2p_node_serve), and none of them takes part. */
bool p2pi_shutdown_has_served(const p2pi_machine *self);
/** Before p2pi_shutdown_due: take over the result of a check that has ended the other nodes. */
p2p_status p2pi_shutdown_catch_up(p2pi_machine *self);
/** Returns the change for a neighbour that has sent its bye, and whose vectors are used up. */
p2pi_change p2pi_shutdown_without(p2pi_machine *self, size_t i);

#endif
