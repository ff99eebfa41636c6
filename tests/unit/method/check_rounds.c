/*
 * Methods on graphs that change with the round, and on directed ones.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

#include <math.h>
#include <p2popt/internal/topology_details.h>

static trial t;

static const struct {
    const char *topology, *method, *compressor;
} exact[] = {
    { "one-peer", "gt", "identity" },
    { "matchings", "gt", "identity" },
    { "erdos-renyi:p=0.3,redraw=yes", "gt:order=diging", "identity" },
    { "matchings", "beer:step=0.1/L,gossip=0.4", "qinf:bits=2" },
    { "matchings", "motef:step=0.1/L,gossip=0.4", "qinf:bits=2" },
    { "one-peer", "beer:step=0.1/L,gossip=0.4", "topk:k=4" },
    { "erdos-renyi:p=0.3,redraw=yes", "cgt:step=0.1/L,gossip=0.4", "qinf:bits=2" },
    { "directed-exponential", "cgt:step=0.1/L,gossip=0.4", "qinf:bits=2" },
    { "one-peer", "cold", "qinf:bits=2" },
    { "matchings", "dyna-cold:step=0.5/L,decay=0.99,scale=10", "binary" },
    { "directed-ring", "acold", "qinf:bits=4" },
};

START_TEST(exact_methods_reach_the_optimum_on_any_rounds)
{
    trial_open(&t,
               (trial_setup){ .topology = exact[_i].topology, .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, exact[_i].method, exact[_i].compressor));
    trial_reach(&t, 1e-10, 6000);
    trial_close(&t);
}
END_TEST

static const struct {
    const char *topology, *method, *compressor, *what;
} unfit[] = {
    { "matchings", "lead", "qinf:bits=2", "changes from round to round" },
    { "erdos-renyi:p=0.5,redraw=yes", "nids", "identity", "method \"nids\" ties its duals" },
    { "one-peer", "extra", "identity", "method \"extra\" ties its duals" },
    { "directed-ring", "dgd", "identity", "weights whose rows and columns sum to 1" },
    { "directed-ring", "nids", "identity", "rows and columns sum to 1" },
    { "ring", "one-peer", "identity", "use topology one-peer or matchings" },
};

START_TEST(what_cannot_work_is_refused)
{
    trial_open(&t,
               (trial_setup){ .topology = unfit[_i].topology, .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_fails(trial_start(&t, unfit[_i].method, unfit[_i].compressor), P2P_ENOTSUP, unfit[_i].what);
    trial_close(&t);
}
END_TEST

START_TEST(a_rule_that_compares_needs_more_than_one)
{
    trial_open(&t, (trial_setup){ .topology = "matchings", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    t.aggregator = "trimmed-mean:f=1";
    ck_fails(trial_start(&t, "dgd", "identity"), P2P_ENOTSUP, "a node has at most one sender in a round");
    trial_close(&t);
}
END_TEST

/* Sum over the nodes of entry k of a named part of the state. */
static double
total(const char *name, size_t k)
{
    double sum = 0;

    for (size_t i = 0; i < t.n; i++)
        sum += trial_state(&t, i, name, 0)[k];
    return sum;
}

/* Each node's push-sum weight "w" (its share) starts at 1, and mixing only moves weight between the nodes. */
START_TEST(shares_of_the_push_sum_stay_n)
{
    trial_open(&t, (trial_setup){
                       .topology = "directed-exponential", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, "sgp:step=0.05/L", "identity"));
    for (uint32_t k = 0; k < 100; k++) {
        ck_ok(lockstep_round(&t.swarm, k));
        ck_assert(fabs(total("w", 0) - 8) < 1e-12);
    }
    trial_close(&t);
}
END_TEST

/* Open a directed graph of four nodes whose rows do not sum to 1. */
static void
open_uneven_graph(void)
{
    static const uint32_t arcs[] = { 0, 1, 1, 2, 2, 3, 3, 0, 0, 2, 0, 3 };

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 4, .problem = "quadratic:dim=20", .seed = 1 });
    p2p_topology_destroy(&t.topology);
    ck_ok(p2p_topology_from_arcs(&t.topology, 4, 6, arcs));
    ck_ok(p2p_topology_measure(t.topology, &t.metrics));
}

/* Push-pull in adapt-then-combine form, for the first entry: x' = R (x - step y) and y' = C (y + g' - g). */
START_TEST(gradient_tracking_is_push_pull)
{
    static const double C[4][4] = { { .25, 0, 0, .5 }, { .25, .5, 0, 0 }, { .25, .5, .5, 0 }, { .25, 0, .5, .5 } };
    double x[4] = { 0 }, y[4];

    open_uneven_graph();
    ck_ok(trial_start(&t, "gt:step=0.01", "identity"));
    for (size_t i = 0; i < 4; i++)
        y[i] = -t.linear[i][0];
    for (uint32_t round = 0; round < 20; round++) {
        double next_x[4] = { 0 }, next_y[4] = { 0 };

        for (size_t i = 0; i < 4; i++)
            for (size_t j = 0; j < 4; j++)
                next_x[i] += C[i][j] / (C[i][0] + C[i][1] + C[i][2] + C[i][3]) * (x[j] - 0.01 * y[j]);
        for (size_t i = 0; i < 4; i++)
            for (size_t j = 0; j < 4; j++)
                next_y[i] += C[i][j] * (y[j] + t.diagonal[j][0] * (next_x[j] - x[j]));
        ck_ok(lockstep_round(&t.swarm, round));
        for (size_t i = 0; i < 4; i++) {
            x[i] = next_x[i];
            y[i] = next_y[i];
            ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[i]), 0), x[i], 1e-12);
        }
    }
    trial_close(&t);
}
END_TEST

