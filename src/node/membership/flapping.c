#include "node/membership/flapping.h"

#include <math.h>

enum {
    LIMIT = 10,      /* of the penalty */
    HALF_LIFE = 30,  /* of the penalty, in round timeouts */
    QUARANTINE = 30, /* round timeouts */
    OUTLIER = 2      /* the limit grows by this multiple of the mean penalty of the other edges */
};

typedef struct {
    double penalty, failed_at;
    double until; /* end of the quarantine; 0: none */
} history;

struct p2pi_flapping {
    const p2pi_node_state *node;
    double unit; /* seconds of a round timeout */
    history of[];
};

p2pi_flapping *
p2pi_flapping_new(const p2pi_node_state *node)
{
    return P2PI_COMPONENT(p2pi_flapping, node, .unit = node->values->round_timeout);
}

static double
penalty_of(const p2pi_flapping *self, size_t i)
{
    return self->of[i].penalty * exp2((self->of[i].failed_at - self->node->now) / (HALF_LIFE * self->unit));
}

void
p2pi_flapping_suspend(p2pi_flapping *self, size_t i, double seconds, const char *why)
{
    self->of[i].until = self->node->now + seconds;
    p2pi_node_log(self->node, 1, "node %u is quarantined for %g s: %s", self->node->near.peers[i], seconds, why);
}

/* If all edges fail often, the cause is the network or this node. The last neighbour is never quarantined. */
int
p2pi_flapping_count(p2pi_flapping *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    double others = 0;
    int alone = 1;

    self->of[i] = (history){ penalty_of(self, i) + 1, node->now, 0 };
    for (size_t k = 0; k < node->near.degree; k++) {
        alone &= node->edges[k].standing != P2PI_LIVE;
        others += k != i ? penalty_of(self, k) : 0;
    }
    if (alone || self->of[i].penalty <= LIMIT + OUTLIER * others / (double)(node->near.degree - 1))
        return 0;
    p2pi_flapping_suspend(self, i, QUARANTINE * self->unit, "its link has failed again and again");
    return 1;
}

/* With f > 0, a node waits for its absent neighbours, because the quarantined one could hold it back. */
static int
needs_all(const p2pi_node_state *node)
{
    for (size_t i = 0; i < node->near.degree; i++)
        if (p2pi_takes_part(node, i) || (p2pi_doubted(node) > 0 && node->edges[i].standing == P2PI_ABSENT))
            return 0;
    return 1;
}

int
p2pi_flapping_is_over(p2pi_flapping *self, size_t i)
{
    if (self->of[i].until == 0 || (self->node->now < self->of[i].until && !needs_all(self->node)))
        return 0;
    self->of[i].until = 0;
    return 1;
}

void
p2pi_flapping_forget(p2pi_flapping *self, size_t i)
{
    self->of[i] = (history){ 0 };
}
