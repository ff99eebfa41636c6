/*
 * The automatic choice of method, compressor and topology. choice.given lists the settings that the user has fixed.
 */
#include "runner.h"

#include <p2popt/internal/all.h>
#include <stdio.h>
#include <string.h>

static p2p_swarm *swarm;
static p2p_choice choice;
static char listed[8192];

static void
setup(void)
{
    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2p_swarm_set(swarm, "problem", "logistic:lambda=1e-2"));
    ck_ok(p2p_swarm_set(swarm, "data", "sample:heart"));
    choice = (p2p_choice){ .size = sizeof choice, .nodes = 8 };
}

static void
teardown(void)
{
    p2p_swarm_destroy(&swarm);
}

static void
append(void *user, const char *method, const char *compressor, const char *topology)
{
    const size_t used = strlen(listed);

    (void)user;
    snprintf(listed + used, sizeof listed - used, "%s/%s/%s ", method, compressor, topology);
}

static const char *
candidates(const char *method)
{
    listed[0] = '\0';
    ck_ok(p2p_swarm_candidates(swarm, &choice, method, append, NULL));
    return listed;
}

/* Profiling asks for one vector per round, so it gets cold instead of the default. */
START_TEST(a_profile_has_no_momentum)
{
    choice.one_vector = _i;
    ck_ok(p2p_swarm_choose(swarm, &choice));
    ck_assert_str_eq(p2p_swarm_get(swarm, "method"), _i ? "cold" : "gossip-lbfgs");
}
END_TEST

/* A service is a swarm in continuous mode (rounds=unlimited). */
START_TEST(a_service_gets_no_method_that_ends_by_itself)
{
    ck_ok(p2p_swarm_set(swarm, "problem", _i ? "lasso" : "logistic:lambda=0"));
    ck_ok(p2p_swarm_set(swarm, "rounds", "unlimited"));
    ck_assert_ptr_null(strstr(candidates(NULL), "proximal-newton"));
    ck_assert_ptr_null(strstr(listed, "tree-lbfgs"));
    ck_ok(p2p_swarm_choose(swarm, &choice));
    ck_assert_str_ne(p2p_swarm_get(swarm, "method"), "proximal-newton");
}
END_TEST

/* An application that never calls p2p_swarm_choose gets the same defaults. */
START_TEST(a_description_has_the_defaults_of_the_choice)
{
    static const struct {
        size_t nodes;
        const char *key, *value, *method, *topology;
    } rows[] = {
        { 4, "seed", "1", "gossip-lbfgs", "complete" },
        { 9, "seed", "1", "gossip-lbfgs", "exponential" },
        { 8, "topology", "ring", "gossip-lbfgs", "ring" },
        { 4, "method", "acold", "acold", "ring" },
        { 5, "second-order", "no", "acold", "exponential" },
        { 4, "tolerance", "0", "acold", "ring" },
        { 48, "method", "acold", "acold", "exponential" },
        { 8, "method", "tree-lbfgs", "tree-lbfgs", "complete" },
        { 9, "method", "tree-lbfgs", "tree-lbfgs", "exponential" },
        { 4, "compressor", "topk:k=2", "acold", "ring" },
        { 4, "compressor", "binary", "dyna-cold", "ring" },
        { 4, "topology", "one-peer", "acold", "one-peer" },
        { 4, "channel", "awgn", "allreduce", "complete" },
        { 5, "aggregator", "median", "robust-choco", "complete" },
    };
    const char *const given[] = { rows[_i].key, NULL };
    const p2p_topology *graph;
    p2p_swarm *chosen;

    ck_ok(p2p_swarm_set(swarm, rows[_i].key, rows[_i].value));
    ck_ok(p2p_swarm_copy_settings(&chosen, swarm));
    choice.nodes = rows[_i].nodes;
    choice.given = given;
    ck_ok(p2p_swarm_choose(chosen, &choice));
    for (size_t i = 0; i < choice.nodes; i++)
        ck_ok(p2p_swarm_add(swarm, NULL, NULL));
    ck_ok(p2p_swarm_topology(swarm, &graph));
    ck_assert_str_eq(p2p_swarm_get(swarm, "method"), rows[_i].method);
    ck_assert_str_eq(p2p_swarm_get(chosen, "method"), rows[_i].method);
    ck_assert_str_eq(p2p_swarm_get(swarm, "topology"), rows[_i].topology);
    ck_assert_str_eq(p2p_swarm_get(chosen, "topology"), rows[_i].topology);
    p2p_swarm_destroy(&chosen);
}
END_TEST

START_TEST(candidates_suit_the_problem)
{
    ck_assert_ptr_nonnull(strstr(candidates(NULL), "cold/qinf/ring "));
    ck_assert_ptr_null(strstr(listed, "robust-gossip"));
    ck_ok(p2p_swarm_set(swarm, "aggregator", "trimmed-mean"));
    ck_assert_str_eq(candidates(NULL),
                     "robust-choco/qinf/complete robust-gossip/identity/complete dgd/identity/complete ");
}
END_TEST

/*
 * A candidate reads METHOD/COMPRESSOR/TOPOLOGY, with empty fields for what is not varied. Churn rules out the star.
 */
START_TEST(a_named_method_gets_each_suitable_topology)
{
    static const char *const given[] = { "topology", NULL };

    ck_assert_str_eq(candidates("gt"), "gt//complete gt//star gt//exponential gt//ring ");
    choice.transport = "sim:churn=3";
    ck_assert_str_eq(candidates("gt"), "gt//complete gt//exponential gt//ring ");
    choice.given = given;
    ck_assert_str_eq(candidates("gt"), "gt// ");
    ck_fails(p2p_swarm_candidates(swarm, &choice, NULL, NULL, NULL), P2P_EINVAL, "NULL");
}
END_TEST

/* The problem is known only from the settings, as in p2popt init. The graph is sparse, so the method must gossip. */
START_TEST(max_byzantine_follows_the_graph_and_keeps_a_given_method)
{
    static const char *const given[] = { "method", NULL };

    ck_ok(p2p_swarm_set(swarm, "max-byzantine", "1"));
    ck_ok(p2p_swarm_set(swarm, "topology", "exponential"));
    ck_ok(p2p_swarm_set(swarm, "problem", "lasso"));
    ck_ok(p2p_swarm_choose(swarm, &choice));
    ck_assert_str_eq(p2p_swarm_get(swarm, "method"), "robust-choco");
    ck_ok(p2p_swarm_set(swarm, "method", "dgd"));
    choice.given = given;
    ck_ok(p2p_swarm_choose(swarm, &choice));
    ck_assert_str_eq(p2p_swarm_get(swarm, "method"), "dgd");
}
END_TEST

Suite *
choice_suite(void)
{
    Suite *suite = suite_create("choice");
    TCase *tc = tcase_create("choice");

    tcase_set_tags(tc, "all-parts");
    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_loop_test(tc, a_profile_has_no_momentum, 0, 2);
    tcase_add_loop_test(tc, a_service_gets_no_method_that_ends_by_itself, 0, 2);
    tcase_add_loop_test(tc, a_description_has_the_defaults_of_the_choice, 0, 14);
    tcase_add_test(tc, candidates_suit_the_problem);
    tcase_add_test(tc, a_named_method_gets_each_suitable_topology);
    tcase_add_test(tc, max_byzantine_follows_the_graph_and_keeps_a_given_method);
    suite_add_tcase(suite, tc);
    return suite;
}