/* Node 0 gets a vector from node 1, although the directed edge leads from 0 to 1. */
START_TEST(push_pull_accepts_no_vector_against_an_edge)
{
    const uint8_t vector[1 + 20 * sizeof(double)] = { 0 };

    trial_open(&t,
               (trial_setup){ .topology = "directed-ring", .nodes = 4, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, _i ? "cgt" : "gt", "identity"));
    ck_ok(lockstep_begin(&t.swarm, 0, 0));
    ck_fails(lockstep_hand(t.swarm.engines[0], 0, 0, vector, sizeof vector), P2P_EPROTO, "round 0 does not use");
    trial_close(&t);
}
END_TEST

/* Push-sum corrects for the uneven weights, so sgp approaches the optimum as its step size decays. */
START_TEST(push_finds_the_optimum_of_an_uneven_graph)
{
    open_uneven_graph();
    ck_ok(trial_start(&t, "sgp:step=0.2/L,schedule=inv,slope=0.02", "identity"));
    trial_reach(&t, 1e-2, 20000);
    trial_close(&t);
}
END_TEST

/* The step size is negligible, so the nodes only mix their values 0 to 7, whose mean is 3.5. */
START_TEST(one_peer_averages_eight_nodes_in_three_rounds)
{
    double before, spread = 0;

    trial_open(&t, (trial_setup){ .topology = "one-peer", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, "one-peer:step=1e-300", "identity"));
    for (size_t i = 0; i < 8; i++) {
        p2p_view x = p2pi_engine_iterate(t.swarm.engines[i]);

        ((double *)x.data)[0] = (double)i;
    }
    ck_ok(lockstep_rounds(&t.swarm, 0, 3));
    before = p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[0]), 0);
    ck_assert(fabs(before - 3.5) < 1e-15);
    for (size_t i = 0; i < 8; i++)
        spread = fmax(spread, fabs(p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[i]), 0) - before));
    ck_assert(spread < 1e-15);
    trial_close(&t);
}
END_TEST

/* In each of 10 rounds, each of 8 nodes sends 20 doubles to just one of its neighbours. */
START_TEST(an_edge_that_is_not_in_use_carries_nothing)
{
    uint8_t vector[1 + 20 * sizeof(double)] = { 0 };
    size_t idle = 0;

    trial_open(&t, (trial_setup){ .topology = "one-peer", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, "dgd", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    ck_assert(t.swarm.bits_sent == 10.0 * 8 * 20 * 64);
    ck_ok(lockstep_begin(&t.swarm, 0, 10));
    while (p2p_topology_at(t.topology, 0).peers[idle] == 6) /* node 0's sender in round 10 */
        idle++;
    ck_fails(lockstep_hand(t.swarm.engines[0], idle, 0, vector, sizeof vector), P2P_EPROTO,
             "an edge that round 10 does not use");
    trial_close(&t);
}
END_TEST

/* Message 1 of sgp holds the push-sum weight as a double. It arrives as 0, and then truncated. */
START_TEST(shares_that_are_not_positive_are_refused)
{
    static const uint8_t zero[8] = { 0 };

    trial_open(&t,
               (trial_setup){ .topology = "directed-ring", .nodes = 4, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, "sgp", "identity"));
    ck_ok(lockstep_begin(&t.swarm, 1, 0));
    ck_fails(lockstep_hand(t.swarm.engines[1], 0, 1, zero, 8), P2P_EPROTO, "above 0 is 0");
    ck_fails(lockstep_hand(t.swarm.engines[1], 0, 1, zero, 7), P2P_EPROTO, "7 bytes: expected 8");
    trial_close(&t);
}
END_TEST

Suite *
rounds_suite(void)
{
    Suite *suite = suite_create("rounds");
    TCase *tc = tcase_create("rounds");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, exact_methods_reach_the_optimum_on_any_rounds, 0, sizeof exact / sizeof *exact);
    tcase_add_loop_test(tc, what_cannot_work_is_refused, 0, sizeof unfit / sizeof *unfit);
    tcase_add_test(tc, a_rule_that_compares_needs_more_than_one);
    tcase_add_test(tc, shares_of_the_push_sum_stay_n);
    tcase_add_test(tc, gradient_tracking_is_push_pull);
    tcase_add_loop_test(tc, push_pull_accepts_no_vector_against_an_edge, 0, 2);
    tcase_add_test(tc, push_finds_the_optimum_of_an_uneven_graph);
    tcase_add_test(tc, one_peer_averages_eight_nodes_in_three_rounds);
    tcase_add_test(tc, an_edge_that_is_not_in_use_carries_nothing);
    tcase_add_test(tc, shares_that_are_not_positive_are_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
