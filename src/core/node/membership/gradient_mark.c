/* Compares gradients by random projections (Johnson and Lindenstrauss). See gradient_mark.h. */
#include "core/node/membership/gradient_mark.h"

#include "core/base/cursor.h"
#include "core/wire/short_hash.h"

#include <p2popt/random.h>
#include <string.h>

/* Share of the gradient's norm by which another machine or order of summation may change it. A choice. */
static const double rounding = 1e-4;

enum { RANK_BYTES = 4, ENTRY_BYTES = RANK_BYTES + P2PI_MARK_BYTES };

typedef struct {
    p2pi_gradient_mark mark;
    uint32_t serial; /* of the seat when the mark arrived */
} held_mark;

typedef struct {
    p2pi_gradient_mark returned;
    bool has_answered;
    uint32_t session; /* in which it was last sent this node's mark */
    bool *is_due;     /* by rank: it may lack that mark */
} neighbour_marks;

struct p2pi_gradient_marks {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_gradient_mark own;
    held_mark *held;    /* by rank; NULL until one arrives, because most swarms have none */
    double answered_at; /* time of the first welcome */
    neighbour_marks of[];
};

p2pi_gradient_marks *
p2pi_gradient_marks_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_gradient_marks, node, .outbox = outbox, .answered_at = INFINITY);
}

static uint32_t
serial_of(const p2pi_node_state *node, size_t rank)
{
    return node->values->seats > 0 ? p2pi_seats_serial(node->swarm, rank) : 0;
}

/* A member that takes over a seat has its own data, so the digest includes the serial number of the seat. */
static uint32_t
digest_of(const p2pi_node_state *node, p2p_view x)
{
    const uint32_t serial = serial_of(node, node->rank);
    p2pi_short_hash hash;

    p2pi_short_hash_begin(&hash);
    p2pi_short_hash_add(&hash, &serial, sizeof serial);
    p2pi_short_hash_add(&hash, x.data, x.dim * p2p_dtype_size(x.type));
    return (uint32_t)p2pi_short_hash_end(&hash, sizeof(uint32_t)) | 1;
}

/* In continuous mode, the data may change at any time. */
void
p2pi_gradient_marks_make(p2pi_gradient_marks *self, p2p_view x, p2p_view g, double error)
{
    p2p_random random = p2p_random_open(0, 0, 0, P2P_STREAM_INIT);
    double squares = 0;

    if (self->node->values->is_continuous)
        return;
    self->own = (p2pi_gradient_mark){ .point = digest_of(self->node, x) };
    for (size_t j = 0; j < g.dim; j++) {
        const double value = g.type == P2P_F32 ? ((const float *)g.data)[j] : ((const double *)g.data)[j];
        uint32_t weights;

        p2p_random_words(&random, 1, &weights);
        squares += value * value;
        for (size_t k = 0; k < P2PI_PROJECTIONS; k++) /* each byte gives a weight from about -2 to 2 */
            self->own.projections[k] += value * ((double)(weights >> 8 * k & 0xff) - 127.5) / 64;
    }
    self->own.tolerance = rounding * sqrt(squares) + error;
}

/* ---- keeping the marks of others */

static bool
holds(const p2pi_gradient_marks *self, size_t rank)
{
    return self->held != NULL && self->held[rank].mark.point != 0 &&
           self->held[rank].serial == serial_of(self->node, rank);
}

static void
write_entry(uint8_t *out, size_t rank, const p2pi_gradient_mark *mark)
{
    p2pi_writer w = p2pi_writer_of(out, RANK_BYTES);

    p2pi_write_uint(&w, rank, RANK_BYTES);
    p2pi_gradient_mark_write(out + RANK_BYTES, mark);
}

/* Send as many due marks as fit in one message. Returns false if no message was sent. */
static bool
send_some(p2pi_gradient_marks *self, size_t i)
{
    bool *is_due = self->of[i].is_due;
    uint8_t bytes[P2PI_CONTROL_MAX];
    size_t len = 0, end = 0;

    for (; end < p2p_swarm_size(self->node->swarm) && len + ENTRY_BYTES <= sizeof bytes; end++)
        if (is_due[end] && holds(self, end)) {
            write_entry(bytes + len, end, &self->held[end].mark);
            len += ENTRY_BYTES;
        }
    if (len > 0 && !(p2pi_outbox_has_room(self->outbox, i, P2PI_BULK) &&
                     p2pi_outbox_control(self->outbox, i, P2PI_MARK, 0, bytes, len)))
        return false;
    memset(is_due, 0, end * sizeof *is_due);
    return len > 0;
}

void
p2pi_gradient_marks_send(p2pi_gradient_marks *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    neighbour_marks *n = &self->of[i];
    uint8_t bytes[ENTRY_BYTES];

    if (!node->sessions[i].greeted)
        return;
    write_entry(bytes, node->rank, &self->own);
    if (self->own.point != 0)
        p2pi_outbox_control(self->outbox, i, P2PI_MARK, 0, bytes, sizeof bytes);
    if (self->held != NULL && node->round > 0 && n->session != node->sessions[i].number && !p2pi_is_robust(node)) {
        memset(n->is_due, true, p2p_swarm_size(node->swarm) * sizeof *n->is_due);
        while (send_some(self, i))
            continue;
    }
    n->session = node->sessions[i].number;
}

