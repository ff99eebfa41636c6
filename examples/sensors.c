/*
 * Sensors that track the average of their measurements, all driven by one event loop on one thread.
 *
 * Each node minimises (x - m)^2 / 2, where m is its latest measurement, so the common minimiser is the average and
 * follows the measurements as they change. A real sensor would run one such node alongside its other work.
 */
#include <math.h>
#include <p2popt.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { SENSORS = 4 };

typedef struct {
    double measured;
    p2p_problem *problem;
    p2p_node *node;
    p2p_event event;
} sensor;

static sensor sensors[SENSORS];

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const sensor *s = user;

    (void)idx;
    (void)count;
    p2p_vec_set(g, 0, p2p_vec_get(x, 0) - s->measured);
    return P2P_OK;
}

static p2p_status
start_sensor(sensor *s, size_t rank, p2p_swarm *swarm)
{
    static const p2p_layer layer = { .name = "average", .rows = 1, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition f = { .size = sizeof f,
                                       .layers = &layer,
                                       .layer_count = 1,
                                       .gradient = gradient,
                                       .smoothness = 1,
                                       .strong_convexity = 1 };
    p2p_node_config config = { .size = sizeof config, .swarm = swarm, .rank = rank };
    p2p_status st = p2p_problem_new_custom(&s->problem, &f, s, P2P_F64);

    s->event.size = sizeof s->event;
    config.problem = s->problem;
    return st == P2P_OK ? p2p_node_new(&s->node, &config) : st;
}

/* Builds the configuration. All nodes run on this machine, so the example can do without keys. */
static p2p_status
describe(p2p_swarm **swarm)
{
    char endpoint[64];
    p2p_status st = p2p_swarm_new(swarm);

    if (st == P2P_OK)
        st = p2p_swarm_set(*swarm, "security", "none");
    if (st == P2P_OK)
        st = p2p_swarm_set(*swarm, "rounds", "1000000000");
    if (st == P2P_OK) /* the measurements change, so convergence must not end the run */
        st = p2p_swarm_set(*swarm, "tolerance", "0");
    for (int i = 0; i < SENSORS && st == P2P_OK; i++) {
        snprintf(endpoint, sizeof endpoint, "ipc:///tmp/sensors-%ld-%d", (long)getpid(), i);
        st = p2p_swarm_add(*swarm, endpoint, NULL);
    }
    return st;
}

/* Called after each round to use the current average and take a new measurement. */
static void
use_average(sensor *s, int number)
{
    const double average = p2p_vec_get(s->event.x, 0);

    if (s->event.round == 200 || s->event.round == 600)
        printf("sensor %d measures %g, the average is %.3f\n", number, s->measured, average);
    s->measured = number + (s->event.round < 200 ? 0 : 10);
    if (s->event.round == 600)
        p2p_node_stop(s->node);
}

/* Advances every node, sleeping if all are idle. Returns 0 once all have finished. */
static int
step_all(void)
{
    struct pollfd fds[SENSORS];
    int idle = 1, running = 0, most = 1000;

    for (int i = 0; i < SENSORS; i++) {
        sensor *s = &sensors[i];

        p2p_node_step(s->node, &s->event);
        if (s->event.kind == P2P_EVENT_ROUND)
            use_average(s, i);
        idle &= s->event.kind == P2P_EVENT_WAIT || s->event.kind == P2P_EVENT_END;
        running |= s->event.kind != P2P_EVENT_END;
        if (s->event.kind == P2P_EVENT_WAIT && s->event.wait < most)
            most = s->event.wait;
        fds[i] = (struct pollfd){ .fd = p2p_node_fd(s->node), .events = POLLIN };
    }
    if (idle && running)
        poll(fds, SENSORS, most);
    return running;
}

int
main(void)
{
    p2p_swarm *swarm = NULL;
    p2p_status st = describe(&swarm);

    for (size_t i = 0; i < SENSORS && st == P2P_OK; i++)
        st = start_sensor(&sensors[i], i, swarm);
    if (st != P2P_OK)
        fprintf(stderr, "sensors: %s\n", p2p_last_error());
    while (st == P2P_OK && step_all())
        continue;
    for (int i = 0; i < SENSORS; i++) {
        if (sensors[i].event.end == P2P_END_FAILED) {
            fprintf(stderr, "sensors: %s\n", sensors[i].event.message);
            st = sensors[i].event.status;
        }
        p2p_node_destroy(&sensors[i].node);
        p2p_problem_destroy(&sensors[i].problem);
    }
    p2p_swarm_destroy(&swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
