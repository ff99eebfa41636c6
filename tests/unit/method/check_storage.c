/* The stored state of gossip: references, dual vectors, and the sample of the movement. */
#include "trial.h"

#include "core/collective/gossip_kernels.h"
#include "core/engine/divergence.h"
#include "core/engine/engine_state.h"

#include <math.h>

enum { NODES = 9, DIM = 33 };

static trial t;

static void
open_torus(void)
{
    trial_open(&t, (trial_setup){
                       .topology = "torus:rows=3,cols=3", .nodes = NODES, .problem = "quadratic:dim=33", .seed = 1 });
}

static void
close_trial(void)
{
    trial_close(&t);
}

static void
remove_echoes(void)
{
    for (size_t i = 0; i < t.n; i++) {
        p2pi_transfer *transfer = p2pi_first_part(t.swarm.engines[i])->collectives->transfers;

        ck_assert_ptr_nonnull(transfer->echo);
        transfer->echo = NULL;
    }
}

/* An echo is a cached form of a long message that decodes faster. Turning echoes off must not change the iterates. */
START_TEST(echoes_give_the_iterates_of_the_messages)
{
    static double full[5000];
    const p2p_vec x = { full, 5000, P2P_F64 };

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 4, .problem = "quadratic", .seed = 1 });
    for (size_t i = 0; i < t.n; i++) {
        p2p_problem_destroy(&t.problems[i]);
        ck_ok(p2p_problem_new_builtin(&t.problems[i], "quadratic:dim=5000", NULL, P2P_F64, i, t.n, 1));
    }
    ck_ok(trial_start(&t, "cold", "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 6));
    p2p_vec_copy(x, p2pi_engine_iterate(t.swarm.engines[1]));
    ck_ok(trial_start(&t, "cold", "qinf:bits=4"));
    remove_echoes();
    ck_ok(lockstep_rounds(&t.swarm, 0, 6));
    ck_assert_double_lt(p2p_vec_distance(p2p_view_of(x), p2pi_engine_iterate(t.swarm.engines[1])), 1e-10);
}
END_TEST

/* Node 0 loses its four edges in consecutive rounds from round 20, and regains them from round 300. */
START_TEST(the_remaining_nodes_reach_their_optimum)
{
    static const size_t neighbour[] = { 1, 2, 3, 6 };
    static const int is_in[NODES] = { 0, 1, 1, 1, 1, 1, 1, 1, 1 };
    const p2p_view optimum = { t.optimum, DIM, P2P_F64 };

    open_torus();
    ck_ok(trial_start(&t, "cold", "qinf:bits=4"));
    for (uint32_t k = 0; k < 300; k++) {
        if (k >= 20 && k < 24)
            lockstep_drop(&t.swarm, 0, neighbour[k - 20]);
        ck_ok(lockstep_round(&t.swarm, k));
    }
    trial_optimum(&t, is_in);
    ck_assert_double_lt(p2p_vec_distance(optimum, p2pi_engine_iterate(t.swarm.engines[4])) / p2p_vec_norm2(optimum),
                        1e-10);
    for (uint32_t k = 300; k < 600; k++) {
        if (k < 304)
            ck_ok(lockstep_restore(&t.swarm, 0, neighbour[k - 300]));
        ck_ok(lockstep_round(&t.swarm, k));
    }
    trial_optimum(&t, NULL);
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-10);
}
END_TEST

static p2p_status
cut_short(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message)
{
    (void)user;
    message->len -= round == 3 && from == 0 && to == 1 && message->len > 0;
    return P2P_OK;
}

START_TEST(an_invalid_message_is_refused)
{
    open_torus();
    ck_ok(trial_start(&t, "cold", "qinf:bits=4"));
    t.swarm.said = cut_short;
    ck_ok(lockstep_rounds(&t.swarm, 0, 3));
    ck_fails(lockstep_round(&t.swarm, 3), P2P_EPROTO, "qinf");
}
END_TEST