void
p2pi_gradient_marks_spread(p2pi_gradient_marks *self)
{
    for (size_t i = 0; self->held != NULL && i < self->node->near.degree; i++)
        while (p2pi_edge_is_active(self->node, i) && send_some(self, i))
            continue;
}

static bool
make_table(p2pi_gradient_marks *self)
{
    const p2pi_node_state *node = self->node;

    for (size_t i = 0; i < node->near.degree; i++)
        if ((self->of[i].is_due = p2pi_arena_array(node->arena, p2p_swarm_size(node->swarm), sizeof(bool))) == NULL)
            return false;
    self->held = p2pi_arena_array(node->arena, p2p_swarm_size(node->swarm), sizeof *self->held);
    return self->held != NULL;
}

/*
 * Only a member itself can replace its mark, as it does if it returns with another initial point. Forwarded marks count
 * once this node belongs to a run, because it may have greeted a neighbour that was finishing the previous one.
 */
static void
keep(p2pi_gradient_marks *self, size_t from, uint32_t rank, const p2pi_gradient_mark *mark)
{
    const p2pi_node_state *node = self->node;
    const bool is_direct = rank == node->near.peers[from], forwards = !p2pi_is_robust(node);
    const bool is_news = !holds(self, rank) || (is_direct && self->held[rank].mark.point != mark->point);

    if (!is_direct && !(forwards && node->run.has_begun && is_news))
        return;
    if (self->held == NULL && !make_table(self))
        return;
    self->held[rank] = (held_mark){ *mark, serial_of(node, rank) };
    /* On a complete graph, each member has told all others itself. */
    for (size_t i = 0; forwards && is_news && node->layout->metrics.diameter > 1 && i < node->near.degree; i++)
        self->of[i].is_due[rank] = i != from && node->near.peers[i] != rank;
}

p2pi_change
p2pi_gradient_marks_take(p2pi_gradient_marks *self, const p2pi_node_message *message)
{
    for (p2pi_reader r = p2pi_reader_of(message->payload, message->header.payload); p2pi_reader_left(&r) > 0;) {
        const uint32_t rank = (uint32_t)p2pi_read_uint(&r, RANK_BYTES);
        const uint8_t *bytes = p2pi_read_bytes(&r, P2PI_MARK_BYTES);
        p2pi_gradient_mark mark;

        if (r.failed || rank >= p2p_swarm_size(self->node->swarm) ||
            p2pi_gradient_mark_read(bytes, P2PI_MARK_BYTES, &mark) != P2P_OK)
            return p2pi_because(P2PI_INVALID, "an invalid gradient mark of node %u", rank);
        keep(self, message->from, rank, &mark);
    }
    return P2PI_NO_CHANGE;
}

p2pi_gradient_mark
p2pi_gradient_marks_held(const p2pi_gradient_marks *self, size_t i)
{
    const uint32_t rank = self->node->near.peers[i];

    return self->held != NULL ? self->held[rank].mark : (p2pi_gradient_mark){ 0 };
}

/* ---- after a restart */

void
p2pi_gradient_marks_return(p2pi_gradient_marks *self, size_t i, const p2pi_gradient_mark *mark)
{
    self->of[i].returned = *mark;
    self->of[i].has_answered = true;
    self->answered_at = fmin(self->answered_at, self->node->now);
}

bool
p2pi_gradient_marks_exist(const p2pi_gradient_marks *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->of[i].returned.point != 0)
            return true;
    return false;
}

static bool
contradicts(const p2pi_gradient_mark *a, const p2pi_gradient_mark *b)
{
    for (size_t k = 0; k < P2PI_PROJECTIONS && a->point != 0 && a->point == b->point; k++)
        if (fabs(a->projections[k] - b->projections[k]) > a->tolerance + b->tolerance)
            return true;
    return false;
}

static size_t
count_contradictions(const p2pi_gradient_marks *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += contradicts(&self->own, &self->of[i].returned);
    return count;
}

bool
p2pi_gradient_marks_are_unmatched(const p2pi_gradient_marks *self, p2p_view x)
{
    if (self->own.point != 0)
        return count_contradictions(self) > 0;
    const uint32_t point = digest_of(self->node, x);

    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->of[i].returned.point == point)
            return true;
    return false;
}

/* One of the first f + 1 welcomes may come from an attacker, or from a neighbour that has restarted. */
bool
p2pi_gradient_marks_are_disputed(const p2pi_gradient_marks *self)
{
    const p2pi_node_state *node = self->node;
    const size_t count = count_contradictions(self);
    size_t silent = 0;

    for (size_t i = 0; i < node->near.degree; i++)
        silent += !self->of[i].has_answered;
    return count > 0 && count <= p2pi_max_faulty(node) && silent > 0 &&
           node->now < self->answered_at + node->values->round_timeout;
}

p2p_status
p2pi_gradient_marks_check(const p2pi_gradient_marks *self)
{
    if (count_contradictions(self) <= p2pi_max_faulty(self->node))
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED,
                    "node %u: its gradient at the initial point has changed since it took part in this run: expected "
                    "the same data and objective; to use others, start a new run at all sites",
                    self->node->rank);
}
