/*
 * Automatic parameters. A method's formulas are worst-case bounds, so a search tries multiples of their values on a
 * synthetic problem (the surrogate). It confirms the fastest in longer, "hard" trials on other surrogates.
 * factors.of[0] is the resulting multiplier of the step size. Limits on errors and factors are empirical.
 */
#include "trial.h"

#include "core/search/search.h"
#include "core/swarm/spec_families.h"

#include <stdlib.h>

static trial t;

static void
close_trial(void)
{
    trial_close(&t);
}

enum { WITHOUT_SEARCH, WITH_SEARCH };

static double
error_after(const char *method, const char *compressor, int searches, uint32_t rounds)
{
    t.searches = searches;
    ck_ok(trial_start(&t, method, compressor));
    ck_ok(lockstep_rounds(&t.swarm, 0, rounds));
    return lockstep_error(&t.swarm, t.optimum);
}

static double
option_after(const char *method, const char *key)
{
    const char *found;

    ck_ok(trial_start(&t, method, "auto"));
    ck_assert_ptr_nonnull(found = strstr(p2pi_engine_parameters(t.swarm.engines[0]), key));
    return strtod(found + strlen(key), NULL);
}

START_TEST(the_search_saves_two_thirds_of_the_rounds)
{
    static const char *const methods[] = { "mcm", "dasha", "adiana", "ec-sgd-diana" };
    const char *compressor = _i < 3 ? "randk:k=20%" : "topk:k=20%";

    trial_open_logistic(&t, "star", 4, "logistic:lambda=1e-2", "sample:heart");
    ck_assert_double_lt(error_after(methods[_i], compressor, WITH_SEARCH, 200),
                        error_after(methods[_i], compressor, WITHOUT_SEARCH, 600));
}
END_TEST

/*
 * Similar nodes make the same compression errors, which add up. The fastest step size on the surrogate diverges here,
 * and only the hard trial with almost equal nodes detects that.
 */
START_TEST(delays_of_similar_nodes_are_safe)
{
    trial_open_logistic(&t, "star", 8, "ridge:lambda=0.03", "sample:breast-cancer");
    ck_assert_double_lt(error_after("ef21-bc", "topk:k=1", WITH_SEARCH, 1000), 0.5);
}
END_TEST

/* Larger gains are faster on the surrogate, but oscillate once the loss has become flat. */
START_TEST(gains_are_safe_on_a_flat_loss)
{
    trial_open_logistic(&t, "ring", 8, "logistic:lambda=1e-2", "sample:heart");
    ck_assert_double_lt(error_after("cold", "topk:k=10%", WITH_SEARCH, 1000), 1e-5);
}
END_TEST

/*
 * With the formula's step size, the error rises above its initial value of 1. scalecom covers the all-reduce, in
 * which each node has its own compressor object.
 */
START_TEST(an_unstable_step_size_is_reduced)
{
    static const char *const methods[] = { "qsparse-local", "scalecom", "sgd:up=topk:k=1" };

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 3, .problem = "quadratic:dim=36", .seed = 1 });
    ck_assert_double_gt(error_after(methods[_i], "auto", WITHOUT_SEARCH, 500), 1);
    ck_assert_double_lt(error_after(methods[_i], "auto", WITH_SEARCH, 500), 0.5);
}
END_TEST

START_TEST(a_stable_step_size_of_an_inexact_method_stays)
{
    trial_open_logistic(&t, "star", 3, "logistic:lambda=1e-2", "sample:heart");
    t.searches = 1;
    ck_assert_double_eq_tol(option_after("sgd:up=topk:k=50%", "step="), 1 / t.smoothness, 1e-12);
    ck_assert_double_eq(option_after("adam:up=topk:k=1", "step="), 1e-3);
}
END_TEST

/* A larger step size is faster on the surrogate, but diverges if the Hessians of the nodes differ much. */
START_TEST(the_similarity_of_nodes_is_not_guessed)
{
    trial_open_logistic(&t, "star", 4, "ridge:lambda=0.03", "sample:heart");
    t.searches = 1;
    ck_assert_double_eq_tol(option_after("three-pillars", "step="), 0.5 / t.smoothness, 1e-12);
}
END_TEST

/* The formula is conservative here. The empirical factor 1.4 shows that the search has changed the step size. */
START_TEST(a_method_for_games_is_searched_on_a_minimisation)
{
    double formula;

    trial_open_logistic(&t, "star", 4, "logistic:lambda=1e-2", "sample:heart");
    formula = option_after("masha2", "step=");
    t.searches = 1;
    ck_assert_double_gt(option_after("masha2", "step="), 1.4 * formula);
}
END_TEST

