#include "core/node/byzantine/stalls.h"

#include "core/node/common/quorum.h"

#include <math.h>
#include <p2popt/unstable/units.h>

/* These numbers are tuned. */
enum { SLOWDOWN = 10 }; /* factor by which a site or a line may be slower than the others, and still take part */
enum { QUEUE_MAX = 3 }; /* a longer queue of waiting nodes does not raise the debt faster */

/* All times are in timeouts. */
static const double drop_penalty = 1.5;     /* that a drop adds */
static const double max_penalty = 4;        /* that leads to a quarantine */
static const double longest_tick = 0.25;    /* time that one tick can add to a lag */
static const double queued_free_lag = 0.75; /* lag without debt, if nodes of a complete graph wait for this node */
static const double catch_up_lag = 0.5;     /* wait for a neighbour that is catching up, in one attempt */
static const double noted_lag = 0.5;        /* lag without an excuse from which the delay is logged */
static const double repaid = 0.02;          /* debt that expires in one timeout */

/* The delays of one neighbour. stalls.h defines lag, work and debt. */
typedef struct {
    double lag, lagged_at;          /* timeouts in this hop; time of the last tick that counted */
    double work;                    /* seconds, as the neighbour has reported */
    double penalty;                 /* in timeouts */
    double transfer, last_transfer; /* seconds in which its pieces have arrived, in this hop and in the one before */
    int excused;                    /* in this hop, it has reported that it waits for another node */
    int catches_up;                 /* in this hop, it has reported progress in the rounds that it has missed */
    uint32_t reached;               /* largest earlier round that it has reported */
} account;

struct p2pi_stalls {
    const p2pi_node_state *node;
    uint32_t round;
    size_t hop;
    double previous, ticked_at; /* times of the last two ticks */
    double timeout, passed;     /* seconds; timeouts between these ticks */
    double work, waited_at;     /* seconds; time of the last tick at which this node waited */
    uint32_t waited_in;         /* its round */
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
 * Call this at a tick at which the node waits. If the wait is new, the time since the last wait was work. It is
 * divided by the rounds in between.
 */
static void
measure_work(p2pi_stalls *self, int new_hop)
{
    const p2pi_node_state *node = self->node;

    if (new_hop || self->waited_at != self->ticked_at)
        self->work = fmax(node->now - self->waited_at, 0) / fmax(node->round - self->waited_in, 1);
    self->waited_at = node->now;
    self->waited_in = node->round;
}

/*
 * Returns the time that a slow honest site may need. It follows the median work of the nodes, which Byzantine reports
 * cannot raise at will: the median of more than 2 f values lies between two honest ones.
 * Tests: tests/cli/cases/run-robust-slow-site, the_last_neighbour_cannot_raise_the_timeout.
 */
static double
slow_site_seconds(const p2pi_stalls *self)
{
    const p2pi_node_state *node = self->node;
    size_t count = 0;

    self->column[count++] = self->work;
    for (size_t i = 0; i < node->near.degree; i++)
        if (p2pi_takes_part(node, i))
            self->column[count++] = self->of[i].work;
    if (count <= 2 * node->tolerated)
        return 0;
    return fmin(SLOWDOWN * p2pi_mean_without_extremes(self->column, count, (count - 1) / 2),
                node->values->max_round_timeout);
}

/*
 * Returns the time that a long message may need on a slow line. It follows the time that f + 1 neighbours reach.
 * Test: slow_neighbours_are_not_dead.
 */
static double
slow_line_seconds(const p2pi_stalls *self)
{
    const p2pi_node_state *node = self->node;

    for (size_t i = 0; i < node->near.degree; i++)
        self->column[i] = fmax(self->of[i].transfer, self->of[i].last_transfer);
    return SLOWDOWN * p2pi_quorum_value(node, self->column, node->near.degree);
}

/*
 * A long pause between two ticks means that this node was busy or frozen. The neighbours must not be charged for it,
 * so one tick counts as at most longest_tick.
 * Test: a_frozen_node_does_not_charge_its_neighbours.
 */
void
p2pi_stalls_tick(p2pi_stalls *self, size_t hop, int waits, double timeout)
{
    const p2pi_node_state *node = self->node;
    const bool new_hop = self->round != node->round || self->hop != hop;

    if (waits)
        measure_work(self, new_hop);
    self->previous = self->ticked_at;
    self->ticked_at = node->now;
    self->timeout = waits ? fmax(timeout, fmax(slow_site_seconds(self), slow_line_seconds(self))) : timeout;
    self->passed = fmin((node->now - self->previous) / self->timeout, longest_tick);
    for (size_t i = 0; i < node->near.degree; i++) {
        account *a = &self->of[i];

        if (p2pi_takes_part(node, i))
            a->penalty = fmax(a->penalty - repaid * self->passed, 0);
        if (new_hop)
            *a = (account){ 0, NAN, a->work, a->penalty, .last_transfer = a->transfer, .reached = a->reached };
        if (p2pi_is_arriving(node, i) && p2pi_takes_part(node, i))
            a->transfer += self->passed * self->timeout;
    }
    self->round = node->round;
    self->hop = hop;
}

void
p2pi_stalls_describe(const p2pi_stalls *self, p2pi_heartbeat *heartbeat)
{
    heartbeat->waits = self->waited_at == self->ticked_at;
    heartbeat->work_ms = (uint32_t)fmin(1e3 * self->work, UINT32_MAX);
}

void
p2pi_stalls_take(p2pi_stalls *self, const p2pi_node_message *message, const p2pi_heartbeat *heartbeat)
{
    const p2pi_header *h = &message->header;
    account *a = &self->of[message->from];

    if (self->node->edges[message->from].state == P2PI_AWAITED && h->round < self->node->round &&
        h->round > a->reached) {
        a->reached = h->round;
        a->catches_up = 1;
    }
    if (!heartbeat->waits)
        return;
    a->work = 1e-3 * heartbeat->work_ms;
    a->excused = 1;
}

/*
 * Returns the lag that adds no debt. On a complete graph, a slow site delays all nodes equally, so none waits for
 * this node. A queue shows that the neighbour delays only some nodes, so its debt begins earlier.
 * Test: a_member_that_stalls_stops_costing_time.
 */
static double
free_lag(const p2pi_node_state *node)
{
    return node->layout->figures.diameter == 1 && node->waiting > 0 ? queued_free_lag : 1;
}

/*
 * A neighbour that computes the rounds that it has missed lags for long. If that added to its debt, honest nodes
 * would be quarantined after a partition. So its edge is postponed instead.
 * Test: a_sparse_robust_swarm_merges_after_a_partition.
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
        p2pi_quorum_delayed(node, i, a->lag * self->timeout);
    if (a->lag <= free_lag(node))
        return P2PI_NO_CHANGE;
    a->penalty += self->passed * (1 + (double)node->tolerated * fmin(node->waiting, QUEUE_MAX));
    if (a->penalty <= max_penalty && a->lag <= 1 + a->excused / (1.0 + node->waiting))
        return P2PI_NO_CHANGE;
    return p2pi_because(P2PI_LOST, "it held up the round for %s%s",
                        p2p_quantity_format(P2P_TIME, a->lag * self->timeout).s,
                        a->transfer > 0 ? " with a long message; if its uplink is slow, raise round-timeout" : "");
}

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
