/* Decides when a robust service leaves its rest for the next fit. See rest.h. */
#include "core/node/byzantine/rest.h"

#include "core/base/cursor.h"
#include "core/node/common/quorum.h"

#include <math.h>
#include <p2popt/internal/units.h>

/* These constants are choices. */
enum {
    COST_FACTOR = 10,    /* a fit is charged this multiple of its duration */
    FIT_SECONDS_MIN = 1, /* a shorter fit counts as this long, because it also reads and writes files */
    FREE_FITS = 3,       /* fits in a row that cause no pause, so that an operator can correct a reload */
    RETRY_SECONDS = 10,  /* after a fit without a model. Each further one doubles this */
    RETRY_SECONDS_MAX = 3600,
    MESSAGE_SECONDS = 10, /* between two messages to a neighbour */
    SILENT_SECONDS = 35   /* after which a neighbour counts as absent */
};

enum { DIGEST_BYTES = 8 };

typedef struct {
    bool requests;  /* it is starting up */
    bool has_left;  /* the session with which this node fits is resting */
    uint64_t model; /* in its last message of this rest */
    double heard_at, sent_at;
} rest_peer;

struct p2pi_rest {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    bool has_history;  /* some fit has ended */
    uint64_t model;    /* digest of the last model that this node has published; 0: none */
    double paid_at;    /* when the charges of all fits will have expired */
    double allowed_at; /* of the next fit */
    double retry_at;   /* INFINITY: the last fit need not be repeated */
    int failures;      /* fits in a row without a model */
    bool has_changed;  /* the objective of this node */
    bool has_warned;   /* of the pause in this rest */
    rest_peer of[];
};

p2pi_rest *
p2pi_rest_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_rest, node, .outbox = outbox, .paid_at = -INFINITY);
}

/* ---- the neighbours */

void
p2pi_rest_note_request(p2pi_rest *self, size_t i)
{
    self->of[i].requests = true;
    self->of[i].heard_at = self->node->now;
}

void
p2pi_rest_note_hello(p2pi_rest *self, size_t i, uint32_t run)
{
    self->has_history |= run > 1;
    self->of[i].has_left = false;
}

p2pi_change
p2pi_rest_take(p2pi_rest *self, const p2pi_node_message *message)
{
    rest_peer *sender = &self->of[message->from];
    p2pi_reader r = p2pi_reader_of(message->payload, message->header.payload);

    if (message->header.payload != DIGEST_BYTES)
        return p2pi_because(P2PI_INVALID, "rest: %zu bytes: expected %d", (size_t)message->header.payload,
                            DIGEST_BYTES);
    sender->heard_at = self->node->now;
    sender->requests = false;
    sender->has_left = message->header.session == self->node->sessions[message->from].welcomer;
    if (self->node->phase == P2PI_RESTING)
        sender->model = p2pi_read_uint(&r, DIGEST_BYTES);
    return P2PI_NO_CHANGE;
}

void
p2pi_rest_connection(p2pi_rest *self, size_t i, bool is_up)
{
    if (is_up)
        self->of[i].sent_at = -INFINITY;
    else
        self->of[i].heard_at = -INFINITY;
}

bool
p2pi_rest_hears(const p2pi_rest *self, size_t i)
{
    return self->node->now - self->of[i].heard_at < SILENT_SECONDS;
}

bool
p2pi_rest_is_deserted(const p2pi_rest *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += self->of[i].requests || self->of[i].has_left;
    return count > p2pi_max_faulty(self->node);
}

static size_t
count_requests(const p2pi_rest *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += self->of[i].requests;
    return count;
}

static uint32_t
first_requester(const p2pi_rest *self)
{
    size_t i = 0;

    while (!self->of[i].requests)
        i++;
    return self->node->near.peers[i];
}

/* After a failure, only the backoff decides, or a site that fails in every fit would never let the others rest. */
static bool
has_missed_fit(const p2pi_rest *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += self->of[i].model != 0 && self->of[i].model != self->model;
    return self->failures == 0 && count > p2pi_max_faulty(self->node);
}

