/*
 * Finds links that fail again and again, as route flap damping does (RFC 2439). Each failure of an edge adds 1 to a
 * penalty that decays with time. The quarantine ends by itself, because a bad line can be repaired.
 */
#ifndef P2PI_FLAPPING_H
#define P2PI_FLAPPING_H

#include "node/core/node_state.h"

typedef struct p2pi_flapping p2pi_flapping;

p2pi_flapping *p2pi_flapping_new(const p2pi_node_state *node);

/** Count the failure of an edge. Returns 1 if the neighbour must be quarantined, and logs that. */
int p2pi_flapping_count(p2pi_flapping *self, size_t i);
/** Begin such a quarantine for another reason. */
void p2pi_flapping_suspend(p2pi_flapping *self, size_t i, double seconds, const char *why);
/** Returns 1 once when this quarantine is over. It ends early if no other neighbour is left. */
int p2pi_flapping_is_over(p2pi_flapping *self, size_t i);
/** Forget the failures and the end of the quarantine. */
void p2pi_flapping_forget(p2pi_flapping *self, size_t i);

#endif
