/*
 * Replaces the connections to a neighbour that does not answer. TCP cannot notice that they are dead if a proxy or a relay
 * acknowledges their bytes. A hello or a DROPPED message is no answer: its sender may receive nothing from this node.
 */
#ifndef P2PI_RECONNECT_H
#define P2PI_RECONNECT_H

#include "core/node/common/node_state.h"

typedef struct p2pi_reconnect p2pi_reconnect;

p2pi_reconnect *p2pi_reconnect_new(const p2pi_node_state *node);

/** The neighbour has sent another kind of message. */
void p2pi_reconnect_answered(p2pi_reconnect *self, size_t i);
/** A connection has replaced a silent one. Warns if that repeatedly fails to restore the edge. */
void p2pi_reconnect_connected(p2pi_reconnect *self, size_t i);
/** Connect again to the neighbours for which that is due. */
void p2pi_reconnect_tick(p2pi_reconnect *self);

#endif
