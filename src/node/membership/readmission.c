#include "node/membership/readmission.h"

#include <stdio.h>

/* The last hello of a new session. */
typedef struct {
    uint32_t session;
    uint64_t received; /* bytes before it */
} sighting;

struct p2pi_readmission {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    int overtakes;
    sighting of[];
};

p2pi_readmission *
p2pi_readmission_new(const p2pi_node_state *node, p2pi_outbox *outbox, int overtakes)
{
    return P2PI_COMPONENT(p2pi_readmission, node, .outbox = outbox, .overtakes = overtakes);
}

/*
 * Each session has its own connection, and the link reads all connections in turn. The old one therefore has no bye left
 * if nothing has arrived between two hellos.
 */
static int
bye_may_follow(p2pi_readmission *self, size_t i, sighting now)
{
    const sighting before = self->of[i];

    self->of[i] = now;
    if (!self->overtakes || !p2pi_takes_part(self->node, i) || self->node->edges[i].leaving)
        return 0;
    return now.session != before.session || now.received != before.received;
}

static void
send_reason(p2pi_readmission *self, uint32_t session, const char *reason)
{
    p2pi_refusal refusal = { .session = session, .later = 1 };
    uint8_t bytes[P2PI_CONTROL_MAX];

    snprintf(refusal.reason, sizeof refusal.reason, "%s", reason);
    p2pi_outbox_reply(self->outbox, P2PI_REFUSE, bytes, p2pi_refusal_write(bytes, &refusal));
}

static int
belongs_to_next_run(const p2pi_node_state *node, size_t i, uint32_t session)
{
    if (node->edges[i].finished == P2PI_FINAL_IN_PROCESS)
        return (session ^ node->sessions[i].number) >> P2PI_SESSION_COUNT_BITS == 0;
    return node->edges[i].finished != P2PI_NOT_FINAL;
}

int
p2pi_readmission_defers(p2pi_readmission *self, const p2pi_node_message *hello, uint64_t received)
{
    const uint32_t session = hello->header.session;
    const size_t i = hello->from;

    if (i == P2PI_NOBODY || session == self->node->sessions[i].number)
        return 0;
    if (belongs_to_next_run(self->node, i, session))
        send_reason(self, session, "it is still in the previous run, which this node has left for good");
    else if (bye_may_follow(self, i, (sighting){ session, received }))
        send_reason(self, session, "an earlier start of this node still takes part in its run");
    else
        return 0;
    return 1;
}