/* Adam's step size has the unit of x, which the surrogate does not know, so it must keep its default. */
START_TEST(the_scale_of_x_is_not_guessed)
{
    trial_open_logistic(&t, "star", 4, "ridge:lambda=0.03", "sample:heart");
    t.searches = 1;
    ck_assert_double_eq(option_after("diana:optimiser=adam", "step="), 1e-3);
}
END_TEST

/*
 * The search raises the automatic step size. A multiplier applies on top of it, and an explicit value is kept. With
 * minibatches there is no search.
 */
START_TEST(the_user_has_the_last_word)
{
    double formula, found;

    trial_open_logistic(&t, "ring", 3, "logistic:lambda=1e-2", "sample:heart");
    formula = option_after("beer", "step=");
    t.searches = 1;
    ck_assert_double_gt(found = option_after("beer", "step="), 2 * formula);
    ck_assert_double_eq_tol(option_after("beer:step=auto*0.5", "step="), found / 2, 1e-6);
    ck_assert_double_eq(option_after("beer:step=0.01", "step="), 0.01);
    ck_assert_double_eq(option_after("beer:gossip=0.25", "gossip="), 0.25);
    t.batch.samples = 4;
    ck_assert_double_eq(option_after("beer", "step="), formula);
}
END_TEST

static p2p_status
forbidden(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    ck_abort_msg("the search has called the application");
    return P2P_EINVAL;
}

/* Returns the step size factor for a user-defined problem that is too large to fit in memory. */
static double
factor_for(const p2p_method *table, const char *compressor)
{
    static const p2p_layer layer = { .name = "x", .rows = SIZE_MAX / 64, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition problem = {
        .size = sizeof problem, .layers = &layer, .layer_count = 1, .gradient = forbidden
    };
    p2pi_engine_config config = { .topology = t.topology,
                                  .metrics = &t.metrics,
                                  .table = table,
                                  .method = table->entry.name,
                                  .compressor = compressor,
                                  .smoothness = 100,
                                  .convexity = 1 };
    p2pi_factors factors;

    ck_ok(p2p_problem_new_custom(&config.problem, &problem, NULL, P2P_F32));
    ck_ok(p2pi_search(&config, 0, &factors));
    p2p_problem_destroy(&config.problem);
    return factors.of[0];
}

/*
 * A factor of 1 means that the step size is unchanged, and one above 1.4 that the search has raised it. A
 * user-defined method is searched only if it opts in.
 */
START_TEST(the_search_does_not_call_the_application)
{
    const p2p_method *built_in;
    p2p_method custom;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 3, .problem = "quadratic", .seed = 1 });
    ck_ok(p2pi_families_method("lead", &built_in));
    ck_assert_double_gt(factor_for(built_in, "identity"), 1.4);
    ck_assert_double_eq(factor_for(built_in, "qinf"), 1);
    custom = *built_in;
    ck_assert_double_eq(factor_for(&custom, "identity"), 1);
    custom.traits |= P2P_METHOD_SEARCH;
    ck_assert_double_gt(factor_for(&custom, "identity"), 1.4);
}
END_TEST

/*
 * The formula's step size is far too small here. The search must raise it, although many blocks of the surrogate's
 * coordinates differ between the nodes.
 */
START_TEST(the_search_leaves_a_tiny_step_size)
{
    p2pi_engine_config config = {
        .metrics = &t.metrics, .method = "mcm", .compressor = "qinf:bits=3", .smoothness = 1, .convexity = 1e-3
    };
    p2pi_factors factors;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 8, .problem = "quadratic", .seed = 1 });
    config.topology = t.topology;
    ck_ok(p2pi_families_method(config.method, &config.table));
    ck_ok(p2p_problem_new_builtin(&config.problem, "quadratic:dim=400", NULL, P2P_F64, 0, t.n, 1));
    ck_ok(p2pi_search(&config, 0.3, &factors));
    p2p_problem_destroy(&config.problem);
    ck_assert_double_gt(factors.of[0], 16);
}
END_TEST

/*
 * A trial with all entries would exceed the search's budget. The formula's step size for 3pcv2 shrinks with the
 * square root of the dimension, so 256 times the entries need about 16 times the factor.
 */
START_TEST(long_vectors_are_searched_on_short_ones)
{
    p2pi_engine_config config = {
        .metrics = &t.metrics, .method = "3pcv2", .compressor = "topk:k=10%", .smoothness = 1, .convexity = 1e-2
    };
    p2pi_factors factors[2];

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 3, .problem = "quadratic", .seed = 1 });
    config.topology = t.topology;
    ck_ok(p2pi_families_method(config.method, &config.table));
    for (size_t i = 0; i < 2; i++) {
        ck_ok(p2p_problem_new_builtin(&config.problem, i ? "quadratic:dim=25600" : "quadratic:dim=100", NULL, P2P_F64,
                                      0, t.n, 1));
        ck_ok(p2pi_search(&config, 0.3, &factors[i]));
        p2p_problem_destroy(&config.problem);
    }
    ck_assert_double_eq_tol(factors[1].of[0] / factors[0].of[0], 16, 6);
}
END_TEST

