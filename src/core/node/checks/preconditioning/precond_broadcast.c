/*
 * Disseminates the preconditioner (core/preconditioner/precond.h). An edge is idle while its ends use different
 * preconditioners, so every node must obtain the newest one, even after a failure or restart.
 *
 * It is forwarded along the tree and sent to any child that requests it. As in anti-entropy protocols, a node adopts
 * any newer version and replies to an older one with its own. Nothing waits for delivery: if a node measured with a
 * different version, the curvature sum is discarded and its parent resends the preconditioner. PROTOCOL.md:
 * "Preconditioner updates".
 */
#include "core/node/checks/check_state.h"

#include <stdlib.h>
#include <string.h>

/* After a lack of memory, the next request for a Hessian waits until the run is this many times as long. */
enum { RETRY_FACTOR = 4 };

static p2pi_precond_head
head_in(const void *bytes)
{
    p2pi_precond_head head;

    memcpy(&head, bytes, sizeof head);
    return head;
}

/* Queue the preconditioner for all tree neighbours except `from`. */
static void
pass_on(p2pi_checker *self, size_t from)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (i != from && (self->of[i].is_child || self->repair.parent == i))
            self->pending[i] |= P2PI_SENDS_PRECOND;
}

/* The history is cleared because residuals replace the Newton steps. */
static void
postpone_matrix(p2pi_checker *self)
{
    self->matrix_due_at = RETRY_FACTOR * self->s->hops;
    self->s->history = (p2pi_check_history){ 0 };
}

/*
 * Any node may publish the next version with only the scales, which spreads like one from the root. It depends only
 * on the current version, so nodes that do this at the same time agree. Test: a_run_continues_without_its_matrix.
 */
void
p2pi_checker_drop_matrix(p2pi_checker *self)
{
    p2pi_precond_head *head = self->precond.head;

    p2pi_node_log(self->node, P2P_LOG_WARNING,
                  "not enough memory for a dense Hessian of %zu parameters: the run continues without it",
                  self->node->dim);
    head->asks_hessian = head->has_matrix = false;
    head->damping = 0;
    p2pi_precond_seal(&self->precond, head->timestamp + 1, head->round);
    postpone_matrix(self);
    pass_on(self, P2PI_NOBODY);
}

void
p2pi_check_adopt_precond(p2pi_checker *self, const void *bytes, size_t from)
{
    const p2pi_precond_head head = head_in(bytes);

    if (head.asks_hessian && p2pi_check_reserve_matrix(self) != P2P_OK) {
        memmove(self->precond.head, bytes, p2pi_precond_bytes(self->node->dim, false));
        p2pi_checker_drop_matrix(self);
        return;
    }
    if (self->precond.head->asks_hessian && !head.asks_hessian && head.timestamp == self->precond.head->timestamp + 1)
        postpone_matrix(self); /* another node has dropped it */
    P2PI_ASSERT(p2pi_precond_length(self->node->dim, head) <= self->precond_capacity);
    memmove(self->precond.head, bytes, p2pi_precond_length(self->node->dim, head));
    if (head.timestamp != self->repair.terms.precond) /* a version named by a repair is sent only on request */
        pass_on(self, from);
}

void
p2pi_check_adopt_scales(p2pi_checker *self, const void *bytes)
{
    const size_t len = p2pi_precond_bytes(self->node->dim, false);
    void *copy = malloc(len);
    p2pi_precond_head *head = copy;

    if (copy == NULL)
        return;
    memcpy(copy, bytes, len);
    head->has_matrix = false;
    if (head->asks_hessian && p2pi_precond_is_valid(copy, self->node->dim, false) &&
        p2pi_precond_is_newer(*head, *self->precond.head)) {
        memcpy(self->precond.head, copy, len);
        p2pi_checker_drop_matrix(self);
    }
    free(copy);
}

/* The version is the time of the check, raised if necessary so that it exceeds the current version. */
void
p2pi_check_publish_precond(p2pi_checker *self, const p2pi_precond *next)
{
    const uint64_t after_last = self->precond.head->timestamp + 1;

    p2pi_precond_seal(next, self->s->check.timestamp > after_last ? self->s->check.timestamp : after_last,
                      self->node->round);
    if (p2pi_precond_is_valid((const void *)next->head, next->dim, next->head->has_matrix))
        p2pi_check_adopt_precond(self, next->head, P2PI_NOBODY);
}

/*
 * A node may have failed before forwarding the preconditioner, which would leave edges idle until the next check.
 * Every node therefore resends it over a new tree.
 * Test: a_new_tree_gets_the_preconditioner_before_the_next_check.
 */
void
p2pi_check_review_tree(p2pi_checker *self)
{
    if (self->last_tree != self->node->tree.digest)
        pass_on(self, P2PI_NOBODY);
    self->last_tree = self->node->tree.digest;
}

void
p2pi_check_review_offer(p2pi_checker *self, uint64_t now)
{
    if (self->offer.packet == NULL || self->offer.sent > now)
        return;
    if (p2pi_precond_is_newer(head_in(self->offer.bytes), *self->precond.head))
        p2pi_check_adopt_precond(self, self->offer.bytes, self->offer.from);
    p2pi_packet_release(self->node, &self->offer.packet);
}

/*
 * Returns true if a received preconditioner should replace the buffered one. The newest wins, with ties broken by the
 * earlier hop and then the lower neighbour index, so that the order of arrival does not matter.
 */
static bool
replaces_offer(const p2pi_checker *self, p2pi_precond_head head, uint64_t sent, size_t from)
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
 * A newer preconditioner is buffered until its hop closes, so that the run does not depend on timing. It takes effect
 * immediately if it belongs to no hop, because its edge is down or a repair named it. The sender of an older version
 * is sent the current one.
 * Test: an_old_preconditioner_is_answered_with_the_new_one.
 */
bool
p2pi_check_take_precond(p2pi_checker *self, p2pi_node_message *message, const p2pi_check_message *m)
{
    const bool has_matrix = (m->flags & P2PI_HAS_HESSIAN) != 0;
    const p2pi_packet *packet = message->packet;
    const uint8_t *bytes =
        packet->bytes + packet->len - p2pi_precond_bytes(self->node->dim, has_matrix) - m->sketch_bytes;
    const p2pi_precond_head head = head_in(bytes);

    if (head.sketch_bytes != m->sketch_bytes)
        return false;
    /* The node would answer such a request with its Hessian. Test: a_request_for_the_hessian_is_refused. */
    if (head.asks_hessian && !p2pi_run_has(self->node, P2PI_SECOND_ORDER))
        return false;
    /* A variational inequality (self->game) has no Hessian. */
    if (!p2pi_precond_is_valid(bytes, self->node->dim, has_matrix) || (head.asks_hessian && self->game != NULL))
        return false;
    if (p2pi_precond_is_newer(*self->precond.head, head))
        self->pending[message->from] |= P2PI_SENDS_PRECOND;
    if (!p2pi_precond_is_newer(head, *self->precond.head))
        return true;
    if (!p2pi_edge_is_active(self->node, message->from) || head.timestamp == self->repair.terms.precond)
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
p2pi_checker_precond(const p2pi_checker *self)
{
    return self != NULL && (self->flags & P2PI_CHECKS_CYCLES) && p2pi_precond_exists(&self->precond) ? &self->precond
                                                                                                     : NULL;
}
