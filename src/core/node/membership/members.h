/*
 * Both ends of a failed edge must take it into their rounds again in the same round, or one would wait for vectors
 * that the other does not send. This module has the state of each edge, and negotiates that round. An end reports its
 * current round with DROPPED. The end with the lower rank replies with RESTORE, which names a round that both have
 * yet to reach. These two kinds are the *edge messages*. PROTOCOL.md: "The states of an edge" and "A failure and a
 * return".
 */
#ifndef P2PI_MEMBERS_H
#define P2PI_MEMBERS_H

#include "core/node/common/outbox.h"

typedef struct p2pi_members p2pi_members;

/** *edges is set to the states of the edges, which the component owns. */
p2pi_members *p2pi_members_new(const p2pi_node_state *node, p2pi_outbox *outbox, const p2pi_node_edge **edges);

/** Number of neighbours that take part in the current round. */
size_t p2pi_members_live(const p2pi_members *self);
/** Earliest round in which an edge will be restored, or P2PI_NEVER. */
uint32_t p2pi_members_next_restore(const p2pi_members *self);

/** Set the state of an edge, and cancel its restore round. Use p2pi_members_drop if an edge fails. */
void p2pi_members_set(p2pi_members *self, size_t i, p2pi_edge_state state);
/** Set the reason why an edge is down. */
void p2pi_members_explain(p2pi_members *self, size_t i, const char *why);
/** Do this unless the neighbour has sent a bye, which explains all later failures of the edge. */
void p2pi_members_explain_failure(p2pi_members *self, size_t i, const char *why);
/** Make the edge live, and log it. The log says "is back" only if it has reported an absence. */
void p2pi_members_restore(p2pi_members *self, size_t i);
/** Take an edge down, and send DROPPED to the neighbour if `notify` is set. Returns false if it was down already. */
bool p2pi_members_drop(p2pi_members *self, size_t i, bool notify, const char *why);
/** The neighbour repeats the handshake, so attempts are counted from 0. restarted: it has a new session. */
void p2pi_members_greeted(p2pi_members *self, size_t i, bool restarted);

/** Begin or end to sit out. Meanwhile the node pauses without a limit, and restores no edge. */
void p2pi_members_self_isolate(p2pi_members *self, bool is_self_isolated);
bool p2pi_members_is_self_isolated(const p2pi_members *self);

/** Send a DROPPED message if the edge is down and has no restore round. */
void p2pi_members_invite(p2pi_members *self, size_t i);
/** Check a DROPPED or a RESTORE. P2PI_ACCEPTED or P2PI_CLOSED: apply the change, then call p2pi_members_negotiate. */
p2pi_change p2pi_members_check(p2pi_members *self, const p2pi_node_message *message,
                               const p2pi_edge_message *edge_message);
/** Name, accept or decline a restore round. begun: the current round has begun. */
void p2pi_members_negotiate(p2pi_members *self, const p2pi_node_message *message,
                            const p2pi_edge_message *edge_message, bool begun);
/** An awaited neighbour has sent a heartbeat instead of its state. P2PI_LOST: the state will not arrive. */
p2pi_change p2pi_members_overdue(p2pi_members *self, const p2pi_node_message *heartbeat);

/** Record the bye of a neighbour. Returns true if f + 1 neighbours have ended in the same way. */
bool p2pi_members_bye(p2pi_members *self, size_t i, const p2pi_bye *bye, uint32_t round);

/**
 * No neighbour takes part: pause until one rejoins. Call this again at each tick of the pause.
 *
 * @param seconds length of the pause, if it begins now.
 * @param ignored by rank, 1 for nodes that are not worth waiting for; may be NULL.
 * @param logs    true: log the start of the pause.
 * @return P2P_OK; P2P_ETIMEDOUT: no neighbour can rejoin, or none did in time.
 */
p2p_status p2pi_members_pause(p2pi_members *self, double seconds, const unsigned char *ignored, bool logs);
/** A neighbour is about to rejoin, so a pause begins again. A node that tolerates Byzantine neighbours ignores this. */
void p2pi_members_prolong_pause(p2pi_members *self);
/** Returns true if the node begins no round, because it has no neighbour left or sits out. */
bool p2pi_members_paused(const p2pi_members *self);
/** The time at which the pause ends. */
double p2pi_members_pause_ends(const p2pi_members *self);
/**
 * Returns true if every neighbour has ended with P2P_END_LEFT. Once this node has taken part in a round, neighbours that
 * never sent it a hello do not count. They may have left before it started.
 */
bool p2pi_members_all_left(const p2pi_members *self);
/** Returns the latest round in which a neighbour has ended in order, or 0. */
uint32_t p2pi_members_last_bye(const p2pi_members *self);

#endif
