/*
 * Measures the time saved on a slow link by sending while computing, with p2p_node_submit_layer and the `chunk-size`
 * setting. Two nodes train over TCP, through a relay that limits the bandwidth. The program sleeps for each layer, as
 * it would wait for an accelerator.
 */
#include "../harness/bench.h"
#include "../tests/fault/relay.h"

#include <arpa/inet.h>
#include <math.h>
#include <p2popt.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NODES = 2, LAYERS = 8, WIDTH = 1 << 15, DIM = LAYERS * WIDTH, LAYER_MICROSECONDS = 25000, WARM_ROUNDS = 2 };
static const double bytes_per_second = 5e6;

typedef struct {
    const char *name, *part;
    int by_layers, background;
} variant;

typedef struct {
    const variant *variant;
    p2p_node_config config;
    float x[DIM], g[DIM];
    double seconds; /* of one round */
} trainer;

static trainer trainers[NODES];

static void
check(p2p_status status)
{
    if (status != P2P_OK)
        bench_fail("overlap", p2p_last_error());
}

/* ---- the link */

static int
listen_anywhere(uint16_t *port)
{
    struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t size = sizeof at;
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    if (fd < 0 || bind(fd, (void *)&at, size) != 0 || listen(fd, 8) != 0 || getsockname(fd, (void *)&at, &size) != 0)
        bench_fail("overlap", "no listening socket");
    *port = ntohs(at.sin_port);
    return fd;
}

static void
ignore_calm(void *user, size_t orders)
{
    (void)user, (void)orders;
}

/* The relay runs until the returned descriptor is closed. */
static int
start_relay(const relay_route *routes)
{
    int orders[2];
    pid_t child;

    if (pipe(orders) != 0 || (child = fork()) < 0)
        bench_fail("overlap", "no process for the relay");
    close(orders[child == 0]);
    if (child == 0) {
        signal(SIGPIPE, SIG_IGN);
        relay_run(routes, NODES, orders[0], ignore_calm, NULL);
        _exit(0);
    }
    for (int i = 0; i < NODES; i++) {
        const relay_order order = { .from = routes[i].from,
                                    .to = routes[i].to,
                                    .fault = RELAY_THROTTLE,
                                    .amount = bytes_per_second,
                                    .seconds = 3600 };

        close(routes[i].listener);
        if (write(orders[1], &order, sizeof order) < 0)
            bench_fail("overlap", "the relay has ended");
    }
    return orders[1];
}

static int
add_nodes(p2p_swarm *swarm)
{
    relay_route routes[NODES];
    char endpoint[40];
    uint16_t port;

    for (uint32_t i = 0; i < NODES; i++) {
        routes[i] = (relay_route){ .from = 1 - i, .to = i, .listener = listen_anywhere(&port) };
        trainers[i].config = (p2p_node_config){
            .size = sizeof(p2p_node_config), .swarm = swarm, .rank = i, .listen_fd = listen_anywhere(&routes[i].port)
        };
        snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", port);
        check(p2p_swarm_add(swarm, endpoint, NULL));
    }
    return start_relay(routes);
}

/* ---- the program */

static void
backpropagate(trainer *self, p2p_node *node)
{
    for (size_t layer = LAYERS; layer-- > 0;) {
        usleep(LAYER_MICROSECONDS);
        for (size_t i = layer * WIDTH; i < (layer + 1) * WIDTH; i++)
            self->g[i] = self->x[i] - (float)(self->config.rank + i % 7);
        if (self->variant->by_layers)
            check(p2p_node_submit_layer(node, layer));
    }
}

static p2p_node *
open_node(trainer *self)
{
    static const char *const names[LAYERS] = { "W1", "W2", "W3", "W4", "W5", "W6", "W7", "W8" };
    p2p_layer layers[LAYERS];
    const p2p_loop_config own = { .size = sizeof own,
                                  .x = { self->x, DIM, P2P_F32 },
                                  .g = { self->g, DIM, P2P_F32 },
                                  .layers = layers,
                                  .layer_count = LAYERS };
    p2p_node_config config = self->config;
    p2p_node *node;

    for (size_t i = 0; i < LAYERS; i++)
        layers[i] = (p2p_layer){ .name = names[i], .rows = WIDTH, .cols = 1, .offset = i * WIDTH, .flags = 0 };
    p2p_vec_zero(own.x);
    config.loop = &own;
    config.background = self->variant->background;
    check(p2p_node_new(&node, &config));
    return node;
}

static void *
train(void *argument)
{
    trainer *self = argument;
    p2p_node *node = open_node(self);
    p2p_event event = { .size = sizeof event };
    double begun = 0;

    while (check(p2p_node_next(node, INFINITY, &event)), event.kind == P2P_EVENT_GRADIENT) {
        if (event.round == WARM_ROUNDS)
            begun = bench_now();
        backpropagate(self, node);
    }
    self->seconds = (bench_now() - begun) / (event.round - WARM_ROUNDS);
    p2p_node_destroy(&node);
    return NULL;
}

static double
measure(const variant *v)
{
    const char *const keys[][2] = { { "security", "none" },       { "dtype", "f32" }, { "method", "cold:step=0.1" },
                                    { "compressor", "identity" }, { "rounds", "12" }, { "chunk-size", v->part } };
    const p2p_topology *graph;
    p2p_swarm *swarm;
    pthread_t other;
    int relay;

    check(p2p_swarm_new(&swarm));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        check(p2p_swarm_set(swarm, keys[i][0], keys[i][1]));
    relay = add_nodes(swarm);
    check(p2p_swarm_topology(swarm, &graph));
    trainers[0].variant = trainers[1].variant = v;
    if (pthread_create(&other, NULL, train, &trainers[1]) != 0)
        bench_fail("overlap", "no thread");
    train(&trainers[0]);
    pthread_join(other, NULL);
    close(relay);
    wait(NULL);
    p2p_swarm_destroy(&swarm);
    return fmax(trainers[0].seconds, trainers[1].seconds);
}

int
main(void)
{
    static const variant variants[] = { { "whole vector", "0", 0, 0 },
                                        { "8 parts", "131072", 0, 0 },
                                        { "8 parts, p2p_node_submit_layer", "131072", 1, 0 },
                                        { "8 parts, p2p_node_submit_layer, background", "131072", 1, 1 } };
    const double whole = measure(variants);

    for (size_t i = 0; i < sizeof variants / sizeof *variants; i++)
        bench_row("overlap", variants[i].name, "1 MiB, 40 Mbit/s", i == 0 ? whole : measure(&variants[i]), "s/round",
                  whole);
    return EXIT_SUCCESS;
}
