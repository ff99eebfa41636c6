/*
 * ef21-sgdm against the recursion of the paper, and its convergence.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

#include <math.h>

Suite *ef21_sgdm_suite(void);

enum { N = 4, D = 6, ROUNDS = 30 };

static trial t;

/* Runs the paper's recursion from x = 0 with topk:k=1. v is a node's momentum, and h the server's estimate of it. */
static void
reference(double step, double eta, double *x)
{
    double v[N][D], h[N][D];

    for (size_t i = 0; i < N; i++)
        for (size_t k = 0; k < D; k++)
            v[i][k] = h[i][k] = -t.linear[i][k];
    for (int round = 0; round < ROUNDS; round++) {
        for (size_t k = 0; k < D; k++)
            x[k] -= step * (h[0][k] + h[1][k] + h[2][k] + h[3][k]) / N;
        for (size_t i = 0; i < N; i++) {
            size_t top = 0;

            for (size_t k = 0; k < D; k++) {
                v[i][k] = (1 - eta) * v[i][k] + eta * (t.diagonal[i][k] * x[k] - t.linear[i][k]);
                top = fabs(v[i][k] - h[i][k]) > fabs(v[i][top] - h[i][top]) ? k : top;
            }
            h[i][top] = v[i][top];
        }
    }
}

START_TEST(it_equals_the_reference_and_converges)
{
    double x[D] = { 0 };

    trial_open(&t,
               (trial_setup){
                   .topology = _i == 0 ? "star" : "complete", .nodes = N, .problem = "quadratic:dim=6", .seed = 1 });
    ck_ok(trial_start(&t, "ef21-sgdm:step=0.01,eta=0.3", "topk:k=1"));
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    reference(0.01, 0.3, x);
    ck_assert_double_lt(lockstep_error(&t.swarm, x), 1e-12);
    ck_ok(trial_start(&t, "ef21-sgdm", "topk:k=2"));
    trial_reach(&t, 1e-9, 5000);
    trial_close(&t);
}
END_TEST

/* Mean squared error of the rounds 2000 to 3000. */
static double
noise_floor(const char *method)
{
    double sum = 0;

    ck_ok(trial_start(&t, method, "topk:k=1"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 2000));
    for (uint32_t k = 2000; k < 3000; k += 50) {
        ck_ok(lockstep_rounds(&t.swarm, k, k + 50));
        sum += pow(lockstep_error(&t.swarm, t.optimum), 2);
    }
    return sum / 20;
}

/* The momentum averages out the noise of minibatches of one sample. The factor 5 is empirical. */
START_TEST(single_samples_disturb_it_less_than_ef21)
{
    trial_open_logistic(&t, "star", N, "logistic:lambda=0.1", "sample:heart");
    t.batch.samples = 1;
    ck_assert_double_lt(5 * noise_floor("ef21-sgdm:step=0.02/L"), noise_floor("ef21:step=0.02/L"));
    trial_close(&t);
}
END_TEST

Suite *
ef21_sgdm_suite(void)
{
    Suite *suite = suite_create("ef21_sgdm");
    TCase *tc = tcase_create("ef21-sgdm");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, it_equals_the_reference_and_converges, 0, 2);
    tcase_add_test(tc, single_samples_disturb_it_less_than_ef21);
    suite_add_tcase(suite, tc);
    return suite;
}
