/*
 * Disseminates the preconditioner (core/preconditioner/precond.h). An edge is idle while its ends use different
 * preconditioners, so every node must obtain the newest one, even after a failure or restart.
 *
 * It is forwarded along the tree and sent to any child that requests it. As in anti-entropy protocols, a node adopts
 * any newer version and replies to an older one with its own. Nothing waits for delivery: if a node measured with a
 * different version, the curvature sum is discarded and its parent resends the preconditioner. PROTOCOL.md:
 * "Preconditioner updates".
 *
 * A wave is one broadcast (START, POINT, END) or convergecast (ITERATES, GRADIENTS) over the check's spanning tree.
 */
#include "core/base/numeric/double_vectors.h"
#include "core/node/checks/preconditioning/check_precond.h"

#include <stdlib.h>
#include <string.h>

/* After a Hessian has been dropped, the next request waits until the run is this many times as long. */
enum { RETRY_FACTOR = 4 };

struct p2pi_precond_broadcast {
    struct { /* a received preconditioner that takes effect when its hop closes */
        p2pi_packet *packet;
        const uint8_t *bytes; /* the preconditioner within the packet */
        uint64_t sent;
        size_t from;
    } offer;
    struct { /* root: the preconditioner that was in use when a check found a stationary point */
        bool has_matrix;
        double *factor;
        uint64_t timestamp; /* the check that replaced it */
    } replaced;
    uint64_t last_tree;     /* digest of the tree over which the preconditioner was last forwarded */
    uint64_t matrix_due_at; /* after a node lacked the memory: hop before which no Hessian is requested */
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

bool
p2pi_check_matrix_is_postponed(const p2pi_checker *self)
{
    return self->s->hops < self->broadcast->matrix_due_at;
}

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
        if (i != from && (self->route->is_child[i] || self->route->parent == i))
            self->pending[i] |= P2PI_SENDS_PRECOND;
}

/*
 * Request no matrix until the run is several times as long, and clear the history of the checks, because residuals
 * replace the Newton steps.
 */
void
p2pi_check_postpone_matrix(p2pi_checker *self)
{
    self->broadcast->matrix_due_at = RETRY_FACTOR * self->s->hops;
    self->s->history = (p2pi_check_history){ 0 };
}

/*
 * Make all nodes continue without the current matrix, because this one lacks the memory to use it. Any node may
 * publish the next version with only the scales, which spreads like one from the root. It depends only on the current
 * version, so nodes that do this at the same time agree. Test: a_run_continues_without_its_matrix.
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
    p2pi_check_postpone_matrix(self);
    pass_on(self, P2PI_NOBODY);
}

void
p2pi_check_adopt_precond(p2pi_checker *self, const void *bytes, size_t from)
{
    const p2pi_precond_head head = head_in(bytes);

    if (bytes != self->precond.head)
        p2pi_best_compare_origin(self);
    if (head.asks_hessian && p2pi_check_reserve_matrix(self) != P2P_OK) {
        memmove(self->precond.head, bytes, p2pi_precond_bytes(self->node->dim, false));
        p2pi_checker_drop_matrix(self);
        return;
    }
    if (self->precond.head->asks_hessian && !head.asks_hessian && head.timestamp == self->precond.head->timestamp + 1)
        p2pi_check_postpone_matrix(self); /* another node has dropped it */
    P2PI_ASSERT(p2pi_precond_length(self->node->dim, head) <= self->precond_capacity);
    memmove(self->precond.head, bytes, p2pi_precond_length(self->node->dim, head));
    if (head.timestamp != self->route->term.precond) /* a version named by a repair is sent only on request */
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

/*
 * Root only. Give `next` a new version, and adopt and forward it if it is valid. The version is the time of the
 * check, raised if necessary so that it exceeds the current version.
 */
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
 * Forward the preconditioner again if the common tree has changed. A node may have failed before forwarding the
 * preconditioner, which would leave edges idle until the next check. Every node therefore resends it over a new tree.
 * Test: a_new_tree_gets_the_preconditioner_before_the_next_check.
 */
