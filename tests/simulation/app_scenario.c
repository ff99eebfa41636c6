/*
 * Application-driven loops of different speeds train several models in turn on one swarm. Each training is a run
 * of its own: it begins in round 0, and finds the mean of its own targets.
 *
 * An application may leave one training early and begin the next, while a neighbour crashes and restarts.
 * That neighbour has no record of the application's bye message, but must not admit it to the old run.
 */
#include "cluster.h"
#include "core/base/fail.h"
#include "random_choice.h"

#include <p2popt/internal/node_details.h>
#include <string.h>

enum { TRAININGS_MAX = 4, STEPS = 200, CHECKED_STEP = STEPS - 5 /* no site has left yet */ };

typedef struct {
    double targets[TRAININGS_MAX]; /* f_i(x) = (x - target)^2 / 2 */
    size_t training, steps;
    int has_crashed; /* in this training */
    double x, g;
    double gradient_seconds, busy_until;
} application;

typedef struct {
    size_t training; /* TRAININGS_MAX: none */
    size_t leaver, crasher;
    uint32_t leave_round, crash_round;
    int exits; /* the leaver begins its next training in a new process */
} trouble;

typedef struct {
    cluster cluster;
    p2p_random random;
    p2p_swarm *swarm;
    size_t trainings;
    trouble trouble;
    application apps[CLUSTER_MAX];
} scenario;

static p2p_status
start(scenario *self, size_t rank)
{
    application *p = &self->apps[rank];
    const p2p_loop_config own = { .size = sizeof own,
                                  .x = { &p->x, 1, P2P_F64 },
                                  .g = { &p->g, 1, P2P_F64 },
                                  .smoothness = 1,
                                  .strong_convexity = 1 };
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = self->swarm,
                                     .rank = rank,
                                     .loop = &own,
                                     .on_log = cluster_on_log,
                                     .user = &self->cluster };

    cluster_log(&self->cluster, rank, "training %zu begins", p->training);
    p->x = 0;
    p->steps = 0;
    return p2p_simulator_node(self->cluster.simulator, &self->cluster.node[rank], &config);
}

static double
expected_mean(const scenario *self, size_t training)
{
    const int has_leaver = training == self->trouble.training;
    double sum = has_leaver ? -self->apps[self->trouble.leaver].targets[training] : 0;

    for (size_t i = 0; i < self->cluster.count; i++)
        sum += self->apps[i].targets[training];
    return sum / (double)(self->cluster.count - (size_t)has_leaver);
}

/* After a crash, the nodes may skip rounds. */
static p2p_status
check_step(const scenario *self, const application *p, const p2p_event *event)
{
    const int may_skip = p->training == self->trouble.training && (p->steps > 0 || p->has_crashed);
    const double mean = expected_mean(self, p->training);

    if (event->kind != P2P_EVENT_GRADIENT || (event->round != p->steps && !may_skip))
        return p2p_fail(P2P_EPROTO, "step %zu gets event %d in round %u", p->steps, (int)event->kind, event->round);
    if (event->round == CHECKED_STEP && !(fabs(p->x - mean) < 1e-4))
        return p2p_fail(P2P_EPROTO, "x is %.9g, expected %.9g", p->x, mean);
    return P2P_OK;
}

static void
end_training(scenario *self, size_t rank, int exits)
{
    application *p = &self->apps[rank];

    cluster_log(&self->cluster, rank, "training %zu ends%s", p->training++, exits ? " with its process" : "");
    p->has_crashed = 0;
    if (exits) {
        p2p_node_disconnect(self->cluster.node[rank], 0);
        cluster_exit(&self->cluster, rank);
    }
    p2p_node_destroy(&self->cluster.node[rank]);
}

