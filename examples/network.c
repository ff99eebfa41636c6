/*
 * Trains a user-defined neural network. Each of four nodes holds samples from one quarter of a sine wave, and
 * together they fit one hidden layer of tanh units to the whole wave without sending their samples.
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 4, POINTS = 16, WIDTH = 8, W1 = 0, B1 = WIDTH, W2 = 2 * WIDTH, B2 = 3 * WIDTH };
static const p2p_layer layers[] = { { "W1", WIDTH, 1, W1, P2P_LAYER_DECAY },
                                    { "b1", WIDTH, 1, B1, 0 },
                                    { "W2", 1, WIDTH, W2, P2P_LAYER_DECAY },
                                    { "b2", 1, 1, B2, 0 } };

/* Position of sample i of a node, between -1 and 1. */
static double
place(size_t rank, size_t i)
{
    return -1 + 2 * ((double)rank + ((double)i + 0.5) / POINTS) / NODES;
}

static double
wave(double t)
{
    return sin(3 * t);
}

/* Returns W2 tanh(W1 t + b1) + b2, and stores the activations in hidden. */
static double
predict(const double *x, double t, double *hidden)
{
    double y = x[B2];

    for (size_t j = 0; j < WIDTH; j++) {
        hidden[j] = tanh(x[W1 + j] * t + x[B1 + j]);
        y += x[W2 + j] * hidden[j];
    }
    return y;
}

/* Gradient of half the mean squared error on the samples of this node. */
static p2p_status
gradient(void *rank, p2p_view at, const size_t *idx, size_t count, p2p_vec out)
{
    const double *x = at.data;
    double *g = out.data, hidden[WIDTH];

    (void)idx, (void)count;
    p2p_vec_zero(out);
    for (size_t i = 0; i < POINTS; i++) {
        const double t = place(*(const size_t *)rank, i), error = (predict(x, t, hidden) - wave(t)) / POINTS;

        g[B2] += error;
        for (size_t j = 0; j < WIDTH; j++) {
            const double back = error * x[W2 + j] * (1 - hidden[j] * hidden[j]);

            g[W2 + j] += error * hidden[j];
            g[B1 + j] += back;
            g[W1 + j] += back * t;
        }
    }
    return P2P_OK;
}

/* The initial point is random, because the gradient of the hidden units vanishes at x = 0. */
static p2p_status
start(void *rank, p2p_vec x)
{
    p2p_random r = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);

    (void)rank;
    p2p_random_normal(&r, x.dim, x.data);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static size_t ranks[NODES];
    const p2p_problem_definition f = { .size = sizeof f,
                                       .layers = layers,
                                       .layer_count = sizeof layers / sizeof *layers,
                                       .gradient = gradient,
                                       .start = start };

    (void)user;
    ranks[rank] = rank;
    return p2p_problem_new_custom(out, &f, &ranks[rank], P2P_F64);
}

/* Print the maximum error of node 0 on the samples of all nodes. */
static void
report(void *user, const p2p_report *r)
{
    double hidden[WIDTH], worst = 0;

    (void)user;
    if (r->end == P2P_END_NONE || r->rank != 0)
        return;
    for (size_t rank = 0; rank < NODES; rank++)
        for (size_t i = 0; i < POINTS; i++)
            worst = fmax(worst, fabs(predict(r->x.data, place(rank, i), hidden) - wave(place(rank, i))));
    printf("node 0 after %u rounds: at most %.3f off the wave\n", (unsigned)r->round, worst);
}

int
main(void)
{
    p2p_swarm *swarm = NULL;
    p2p_node_config config = { .size = sizeof config, .on_report = report };
    p2p_status st;

    if ((st = p2p_swarm_new(&swarm)) == P2P_OK && (st = p2p_swarm_set(swarm, "method", "beer:step=0.1")) == P2P_OK &&
        (st = p2p_swarm_set(swarm, "compressor", "topk:k=50%")) == P2P_OK &&
        (st = p2p_swarm_set(swarm, "rounds", "20000")) == P2P_OK)
        for (size_t i = 0; i < NODES && st == P2P_OK; i++)
            st = p2p_swarm_add(swarm, NULL, NULL);
    config.swarm = swarm;
    if (st == P2P_OK)
        st = p2p_swarm_run(&config, "sim", problem_of, NULL);
    if (st != P2P_OK)
        fprintf(stderr, "network: %s\n", p2p_last_error());
    p2p_swarm_destroy(&swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
