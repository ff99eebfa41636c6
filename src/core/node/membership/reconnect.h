/*
 * Replaces the connections to an unresponsive neighbour, with exponential backoff. TCP cannot detect a dead
 * connection when a proxy or relay keeps acknowledging its bytes. Hellos and DROPPED messages do not count as
 * responses, because a neighbour sends them even if it receives nothing from this node.
 */
#ifndef P2PI_RECONNECT_H
#define P2PI_RECONNECT_H

#include "core/node/common/node_state.h"

typedef struct p2pi_reconnect p2pi_reconnect;

p2pi_reconnect *p2pi_reconnect_new(const p2pi_node_state *node);

/** Record a response, which is any message other than a hello or DROPPED. */
void p2pi_reconnect_answered(p2pi_reconnect *self, size_t i);
/** The neighbour has exceeded its timeout but keeps its edge, so only connections that lose nothing are replaced. */
void p2pi_reconnect_kept(p2pi_reconnect *self, size_t i);
/** A connection has replaced a silent one. Warns if that repeatedly fails to restore the edge. */
void p2pi_reconnect_connected(p2pi_reconnect *self, size_t i);
/** Reconnect to the absent and the kept neighbours whose backoff has expired. */
void p2pi_reconnect_tick(p2pi_reconnect *self);

#endif
