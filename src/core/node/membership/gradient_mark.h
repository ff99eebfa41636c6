/*
 * Binds a member with a user-defined problem to its data, which the library never sees. PROTOCOL.md: "Members and
 * their data". Test: test_a_process_with_other_data_does_not_join.
 *
 * A *mark* consists of a few random projections of the gradient at the member's initial point (noise_test.h). The
 * member leaves it with its neighbours when it begins its rounds, and their welcomes return it to a later process of
 * that rank. That process compares it with its own, if their points are equal.
 *
 * The neighbours can restart too, so every node keeps the marks of all members. It passes them on at its ticks, which
 * costs a short run nothing, and gives all of them to a neighbour that has restarted. A robust swarm cannot trust
 * forwarded marks, and relies on the many neighbours that each of its members has.
 *
 * A MARK message is a list of a rank (4 bytes) and its mark (control.h).
 */
#ifndef P2PI_GRADIENT_MARK_H
#define P2PI_GRADIENT_MARK_H

#include "core/node/common/outbox.h"

typedef struct p2pi_gradient_marks p2pi_gradient_marks;

p2pi_gradient_marks *p2pi_gradient_marks_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Compute this node's mark from the gradient g at x, which another order of summation may change by `error`. */
void p2pi_gradient_marks_make(p2pi_gradient_marks *self, p2p_view x, p2p_view g, double error);
/** Send neighbour i this node's mark, if it has one, and the others if the neighbour has restarted. */
void p2pi_gradient_marks_send(p2pi_gradient_marks *self, size_t i);
/** Pass on the marks that the neighbours may lack. Call this at each tick of the rounds. */
void p2pi_gradient_marks_spread(p2pi_gradient_marks *self);
/** Process a MARK. */
p2pi_change p2pi_gradient_marks_take(p2pi_gradient_marks *self, const p2pi_node_message *message);
/** Returns the mark of neighbour i. */
p2pi_gradient_mark p2pi_gradient_marks_held(const p2pi_gradient_marks *self, size_t i);

/** Record the mark that neighbour i has returned to this node. */
void p2pi_gradient_marks_return(p2pi_gradient_marks *self, size_t i, const p2pi_gradient_mark *mark);
/** Returns true if any neighbour has returned a mark. */
bool p2pi_gradient_marks_exist(const p2pi_gradient_marks *self);
/** Returns true if a returned mark belongs to the point x, and this node has none or a different one. */
bool p2pi_gradient_marks_are_unmatched(const p2pi_gradient_marks *self, p2p_view x);
/**
 * Returns true for up to round-timeout if some returned marks differ from this node's, but too few to decide, and other
 * neighbours have yet to answer.
 */
bool p2pi_gradient_marks_are_disputed(const p2pi_gradient_marks *self);
/** Fails with P2P_EREFUSED if f + 1 returned marks (quorum.h) show that this node has other data now. */
p2p_status p2pi_gradient_marks_check(const p2pi_gradient_marks *self);

#endif
