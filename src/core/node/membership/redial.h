/*
 * Replaces the connections to a neighbour that does not answer. TCP cannot notice that they are dead if a proxy or a relay
 * acknowledges their bytes. A hello or a DROPPED message is no answer: its sender may receive nothing from this node.
 */
#ifndef P2PI_REDIAL_H
#define P2PI_REDIAL_H

#include "core/node/common/node_state.h"

typedef struct p2pi_redial p2pi_redial;

p2pi_redial *p2pi_redial_new(const p2pi_node_state *node);

/** The neighbour has sent another kind of message. */
void p2pi_redial_answered(p2pi_redial *self, size_t i);
/** A connection has replaced a silent one. Warns if that repeatedly fails to restore the edge. */
void p2pi_redial_connected(p2pi_redial *self, size_t i);
/** Connect again to the neighbours for which that is due. */
void p2pi_redial_tick(p2pi_redial *self);

#endif
