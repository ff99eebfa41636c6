/*
 * Bounds the delay that up to f Byzantine neighbours can cause by sending heartbeats but no vectors. A neighbour's
 * *lag* is the time that a hop waits for it while at most f are missing. Too much lag drops its edge and raises its
 * decaying *penalty*, which can lead to a quarantine. A node's *work* is its time per round between two waits.
 * See stalls.h.
 */
#include "core/node/byzantine/stalls.h"

#include "core/node/common/quorum.h"

#include <math.h>
#include <p2popt/internal/units.h>

/* All constants were chosen empirically. */
enum { SLOWDOWN = 10 }; /* factor by which a site or link may be slower than the others and still take part */
enum { QUEUE_MAX = 3 }; /* longer chains of waiting nodes do not raise the penalty any faster */

/* In multiples of the timeout. */
static const double drop_penalty = 1.5;     /* penalty for a drop after a full timeout of lag */
static const double max_penalty = 4;        /* quarantine threshold */
static const double longest_tick = 0.25;    /* maximum lag that one tick can add */
static const double queued_free_lag = 0.75; /* penalty-free lag if others wait for this node; see free_lag */
static const double catch_up_lag = 0.5;     /* wait for a neighbour that is catching up, in one attempt */
static const double noted_lag = 0.5;        /* unexcused lag above which the delay is logged */
static const double penalty_decay = 0.02;   /* decay of the penalty per timeout */

/* Delay accounting for one neighbour. stalls.h defines lag, work and penalty. */
typedef struct {
    double lag, lagged_at;          /* lag in this hop, in timeouts; time of the last tick at which it lagged */
    double work;                    /* seconds, as the neighbour has reported */
    double penalty;                 /* in timeouts */
    double transfer, last_transfer; /* seconds spent receiving its long messages in this hop and the previous one */
    bool excused;                   /* in this hop, it has reported that it waits for another node */
    bool catches_up;                /* in this hop, it has reported progress in the rounds that it has missed */
    uint32_t reached;               /* highest round that it has reported while catching up */
} account;

struct p2pi_stalls {
    const p2pi_node_state *node;
    uint32_t round; /* round and hop at the last tick */
    size_t hop;
    double previous, ticked_at; /* times of the last two ticks */
    double timeout, passed;     /* effective timeout in seconds; time between those ticks, in timeouts */
    double work, waited_at;     /* this node's work in seconds; time of the last tick at which it waited */
    uint32_t waited_in;         /* round of that tick */
    double *column;             /* scratch: a number for each neighbour and for this node */
    account of[];
};

p2pi_stalls *
p2pi_stalls_new(const p2pi_node_state *node)
{
    double *column = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *column);

    return column != NULL ? P2PI_COMPONENT(p2pi_stalls, node, .round = P2PI_NEVER, .column = column) : NULL;
}

void
p2pi_stalls_start(p2pi_stalls *self)
{
    self->waited_at = self->node->now;
    self->waited_in = self->node->round;
}

/*
 * Called at ticks at which the node is waiting. At the start of a new wait, the time since the previous wait, divided
 * by the rounds in between, becomes the node's work.
 */
static void
measure_work(p2pi_stalls *self, bool new_hop)
{
    const p2pi_node_state *node = self->node;

    if (new_hop || self->waited_at != self->ticked_at)
        self->work = fmax(node->now - self->waited_at, 0) / fmax(node->round - self->waited_in, 1);
    self->waited_at = node->now;
    self->waited_in = node->round;
}

/*
 * Returns the time to allow a slow but honest site. It is based on the median work, which Byzantine reports cannot
 * inflate, because the median of more than 2 f values lies between two honest ones. Tests:
 * tests/cli/cases/run-robust-slow-site, the_last_neighbour_cannot_raise_the_timeout.
 */
static double
slow_site_seconds(const p2pi_stalls *self)
{
    const p2pi_node_state *node = self->node;
    size_t count = 0;

    self->column[count++] = self->work;
    for (size_t i = 0; i < node->near.degree; i++)
        if (p2pi_edge_is_active(node, i))
            self->column[count++] = self->of[i].work;
    if (count <= 2 * node->tolerated)
        return 0;
    return fmin(SLOWDOWN * p2pi_mean_without_extremes(self->column, count, (count - 1) / 2),
                node->values->max_round_timeout);
}

/*
 * Returns the time to allow a long message on a slow link, based on the (f + 1)-th longest transfer time. Test:
 * slow_neighbours_are_not_dead.
 */
static double
slow_uplink_seconds(const p2pi_stalls *self)
{
    const p2pi_node_state *node = self->node;

    for (size_t i = 0; i < node->near.degree; i++)
        self->column[i] = fmax(self->of[i].transfer, self->of[i].last_transfer);
    return SLOWDOWN * p2pi_quorum_value(node, self->column, node->near.degree);
}

/*
 * Account for the time since the last tick. A long pause between two ticks means that this node was busy or frozen.
 * The neighbours must not be charged for it, so one tick counts as at most longest_tick.
 * Test: a_frozen_node_does_not_charge_its_neighbours.
 */
