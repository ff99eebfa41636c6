/*
 * Four processes fit a line to their local points, using an averager for the gradients; see p2popt-averager(7). Each
 * manages its own model and optimiser. Because their initial models differ, the leader first sends its state to the
 * others.
 */
#include <math.h>
#include <p2popt.h>
#include <p2popt/unstable/averager.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NODES = 4, STEPS = 200 };

static struct {
    double line[2], momentum[2];
} state;

static void
check(p2p_status status)
{
    if (status != P2P_OK) {
        fprintf(stderr, "line: %s\n", p2p_last_error());
        exit(1);
    }
}

/* Runs a task to completion, sending or adopting the state on request, and returns its last event. */
static p2p_averager_event
perform(p2p_averager *averager, p2p_averager_task task)
{
    p2p_averager_event event;
    size_t length;

    check(p2p_averager_begin(averager, task, NULL, 0));
    do {
        check(p2p_averager_wait(averager, INFINITY, &event));
        if (event == P2P_AVERAGER_GIVE)
            check(p2p_averager_set_state(averager, &state, sizeof state));
        if (event == P2P_AVERAGER_TAKE) {
            const void *bytes = p2p_averager_get_state(averager, &length);

            if (length != sizeof state)
                check(p2p_fail(P2P_EPROTO, "a state of %zu bytes: expected %zu", length, sizeof state));
            memcpy(&state, bytes, length);
        }
    } while (p2p_averager_get_progress(averager)->is_busy);
    return event;
}

/* Gradient descent with momentum on this node's single data point, (t, 1 + 2 t). */
static void
train(p2p_averager *averager, double t)
{
    while (perform(averager, P2P_TASK_SYNC) == P2P_AVERAGER_DONE &&
           p2p_averager_get_progress(averager)->steps < STEPS) {
        const double error = state.line[0] + state.line[1] * t - (1 + 2 * t);
        double g[2] = { error, error * t };
        int is_used;

        check(p2p_averager_put(averager, 0, (p2p_view){ g, 2, P2P_F64 }));
        if (perform(averager, P2P_TASK_STEP) != P2P_AVERAGER_DONE)
            continue;
        check(p2p_averager_get(averager, 0, (p2p_vec){ g, 2, P2P_F64 }, &is_used));
        for (int i = 0; i < 2; i++) {
            state.momentum[i] = 0.5 * state.momentum[i] + g[i];
            state.line[i] -= 0.1 * state.momentum[i];
        }
    }
    perform(averager, P2P_TASK_LEAVE);
}

static void
run_node(p2p_swarm *swarm, size_t rank)
{
    const p2p_averager_layer layer = { "line", 2, 0 };
    const p2p_node_config node = { .size = sizeof node, .swarm = swarm, .rank = rank };
    const p2p_averager_config config = {
        .size = sizeof config, .node = &node, .layers = &layer, .layer_count = 1, .digest = rank, .type = P2P_F64
    };
    p2p_averager *averager;

    state.line[0] = (double)rank;
    check(p2p_averager_new(&averager, &config));
    train(averager, (double)rank);
    p2p_averager_destroy(&averager);
    printf("node %zu: %.4f + %.4f t\n", rank, state.line[0], state.line[1]);
}

/* All nodes run on this machine, so the example can do without keys. */
int
main(void)
{
    p2p_swarm *swarm;
    char endpoint[64];
    size_t rank = 0;
    int status, failed = 0;

    check(p2p_swarm_new(&swarm));
    check(p2p_swarm_set(swarm, "security", "none"));
    for (int i = 0; i < NODES; i++) {
        snprintf(endpoint, sizeof endpoint, "ipc:///tmp/line-%ld-%d", (long)getpid(), i);
        check(p2p_swarm_add(swarm, endpoint, NULL));
    }
    while (rank + 1 < NODES && fork() == 0)
        rank++;
    run_node(swarm, rank);
    p2p_swarm_destroy(&swarm);
    while (wait(&status) > 0)
        failed |= status != 0;
    return failed;
}
