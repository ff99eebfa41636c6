/* Fault injection for a simulated swarm: crashes with restarts, frozen nodes and network partitions. */
#include "core/sim/churn.h"

#include "core/base/fail.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>

struct p2pi_churn {
    p2pi_sim *network;
    const p2p_sim_links *links;
    p2p_random random;
    size_t nodes;
    int64_t begun; /* number of faults */
    double next;   /* time of the next fault; infinite: none */
    double healed; /* time at which the partition ends; infinite: there is none */
    double due;    /* nothing happens before this time */
    struct {
        double back; /* time at which the fault of the node ends; 0: it has none */
        int dead;    /* it is killed, not frozen */
    } of[];
};

static double
uniform(p2pi_churn *self)
{
    double u;

    p2p_random_uniform(&self->random, 1, &u);
    return u;
}

/* Returns a uniform draw between 0 and twice the mean. */
static double
random_duration(p2pi_churn *self, double mean)
{
    return 2 * mean * (1 - uniform(self));
}

p2p_status
p2pi_churn_new(p2pi_churn **out, p2pi_sim *network, const p2p_sim_links *links, uint64_t seed, size_t nodes)
{
    p2pi_churn *self = *out = calloc(1, sizeof *self + nodes * sizeof *self->of);

    if (self == NULL)
        return p2pi_fail_memory("sim", nodes * sizeof *self->of);
    *self = (p2pi_churn){ .network = network, .links = links, .nodes = nodes, .healed = INFINITY };
    self->random = p2p_random_open(seed, P2P_NODE_SHARED, 0, P2P_STREAM_CHANNEL);
    self->next = p2pi_sim_now(network) + random_duration(self, links->churn_every);
    return P2P_OK;
}

/* Split the network at random until a time. INFINITY: join it again. */
static void
partition(p2pi_churn *self, double until)
{
    for (uint32_t i = 0; i < self->nodes; i++)
        p2pi_sim_side(self->network, i, until < INFINITY && uniform(self) < 0.5);
    self->healed = until;
}

/*
 * Start a random fault: a partition or a freeze with probability 1/4 each, or else a crash. With
 * `restarts_only`, it is always a crash. Returns true if the caller must kill *node.
 */
static bool
begin_fault(p2pi_churn *self, double now, size_t *node)
{
    const double kind = self->links->restarts_only ? 1 : uniform(self);
    const double until = now + random_duration(self, self->links->churn_for);

    *node = (size_t)(uniform(self) * (double)self->nodes);
    self->next =
        ++self->begun < self->links->churn ? now + random_duration(self, self->links->churn_every) : INFINITY;
    if (kind < 0.25 && self->healed == INFINITY)
        partition(self, until);
    else if (self->of[*node].back == 0) {
        self->of[*node].back = until;
        if ((self->of[*node].dead = kind >= 0.5))
            return true;
        p2pi_sim_freeze(self->network, (uint32_t)*node, until);
    }
    return false;
}

/* Apply the faults and recoveries that are due, up to the next one for which the caller must kill or start *node. */
p2pi_fault
p2pi_churn_next(p2pi_churn *self, size_t *node)
{
    const double now = p2pi_sim_now(self->network);

    while (self->due <= now) {
        double due = self->next;

        if (self->healed <= now)
            partition(self, INFINITY);
        for (*node = 0; *node < self->nodes; ++*node)
            if (self->of[*node].back > now)
                due = fmin(due, self->of[*node].back);
            else if (self->of[*node].back > 0) {
                self->of[*node].back = 0;
                if (self->of[*node].dead)
                    return P2PI_FAULT_START;
            }
        self->due = fmin(due, self->healed);
        if (self->next <= now && begin_fault(self, now, node))
            return P2PI_FAULT_KILL;
    }
    return P2PI_FAULT_NONE;
}
