/*
 * Binds a member with a user-defined problem to its data, which the library never sees. PROTOCOL.md: "Members and
 * their data". Test: test_a_process_with_other_data_does_not_join.
 *
 * A *mark* consists of a few random projections of the full gradient at the member's initial point, which the noise
 * test has computed anyway. The member leaves it with its neighbours when it begins its rounds, and their welcomes
 * return it to a later process of that rank. That process compares it with its own, if their points are equal.
 */
#ifndef P2PI_GRADIENT_MARK_H
#define P2PI_GRADIENT_MARK_H

#include "core/node/common/outbox.h"

typedef struct p2pi_gradient_marks p2pi_gradient_marks;

p2pi_gradient_marks *p2pi_gradient_marks_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Compute this node's mark from the gradient g at x, whose error has about this norm. */
void p2pi_gradient_marks_make(p2pi_gradient_marks *self, p2p_view x, p2p_view g, double error);
/** Send this node's mark, if it has one, to neighbour i. */
void p2pi_gradient_marks_send(const p2pi_gradient_marks *self, size_t i);
/** Process a MARK. */
p2pi_change p2pi_gradient_marks_take(p2pi_gradient_marks *self, const p2pi_node_message *message);
/** Returns the mark that neighbour i has left with this node. */
p2pi_gradient_mark p2pi_gradient_marks_held(const p2pi_gradient_marks *self, size_t i);

/** Record the mark that neighbour i has returned to this node. */
void p2pi_gradient_marks_return(p2pi_gradient_marks *self, size_t i, const p2pi_gradient_mark *mark);
/** Fails with P2P_EREFUSED if f + 1 returned marks (quorum.h) show that this node has other data now. */
p2p_status p2pi_gradient_marks_check(const p2pi_gradient_marks *self);

#endif
