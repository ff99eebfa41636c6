/*
 * Connects two requests of the application to the protocol: averaging a few numbers over all nodes (a *mean*), and
 * storing data with the model (*kept* data).
 */
#include "core/node/protocol/events/app_requests.h"

#include <string.h>

static p2p_status
need_means(p2pi_machine *self)
{
    if (self->means == NULL && self->start_values != NULL) /* NULL if a new session ran out of memory */
        self->means = p2pi_means_new(&self->node, self->outbox);
    return self->means != NULL ? P2P_OK : p2p_fail(P2P_ENOMEM, "node %u: no memory", self->node.rank);
}

/*
 * Returns a logical timestamp with which a blocking mean matches the calls that different nodes make at the same
 * point in the run. It is equal at nodes that are waiting for the same gradient. 1 and 2 denote start-up; afterwards,
 * the high 32 bits hold the round and the low bits count its hops from 3.
 */
static uint64_t
position(const p2pi_machine *self)
{
    if (self->node.phase < P2PI_RUNNING)
        return self->node.phase == P2PI_OPENING ? 1 : 2;
    return ((uint64_t)self->node.round << 32) + 3 + (self->run.activity >= P2PI_COMPUTING ? self->run.hops : 0) +
           (self->run.activity == P2PI_LISTENING);
}

/* ---- calls from the application */

/* Begin averaging a few numbers over the swarm. The position 0 marks a non-blocking mean. */
p2p_status
p2pi_machine_mean(p2pi_machine *self, double *values, size_t count)
{
    P2P_TRY(need_means(self));
    return p2pi_means_get(self->means, 0, values, count);
}

p2p_status
p2pi_machine_blocking_mean(p2pi_machine *self, double *values, size_t count)
{
    p2p_status st;

    P2P_TRY(need_means(self));
    if (self->node.skips_stragglers)
        return p2p_fail(P2P_ENOTSUP,
                        "a mean that waits for all nodes requires synchronous rounds: remove `straggler-timeout`");
    st = p2pi_means_get(self->means, position(self), values, count);
    p2pi_means_send(self->means, false);
    return st;
}

bool
p2pi_machine_mean_has(const p2pi_machine *self, size_t rank)
{
    return self->means != NULL && p2pi_means_has(self->means, rank);
}

p2p_status
p2pi_machine_keep(p2pi_machine *self, const void *bytes, size_t len)
{
    return p2pi_model_transfer_keep(self->model_transfer, bytes, len);
}

/* Copy as much of the kept data as fits, and return its full length. */
size_t
p2pi_machine_kept(const p2pi_machine *self, void *bytes, size_t capacity)
{
    size_t len;
    const void *kept = p2pi_model_transfer_kept(self->model_transfer, &len);

    if (bytes != NULL && len > 0)
        memcpy(bytes, kept, len < capacity ? len : capacity);
    return len;
}

/* ---- the protocol */

bool
p2pi_app_requests_blocked(const p2pi_machine *self)
{
    return self->means != NULL && p2pi_means_blocks(self->means, position(self));
}

void
p2pi_app_requests_send(p2pi_machine *self)
{
    if (self->means != NULL)
        p2pi_means_send(self->means, true);
}

void
p2pi_app_requests_repeat(p2pi_machine *self)
{
    if (self->means != NULL)
        p2pi_means_repeat(self->means);
}

void
p2pi_app_requests_tick(p2pi_machine *self, bool due)
{
    if (self->means == NULL)
        return;
    if (due)
        p2pi_means_tick(self->means);
    /* Release nodes that are blocked in a mean at a position that this node has already passed. */
    if (!p2pi_app_requests_blocked(self))
        p2pi_means_abstain(self->means, position(self));
    p2pi_means_send(self->means, false);
}

/*
 * Process a MEAN. A message that cannot be used yet, or for which there is no memory, counts as lost. It will be
 * repeated.
 */
p2pi_change
p2pi_app_requests_take(p2pi_machine *self, p2pi_node_message *message)
{
    if (need_means(self) != P2P_OK)
        return P2PI_NO_CHANGE;
    return p2pi_means_take(self->means, message) == P2P_EPROTO ? P2PI_INVALID : P2PI_NO_CHANGE;
}