/*
 * Both methods store x and a reference vector for each node. cold adds a dual for each of its 2 edges, and their sum.
 */
START_TEST(the_state_has_its_documented_size)
{
    enum { LONG = 2500000 };
    static const struct {
        const char *method;
        size_t nodes;
        double vectors;
    } cases[] = { { "cold", 3, 7 }, { "choco", 9, 10 } };
    p2pi_engine_config config = { .method = cases[_i].method, .smoothness = 10 };
    p2pi_engine *engine;
    size_t bytes = 0;

    trial_open(&t, (trial_setup){ .topology = "complete",
                                  .nodes = cases[_i].nodes,
                                  .problem = "quadratic:dim=2",
                                  .floats = true,
                                  .seed = 1 });
    config.topology = t.topology;
    config.metrics = &t.metrics;
    ck_ok(p2p_problem_new_builtin(&config.problem, "quadratic:dim=2500000", NULL, P2P_F32, 0, 1, 1));
    ck_ok(lockstep_engine(&engine, &config));
    for (size_t i = 0; lockstep_state_at(engine, i).data != NULL; i++)
        bytes += lockstep_state_at(engine, i).bytes;
    ck_assert_double_eq_tol((double)bytes / sizeof(float) / LONG, cases[_i].vectors, 0.01);
    p2pi_engine_destroy(&engine);
    p2p_problem_destroy(&config.problem);
}
END_TEST

/*
 * The detector stores only 8 of the 100 entries. Entry 99 is not among them, so it must be noticed through the norm.
 */
START_TEST(divergence_shows_outside_of_the_sample)
{
    double x[100] = { 1 }, sample[8];
    const p2p_view v = { x, 100, P2P_F64 };
    p2pi_divergence m;

    p2pi_divergence_start(&m, (p2p_vec){ sample, 8, P2P_F64 }, 1);
    p2pi_divergence_begin(&m, 0, v);
    x[0] = -1;
    ck_ok(p2pi_divergence_end(&m, v));
    p2pi_divergence_begin(&m, 1, v);
    x[99] = _i ? NAN : 1e9;
    ck_fails(p2pi_divergence_end(&m, v), P2P_EDIVERGED, _i ? "not finite" : "moves by");
}
END_TEST

/* The length exercises all three loops of the check: four quarters at once, whole SIMD strips, and single entries. */
START_TEST(the_check_of_a_message_sees_each_entry)
{
    enum { ENTRIES = 4 * 64 + 32 + 5 };
    float x[ENTRIES] = { 0 };

    ck_assert(p2pi_gossip_is_finite(ENTRIES, P2P_F32, x));
    for (size_t i = 0; i < ENTRIES; i++) {
        x[i] = i % 2 ? NAN : INFINITY;
        ck_assert(!p2pi_gossip_is_finite(ENTRIES, P2P_F32, x));
        ck_assert(p2pi_gossip_is_finite(i, P2P_F32, x));
        x[i] = 0;
    }
}
END_TEST

Suite *
storage_suite(void)
{
    Suite *suite = suite_create("storage");
    TCase *tc = tcase_create("storage");

    tcase_add_checked_fixture(tc, NULL, close_trial);
    tcase_add_test(tc, echoes_give_the_iterates_of_the_messages);
    tcase_add_test(tc, the_remaining_nodes_reach_their_optimum);
    tcase_add_test(tc, an_invalid_message_is_refused);
    tcase_add_loop_test(tc, the_state_has_its_documented_size, 0, 2);
    suite_add_tcase(suite, tc);
    tc = tcase_create("movement");
    tcase_add_loop_test(tc, divergence_shows_outside_of_the_sample, 0, 2);
    suite_add_tcase(suite, tc);
    tc = tcase_create("kernels");
    tcase_add_test(tc, the_check_of_a_message_sees_each_entry);
    suite_add_tcase(suite, tc);
    return suite;
}
