/*
 * Compressors and aggregators without nodes, for applications that already have a transport, such as MPI or a
 * federated learning server. Ten clients send compressed gradients, and the server uses a trimmed mean to withstand
 * the three that are Byzantine.
 */
#include <p2popt/extension.h>
#include <stdio.h>
#include <stdlib.h>

enum { CLIENTS = 10, BYZANTINE = 3, DIM = 1000, ROUNDS = 60 };
static double model[DIM];

static void
check(p2p_status status)
{
    if (status == P2P_OK)
        return;
    fprintf(stderr, "federated: %s\n", p2p_last_error());
    exit(EXIT_FAILURE);
}

/* A client encodes its gradient, and returns the length of the message. Entry i of the optimum is i mod 7. */
static size_t
run_client(p2p_compressor *compressor, const p2p_message_context *env, uint8_t *message)
{
    double g[DIM];
    size_t length;

    for (int i = 0; i < DIM; i++)
        g[i] = (env->node < BYZANTINE ? -10 : 1) * (model[i] - i % 7);
    check(p2p_compressor_encode(compressor, (p2p_view){ g, DIM, P2P_F64 }, env, message,
                                p2p_compressor_bound(compressor), &length));
    return length;
}

/* Sender and receiver must use the same p2p_message_context. With MPI, MPI_Allgatherv would go between encoding and decoding. */
static void
run_round(p2p_compressor *compressor, p2p_aggregator *rule, uint32_t round, uint8_t *message)
{
    double received[CLIENTS][DIM] = { { 0 } }, direction[DIM];
    p2p_view gradients[CLIENTS];

    for (uint32_t c = 0; c < CLIENTS; c++) {
        const p2p_message_context env = { .seed = 1, .node = c, .round = round, .scale = 1 };
        const size_t length = run_client(compressor, &env, message);
        const p2p_vec g = { received[c], DIM, P2P_F64 };

        check(p2p_compressor_axpy(compressor, &env, message, length, 0, 1, g));
        gradients[c] = p2p_view_of(g);
    }
    check(p2p_aggregator_apply(rule, (p2p_view){ NULL, DIM, P2P_F64 }, CLIENTS, gradients, NULL,
                               (p2p_vec){ direction, DIM, P2P_F64 }));
    for (int i = 0; i < DIM; i++)
        model[i] -= 0.5 * direction[i];
}

int
main(void)
{
    const p2p_vector_shape shape = { .dim = DIM, .type = P2P_F64, .nodes = CLIENTS };
    p2p_compressor *compressor;
    p2p_aggregator *rule;
    uint8_t *message;

    check(p2p_compressor_new(&compressor, "qinf:bits=4", &shape));
    check(p2p_aggregator_new(&rule, "trimmed-mean:f=3", CLIENTS, DIM, P2P_F64));
    if ((message = malloc(p2p_compressor_bound(compressor))) == NULL)
        return EXIT_FAILURE;
    for (uint32_t round = 0; round < ROUNDS; round++)
        run_round(compressor, rule, round, message);
    printf("model: %.4f %.4f %.4f\n", model[1], model[2], model[3]);
    free(message);
    p2p_aggregator_destroy(&rule);
    p2p_compressor_destroy(&compressor);
    return EXIT_SUCCESS;
}
