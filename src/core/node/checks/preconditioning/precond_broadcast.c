/*
 * An edge rests while its ends work in different metrics. So each node must get the newest one, also after a failure
 * or a restart. PROTOCOL.md: "A check".
 *
 * The metric (core/preconditioner/precond.h) travels over the edges of each tree, and to each child that asks for it. A node takes
 * any metric that is newer than its own, and answers an older one with its own. Nothing waits for it: a check in which
 * some node has measured with another metric has no result, and its parent sends the metric again.
 */
#include "core/node/checks/check_state.h"

#include <string.h>

static p2pi_precond_head
head_in(const void *bytes)
{
    p2pi_precond_head head;

    memcpy(&head, bytes, sizeof head);
    return head;
}

/* Let the next hop send the metric over all edges of the tree, except the edge to `from`. */
static void
pass_on(p2pi_optimality *self, size_t from)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (i != from && (self->of[i].is_child || self->repair.parent == i))
            self->pending[i] |= P2PI_SENDS_PRECOND;
}

void
p2pi_check_adopt_precond(p2pi_optimality *self, const void *bytes, size_t from)
{
    const p2pi_precond_head head = head_in(bytes);

    if (head.asks_hessian && p2pi_check_reserve_matrix(self) != P2P_OK)
        return;
    if (p2pi_check_reserve_sketch(self, head.sketch_bytes) != P2P_OK)
        return;
    memmove(self->precond.head, bytes, p2pi_precond_length(self->node->dim, head));
    if (head.made != self->repair.terms.precond) /* after a call, the nodes that lack its metric ask for it */
        pass_on(self, from);
}

void
p2pi_check_publish_precond(p2pi_optimality *self, const p2pi_precond *next)
{
    const uint64_t after_last = self->precond.head->made + 1;

    p2pi_precond_seal(next, self->s->check.made > after_last ? self->s->check.made : after_last, self->node->round);
    if (p2pi_precond_is_valid((const void *)next->head, next->dim, next->head->has_matrix))
        p2pi_check_adopt_precond(self, next->head, P2PI_NOBODY);
}

/*
 * A node may have failed before it has passed the metric on. So each node repeats it on the edges of a new tree.
 * Otherwise an edge would rest until the next check. Test: a_new_tree_gets_the_preconditioner_before_the_next_check.
 */
void
p2pi_check_review_tree(p2pi_optimality *self)
{
    if (self->last_tree != self->node->tree.digest)
        pass_on(self, P2PI_NOBODY);
    self->last_tree = self->node->tree.digest;
}

void
p2pi_check_review_offer(p2pi_optimality *self, uint64_t now)
{
    if (self->offer.packet == NULL || self->offer.sent > now)
        return;
    if (p2pi_precond_is_newer(head_in(self->offer.bytes), *self->precond.head))
        p2pi_check_adopt_precond(self, self->offer.bytes, self->offer.from);
    p2pi_packet_release(self->node, &self->offer.packet);
}

/*
 * An offer is a received metric that waits for the end of its hop. The newest metric wins. Among equal ones, the
 * earliest hop and then the first neighbour win, so the order of arrival has no effect.
 */
static bool
replaces_offer(const p2pi_optimality *self, p2pi_precond_head head, uint64_t sent, size_t from)
{
    p2pi_precond_head offered;

    if (self->offer.packet == NULL)
        return true;
    offered = head_in(self->offer.bytes);
    if (head.cycle != offered.cycle)
        return p2pi_precond_is_newer(head, offered);
    return sent < self->offer.sent || (sent == self->offer.sent && from < self->offer.from);
}

/*
 * A newer metric takes effect when its hop is closed, so that the run does not depend on timing. A message over an
 * edge that is down belongs to no hop, nor does the metric of a call, so it takes effect at once. The sender of an older metric has missed the present
 * one, so it gets that one. Test: an_old_preconditioner_is_answered_with_the_new_one.
 */
bool
p2pi_check_take_precond(p2pi_optimality *self, p2pi_node_message *message, const p2pi_check_message *m)
{
    const bool has_matrix = (m->flags & P2PI_HAS_HESSIAN) != 0;
    const p2pi_packet *packet = message->packet;
    const uint8_t *bytes =
        packet->bytes + packet->len - p2pi_precond_bytes(self->node->dim, has_matrix) - m->sketch_bytes;
    const p2pi_precond_head head = head_in(bytes);

    if (head.sketch_bytes != m->sketch_bytes)
        return false;
    if (!p2pi_precond_is_valid(bytes, self->node->dim, has_matrix) || (head.asks_hessian && self->game != NULL))
        return false;
    if (p2pi_precond_is_newer(*self->precond.head, head))
        self->pending[message->from] |= P2PI_SENDS_PRECOND;
    if (!p2pi_precond_is_newer(head, *self->precond.head))
        return true;
    if (!p2pi_takes_part(self->node, message->from) || head.made == self->repair.terms.precond)
        p2pi_check_adopt_precond(self, bytes, message->from);
    else if (replaces_offer(self, head, m->sent, message->from)) {
        p2pi_packet_release(self->node, &self->offer.packet);
        self->offer.packet = message->packet;
        self->offer.bytes = bytes;
        self->offer.sent = m->sent;
        self->offer.from = message->from;
        message->packet = NULL;
    }
    return true;
}

const p2pi_precond *
p2pi_optimality_precond(const p2pi_optimality *self)
{
    return self != NULL && (self->flags & P2PI_CHECKS_CYCLES) && self->precond.head->cycle != 0 ? &self->precond
                                                                                                : NULL;
}
