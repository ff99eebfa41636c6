/*
 * Constants, schedules and variants that the claims of papers depend on.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>
#include <string.h>

Suite *papers_suite(void);

enum { N = 8, D = 20 };

static trial t;

static void
open_quadratics(void)
{
    trial_open(&t, (trial_setup){ .topology = "star", .nodes = N, .problem = "quadratic:dim=20", .seed = 1 });
}

static void
close_trial(void)
{
    trial_close(&t);
}

static void
run(const char *method, const char *compressor, uint32_t rounds)
{
    ck_ok(trial_start(&t, method, compressor));
    ck_ok(lockstep_rounds(&t.swarm, 0, rounds));
}

static double
parameter(const char *key)
{
    const char *at = strstr(p2pi_engine_parameters(t.swarm.engines[0]), key);

    ck_assert_ptr_nonnull(at);
    return strtod(at + strlen(key), NULL);
}

static const double *
model(size_t node)
{
    return p2pi_engine_iterate(t.swarm.engines[node]).data;
}

/*
 * The compressor keeps 2 random entries of the 15 largest of 20, which gives the bias b = sqrt(5 / 20) = 1/2 and the
 * variance v = 15 / 2 - 1 = 6.5. EF-BV sets lam = (1 - b) / ((1 - b)^2 + v). nu has v / N in place of v, unless the
 * nodes share their random numbers.
 */
START_TEST(ef_bv_uses_bias_and_variance)
{
    run("ef-bv", "rtopk:k=2,ratio=7.5,scale=1", 0);
    ck_assert_double_eq_tol(parameter("lam="), 0.5 / (0.25 + 6.5), 1e-12);
    ck_assert_double_eq_tol(parameter("nu="), 0.5 / (0.25 + 6.5 / N), 1e-12);
    trial_reach(&t, 1e-4, 3000);
    run("ef-bv", "randk:k=4,shared=1", 0);
    ck_assert_double_eq(parameter("nu="), parameter("lam="));
    ck_assert_int_eq(trial_start(&t, "ef-bv", "ef14(topk)"), P2P_ENOTSUP);
}
END_TEST

static double
chosen(const char *method, const char *compressor, const char *key)
{
    run(method, compressor, 0);
    return parameter(key);
}

/* If all nodes omit the same entries, the mean of their messages has the variance of one message. */
START_TEST(common_errors_do_not_average_out)
{
    const char *shared = "randk:k=1,shared=1+qinf:bits=8";
    const double lam = chosen("ef-bv", shared, "lam=");
    double moved[2];

    ck_assert_double_eq(parameter("nu="), lam);
    ck_assert_double_lt(chosen("sgd", shared, "step=") * t.smoothness, 0.1);
    for (int k = 0; k < 2; k++) {
        run("canita", k ? "randk:k=1,shared=1" : "randk:k=1", 300);
        moved[k] = p2p_vec_norm2(p2pi_engine_iterate(t.swarm.engines[0]));
    }
    ck_assert_double_lt(moved[1], 0.5 * moved[0]); /* canita does not report its schedule */
}
END_TEST

static const char *const biased_random[] = { "rtopk:k=2,scale=1",        "rtopk:k=2,ratio=10",
                                             "randk:k=4,scale=0",        "bernoulli:p=0.3,scale=0",
                                             "scaled(randk:k=4)",        "topk:k=10+qsgd:levels=1",
                                             "layers(randk:k=4,scale=0)" };

/* Equal entries are the worst case of these compressors. */
START_TEST(bias_and_variance_are_bounds)
{
    enum { DRAWS = 1000 };
    double entries[3][D] = { { 0 } }, square = 0;
    const p2p_vec x = { entries[0], D, P2P_F64 }, q = { entries[1], D, P2P_F64 }, mean = { entries[2], D, P2P_F64 };
    p2p_compressor *c;
    uint8_t bytes[1024];
    size_t len;

    p2p_vec_fill(x, 1 / sqrt(D));
    ck_ok(p2p_compressor_new(&c, biased_random[_i], &(p2p_vector_shape){ D, P2P_F64, 1 }));
    for (p2p_message_context env = { .seed = 1, .scale = 1 }; env.round < DRAWS; env.round++) {
        ck_ok(p2p_compressor_encode(c, p2p_view_of(x), &env, bytes, sizeof bytes, &len));
        ck_ok(p2p_compressor_decode(c, &env, bytes, len, q));
        p2p_vec_axpy(mean, 1.0 / DRAWS, p2p_view_of(q));
        square += p2p_vec_dot(p2p_view_of(q), p2p_view_of(q)) / DRAWS;
    }
    ck_assert_double_eq_tol(p2p_vec_distance(p2p_view_of(mean), p2p_view_of(x)), p2p_compressor_constants_of(c)->bias,
                            0.02);
    ck_assert_double_le(square - pow(p2p_vec_norm2(p2p_view_of(mean)), 2),
                        1.05 * p2p_compressor_constants_of(c)->variance);
    p2p_compressor_destroy(&c);
}
END_TEST

