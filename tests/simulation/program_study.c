/*
 * Programs of different speed train several models in turn on one swarm, with their own loops. Each training is a run
 * of its own: it begins in round 0, and finds the mean of its own targets.
 */
#include "base/fail.h"
#include "cluster.h"
#include "random_choice.h"

enum { TRAININGS_MAX = 4, STEPS = 200, CHECKED_STEP = STEPS - 5 /* no site has left yet */ };

typedef struct {
    double targets[TRAININGS_MAX]; /* f_i(x) = (x - target)^2 / 2 */
    size_t training, steps;
    double x, g;
    double gradient_seconds, busy_until;
} program;

typedef struct {
    cluster cluster;
    p2p_random random;
    p2p_swarm *swarm;
    size_t trainings;
    program programs[CLUSTER_MAX];
} study;

static p2p_status
start(study *self, size_t rank)
{
    program *p = &self->programs[rank];
    const p2p_own_loop own = {
        .size = sizeof own, .x = { &p->x, 1, P2P_F64 }, .g = { &p->g, 1, P2P_F64 }, .smoothness = 1, .convexity = 1
    };
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = self->swarm,
                                     .rank = rank,
                                     .own = &own,
                                     .on_log = cluster_on_log,
                                     .user = &self->cluster };

    cluster_log(&self->cluster, rank, "training %zu begins", p->training);
    p->x = 0;
    p->steps = 0;
    return p2p_simulator_node(self->cluster.simulator, &self->cluster.node[rank], &config);
}

static p2p_status
check_step(const study *self, const program *p, const p2p_event *event)
{
    double mean = 0;

    for (size_t i = 0; i < self->cluster.count; i++)
        mean += self->programs[i].targets[p->training] / (double)self->cluster.count;
    if (event->kind != P2P_EVENT_GRADIENT || event->round != p->steps)
        return p2p_fail(P2P_EPROTO, "step %zu gets event %d in round %u", p->steps, (int)event->kind, event->round);
    if (p->steps == CHECKED_STEP && !(fabs(p->x - mean) < 1e-4))
        return p2p_fail(P2P_EPROTO, "x is %.9g, expected %.9g", p->x, mean);
    return P2P_OK;
}

/* After its last step, a program leaves, and evaluates its model for a while. */
static void
work(study *self, size_t rank)
{
    program *p = &self->programs[rank];
    double seconds = p->gradient_seconds;

    p->g = p->x - p->targets[p->training];
    if (++p->steps == STEPS) {
        cluster_log(&self->cluster, rank, "training %zu ends", p->training++);
        p2p_node_destroy(&self->cluster.node[rank]);
        seconds = between(&self->random, 0.001, 30);
    }
    p->busy_until = cluster_wake(&self->cluster, rank, cluster_now(&self->cluster) + seconds);
}

static p2p_status
attend(void *user, size_t rank)
{
    study *self = user;
    program *p = &self->programs[rank];
    p2p_event event = { .size = sizeof event };
    p2p_status st = P2P_OK;

    if (p->training == self->trainings || cluster_now(&self->cluster) < p->busy_until)
        return P2P_OK;
    if (self->cluster.node[rank] == NULL)
        st = start(self, rank);
    if (st == P2P_OK && (st = p2p_node_next(self->cluster.node[rank], 0, &event)) == P2P_ETIMEDOUT &&
        p2p_node_end(self->cluster.node[rank]) == P2P_END_NONE)
        return P2P_OK;
    if (st != P2P_OK || (st = check_step(self, p, &event)) != P2P_OK)
        return p2pi_fail_context(st, "site %zu, training %zu", rank, p->training);
    work(self, rank);
    return P2P_OK;
}

static p2p_status
open_study(study *self, int verbose)
{
    static const char *const methods[][2] = {
        { "cold", "ring" }, { "nids", "path" }, { "gd", "complete" }, { "gd", "star" }
    };
    const char *const *method = PICK(&self->random, methods);
    const char *const keys[] = { "method",          method[0], "topology", method[1], "compressor",
                                 "identity",        "search",  "no",       "rounds",  "1000",
                                 "connect-timeout", "600",     NULL };
    cluster *c = &self->cluster;
    const p2p_status st = cluster_open(c, 3 + (size_t)below(&self->random, 2), verbose);

    self->trainings = 2 + (size_t)below(&self->random, TRAININGS_MAX - 1);
    cluster_log(c, 0, "%zu programs with %s, %s", c->count, method[0], method[1]);
    for (size_t i = 0; st == P2P_OK && i < c->count; i++) {
        for (size_t k = 0; k < self->trainings; k++)
            self->programs[i].targets[k] = below(&self->random, 20) - 10;
        self->programs[i].gradient_seconds = between(&self->random, 0.001, 1);
        self->programs[i].busy_until = cluster_wake(c, i, between(&self->random, 0.01, 30));
    }
    return st == P2P_OK ? cluster_describe(&self->swarm, c->count, keys) : st;
}

p2p_status
program_study(uint64_t seed, int verbose)
{
    study self = { .random = p2p_random_open(seed, 4, 0, P2P_STREAM_CHANNEL) };
    p2p_status st = open_study(&self, verbose);

    if (st == P2P_OK)
        st = cluster_run(&self.cluster, attend, &self, 3600);
    cluster_close(&self.cluster);
    p2p_swarm_destroy(&self.swarm);
    return st;
}
