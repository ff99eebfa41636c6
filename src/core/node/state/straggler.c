/*
 * Implements `straggler-timeout`: decides when a hop stops waiting for slow neighbours, which are then *late*, and
 * how many rounds a slow node skips to catch up (its *lag*). See straggler.h.
 */
#include "core/node/state/straggler.h"

#include <math.h>

enum { MEMORY = 16 };                   /* exchanges in the moving average; chosen empirically */
static const double MIN_TIMEOUT = 1e-6; /* seconds; see p2pi_straggler_deadline */
/* The automatic timeout and the cap on one sample, both as multiples of the typical exchange time. */
static const double AUTO_TIMEOUT = 0.5, LONGEST_EXCHANGE = 2;
/*
 * Equal nodes are late in turn: a probe of the step size can triple the gradients of a round, and the probes of a check
 * differ between nodes. Skipping them would only put the swarm out of step, so the timeout is at least this multiple
 * of the node's own recent computing time. That time halves in each hop, because the delay of a long computation
 * arrives over several edges. Chosen empirically. Test: a_straggler_timeout_does_not_slow_down_equal_nodes.
 */
static const double WORK_FACTOR = 3, WORK_DECAY = 0.5;

/*
 * A round begins when the previous hop stops waiting, and an exchange lasts from then until its answer, even if that
 * comes in a later round. Measuring rounds instead would create a feedback loop: every late edge shortens them,
 * making more edges late.
 */
struct p2pi_straggler {
    const p2pi_node_state *node;
    double began;          /* time at which this round began; NaN: it is the first one */
    double answered;       /* time of the first answer in this hop; NaN: there is none */
    double usual;          /* moving average of the exchange time, in seconds */
    double work;           /* longest recent computing time of a hop in seconds, discounted by WORK_DECAY */
    double computes_since; /* start of a computation that p2pi_straggler_sent has yet to time; NaN: none */
    unsigned count;        /* samples in that average, at most MEMORY */
    bool listens;          /* a straggler timeout is set and the hop is still waiting */
    uint32_t next;         /* the node leaves out the rounds before this one */
    struct {
        double opened_at; /* start of the last exchange with the neighbour */
        uint64_t exchanges;
        bool has_answered; /* not yet timed by p2pi_straggler_review; node->now is stale while packets arrive */
    } of[];
};

p2pi_straggler *
p2pi_straggler_new(const p2pi_node_state *node)
{
    return P2PI_COMPONENT(p2pi_straggler, node, .began = NAN, .computes_since = NAN);
}

/* ---- hops */

void
p2pi_straggler_listen(p2pi_straggler *self, const p2pi_inbox *inbox)
{
    self->answered = NAN;
    self->computes_since = self->began;
    self->listens = self->node->skips_stragglers;
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (!p2pi_inbox_is_straggler(inbox, i))
            self->of[i].opened_at = fmin(self->began, self->node->now);
}

/* End the timing of a computation. `work` is a decaying maximum of these durations. */
void
p2pi_straggler_sent(p2pi_straggler *self, double now)
{
    if (!isnan(self->computes_since))
        self->work = fmax(now - self->computes_since, WORK_DECAY * self->work);
    self->computes_since = NAN;
}

double
p2pi_straggler_opened_at(const p2pi_straggler *self, size_t i)
{
    return self->of[i].opened_at;
}

void
p2pi_straggler_answered(p2pi_straggler *self, size_t i, uint32_t round)
{
    self->of[i].has_answered = true;
    self->of[i].exchanges++;
    p2pi_straggler_catch_up(self, round + 1);
}

uint64_t
p2pi_straggler_exchanges(const p2pi_straggler *self, size_t i)
{
    return self->of[i].exchanges;
}

/*
 * Returns true once the automatic timeout can rely on the typical exchange time. Nodes start at different times, so
 * the first rounds are uneven even without faults, and wait for all neighbours.
 */
static bool
knows_usual(const p2pi_straggler *self)
{
    return !isnan(self->began) && self->node->round > self->node->layout->metrics.diameter;
}

/*
 * Returns the time at which the hop gives up, or infinity. The timeout is never exactly 0, because messages that
 * arrive at the same simulated time are read one by one.
 */
double
p2pi_straggler_deadline(const p2pi_straggler *self)
{
    const double given = self->node->values->straggler_seconds;

    /* `given` is NaN for straggler-timeout=auto. */
    if (!self->listens || isnan(self->answered) || (isnan(given) && !knows_usual(self)))
        return INFINITY;
    const double timeout = isnan(given) ? self->usual * AUTO_TIMEOUT : given;

    return fmax(self->answered, self->began + self->usual) +
           fmax(fmax(timeout, WORK_FACTOR * self->work), MIN_TIMEOUT);
}

/*
 * Add a sample to the moving average, capped after the warm-up so that one slow answer does not prolong later hops.
 */
static void
measure(p2pi_straggler *self, double seconds)
{
    if (self->count < MEMORY)
        self->count++;
    else if (self->usual > 0)
        seconds = fmin(seconds, LONGEST_EXCHANGE * self->usual);
    self->usual += (seconds - self->usual) / self->count;
}

/* Measure the response times of new answers, and give up on the missing neighbours once the deadline has passed. */
void
p2pi_straggler_review(p2pi_straggler *self, p2pi_inbox *inbox)
{
    const double now = self->node->now;

    if (!self->listens)
        return;
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->of[i].has_answered) {
            self->of[i].has_answered = false;
            self->answered = fmin(self->answered, now);
            measure(self, now - self->of[i].opened_at);
        }
    if (p2pi_inbox_waits(inbox, P2PI_NOBODY) && now < p2pi_straggler_deadline(self))
        return;
    self->began = now;
    self->listens = false;
    for (size_t i = 0; i < self->node->near.degree; i++)
        p2pi_inbox_give_up(inbox, i);
}

/* ---- rounds */

void
p2pi_straggler_catch_up(p2pi_straggler *self, uint32_t round)
{
    if (self->node->skips_stragglers && round > self->next)
        self->next = round;
}

uint32_t
p2pi_straggler_lag(const p2pi_straggler *self)
{
    return self->next > self->node->round ? self->next - self->node->round : 0;
}