/*
 * With exact gradients, the momentum and the number of local steps follow from sqrt(mu / L). With minibatches, or
 * with compression in nesterov, they have fixed defaults.
 */
START_TEST(rules_follow_the_condition_number)
{
    double q;

    trial_open_logistic(&t, "complete", 3, "logistic:lambda=1e-3", "sample:heart");
    q = sqrt(t.convexity / t.smoothness);
    ck_assert_double_eq_tol(option_after("nesterov", "beta="), (1 - q) / (1 + q), 1e-12);
    ck_assert_double_eq_tol(option_after("nesterov", "step="), 1 / t.smoothness, 1e-12);
    ck_assert_double_eq(option_after("nesterov:up=sign", "beta="), 0.9);
    ck_assert_double_eq(option_after("fedcomgate", "tau="), ceil(1 / q));
    t.batch.samples = 4;
    ck_assert_double_eq(option_after("nesterov", "beta="), 0.9);
    ck_assert_double_eq(option_after("fedcomgate", "tau="), 4);
}
END_TEST

/* Exact averaging takes one round on a complete graph, and log2(8) = 3 rounds on the one-peer graph. */
START_TEST(uncompressed_gossip_averages_at_once)
{
    trial_open(&t,
               (trial_setup){
                   .topology = _i == 0 ? "complete" : "one-peer", .nodes = 8, .problem = "consensus", .seed = 1 });
    ck_ok(trial_start(&t, "choco-gossip", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, _i == 0 ? 1 : 3));
    ck_assert_double_lt(lockstep_error(&t.swarm, p2pi_engine_iterate(t.swarm.engines[0]).data), 1e-12);
}
END_TEST

START_TEST(an_adaptive_sparsifier_is_scaled)
{
    trial_open_logistic(&t, "ring", 3, "logistic:lambda=0.1", "sample:heart");
    ck_assert_double_lt(error_after("cold", "mlmc-topk:adaptive=yes,k=50%", WITHOUT_SEARCH, 300), 1e-3);
}
END_TEST

/*
 * The method uses the gradient vector as scratch memory, so it must be cleared in each round for x to stay bounded.
 */
START_TEST(the_gradient_of_a_consensus_stays_zero)
{
    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 6, .problem = "consensus:dim=2", .seed = 1 });
    ck_ok(trial_start(&t, "compressed-scaffnew", "auto"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 100));
    ck_assert_double_lt(p2p_vec_norm2(p2pi_engine_iterate(t.swarm.engines[0])), 10);
}
END_TEST

Suite *search_suite(void);

Suite *
search_suite(void)
{
    Suite *suite = suite_create("search");
    TCase *rules = tcase_create("rules"), *speed = tcase_create("speed");

    tcase_add_checked_fixture(rules, NULL, close_trial);
    tcase_add_test(rules, the_similarity_of_nodes_is_not_guessed);
    tcase_add_test(rules, the_scale_of_x_is_not_guessed);
    tcase_add_test(rules, a_stable_step_size_of_an_inexact_method_stays);
    tcase_add_test(rules, the_user_has_the_last_word);
    tcase_add_test(rules, the_search_does_not_call_the_application);
    tcase_add_test(rules, rules_follow_the_condition_number);
    tcase_add_loop_test(rules, uncompressed_gossip_averages_at_once, 0, 2);
    tcase_add_test(rules, the_gradient_of_a_consensus_stays_zero);
    tcase_add_test(rules, an_adaptive_sparsifier_is_scaled);
    suite_add_tcase(suite, rules);
    tcase_set_tags(speed, "once");
    tcase_add_checked_fixture(speed, NULL, close_trial);
    tcase_add_loop_test(speed, the_search_saves_two_thirds_of_the_rounds, 0, 4);
    tcase_add_test(speed, the_search_leaves_a_tiny_step_size);
    tcase_add_test(speed, a_method_for_games_is_searched_on_a_minimisation);
    tcase_add_test(speed, delays_of_similar_nodes_are_safe);
    tcase_add_test(speed, gains_are_safe_on_a_flat_loss);
    tcase_add_test(speed, long_vectors_are_searched_on_short_ones);
    tcase_add_loop_test(speed, an_unstable_step_size_is_reduced, 0, 3);
    suite_add_tcase(suite, speed);
    return suite;
}
