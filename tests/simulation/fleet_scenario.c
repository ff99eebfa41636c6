/*
 * One site must not decide for the others. A fleet of sensors has one troubled member, and the other members must find
 * the mean of the targets that take part.
 */
#include "cluster.h"
#include "core/base/fail.h"
#include "random_choice.h"

#include <stdio.h>
#include <string.h>

typedef enum {
    BAD_GRADIENT,  /* one of its gradients is not finite */
    NEVER_STARTS,  /* the swarm needs only the others for its start */
    JOINS_LATER,   /* as before, but it starts during the rounds */
    KEEPS_WAITING, /* it starts long after the others, whose robust swarm needs all nodes */
    TROUBLES
} trouble;

enum { SENSORS = CLUSTER_MAX };

typedef struct {
    double target; /* f_i(x) = (x - target)^2 / 2 */
    double start_at;
    long bad_gradient; /* gradients before the one that is not finite; negative: there is none */
    p2p_problem *problem;
} sensor;

typedef struct {
    cluster cluster;
    p2p_swarm *swarm;
    trouble trouble;
    size_t troubled;
    sensor sensors[SENSORS];
} scenario;

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    sensor *s = user;

    (void)samples, (void)count;
    *(double *)g.data = s->bad_gradient-- == 0 ? NAN : p2p_vec_get(x, 0) - s->target;
    return P2P_OK;
}

static p2p_status
start(scenario *self, size_t rank)
{
    static const p2p_layer layer = { .name = "x", .rows = 1, .cols = 1 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .smoothness = 1,
                                           .strong_convexity = 1 };
    p2p_node_config config = {
        .size = sizeof config, .swarm = self->swarm, .rank = rank, .on_log = cluster_on_log, .user = &self->cluster
    };
    sensor *s = &self->sensors[rank];
    const p2p_status st = p2p_problem_new_custom(&s->problem, &table, s, P2P_F64);

    s->start_at = INFINITY;
    config.problem = s->problem;
    return st == P2P_OK ? p2p_simulator_node(self->cluster.simulator, &self->cluster.node[rank], &config) : st;
}

static double
expected_mean(const scenario *self)
{
    const int is_absent = self->trouble == BAD_GRADIENT || self->trouble == NEVER_STARTS;
    double sum = is_absent ? -self->sensors[self->troubled].target : 0;

    for (size_t i = 0; i < SENSORS; i++)
        sum += self->sensors[i].target;
    return sum / (SENSORS - is_absent);
}

static p2p_status
check_end(const scenario *self, size_t rank, const p2p_event *event)
{
    const p2p_view x = p2p_node_solution(self->cluster.node[rank]);

    if (self->trouble == BAD_GRADIENT && rank == self->troubled)
        return event->end == P2P_END_FAILED && strstr(event->message, "gradient") != NULL
                   ? P2P_OK
                   : p2p_fail(P2P_EPROTO, "its end does not name the gradient: %s", event->message);
    if (event->end != P2P_END_ROUNDS)
        return p2p_fail(P2P_EPROTO, "it ends in round %u: %s", event->round, event->message);
    if (!(fabs(p2p_vec_get(x, 0) - expected_mean(self)) < 1e-6))
        return p2p_fail(P2P_EPROTO, "x is %.9g, expected %.9g", p2p_vec_get(x, 0), expected_mean(self));
    return P2P_OK;
}

static p2p_status
attend(void *user, size_t rank)
{
    scenario *self = user;
    p2p_node **node = &self->cluster.node[rank];
    p2p_event event = { .size = sizeof event, .kind = P2P_EVENT_MORE };
    p2p_status st = cluster_now(&self->cluster) >= self->sensors[rank].start_at ? start(self, rank) : P2P_OK;

    while (st == P2P_OK && *node != NULL && event.kind != P2P_EVENT_WAIT)
        if ((st = p2p_node_step(*node, &event)) == P2P_OK && event.kind == P2P_EVENT_END) {
            st = check_end(self, rank, &event);
            p2p_node_destroy(node);
        }
    return st == P2P_OK ? st : p2pi_fail_context(st, "site %zu", rank);
}

/* A robust aggregator finds the exact mean only if all targets are equal. */
static void
draw_sensors(scenario *self, p2p_random *random)
{
    for (size_t i = 0; i < SENSORS; i++) {
        sensor *s = &self->sensors[i];

        *s = (sensor){ .target = self->trouble == KEEPS_WAITING ? 3 : below(random, 20),
                       .start_at = between(random, 0.01, 1),
                       .bad_gradient = -1,
                       .problem = NULL };
        if (i == self->troubled && self->trouble == BAD_GRADIENT)
            s->bad_gradient = 5 + (long)below(random, 100);
        else if (i == self->troubled && self->trouble == NEVER_STARTS)
            s->start_at = INFINITY;
        else if (i == self->troubled)
            s->start_at = self->trouble == JOINS_LATER ? between(random, 1, 20) : between(random, 10, 500);
        cluster_wake(&self->cluster, i, s->start_at);
    }
}

p2p_status
fleet_scenario(uint64_t seed, int verbose)
{
    static const char *const methods[][2] = {
        { "gd", "complete" }, { "cold", "ring" }, { "nids", "complete" }, { "gd", "star" }
    };
    p2p_random random = p2p_random_open(seed, 5, 0, P2P_STREAM_CHANNEL);
    scenario self = { .trouble = (trouble)below(&random, TROUBLES) };
    const int is_robust = self.trouble == KEEPS_WAITING, needs_all = is_robust || self.trouble == BAD_GRADIENT;
    const char *const *method = is_robust ? methods[0] : PICK(&random, methods);
    const char *const keys[] = { "method",
                                 method[0],
                                 "topology",
                                 method[1],
                                 "compressor",
                                 "identity",
                                 "search",
                                 "no",
                                 "aggregator",
                                 is_robust ? "trimmed-mean:f=1" : "mean",
                                 "rounds",
                                 "1000",
                                 "round-timeout",
                                 "1",
                                 "max-round-timeout",
                                 "2",
                                 "connect-timeout",
                                 "600",
                                 "min-nodes",
                                 needs_all ? "5" : "4",
                                 NULL };
    p2p_status st = cluster_open(&self.cluster, SENSORS, verbose);

    self.troubled = strcmp(method[1], "star") == 0 ? SENSORS - 1 : (size_t)below(&random, SENSORS);
    cluster_log(&self.cluster, self.troubled, "has trouble %d, with %s, %s", (int)self.trouble, method[0], method[1]);
    if (st == P2P_OK && (st = cluster_describe(&self.swarm, SENSORS, keys)) == P2P_OK) {
        draw_sensors(&self, &random);
        st = cluster_run(&self.cluster, attend, &self, 3600);
    }
    cluster_close(&self.cluster);
    for (size_t i = 0; i < SENSORS; i++)
        p2p_problem_destroy(&self.sensors[i].problem);
    p2p_swarm_destroy(&self.swarm);
    return st;
}
