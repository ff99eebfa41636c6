/*
 * Matrix factorisation by SGD. Each shop holds the ratings of its users, which cover half of the items.
 *
 *     factorise-alone SHOP              trains alone, and cannot predict the ratings of the other items
 *     factorise SHOP SWARM-FILE KEY     shares the item factors with the other shops; the user factors stay local
 *
 * The two versions differ in five statements. They apply their own SGD updates, so the swarm has the step size 1:
 *
 *     p2popt init --nodes 4 --dtype f32 --method cold:step=1 --output swarm
 *     for i in 0 1 2 3; do ./factorise $i swarm/swarm.yaml swarm/node-$i.cert_secret & done
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { SHOPS = 4, USERS = 100, ITEMS = 80, K = 4, RATINGS = 2000, EPOCHS = 300 };
static float U[USERS * K], V[ITEMS * K], true_U[USERS * K], true_V[ITEMS * K];

static void
require(int condition, const char *message)
{
    if (condition)
        return;
    fprintf(stderr, "factorise: %s\n", message);
    exit(EXIT_FAILURE);
}

static void
randomise(float *v, int count, double width)
{
    for (int i = 0; i < count; i++)
        v[i] = (float)(width * (drand48() - 0.5));
}

static float
rating_error(long user, long item)
{
    float error = 0;

    for (int k = 0; k < K; k++)
        error += true_U[user * K + k] * true_V[item * K + k] - U[user * K + k] * V[item * K + k];
    return error;
}

static void
train_epoch(int shop)
{
    for (int n = 0; n < RATINGS; n++) {
        const long user = lrand48() % USERS, item = (shop * ITEMS / SHOPS + lrand48() % (ITEMS / 2)) % ITEMS;
        const float step = 0.02f * rating_error(user, item);

        for (int k = 0; k < K; k++) {
            const float u = U[user * K + k];

            U[user * K + k] += step * V[item * K + k];
            V[item * K + k] += step * u;
        }
    }
}

/* Root mean square error over all items. */
static double
test_error(void)
{
    double sum = 0;

    for (int i = 0; i < USERS * ITEMS; i++)
        sum += pow(rating_error(i / ITEMS, i % ITEMS), 2);
    return sqrt(sum / USERS / ITEMS);
}

int
main(int argc, char **argv)
{
    const int shop = argc == 2 || argc == 4 ? atoi(argv[1]) : -1;
    p2p_node *node;

    require(shop >= 0 && shop < SHOPS, "usage: SHOP [SWARM-FILE KEY], with SHOP from 0 to 3");
    srand48(SHOPS);
    randomise(true_V, ITEMS * K, 2);
    srand48(shop);
    randomise(true_U, USERS * K, 2);
    randomise(U, USERS * K, 0.1);
    randomise(V, ITEMS * K, 0.1);
    require(!p2p_node_new_from_files(&node, argv[2], argv[argc - 1], (p2p_vec){ V, ITEMS * K, P2P_F32 }),
            p2p_last_error());
    for (int epoch = 0; epoch < EPOCHS; epoch++) {
        require(!p2p_node_next(node, INFINITY, NULL), p2p_last_error());
        train_epoch(shop);
    }
    p2p_node_destroy(&node);
    printf("shop %d: error %.4f\n", shop, test_error());
    return EXIT_SUCCESS;
}
