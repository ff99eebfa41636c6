/*
 * Attackers cannot ruin a model with flat directions, whatever the numbers of parameters and nodes.
 *
 * The honest nodes have f_i(x) = (x - p_i)' H (x - p_i) / 2, where H = 11' / d + FLAT I describes strongly correlated
 * features. Their optimum is therefore the mean of the p_i. The last nodes attack by sending a constant gradient.
 */
#include "applications.h"

#include <math.h>
#include <p2popt/random.h>

Suite *robust_sizes_suite(void);

enum { NODES_MAX = 21, DIM_MAX = 1000 };
static const double FLAT = 1e-5;

typedef struct {
    size_t dim, honest, attackers;
    const char *settings;
    double shift; /* of the initial point and the p_i */
    double limit; /* on the excess honest loss, relative to that of the initial point */
} scenario;

static const scenario scenarios[] = {
    /* The preconditioner needs few rounds. */
    { .dim = 129, .honest = 6, .attackers = 1, .settings = "max-byzantine=1 rounds=300", .limit = 0.05 },
    /* This tolerance excludes no site, which saves thousands of subsets and keeps a refit from repairing the model. */
    { .dim = 4, .honest = 19, .attackers = 2, .settings = "max-byzantine=2 tolerance=1e30", .limit = 0.05 },
    /* Only the slope guard protects these runs. */
    { .dim = 1000,
      .honest = 6,
      .attackers = 1,
      .settings = "max-byzantine=1 second-order=no rounds=1000",
      .limit = 0.05 },
    { .dim = 10,
      .honest = 5,
      .attackers = 2,
      .settings = "max-byzantine=2 second-order=no rounds=1000",
      .shift = 100,
      .limit = 0.25 },
    { .dim = 10,
      .honest = 4,
      .attackers = 1,
      .settings = "max-byzantine=1 second-order=no rounds=1000 site-rows=1,2,3,4,4",
      .limit = 0.25 },
    { .dim = 10, .honest = 7, .settings = "max-byzantine=1 second-order=no rounds=300", .limit = 0.01 },
};
enum { PRECONDITIONED = 2 };

static const scenario *current;
static double centres[NODES_MAX][DIM_MAX];

/* Sets g = H (x - centre), and returns the value of that quadratic. */
static double
quadratic(const double *centre, const double *x, double *g)
{
    double mean = 0, value = 0;

    for (size_t k = 0; k < current->dim; k++)
        mean += (x[k] - centre[k]) / (double)current->dim;
    for (size_t k = 0; k < current->dim; k++) {
        g[k] = mean + FLAT * (x[k] - centre[k]);
        value += g[k] * (x[k] - centre[k]) / 2;
    }
    return value;
}

static p2p_status
gradient_of_node(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    quadratic(centres[rank], x, g);
    for (size_t k = 0; rank >= current->honest && k < current->dim; k++)
        g[k] = k % 2 ? 1 : -1;
    return P2P_OK;
}

/*
 * The honest nodes' f - f* must fall to the scenario's fraction of its initial value. The preconditioned runs must
 * also be quick. Both limits are empirical.
 */
START_TEST(attackers_cannot_push_the_model_along_flat_directions)
{
    const scenario *s = current = &scenarios[_i];
    const p2p_solve_config problem = {
        .size = sizeof problem, .dim = s->dim, .gradient = gradient_of_node, .settings = s->settings
    };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    p2p_verdict verdict = { .size = sizeof verdict };
    double x[DIM_MAX] = { 0 }, optimum[DIM_MAX] = { 0 }, g[DIM_MAX];

    for (size_t i = 0; i < s->honest; i++) {
        p2p_random_normal(&random, s->dim, centres[i]);
        for (size_t k = 0; k < s->dim; k++) {
            centres[i][k] = s->shift + 1 + 0.1 * sin((double)i) + 0.3 * centres[i][k];
            optimum[k] += centres[i][k] / (double)s->honest;
            x[k] = s->shift;
        }
    }
    const double first = quadratic(optimum, x, g);

    ck_ok(p2p_solve_in_process(&problem, s->honest + s->attackers, x, &verdict));
    ck_assert_double_lt(quadratic(optimum, x, g) / first, s->limit);
    if (_i < PRECONDITIONED)
        ck_assert_uint_lt(verdict.rounds, 300);
}
END_TEST

static p2p_status
gradient_of_mean(void *user, size_t rank, const double *x, double *g)
{
    g[0] = x[0] - ((const double *)user)[rank];
    return P2P_OK;
}

/*
 * An alarm is a missing certificate, or one that excludes an honest site. With few sites and one parameter, some
 * often agree by chance, which makes the others look like outliers. The intended rate of alarms is 1 %.
 */
START_TEST(honest_means_rarely_raise_an_alarm)
{
    enum { RUNS = 100 };
    const size_t sites = _i ? 7 : 4;
    double means[NODES_MAX];
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = 1,
                                       .gradient = gradient_of_mean,
                                       .user = means,
                                       .settings = _i ? "max-byzantine=2 rounds=50" : "max-byzantine=1 rounds=50" };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    size_t alarms = 0;

    for (int run = 0; run < RUNS; run++) {
        p2p_verdict verdict = { .size = sizeof verdict };
        double x = 10;

        p2p_random_normal(&random, sites, means);
        ck_ok(p2p_solve_in_process(&problem, sites, &x, &verdict));
        alarms += verdict.outcome != P2P_APPROXIMATE || verdict.excluded > 0;
    }
    ck_assert_uint_le(alarms, 2);
}
END_TEST

Suite *
robust_sizes_suite(void)
{
    Suite *suite = suite_create("robust_sizes");
    TCase *tc = tcase_create("all");

    tcase_set_timeout(tc, 600); /* the eigendecompositions are slow under the sanitizers */
    tcase_add_loop_test(tc, attackers_cannot_push_the_model_along_flat_directions, 0,
                        sizeof scenarios / sizeof *scenarios);
    tcase_add_loop_test(tc, honest_means_rarely_raise_an_alarm, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
