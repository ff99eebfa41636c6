/*
 * Rounds of real processes on a ring over loopback, with a cheap gradient. peers.py runs this program.
 *
 * Usage: peers_ring NODES DIM ROUNDS SLEEP [KEY VALUE]...
 * Each gradient sleeps for SLEEP seconds, as it would wait for an accelerator. The keys belong to the swarm description.
 * Each node prints its seconds for a round.
 */
#include "../harness/bench.h"

#include <arpa/inet.h>
#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NODES_MAX = 64, PERIOD = 1 << 16, WARM_ROUNDS = 3 };

typedef struct {
    size_t dim;
    unsigned rounds;
    double sleep, begun, ended;
    float centre[PERIOD];
} task;

static void
need(p2p_status st)
{
    if (st == P2P_OK)
        return;
    fprintf(stderr, "peers_ring: %s\n", p2p_last_error());
    exit(1);
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const task *t = user;

    (void)samples, (void)count;
    if (t->sleep > 0)
        usleep((useconds_t)(1e6 * t->sleep));
    for (size_t first = 0; first < x.dim; first += PERIOD)
        for (size_t i = 0, n = x.dim - first < PERIOD ? x.dim - first : PERIOD; i < n; i++)
            ((float *)g.data)[first + i] = ((const float *)x.data)[first + i] - t->centre[i];
    return P2P_OK;
}

static void
note_round(void *user, uint32_t round)
{
    task *t = user;

    t->ended = bench_now();
    if (round == WARM_ROUNDS)
        t->begun = t->ended;
}

static void
run_node(p2p_node_config config, task *t)
{
    static double normal[PERIOD];
    const p2p_layer layer = { .name = "x", .rows = t->dim, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .smoothness = 1,
                                           .strong_convexity = 1 };
    p2p_random random = p2p_random_open(1, (uint32_t)config.rank, 0, P2P_STREAM_METHOD);
    p2p_node *node;

    p2p_random_normal(&random, PERIOD, normal);
    p2p_vec_convert((p2p_vec){ t->centre, PERIOD, P2P_F32 }, (p2p_view){ normal, PERIOD, P2P_F64 });
    config.user = t;
    need(p2p_problem_new_custom(&config.problem, &table, t, P2P_F32));
    need(p2p_node_new_detailed(&node, &config, &(p2p_node_details){ .on_round = note_round }));
    need(p2p_node_run(node));
    printf("%.6f\n", (t->ended - t->begun) / t->rounds);
    exit(0);
}

/* Returns the listening socket of the new node. Node i has the address 127.0.0.(i + 2). */
static int
add_node(p2p_swarm *swarm, p2p_identity *identity)
{
    const unsigned host = 2 + (unsigned)p2p_swarm_size(swarm);
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host) };
    socklen_t size = sizeof address;
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    char endpoint[64];

    if (fd < 0 || bind(fd, (struct sockaddr *)&address, size) != 0 || listen(fd, NODES_MAX) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0)
        need(p2p_fail(P2P_EIO, "no port is free"));
    snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.%u:%u", host, ntohs(address.sin_port));
    need(p2p_identity_new(identity));
    need(p2p_swarm_add_key_pair(swarm, endpoint, identity));
    return fd;
}

static p2p_swarm *
describe(unsigned rounds, char **pairs)
{
    char total[16];
    const char *const keys[][2] = { { "topology", "ring" },
                                    { "dtype", "f32" },
                                    { "report-every", "0" },
                                    { "round-timeout", "60" },
                                    { "rounds", total } };
    p2p_swarm *swarm;

    snprintf(total, sizeof total, "%u", WARM_ROUNDS + rounds);
    need(p2p_swarm_new(&swarm));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        need(p2p_swarm_set(swarm, keys[i][0], keys[i][1]));
    for (; *pairs != NULL; pairs += 2)
        need(p2p_swarm_set(swarm, pairs[0], pairs[1]));
    return swarm;
}

int
main(int argc, char **argv)
{
    static task t;
    static p2p_identity identity[NODES_MAX];
    const size_t nodes = argc >= 5 ? (size_t)atoi(argv[1]) : 0;
    int fd[NODES_MAX], status, failed = 0;
    p2p_swarm *swarm;

    if (nodes < 3 || nodes > NODES_MAX) {
        fprintf(stderr, "usage: peers_ring NODES DIM ROUNDS SLEEP [KEY VALUE]..., with 3 to %d nodes\n", NODES_MAX);
        return 2;
    }
    t = (task){ .dim = (size_t)atof(argv[2]), .rounds = (unsigned)atoi(argv[3]), .sleep = atof(argv[4]) };
    swarm = describe(t.rounds, argv + 5);
    for (size_t i = 0; i < nodes; i++)
        fd[i] = add_node(swarm, &identity[i]);
    for (size_t i = 0; i < nodes; i++) {
        p2p_node_config config = { .size = sizeof config, .swarm = swarm, .rank = i, .listen_fd = fd[i] };

        if (strcmp(p2p_swarm_get(swarm, "security"), "curve") == 0)
            config.identity = &identity[i];
        if (fork() == 0)
            run_node(config, &t);
    }
    while (wait(&status) > 0)
        failed |= status != 0;
    return failed;
}