void
p2pi_check_resend_on_new_tree(p2pi_checker *self)
{
    if (self->broadcast->last_tree != self->node->tree.digest)
        pass_on(self, P2PI_NOBODY);
    self->broadcast->last_tree = self->node->tree.digest;
}

void
p2pi_check_adopt_due_offer(p2pi_checker *self, uint64_t now)
{
    if (self->broadcast->offer.packet == NULL || self->broadcast->offer.sent > now)
        return;
    if (p2pi_precond_is_newer(head_in(self->broadcast->offer.bytes), *self->precond.head))
        p2pi_check_adopt_precond(self, self->broadcast->offer.bytes, self->broadcast->offer.from);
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
    offered = head_in(self->broadcast->offer.bytes);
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
    const p2pi_precond_head head = head_in(bytes);

    if (head.sketch_bytes != m->sketch_bytes)
        return false;
    /* The node would answer such a request with its Hessian. Test: a_request_for_the_hessian_is_refused. */
    if (head.asks_hessian && !p2pi_run_has(self->node, P2PI_SECOND_ORDER))
        return false;
    /* A variational inequality has no Hessian. */
    if (!p2pi_precond_is_valid(bytes, self->node->dim, has_matrix) || (head.asks_hessian && self->vi != NULL))
        return false;
    if (p2pi_precond_is_newer(*self->precond.head, head))
        self->pending[message->from] |= P2PI_SENDS_PRECOND;
    if (!p2pi_precond_is_newer(head, *self->precond.head))
        return true;
    if (!p2pi_edge_is_active(self->node, message->from) || head.timestamp == self->route->term.precond)
        p2pi_check_adopt_precond(self, bytes, message->from);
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

/* Returns the preconditioner that the method should use, or NULL. */
const p2pi_precond *
p2pi_checker_precond(const p2pi_checker *self)
{
    return self != NULL && (self->flags & P2PI_CHECKS_CYCLES) && p2pi_precond_exists(&self->precond) ? &self->precond
                                                                                                     : NULL;
}

/* At the root, save the current matrix for p2pi_checker_hessian before a check replaces it. */
void
p2pi_check_save_matrix(p2pi_checker *self)
{
    const size_t entries = p2pi_triangle(self->node->dim);

    if (self->precond.head->has_matrix && self->broadcast->replaced.factor == NULL)
        self->broadcast->replaced.factor = p2pi_arena_try(self->node->arena, entries * sizeof(double));
    self->broadcast->replaced.timestamp = self->s->check.timestamp;
    self->broadcast->replaced.has_matrix = self->precond.head->has_matrix && self->broadcast->replaced.factor != NULL;
    if (self->broadcast->replaced.has_matrix)
        memcpy(self->broadcast->replaced.factor, self->precond.factor, entries * sizeof(double));
}

/*
 * Returns the preconditioner's matrix R'R, which the caller frees, or NULL if it has none. All nodes must return the
 * same matrix. If the check that ended the run replaced the root's preconditioner, the others never received it, so
 * the root uses the previous one.
 */
double *
p2pi_checker_hessian(const p2pi_checker *self)
{
    if (self == NULL || self->precond.head == NULL)
        return NULL;
    const bool is_private = p2pi_check_has_private_precond(self);
    const bool has_matrix = is_private ? self->broadcast->replaced.has_matrix : self->precond.head->has_matrix != 0;
    const double *r = is_private ? self->broadcast->replaced.factor : self->precond.factor;
    const size_t n = self->precond.dim;
    double *hessian = has_matrix ? calloc(n * n, sizeof *hessian) : NULL;

    for (size_t i = 0; hessian != NULL && i < n; i++)
        for (size_t j = i; j < n; j++)
            p2p_vec_axpy(vec(n - i, hessian + j * n + i), r[p2pi_triangle_at(n, i, j)],
                         view(n - i, r + p2pi_triangle_at(n, i, i)));
    return hessian;
}

bool
p2pi_check_has_private_precond(const p2pi_checker *self)
{
    return self->s->wave == P2PI_WAVE_END && self->broadcast->replaced.timestamp != 0 &&
           self->broadcast->replaced.timestamp == self->s->result.timestamp;
}
