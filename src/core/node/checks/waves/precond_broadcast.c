/*
 * Disseminates the preconditioner (core/preconditioner/precond.h). An edge is idle while its ends use different
 * preconditioners, so every node must obtain the newest one, even after a failure or restart.
 *
 * It is forwarded along the tree and sent to any child that requests it. As in anti-entropy protocols, a node adopts
 * any newer version and replies to an older one with its own. Nothing waits for delivery: if a node measured with a
 * different version, the curvature sum is discarded and its parent resends the preconditioner. PROTOCOL.md:
 * "Preconditioner updates".
 */
#include "core/node/checks/waves/check_waves.h"

struct p2pi_precond_broadcast {
    struct { /* a received preconditioner that takes effect when its hop closes */
        p2pi_packet *packet;
        const uint8_t *bytes; /* the preconditioner within the packet */
        uint64_t sent;
        size_t from;
    } offer;
    uint64_t last_tree; /* digest of the tree over which the preconditioner was last forwarded */
};

p2pi_precond_broadcast *
p2pi_precond_broadcast_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(p2pi_precond_broadcast));
}

void
p2pi_check_release_offer(p2pi_checker *self)
{
    p2pi_packet_release(self->node, &self->broadcast->offer.packet);
}

void
p2pi_check_pass_on_precond(p2pi_checker *self, size_t from)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (i != from && (self->route->is_child[i] || self->route->parent == i))
            self->pending[i] |= P2PI_SENDS_PRECOND;
}

void
p2pi_checker_drop_matrix(p2pi_checker *self)
{
    const p2pi_check_facts facts = p2pi_check_facts_of(self);

    p2pi_judge_drop_matrix(self->judge, &facts);
    p2pi_check_pass_on_precond(self, P2PI_NOBODY);
}

/* A version that a repair has named is sent only on request. */
static void
adopt_precond(p2pi_checker *self, const void *bytes, size_t from)
{
    const p2pi_check_facts facts = p2pi_check_facts_of(self);

    if (!p2pi_judge_adopt_precond(self->judge, &facts, bytes))
        p2pi_check_pass_on_precond(self, P2PI_NOBODY);
    else if (self->precond->head->timestamp != self->route->term.precond)
        p2pi_check_pass_on_precond(self, from);
}

void
p2pi_check_adopt_scales(p2pi_checker *self, const void *bytes)
{
    const p2pi_check_facts facts = p2pi_check_facts_of(self);

    if (p2pi_judge_adopt_scales(self->judge, &facts, bytes))
        p2pi_check_pass_on_precond(self, P2PI_NOBODY);
}

/*
 * Forward the preconditioner again if the common tree has changed. A node may have failed before forwarding the
 * preconditioner, which would leave edges idle until the next check. Every node therefore resends it over a new tree.
 * Test: a_new_tree_gets_the_preconditioner_before_the_next_check.
 */
void
p2pi_check_resend_on_new_tree(p2pi_checker *self)
{
    if (self->broadcast->last_tree != self->node->tree.digest)
        p2pi_check_pass_on_precond(self, P2PI_NOBODY);
    self->broadcast->last_tree = self->node->tree.digest;
}

void
p2pi_check_adopt_due_offer(p2pi_checker *self, uint64_t now)
{
    if (self->broadcast->offer.packet == NULL || self->broadcast->offer.sent > now)
        return;
    if (p2pi_precond_is_newer(p2pi_precond_head_in(self->broadcast->offer.bytes), *self->precond->head))
        adopt_precond(self, self->broadcast->offer.bytes, self->broadcast->offer.from);
    p2pi_check_release_offer(self);
}

/*
 * Returns true if a received preconditioner should replace the buffered one. The newest wins, with ties broken by the
 * earlier hop and then the lower neighbour index, so that the order of arrival does not matter.
 */
static bool
replaces_offer(const p2pi_checker *self, p2pi_precond_head head, uint64_t sent, size_t from)
{
    p2pi_precond_head offered;

    if (self->broadcast->offer.packet == NULL)
        return true;
    offered = p2pi_precond_head_in(self->broadcast->offer.bytes);
    if (head.cycle != offered.cycle)
        return p2pi_precond_is_newer(head, offered);
    return sent < self->broadcast->offer.sent ||
           (sent == self->broadcast->offer.sent && from < self->broadcast->offer.from);
}

/*
 * Process an unpacked PRECOND, possibly taking ownership of its packet. A newer preconditioner is buffered until its
 * hop closes, so that the run does not depend on timing. It takes effect immediately if it belongs to no hop, because
 * its edge is down or a repair named it. The sender of an older version is sent the current one.
 * Test: an_old_preconditioner_is_answered_with_the_new_one.
 */
bool
p2pi_check_take_precond(p2pi_checker *self, p2pi_node_message *message, const p2pi_check_message *m)
{
    const bool has_matrix = (m->flags & P2PI_HAS_HESSIAN) != 0;
    const p2pi_packet *packet = message->packet;
    const uint8_t *bytes =
        packet->bytes + packet->len - p2pi_precond_bytes(self->node->dim, has_matrix) - m->sketch_bytes;
    const p2pi_precond_head head = p2pi_precond_head_in(bytes);

    if (head.sketch_bytes != m->sketch_bytes || !p2pi_judge_accepts_precond(self->judge, bytes, has_matrix))
        return false;
    if (p2pi_precond_is_newer(*self->precond->head, head))
        self->pending[message->from] |= P2PI_SENDS_PRECOND;
    if (!p2pi_precond_is_newer(head, *self->precond->head))
        return true;
    if (!p2pi_edge_is_active(self->node, message->from) || head.timestamp == self->route->term.precond)
        adopt_precond(self, bytes, message->from);
    else if (replaces_offer(self, head, m->sent, message->from)) {
        p2pi_check_release_offer(self);
        self->broadcast->offer.packet = message->packet;
        self->broadcast->offer.bytes = bytes;
        self->broadcast->offer.sent = m->sent;
        self->broadcast->offer.from = message->from;
        message->packet = NULL;
    }
    return true;
}

bool
p2pi_check_has_private_precond(const p2pi_checker *self)
{
    return self->s->wave == P2PI_WAVE_END && p2pi_judge_has_replaced_precond(self->judge, self->s->result.timestamp);
}

/*
 * All nodes must return the same matrix. If the check that ended the run replaced the root's preconditioner, the others
 * never received it, so the root uses the previous one.
 */
double *
p2pi_checker_hessian(const p2pi_checker *self)
{
    return self != NULL ? p2pi_judge_hessian(self->judge, p2pi_check_has_private_precond(self)) : NULL;
}