void
p2pi_stalls_tick(p2pi_stalls *self, size_t hop, bool waits, double timeout)
{
    const p2pi_node_state *node = self->node;
    const bool new_hop = self->round != node->round || self->hop != hop;

    if (waits)
        measure_work(self, new_hop);
    self->previous = self->ticked_at;
    self->ticked_at = node->now;
    self->timeout = waits ? fmax(timeout, fmax(slow_site_seconds(self), slow_uplink_seconds(self))) : timeout;
    self->passed = fmin((node->now - self->previous) / self->timeout, longest_tick);
    for (size_t i = 0; i < node->near.degree; i++) {
        account *a = &self->of[i];

        if (p2pi_edge_is_active(node, i))
            a->penalty = fmax(a->penalty - penalty_decay * self->passed, 0);
        /* A new hop clears the lag and the neighbour's excuses. */
        if (new_hop)
            *a = (account){ .lag = 0,
                            .lagged_at = NAN,
                            .work = a->work,
                            .penalty = a->penalty,
                            .last_transfer = a->transfer,
                            .reached = a->reached };
        if (p2pi_is_arriving(node, i) && p2pi_edge_is_active(node, i))
            a->transfer += self->passed * self->timeout;
    }
    self->round = node->round;
    self->hop = hop;
}

/* Report in a heartbeat whether this node was waiting at the last tick, and its computing time. */
void
p2pi_stalls_describe(const p2pi_stalls *self, p2pi_heartbeat *heartbeat)
{
    heartbeat->waits = self->waited_at == self->ticked_at;
    heartbeat->work_ms = (uint32_t)fmin(1e3 * self->work, UINT32_MAX);
}

/*
 * Process the heartbeat of a neighbour. A neighbour is catching up if its edge is being restored and it reports a
 * round that is behind this node's but beyond any that it has reported before.
 */
void
p2pi_stalls_take(p2pi_stalls *self, const p2pi_node_message *message, const p2pi_heartbeat *heartbeat)
{
    const p2pi_header *h = &message->header;
    account *a = &self->of[message->from];

    if (self->node->edges[message->from].state == P2PI_AWAITED && h->round < self->node->round &&
        h->round > a->reached) {
        a->reached = h->round;
        a->catches_up = true;
    }
    if (!heartbeat->waits)
        return;
    a->work = 1e-3 * heartbeat->work_ms;
    a->excused = true;
}

/*
 * Returns the lag that incurs no penalty. On a complete graph, a genuinely slow site delays all nodes equally, so
 * none of them waits for this node. If some do, the neighbour is delaying nodes selectively, and its penalty starts
 * sooner. Test: a_member_that_stalls_stops_costing_time.
 */
static double
free_lag(const p2pi_node_state *node)
{
    return node->layout->metrics.diameter == 1 && node->waiting > 0 ? queued_free_lag : 1;
}

/*
 * Lag accumulates only between consecutive ticks at which the neighbour lags. A neighbour that is catching up on
 * missed rounds lags for a long time, and penalising that would quarantine honest nodes after a partition, so its
 * edge is postponed instead. Test: a_sparse_robust_swarm_merges_after_a_partition.
 */
p2pi_change
p2pi_stalls_lags(p2pi_stalls *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    account *a = &self->of[i];

    a->lag += a->lagged_at == self->previous ? self->passed : 0;
    a->lagged_at = self->ticked_at;
    if (a->lag > catch_up_lag && a->catches_up && node->edges[i].state == P2PI_AWAITED)
        return p2pi_because(P2PI_POSTPONED, "it is catching up, and has reached round %u", a->reached);
    if (a->lag > (a->excused ? 1 : noted_lag))
        /* This only logs the delay, once. */
        p2pi_quorum_delayed(node, i, a->lag * self->timeout);
    if (a->lag <= free_lag(node))
        return P2PI_NO_CHANGE;
    a->penalty += self->passed * (1 + (double)node->tolerated * fmin(node->waiting, QUEUE_MAX));
    /* An excuse allows one more timeout of lag, or a fraction of one if other nodes are waiting for this one. */
    if (a->penalty <= max_penalty && a->lag <= 1 + a->excused / (1.0 + node->waiting))
        return P2PI_NO_CHANGE;
    return p2pi_because(P2PI_LOST, "it held up the round for %s%s",
                        p2p_quantity_format(P2P_TIME, a->lag * self->timeout).s,
                        a->transfer > 0 ? " with a long message; if its uplink is slow, raise round-timeout" : "");
}

/* Penalise a neighbour that was dropped for its lag. Returns true if it has reached the threshold for quarantine. */
bool
p2pi_stalls_dropped(p2pi_stalls *self, size_t i)
{
    account *a = &self->of[i];

    a->penalty = fmin(a->penalty + drop_penalty * fmin(a->lag, 1), max_penalty);
    return a->penalty == max_penalty;
}

bool
p2pi_stalls_has_penalty(const p2pi_stalls *self, size_t i)
{
    return self->of[i].penalty > 0;
}