/* ---- the rest */

static void
plan_retry(p2pi_rest *self, p2pi_ended_fit fit)
{
    self->retry_at = INFINITY;
    if (fit.model != 0) {
        self->model = fit.model;
        self->failures = 0;
        return;
    }
    const double seconds = fmin(ldexp(RETRY_SECONDS, self->failures), RETRY_SECONDS_MAX);

    self->failures += seconds < RETRY_SECONDS_MAX && (!fit.lacks_site || self->failures == 0);
    if (fit.is_futile)
        return;
    self->retry_at = self->node->now + seconds;
    p2pi_node_log(self->node, P2P_LOG_NOTICE, "the node will try another fit in %s",
                  p2p_quantity_format(P2P_TIME, ceil(fmax(seconds, p2pi_rest_pause(self)))).s);
}

void
p2pi_rest_begin(p2pi_rest *self, p2pi_ended_fit fit)
{
    const p2pi_node_state *node = self->node;
    const double cost = COST_FACTOR * fmax(fit.seconds, FIT_SECONDS_MIN);

    self->has_history = true;
    self->paid_at = fmax(self->paid_at, node->now) + cost;
    self->allowed_at = self->paid_at - FREE_FITS * cost;
    self->has_warned = false;
    plan_retry(self, fit);
    for (size_t i = 0; i < node->near.degree; i++) {
        if (p2pi_edge_is_active(node, i) || p2pi_has_completed(node, i))
            self->of[i].heard_at = node->now;
        else if (!self->of[i].requests)
            self->of[i].heard_at = -INFINITY;
        self->of[i].sent_at = -INFINITY;
    }
}

void
p2pi_rest_tick(p2pi_rest *self)
{
    const p2pi_node_state *node = self->node;
    uint8_t bytes[DIGEST_BYTES];
    p2pi_writer w = p2pi_writer_of(bytes, sizeof bytes);

    p2pi_write_uint(&w, self->model, DIGEST_BYTES);
    for (size_t i = 0; i < node->near.degree; i++)
        if (node->now - self->of[i].sent_at >= MESSAGE_SECONDS) {
            self->of[i].sent_at = node->now;
            p2pi_outbox_control(self->outbox, i, P2PI_REST, node->round, bytes, sizeof bytes);
        }
    if (self->has_warned || count_requests(self) == 0 || p2pi_rest_is_over(self))
        return;
    self->has_warned = true;
    p2pi_node_log(node, P2P_LOG_WARNING, "node %u requests another fit, which must wait for %s after so many others",
                  first_requester(self), p2p_quantity_format(P2P_TIME, ceil(p2pi_rest_pause(self))).s);
}

void
p2pi_rest_note_change(p2pi_rest *self)
{
    self->has_changed = true;
}

double
p2pi_rest_pause(const p2pi_rest *self)
{
    return fmax(self->allowed_at - self->node->now, 0);
}

bool
p2pi_rest_is_over(const p2pi_rest *self)
{
    const size_t requests = count_requests(self);
    const bool has_reason = self->has_changed || self->node->now >= self->retry_at || has_missed_fit(self);

    return requests > p2pi_max_faulty(self->node) || (p2pi_rest_pause(self) == 0 && (requests > 0 || has_reason));
}

static const char *
own_reason(const p2pi_rest *self)
{
    if (self->has_changed)
        return "this node's objective has changed";
    return has_missed_fit(self) ? "the other nodes have another model" : "the last one gave no model";
}

void
p2pi_rest_end(p2pi_rest *self)
{
    if (count_requests(self) > 0)
        p2pi_node_log(self->node, P2P_LOG_NOTICE, "starting a new fit at the request of node %u",
                      first_requester(self));
    else
        p2pi_node_log(self->node, P2P_LOG_NOTICE, "starting a new fit, because %s", own_reason(self));
    self->has_changed = false;
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i] = (rest_peer){ 0 };
}

bool
p2pi_rest_is_first_fit(const p2pi_rest *self)
{
    return !self->has_history;
}
