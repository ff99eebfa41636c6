/*
 * Gossip with an application's own Adam optimiser. Four sites hold parabolas with different minima. Because each adds
 * the node's dual correction to its gradient, all end near 7.5, the minimiser of the sum. Simply averaging Adam's
 * updates would end near 0.
 *
 *     p2popt init --nodes 4 --output swarm
 *     for i in 0 1 2 3; do ./adam swarm/swarm.yaml swarm/node-$i.cert_secret & done; wait
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { SITES = 4, ROUNDS = 150, LOCAL_STEPS = 4 };
static const double minimum[SITES] = { 0, 0, 0, 10 }, curvature[SITES] = { 1, 1, 1, 9 };
static const double FIRST_RATE = 0.1, BETA_1 = 0.9, BETA_2 = 0.999;

/* The model is the scalar x. The node borrows the first four variables. Both moments are stored bias-corrected. */
static double x, dual, rate_of_round, square, mean, steps;

static void
adam_step(double gradient, double rate)
{
    steps++;
    mean += (gradient - mean) * (1 - BETA_1) / (1 - pow(BETA_1, steps));
    square += (gradient * gradient - square) * (1 - BETA_2) / (1 - pow(BETA_2, steps));
    x -= rate * mean / (sqrt(square) + 1e-8);
}

static void
train_round(size_t site, uint32_t round)
{
    const double rate = FIRST_RATE * (1 - (double)round / ROUNDS);

    for (int i = 0; i < LOCAL_STEPS; i++)
        adam_step(curvature[site] * (x - minimum[site]) + dual, rate);
    rate_of_round = rate * (LOCAL_STEPS + BETA_1 / (1 - BETA_1));
}

static p2p_status
train(p2p_node *node, size_t site)
{
    p2p_event event = { .size = sizeof event };
    p2p_verdict verdict = { .size = sizeof verdict };

    P2P_TRY(p2p_node_next(node, INFINITY, &event));
    while (event.kind == P2P_EVENT_GRADIENT) {
        if (event.round < ROUNDS)
            train_round(site, event.round);
        else
            P2P_TRY(p2p_node_finish_training(node));
        P2P_TRY(p2p_node_next(node, INFINITY, &event));
    }
    P2P_TRY(p2p_node_verdict(node, &verdict));
    printf("x = %.6f, %s\n", x, verdict.message);
    return P2P_OK;
}

int
main(int argc, char **argv)
{
    const p2p_optimiser_buffers optimiser = { .size = sizeof optimiser,
                                              .dual = { &dual, 1, P2P_F64 },
                                              .learning_rates = &rate_of_round,
                                              .second_moments = { &square, 1, P2P_F64 } };
    const p2p_loop_config own = { .size = sizeof own, .x = { &x, 1, P2P_F64 }, .optimiser = &optimiser };
    p2p_identity key;
    p2p_node_config config = { .size = sizeof config, .identity = &key, .loop = &own, .background = 1 };
    p2p_node *node = NULL;
    p2p_status st = argc == 3 ? p2p_swarm_read(&config.swarm, argv[1]) : p2p_fail(P2P_EINVAL, "expected SWARM KEY");

    if (st == P2P_OK)
        st = p2p_identity_read(&key, argv[2]);
    if (st == P2P_OK)
        st = p2p_swarm_rank_of(config.swarm, key.public_key, &config.rank);
    if (st == P2P_OK)
        st = p2p_node_new(&node, &config);
    if (st == P2P_OK)
        st = train(node, config.rank % SITES);
    if (st != P2P_OK)
        fprintf(stderr, "adam: %s\n", p2p_last_error());
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&config.swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
