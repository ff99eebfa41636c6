#include "node/membership/withdrawals.h"

#include <math.h>

static const double retry = 1; /* seconds */

struct p2pi_withdrawals {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    double announces_until; /* NaN: this node has not withdrawn */
    p2pi_withdrawal last;   /* of another node, to forward; no cause: none */
    uint32_t last_session;  /* of its last hello at that time, if it is a neighbour */
    uint16_t *known;        /* by rank: a bit for each cause, so that a flood ends. NULL until the first one */
    struct {
        double due;        /* time of the next attempt to send the own withdrawal; infinite: the neighbour has it */
        uint32_t logged;   /* session that has withdrawn */
        uint32_t informed; /* session that has got `last` */
    } of[];
};

_Static_assert(P2PI_CAUSES <= 16, "p2pi_withdrawals.known has one bit for each cause");

p2pi_cause
p2pi_cause_of(p2p_status status)
{
    switch (status) {
    case P2P_EIO:
        return P2PI_CAUSE_FILE;
    case P2P_EPARSE:
        return P2PI_CAUSE_CONTENT;
    case P2P_EREFUSED:
        return P2PI_CAUSE_MISMATCH;
    case P2P_ENOMEM:
        return P2PI_CAUSE_MEMORY;
    default:
        return P2PI_CAUSE_OTHER;
    }
}

const char *
p2pi_cause_text(p2pi_cause cause)
{
    static const char *const texts[P2PI_CAUSES] = {
        [P2PI_NO_CAUSE] = "",
        [P2PI_CAUSE_OTHER] = "it has failed; its own error has the details",
        [P2PI_CAUSE_INTERRUPT] = "it was interrupted",
        [P2PI_CAUSE_CONSENT] = "the run needs the consent of its operator",
        [P2PI_CAUSE_CHANGED_TABLE] = "its table has changed, and its operator must decide",
        [P2PI_CAUSE_CONTENT] = "its table cannot be read, or another file is invalid; its own error has the details",
        [P2PI_CAUSE_FILE] = "it cannot use a file or a port, and its disk may be full",
        [P2PI_CAUSE_MISMATCH] = "its table, its checkpoint or its settings do not fit the run",
        [P2PI_CAUSE_MEMORY] = "it has too little memory",
    };

    return texts[cause];
}

p2pi_withdrawals *
p2pi_withdrawals_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_withdrawals, node, .outbox = outbox, .announces_until = NAN);
}

static int
send_to(p2pi_withdrawals *self, size_t i, p2pi_withdrawal withdrawal)
{
    uint8_t bytes[P2PI_CONTROL_MAX];

    return p2pi_outbox_control(self->outbox, i, P2PI_WITHDRAWAL, 0, bytes, p2pi_withdrawal_write(bytes, withdrawal));
}

/* The operator waits for the error. The longer the other nodes would wait, the more time their notice is worth. */
int
p2pi_withdrawals_announce(p2pi_withdrawals *self, p2pi_cause cause)
{
    const p2pi_node_state *node = self->node;
    int all_know = 1;

    if (isnan(self->announces_until))
        self->announces_until = node->now + fmin(node->values->connect_timeout / 30, 10);
    for (size_t i = 0; i < node->near.degree; i++) {
        if (node->now >= self->of[i].due && send_to(self, i, (p2pi_withdrawal){ node->rank, cause }))
            self->of[i].due = node->now + retry;
        all_know = all_know && isinf(self->of[i].due);
    }
    return all_know || node->now >= self->announces_until;
}

/* ---- the withdrawals of other nodes */

static int
is_news(p2pi_withdrawals *self, p2pi_withdrawal withdrawal)
{
    const p2pi_node_state *node = self->node;

    if (self->known == NULL)
        self->known = p2pi_arena_array(node->arena, p2p_swarm_size(node->swarm), sizeof *self->known);
    if (self->known == NULL || (self->known[withdrawal.rank] >> withdrawal.cause & 1))
        return 0;
    self->known[withdrawal.rank] |= (uint16_t)(1 << withdrawal.cause);
    return 1;
}

static void
log_withdrawal(const p2pi_node_state *node, p2pi_withdrawal withdrawal)
{
    p2pi_node_log(node, withdrawal.cause == P2PI_CAUSE_INTERRUPT ? 2 : 1,
                  "node %u has withdrawn until its next start: %s", withdrawal.rank,
                  p2pi_cause_text(withdrawal.cause));
}

static void
begin_flood(p2pi_withdrawals *self, p2pi_withdrawal withdrawal)
{
    const p2pi_node_state *node = self->node;
    const size_t origin = p2pi_neighbour_of(node, withdrawal.rank);

    if (node->phase >= P2PI_RUNNING || node->tolerated > 0)
        return;
    self->last = withdrawal;
    self->last_session = origin != P2PI_NOBODY ? node->sessions[origin].number : 0;
    for (size_t i = 0; i < node->near.degree; i++)
        self->of[i].informed = 0;
    p2pi_withdrawals_forward(self);
}

/* A neighbour that also withdraws needs no notice. */
p2pi_change
p2pi_withdrawals_take(p2pi_withdrawals *self, const p2pi_node_message *message, p2pi_cause *cause)
{
    const p2pi_node_state *node = self->node;
    const p2pi_header *h = &message->header;
    const size_t i = message->from;
    p2pi_withdrawal w;
    int is_own, is_new;

    if (p2pi_withdrawal_read(message->payload, h->payload, p2p_swarm_size(node->swarm), &w) != P2P_OK)
        return P2PI_INVALID;
    if ((is_own = w.rank == h->sender && w.cause != P2PI_NO_CAUSE))
        send_to(self, i, (p2pi_withdrawal){ w.rank, P2PI_NO_CAUSE });
    if (!isnan(self->announces_until) && (is_own || w.rank == node->rank))
        self->of[i].due = INFINITY;
    if (!isnan(self->announces_until) || w.cause == P2PI_NO_CAUSE || w.rank == node->rank ||
        (!is_own && (node->tolerated > 0 || node->phase >= P2PI_RUNNING)))
        return P2PI_NO_CHANGE;
    if ((is_new = is_news(self, w)) || (is_own && self->of[i].logged != 0 && self->of[i].logged != h->session))
        log_withdrawal(node, w);
    if (is_own)
        self->of[i].logged = h->session;
    if (is_new)
        begin_flood(self, w);
    *cause = w.cause;
    return is_own ? P2PI_ACCEPTED : P2PI_NO_CHANGE;
}

/* A withdrawal is out of date when a later session of its node has sent a hello. */
void
p2pi_withdrawals_forward(p2pi_withdrawals *self)
{
    const p2pi_node_state *node = self->node;
    const size_t origin = p2pi_neighbour_of(node, self->last.rank);

    if (origin != P2PI_NOBODY && node->sessions[origin].number != self->last_session)
        self->last.cause = P2PI_NO_CAUSE;
    for (size_t i = 0; self->last.cause != P2PI_NO_CAUSE && i < node->near.degree; i++)
        if (i != origin && self->of[i].informed != node->sessions[i].number && send_to(self, i, self->last))
            self->of[i].informed = node->sessions[i].number;
}
