/* byz-ef21 against its recursion, and the gain of its momentum. */
#include "trial.h"

#include <math.h>

Suite *byz_ef21_suite(void);

enum { N = 4, D = 6, ROUNDS = 40 };

static trial t;

/* Runs the recursion on x, with the plain mean and topk:k=1. Returns how often the momentum was restarted. */
static int
reference(double step, double momentum, double *x)
{
    double h[N][D] = { { 0 } }, v[D] = { 0 }, y[D], g[D];
    int restarts = 0;

    for (int round = 0; round < ROUNDS; round++) {
        double uphill = 0;

        for (size_t k = 0; k < D; k++)
            y[k] = x[k] + momentum * v[k];
        for (size_t i = 0; i < N; i++) {
            size_t top = 0;

            for (size_t k = 0; k < D; k++) {
                g[k] = t.diagonal[i][k] * y[k] - t.linear[i][k];
                top = fabs(g[k] - h[i][k]) > fabs(g[top] - h[i][top]) ? k : top;
            }
            h[i][top] = g[top];
        }
        for (size_t k = 0; k < D; k++) {
            const double next = y[k] - step * (h[0][k] + h[1][k] + h[2][k] + h[3][k]) / N;

            v[k] = next - x[k];
            uphill += (y[k] - next) * v[k];
            x[k] = next;
        }
        for (size_t k = 0; k < D && uphill > 0; k++)
            v[k] = 0;
        restarts += uphill > 0;
    }
    return restarts;
}

/* The run must include a restart of the momentum, so that the comparison covers that branch too. */
START_TEST(it_equals_the_reference)
{
    double x[D] = { 0 };

    trial_open(&t,
               (trial_setup){
                   .topology = _i == 0 ? "star" : "complete", .nodes = N, .problem = "quadratic:dim=6", .seed = 1 });
    ck_ok(trial_start(&t, "byz-ef21:step=0.02,momentum=0.9", "topk:k=1"));
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    ck_assert_int_gt(reference(0.02, 0.9, x), 0);
    ck_assert_double_lt(lockstep_error(&t.swarm, x), 1e-12);
    trial_close(&t);
}
END_TEST

static double
error_of(const char *method)
{
    ck_ok(trial_start(&t, method, "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 200));
    return lockstep_error(&t.swarm, t.optimum);
}

START_TEST(momentum_accelerates_it)
{
    trial_open_logistic(&t, "complete", N, "logistic:lambda=0.001", "sample:heart");
    ck_assert_double_lt(100 * error_of("byz-ef21"), error_of("byz-ef21:momentum=0"));
    trial_close(&t);
}
END_TEST

/* Builds up the momentum "v" with a step size so small that it never points uphill, which would restart it. */
static void
start_slowly(void)
{
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = N, .problem = "quadratic:dim=6", .seed = 1 });
    t.aggregator = "trimmed-mean:f=1";
    ck_ok(trial_start(&t, "byz-ef21:step=1e-6,momentum=0.9", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
}

/*
 * On a complete graph, each node acts as a server (root). This imitates a correction of root 0's model by the others.
 */
static p2p_status
correct_root(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message)
{
    (void)user, (void)round, (void)from, (void)to, (void)message;
    p2p_vec_set(p2pi_engine_root_model(t.swarm.engines[0]), 0, 1e-3);
    return P2P_OK;
}

/*
 * The correction clears only root 0's momentum. The regular restart after 256 rounds makes the momenta equal again.
 */
START_TEST(a_corrected_root_restarts_and_all_roots_do_later)
{
    start_slowly();
    t.swarm.said = correct_root;
    ck_ok(lockstep_round(&t.swarm, 10));
    t.swarm.said = NULL;
    ck_assert_double_eq(trial_state(&t, 0, "v", 0)[0], 0);
    ck_assert_double_ne(trial_state(&t, 1, "v", 0)[0], 0);
    ck_ok(lockstep_rounds(&t.swarm, 11, 256));
    ck_assert_mem_eq(trial_state(&t, 0, "v", 0), trial_state(&t, 1, "v", 0), D * sizeof(double));
    trial_close(&t);
}
END_TEST

Suite *
byz_ef21_suite(void)
{
    Suite *suite = suite_create("byz_ef21");
    TCase *tc = tcase_create("byz-ef21");

    tcase_add_loop_test(tc, it_equals_the_reference, 0, 2);
    tcase_add_test(tc, momentum_accelerates_it);
    tcase_add_test(tc, a_corrected_root_restarts_and_all_roots_do_later);
    suite_add_tcase(suite, tc);
    return suite;
}