/* After its last step, an application leaves and spends some time evaluating its model. */
static void
work(scenario *self, size_t rank, uint32_t round)
{
    const trouble *t = &self->trouble;
    application *p = &self->apps[rank];
    const int is_troubled = p->training == t->training;
    double seconds = p->gradient_seconds;

    p->g = p->x - p->targets[p->training];
    p->steps++;
    if (round + 1 >= STEPS) {
        end_training(self, rank, 0);
        seconds = between(&self->random, 0.001, 30);
    } else if (is_troubled && rank == t->leaver && round >= t->leave_round) {
        end_training(self, rank, t->exits);
        seconds = between(&self->random, 0.001, 3);
    } else if (is_troubled && rank == t->crasher && round >= t->crash_round && !p->has_crashed) {
        cluster_log(&self->cluster, rank, "SIGKILL");
        cluster_kill(&self->cluster, rank);
        p->has_crashed = 1;
        seconds = between(&self->random, 0.1, 3);
    }
    p->busy_until = cluster_wake(&self->cluster, rank, cluster_now(&self->cluster) + seconds);
}

static p2p_status
attend(void *user, size_t rank)
{
    scenario *self = user;
    application *p = &self->apps[rank];
    p2p_event event = { .size = sizeof event };
    p2p_status st = P2P_OK;

    if (p->training == self->trainings || cluster_now(&self->cluster) < p->busy_until)
        return P2P_OK;
    if (self->cluster.node[rank] == NULL)
        st = start(self, rank);
    if (st == P2P_OK && (st = p2p_node_next(self->cluster.node[rank], 0, &event)) == P2P_EAGAIN)
        return P2P_OK;
    if (st == P2P_EREFUSED && self->trouble.exits && rank == self->trouble.leaver && p->steps == 0) {
        cluster_log(&self->cluster, rank, "%s", p2p_last_error());
        p2p_node_destroy(&self->cluster.node[rank]);
        return start(self, rank);
    }
    if (st != P2P_OK || (st = check_step(self, p, &event)) != P2P_OK)
        return p2pi_fail_context(st, "site %zu, training %zu", rank, p->training);
    work(self, rank, event.round);
    return P2P_OK;
}

/* The crashed node needs a neighbour that stays. In a star, only the root receives a worker's bye message. */
static void
draw_trouble(scenario *self, const char *topology)
{
    const int is_star = strcmp(topology, "star") == 0;
    trouble *t = &self->trouble;

    t->training = TRAININGS_MAX;
    if (strcmp(topology, "path") == 0 || below(&self->random, 1) < 0.3)
        return;
    t->training = (size_t)below(&self->random, (double)self->trainings - 1);
    t->crasher = is_star ? 0 : (size_t)below(&self->random, (double)self->cluster.count);
    t->leaver = (t->crasher + 1) % self->cluster.count;
    t->leave_round = 20 + (uint32_t)below(&self->random, 10);
    t->crash_round = 15 + (uint32_t)below(&self->random, 25);
    t->exits = !is_star && below(&self->random, 1) < 0.4;
}

static p2p_status
open_scenario(scenario *self, int verbose)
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
    draw_trouble(self, method[1]);
    cluster_log(c, 0, "%zu apps with %s, %s", c->count, method[0], method[1]);
    for (size_t i = 0; st == P2P_OK && i < c->count; i++) {
        for (size_t k = 0; k < self->trainings; k++)
            self->apps[i].targets[k] = below(&self->random, 20) - 10;
        self->apps[i].gradient_seconds = between(&self->random, 0.001, 1);
        self->apps[i].busy_until = cluster_wake(c, i, between(&self->random, 0.01, 30));
    }
    return st == P2P_OK ? cluster_describe(&self->swarm, c->count, keys) : st;
}

p2p_status
app_scenario(uint64_t seed, int verbose)
{
    scenario self = { .random = p2p_random_open(seed, 4, 0, P2P_STREAM_CHANNEL) };
    p2p_status st = open_scenario(&self, verbose);

    if (st == P2P_OK)
        st = cluster_run(&self.cluster, attend, &self, 3600);
    cluster_close(&self.cluster);
    p2p_swarm_destroy(&self.swarm);
    return st;
}