static const struct {
    const char *compressor;
    double lam, eta;
} dore_defaults[] = { { "qinf:bits=1", 0.1, 1 },
                      { "qsgd:norm=inf,levels=1", 0.1, 1 },
                      { "randk:k=12", 0.1, 1 },
                      { "randk:k=10", 0.1, 0 },
                      { "randk:k=2", 0.05, 0 } };

/*
 * The paper uses lam = 0.1 and beta = eta = 1. Rand-k has the variance 20 / k - 1. From a variance of 1 (k = 10), the
 * error feedback would grow, so eta is 0. A variance above 4 (k = 2) also needs a smaller lam.
 */
START_TEST(dore_has_the_constants_of_its_paper_if_they_are_stable)
{
    run("dore", dore_defaults[_i].compressor, 0);
    ck_assert_double_eq_tol(parameter("lam="), dore_defaults[_i].lam, 1e-12);
    ck_assert_double_eq(parameter(",eta="), dore_defaults[_i].eta);
    ck_assert_double_eq(parameter("beta="), 1);
    trial_reach(&t, 1e-4, 3000);
}
END_TEST

/*
 * Keeping 4 of 20 entries gives the variance omega = 20 / 4 - 1 = 4. For MCM, alpha = 1 / (2 (1 + omega)). MARINA's
 * non-convex step size is 1 / (L (1 + sqrt((1 - p) omega / (p N)))), with p = 1 / (1 + omega).
 */
START_TEST(mcm_and_marina_have_the_constants_of_their_papers)
{
    run("mcm", "randk:k=4", 0);
    ck_assert_double_eq_tol(parameter("alpha-down="), 0.1, 1e-12);
    t.convexity = 0;
    run("marina", "randk:k=4", 0);
    ck_assert_double_eq_tol(parameter("step=") * t.smoothness, 1 / (1 + sqrt(0.8 * 4 / (0.2 * N))), 1e-12);
}
END_TEST

/* Without its cheaper levels, adacgd would equal clag. With them it saves bits, by an empirical 10 % at least. */
START_TEST(adacgd_uses_its_default_levels)
{
    double bits;

    run("clag", "topk:k=50%", 0);
    trial_reach(&t, 1e-8, 2000);
    bits = t.swarm.bits_up;
    run("adacgd", "topk:k=50%", 0);
    trial_reach(&t, 1e-8, 2000);
    ck_assert_double_lt(t.swarm.bits_up, 0.9 * bits);
}
END_TEST

/* Without compression, liec-sgd equals sgd, provided that it applies the same step size schedule. */
START_TEST(liec_follows_a_schedule)
{
    double x[D];

    run("sgd:step=0.1/L,schedule=cosine,total=10", "identity", 10);
    memcpy(x, model(0), sizeof x);
    run("liec-sgd:step=0.1/L,schedule=cosine,total=10,period=4,layers=yes", "identity", 10);
    ck_assert_double_lt(lockstep_error(&t.swarm, x), 1e-12);
}
END_TEST

static double
operator_at(size_t node, const double *x, size_t j)
{
    return t.diagonal[node][j] * x[j] - t.linear[node][j];
}

static bool
coin_of(uint32_t round, double p)
{
    p2p_random random = p2p_random_open(t.seed, 0, round, P2P_STREAM_METHOD);
    double u;

    p2p_random_uniform(&random, 1, &u);
    return u < p;
}

/*
 * All nodes send the same half of the entries, doubled. Without compression, the old snapshot would cancel. Each
 * entry must therefore match the update either with or without the compressed term q. w is the snapshot of x.
 */
START_TEST(optimistic_masha_follows_its_equations)
{
    const double step = 0.01, p = 0.3, alpha = 0.7;
    double x[D] = { 0 }, old_x[D] = { 0 }, w[D] = { 0 }, old_w[D] = { 0 };
    int snapshots = 0;

    run("optimistic-masha:step=0.01,p=0.3,alpha=0.7", "randk:k=10,shared=1,vt=f64", 0);
    for (uint32_t round = 0; round < 20; round++) {
        size_t sent = 0;

        ck_ok(lockstep_round(&t.swarm, round));
        for (size_t j = 0; j < D; j++) {
            double next = x[j] + p * (w[j] - x[j]), q = 0;

            for (size_t i = 0; i < N; i++) {
                const double now = operator_at(i, x, j), at_snapshot = operator_at(i, old_w, j);

                next -= step * at_snapshot / N;
                q += 2 * (now - at_snapshot + alpha * (now - operator_at(i, old_x, j))) / N;
            }
            if (fabs(model(1)[j] - next) > 1e-13) {
                ck_assert_double_eq_tol(model(1)[j], next - step * q, 1e-13);
                sent++;
            }
        }
        ck_assert_uint_eq(sent, round == 0 ? 0 : D / 2);
        memcpy(old_w, w, sizeof w);
        if (coin_of(round, p)) {
            memcpy(w, x, sizeof w);
            snapshots++;
        }
        memcpy(old_x, x, sizeof x);
        memcpy(x, model(1), sizeof x);
    }
    ck_assert_int_ge(snapshots, 3);
}
END_TEST

