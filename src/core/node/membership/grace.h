/*
 * Most failures are short. If each one changed the tree of the checks, it would cancel the current check, and a swarm
 * with frequent restarts would get no verdict. PROTOCOL.md: "A check". Test:
 * a_short_absence_concerns_only_the_neighbours.
 *
 * The grace of the edges of a node. If an edge fails, only its two ends know it for node->grace seconds. Checks go around
 * the edge meanwhile (core/node/checks/waves/tree_repair.c), and its dual vectors are held.
 * link_state.h reports the edge to the swarm when its grace is over.
 */
#ifndef P2PI_GRACE_H
#define P2PI_GRACE_H

#include "core/node/common/node_state.h"

enum { P2PI_GRACE_MOST = 300 /* seconds */ };

typedef struct p2pi_grace p2pi_grace;

p2pi_grace *p2pi_grace_new(const p2pi_node_state *node);

/** The edge is up or down. Only the first call for a failure begins a grace. */
void p2pi_grace_note(p2pi_grace *self, size_t i, bool is_up);
/** No edge that is down now has any grace left. */
void p2pi_grace_end(p2pi_grace *self);
/** Returns the seconds of grace that the edge has left. It has none if it is up, or if the neighbour cannot return. */
double p2pi_grace_left(const p2pi_grace *self, size_t i);
/** Returns true if the edge has not been up since p2pi_grace_expect. */
bool p2pi_grace_is_new(const p2pi_grace *self, size_t i);
/** Returns the round in which the edge has failed, or the current round if it is up. */
uint32_t p2pi_grace_failed_in(const p2pi_grace *self, size_t i);
/** Begin a grace for the new member of a seat. */
void p2pi_grace_expect(p2pi_grace *self, size_t i);
/** Returns the seconds for which the edge has been down, or 0. */
double p2pi_grace_seconds_down(const p2pi_grace *self, size_t i);

#endif
