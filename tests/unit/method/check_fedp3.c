/* fedp3, in which a node trains and sends only some layers. A matrix and its bias vector count as one layer. */
#include "trial.h"

enum { NODES = 3, DIM = 14 };

static const p2p_layer layers[] = { { .name = "A", .rows = 2, .cols = 3, .offset = 0 },
                                    { .name = "a", .rows = 2, .cols = 1, .offset = 6 },
                                    { .name = "B", .rows = 2, .cols = 2, .offset = 8 },
                                    { .name = "b", .rows = 2, .cols = 1, .offset = 12 } };

/* f = |x - 1|^2 / 2, at every node. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user;
    (void)idx;
    (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, p2p_vec_get(x, i) - 1);
    return P2P_OK;
}

/* Runs two rounds. Sets x to the common model, and `bits` to the bits sent by node 0 (the hub) and node 1. */
static void
run(const char *topology, const char *method, double *x, double bits[2])
{
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = layers,
                                           .layer_count = 4,
                                           .gradient = gradient,
                                           .smoothness = 1,
                                           .strong_convexity = 1 };
    p2p_problem *problems[NODES];
    p2p_topology *graph;
    lockstep swarm;

    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_problem_new_custom(&problems[i], &table, NULL, P2P_F64));
    ck_ok(p2p_topology_new(&graph, topology, NULL, NODES, 1));
    ck_ok(lockstep_new(&swarm, &(p2pi_engine_config){ .seed = 4, .topology = graph, .method = method }, problems,
                       NULL));
    ck_ok(lockstep_rounds(&swarm, 0, 2));
    for (size_t i = 1; i < NODES; i++)
        ck_assert_mem_eq(p2pi_engine_iterate(swarm.engines[0]).data, p2pi_engine_iterate(swarm.engines[i]).data,
                         DIM * sizeof *x);
    memcpy(x, p2pi_engine_iterate(swarm.engines[0]).data, DIM * sizeof *x);
    for (size_t i = 0; i < 2; i++)
        bits[i] = p2pi_engine_counts(swarm.engines[i]).bits_nominal;
    lockstep_clear(&swarm);
    p2p_topology_destroy(&graph);
    for (size_t i = 0; i < NODES; i++)
        p2p_problem_destroy(&problems[i]);
}

/*
 * Only the last layer, B with b, is trained. Two steps of 0.5 from 0 towards 1 take it to 0.75. In each round, a
 * worker sends 7 doubles: the layer's 6 entries and its own weight.
 */
START_TEST(what_nobody_trains_stays)
{
    double x[DIM], bits[2];

    run(_i == 0 ? "star" : "complete", "fedp3:step=0.5,tau=1,layers=1", x, bits);
    for (size_t i = 0; i < DIM; i++)
        ck_assert_double_eq(x[i], i < 8 ? 0 : 0.75);
    ck_assert_double_eq(bits[1], 2 * 7 * 64);
}
END_TEST

/* Two steps of 0.5 from 0 towards 1 give 0.75. All layers are trained, so the pruning options change nothing. */
START_TEST(pruned_layers_are_used_not_changed)
{
    double all[DIM], some[DIM], bits[2];

    run("star", "fedp3:step=0.5,tau=1,layers=2,global=1", all, bits);
    run("star", "fedp3:step=0.5,tau=1,layers=2,global=0.3,local=ordered", some, bits);
    ck_assert_double_eq(all[0], 0.75);
    ck_assert_mem_eq(all, some, sizeof all);
}
END_TEST

Suite *
fedp3_suite(void)
{
    Suite *suite = suite_create("fedp3");
    TCase *tc = tcase_create("fedp3");

    tcase_add_loop_test(tc, what_nobody_trains_stays, 0, 2);
    tcase_add_test(tc, pruned_layers_are_used_not_changed);
    suite_add_tcase(suite, tc);
    return suite;
}