/* Rounds 0 to 10 and round 13 send whole matrices. After them, the model has received all gradients in full. */
START_TEST(greedylore_keeps_the_error_at_a_new_basis)
{
    double x[D] = { 0 };

    run("greedylore:step=0.01,optimiser=sgd,up=(greedylore:rank=1,rows=4,tau=3)", "auto", 0);
    for (uint32_t round = 0; round < 15; round++) {
        for (size_t j = 0; j < D; j++)
            for (size_t i = 0; i < N; i++)
                x[j] -= 0.01 / N * (t.diagonal[i][j] * model(0)[j] - t.linear[i][j]);
        ck_ok(lockstep_round(&t.swarm, round));
        ck_assert_int_eq(lockstep_error(&t.swarm, x) < 1e-12, round <= 10 || round == 13);
    }
}
END_TEST

/* Without the compression error, round 13 is a gradient step. */
START_TEST(greedylore_can_drop_the_error)
{
    double x[D];

    run("greedylore:step=0.01,optimiser=sgd,up=(greedylore:rank=1,rows=4,tau=3,carry=drop)", "auto", 13);
    memcpy(x, model(0), sizeof x);
    for (size_t j = 0; j < D; j++)
        for (size_t i = 0; i < N; i++)
            x[j] -= 0.01 / N * operator_at(i, model(0), j);
    ck_ok(lockstep_round(&t.swarm, 13));
    ck_assert_double_lt(lockstep_error(&t.swarm, x), 1e-12);
}
END_TEST

START_TEST(threelc_keeps_its_code_unless_another_one_is_given)
{
    run(_i == 0 ? "3lc:up=threelc:s=1.5" : "3lc:up=(threelc:s=1.5,code=tritz)", "auto", 1);
    ck_assert_int_eq(strstr(p2pi_engine_parameters(t.swarm.engines[0]), "code=best") != NULL, _i == 0);
}
END_TEST

/* A sketch would save nothing here, so each of the N - 1 workers sends just its D doubles in a round. */
START_TEST(sketched_ams_sends_short_vectors_once)
{
    run(_i == 0 ? "sketched-ams:step=0.01" : "sketched-ams:step=0.01,averaging=parameter", "auto", 1);
    ck_assert_double_eq(t.swarm.bits_up, (N - 1) * D * 64);
    run(_i == 0 ? "sketched-ams" : "sketched-ams:averaging=parameter", "auto", 0);
    trial_reach(&t, 1e-2, 5000);
}
END_TEST

/* Without compression, the references of dasha are the gradients. */
START_TEST(dasha_applies_a_robust_aggregator_to_its_references)
{
    double x[D];

    t.aggregator = "median";
    run("gd:step=0.1/L", "identity", 10);
    memcpy(x, model(0), sizeof x);
    run("dasha:step=0.1/L", "identity", 10);
    ck_assert_double_lt(lockstep_error(&t.swarm, x), 1e-12);
}
END_TEST

/* The personalised optimum x solves sum D_i (a x + (1 - a) l_i / D_i) = sum l_i, so it is the optimum of f. */
START_TEST(scafflix_provides_its_personalised_models)
{
    run("scafflix:alpha=0.3,local-tol=1e-12", "identity", 400);
    for (size_t i = 0; i < N; i++)
        for (size_t j = 0; j < D; j++)
            ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_personal(t.swarm.engines[i]), j),
                                    0.3 * t.optimum[j] + 0.7 * t.linear[i][j] / t.diagonal[i][j], 1e-8);
}
END_TEST

Suite *
papers_suite(void)
{
    Suite *suite = suite_create("papers");
    TCase *tc = tcase_create("papers");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, open_quadratics, close_trial);
    tcase_add_test(tc, ef_bv_uses_bias_and_variance);
    tcase_add_test(tc, common_errors_do_not_average_out);
    tcase_add_loop_test(tc, bias_and_variance_are_bounds, 0, sizeof biased_random / sizeof *biased_random);
    tcase_add_loop_test(tc, dore_has_the_constants_of_its_paper_if_they_are_stable, 0,
                        sizeof dore_defaults / sizeof *dore_defaults);
    tcase_add_test(tc, mcm_and_marina_have_the_constants_of_their_papers);
    tcase_add_test(tc, adacgd_uses_its_default_levels);
    tcase_add_test(tc, liec_follows_a_schedule);
    tcase_add_test(tc, optimistic_masha_follows_its_equations);
    tcase_add_test(tc, greedylore_keeps_the_error_at_a_new_basis);
    tcase_add_test(tc, greedylore_can_drop_the_error);
    tcase_add_loop_test(tc, threelc_keeps_its_code_unless_another_one_is_given, 0, 2);
    tcase_add_loop_test(tc, sketched_ams_sends_short_vectors_once, 0, 2);
    tcase_add_test(tc, dasha_applies_a_robust_aggregator_to_its_references);
    tcase_add_test(tc, scafflix_provides_its_personalised_models);
    suite_add_tcase(suite, tc);
    return suite;
}
