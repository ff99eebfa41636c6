/*
 * Runs each pair of seven features on eight nodes that crash, freeze and are partitioned; see COMBINING FEATURES in
 * p2popt-features(7). The problem is a chain of springs with different stiffnesses and loads at each site. Its matrix
 * is tridiagonal, so Gaussian elimination gives the solution with which every successful result is compared.
 */
#include "cluster.h"
#include "core/node/stepping.h"
#include "core/sim/churn.h"
#include "random_choice.h"
#include "runner.h"

#include <stdlib.h>
#include <string.h>

/* SCHEDULE is a time-varying graph, and SPARSE a large, ill-conditioned problem. */
enum { SCHEDULE = 1, SLOW_LINK = 2, SPARSE = 4, NOISE = 8, F32 = 16, ROBUST = 32, CONTINUOUS = 64 };
enum { NODES = 8, SMALL_DIM = 6, LARGE_DIM = 2100 /* too large for a dense Hessian */ };
/* Continuous mode is stopped once each node has published this many models, or after this many rounds. */
enum { MODELS = 4, ROUNDS_MAX = 1500 };
enum { SECONDS_MAX = 20000 };
enum { SEED = 2 };
static const double SLOW_DELAY = 1; /* seconds, which is 20 times the latency of the other links */
static const p2p_sim_links faults = { .churn = 6, .churn_every = 0.5, .churn_for = 1 };

typedef struct {
    double stiffness[LARGE_DIM + 1]; /* of the spring between entries k - 1 and k; 0 at both ends */
    double load[LARGE_DIM];
} chain;

typedef struct {
    chain chain;
    p2p_problem *problem;
    bool has_started, has_ended;
    size_t models;       /* published in continuous mode since the node started */
    p2p_verdict verdict; /* of the latest such model, or else of the run */
} site;

static struct {
    unsigned features, seed;
    bool is_vi;
    size_t dim;
    double ridge, skew; /* multiples of the identity and of a skew-symmetric matrix in each operator */
    double noise;       /* the largest error in an entry of a gradient */
    double solution[LARGE_DIM];
    double spread; /* the mean excess loss of the sites' own solutions */
    double error;  /* the largest of any successful result */
    chain mean;
    size_t restarts;
    p2p_random random;
    p2p_swarm *swarm;
    cluster cluster;
    p2pi_sim *network;
    p2pi_churn *churn; /* NULL until all nodes have started */
    site sites[NODES];
} trial;

/* ---- the problem */

static double
force(const chain *c, const double *x, size_t k)
{
    const double left = k > 0 ? x[k - 1] : 0, right = k + 1 < trial.dim ? x[k + 1] : 0;

    return c->stiffness[k] * (x[k] - left) + c->stiffness[k + 1] * (x[k] - right) + trial.ridge * x[k] +
           trial.skew * (right - left);
}

static p2p_status
gradient(void *user, p2p_view point, const size_t *samples, size_t count, p2p_vec out)
{
    const chain *c = user;
    double x[LARGE_DIM], g[LARGE_DIM];

    (void)samples, (void)count;
    p2p_vec_convert((p2p_vec){ x, trial.dim, P2P_F64 }, point);
    for (size_t k = 0; k < trial.dim; k++)
        g[k] = force(c, x, k) - c->load[k];
    if (trial.noise > 0) {
        double uniform[LARGE_DIM];

        p2p_random_uniform(&trial.random, trial.dim, uniform);
        for (size_t k = 0; k < trial.dim; k++)
            g[k] += trial.noise * (2 * uniform[k] - 1);
    }
    p2p_vec_convert(out, (p2p_view){ g, trial.dim, P2P_F64 });
    return P2P_OK;
}

/* The Thomas algorithm. */
static void
solve_directly(const chain *c, double *x)
{
    double upper[LARGE_DIM];

    for (size_t k = 0; k < trial.dim; k++) {
        const double lower = -c->stiffness[k] - trial.skew;
        const double pivot = c->stiffness[k] + c->stiffness[k + 1] + trial.ridge - (k > 0 ? lower * upper[k - 1] : 0);

        upper[k] = (trial.skew - c->stiffness[k + 1]) / pivot;
        x[k] = (c->load[k] - (k > 0 ? lower * x[k - 1] : 0)) / pivot;
    }
    for (size_t k = trial.dim - 1; k-- > 0;)
        x[k] -= upper[k] * x[k + 1];
}

static double
excess_loss(p2p_view x)
{
    double error[LARGE_DIM], loss = 0;

    for (size_t k = 0; k < trial.dim; k++)
        error[k] = p2p_vec_get(x, k) - trial.solution[k];
    for (size_t k = 0; k < trial.dim; k++)
        loss += error[k] * force(&trial.mean, error, k) / 2;
    return loss;
}

/* The local solutions differ by up to 0.2, so omitting a site changes the result by about 0.01. */
static void
make_problems(void)
{
    const p2p_layer layer = { .name = "x", .rows = trial.dim, .cols = 1 };
    const p2p_problem_vt table = { .size = sizeof table,
                                   .layers = &layer,
                                   .layer_count = 1,
                                   .grad = gradient,
                                   .flags = trial.is_vi ? P2P_PROBLEM_GAME : 0 };
    double local[LARGE_DIM];

    for (site *s = trial.sites; s < trial.sites + NODES; s++) {
        for (size_t k = 0; k < trial.dim; k++) {
            s->chain.stiffness[k] = k > 0 ? 1 + below(&trial.random, 2) : 0;
            local[k] = 3 + cos(5.0 * (double)k / (double)trial.dim) + below(&trial.random, 0.2);
        }
        for (size_t k = 0; k < trial.dim; k++) {
            s->chain.load[k] = force(&s->chain, local, k);
            trial.mean.load[k] += s->chain.load[k] / NODES;
            trial.mean.stiffness[k] += s->chain.stiffness[k] / NODES;
        }
        ck_ok(p2p_problem_callback(&s->problem, &table, &s->chain, trial.features & F32 ? P2P_F32 : P2P_F64));
    }
    solve_directly(&trial.mean, trial.solution);
    for (size_t rank = 0; rank < NODES; rank++) {
        solve_directly(&trial.sites[rank].chain, local);
        trial.spread += excess_loss((p2p_view){ local, trial.dim, P2P_F64 }) / NODES;
    }
}

/* ---- the run */

/* A robust minimisation only claims a small excess loss relative to the spread; see p2popt-byzantine(7). */
static void
measure_error(const p2p_report *report)
{
    if (!p2p_verdict_is_success(report->verdict, trial.features & ROBUST ? 1 : 0))
        return;
    if (p2p_vec_first_nonfinite(report->x) < trial.dim)
        trial.error = INFINITY;
    else if ((trial.features & ROBUST) && !trial.is_vi)
        trial.error = fmax(trial.error, excess_loss(report->x) / trial.spread);
    else
        for (size_t k = 0; k < trial.dim; k++)
            trial.error = fmax(trial.error, fabs(p2p_vec_get(report->x, k) / trial.solution[k] - 1));
}

static void
on_check(void *user, const p2p_report *report)
{
    (void)user;
    measure_error(report);
    trial.sites[report->rank].verdict = *report->verdict;
    trial.sites[report->rank].models++;
}

static void
on_report(void *user, const p2p_report *report)
{
    site *s = &trial.sites[report->rank];

    (void)user;
    if (report->end == P2P_END_NONE)
        return;
    measure_error(report);
    s->has_ended = true;
    if (s->models == 0)
        s->verdict = *report->verdict;
}

static int
delay_first_link(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)packet;
    *delay = from + to == 1 ? SLOW_DELAY : 0;
    return 1;
}

static p2p_status
start(size_t rank)
{
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = trial.swarm,
                                     .rank = rank,
                                     .problem = trial.sites[rank].problem,
                                     .on_report = on_report,
                                     .on_check = trial.features & CONTINUOUS ? on_check : NULL,
                                     .on_log = cluster_on_log,
                                     .user = &trial.cluster };

    trial.sites[rank].models = 0;
    trial.sites[rank].has_ended = false;
    cluster_wake(&trial.cluster, rank, cluster_now(&trial.cluster));
    return p2p_simulator_node(trial.cluster.simulator, &trial.cluster.node[rank], &config);
}

static p2p_status
inject_faults(void)
{
    p2pi_fault fault;
    size_t rank;

    for (rank = 0; rank < NODES; rank++)
        if (!trial.sites[rank].has_started)
            return P2P_OK;
    if (trial.churn == NULL)
        P2P_TRY(p2pi_churn_new(&trial.churn, trial.network, &faults, trial.seed, NODES));
    while ((fault = p2pi_churn_next(trial.churn, &rank)) != P2PI_FAULT_NONE)
        if (fault == P2PI_FAULT_KILL && !trial.sites[rank].has_ended) {
            cluster_kill(&trial.cluster, rank);
            trial.sites[rank].has_ended = false;
        } else if (!trial.sites[rank].has_ended) {
            P2P_TRY(start(rank));
            trial.restarts++;
        }
    return P2P_OK;
}

static bool
all_have_published(void)
{
    for (size_t rank = 0; rank < NODES; rank++)
        if (trial.sites[rank].models < MODELS)
            return false;
    return true;
}

static p2p_status
step_node(void *user, size_t rank)
{
    p2p_node **node = &trial.cluster.node[rank];
    p2p_event event = { .size = sizeof event };

    (void)user;
    while (*node != NULL && event.kind != P2P_EVENT_WAIT) {
        P2P_TRY(p2p_node_step(*node, &event));
        trial.sites[rank].has_started |= event.round > 0;
        if (event.kind == P2P_EVENT_END)
            p2p_node_destroy(node);
        else if ((trial.features & CONTINUOUS) && (all_have_published() || event.round >= ROUNDS_MAX))
            p2p_node_stop(*node);
    }
    return event.error.status != P2P_OK ? p2p_fail(event.error.status, "%s", event.error.text) : inject_faults();
}

static p2p_status
run(void)
{
    static const struct {
        unsigned feature;
        const char *name, *value;
    } settings[] = {
        { SCHEDULE, "topology", "matchings:exponential" },
        { F32, "dtype", "f32" },
        { ROBUST, "max-byzantine", "1" },
        { CONTINUOUS, "rounds", "never" },
    };

    trial.random = p2p_random_open(trial.seed, 0, 0, P2P_STREAM_CHANNEL);
    make_problems();
    ck_ok(cluster_open(&trial.cluster, NODES, getenv("VERBOSE") != NULL));
    ck_ok(cluster_describe(&trial.swarm, NODES, (const char *const[]){ NULL }));
    for (size_t i = 0; i < COUNT(settings); i++)
        if (trial.features & settings[i].feature)
            ck_ok(p2p_swarm_set(trial.swarm, settings[i].name, settings[i].value));
    for (size_t rank = 0; rank < NODES; rank++)
        P2P_TRY(start(rank));
    trial.network = trial.cluster.node[0]->driver.simulated.network;
    if (trial.features & SLOW_LINK)
        p2pi_sim_set_fate(trial.network, delay_first_link, NULL);
    return cluster_run(&trial.cluster, step_node, NULL, SECONDS_MAX);
}

static void
prepare(unsigned features, bool is_vi)
{
    memset(&trial, 0, sizeof trial);
    trial.features = features;
    trial.is_vi = is_vi;
    trial.dim = features & SPARSE ? LARGE_DIM : SMALL_DIM;
    trial.ridge = features & SPARSE ? 1e-4 : 0.5;
    trial.noise = features & NOISE ? 1e-7 : 0;
    trial.skew = is_vi ? trial.ridge : 0;
    trial.seed = SEED;
}

static void
clean_up(void)
{
    cluster_close(&trial.cluster);
    for (size_t rank = 0; rank < NODES; rank++)
        p2p_problem_destroy(&trial.sites[rank].problem);
    p2p_swarm_destroy(&trial.swarm);
    free(trial.churn);
}

/* ---- the tests */

/*
 * Every node must have this outcome, and no successful result may have a larger error. The large problem must use a
 * Newton restart unless the run is robust, and the slow link must go on standby where that is supported.
 */
static void
expect(p2p_outcome outcome, double error)
{
    const bool has_restart = (trial.features & (SPARSE | ROBUST)) == SPARSE;
    const bool has_standby = (trial.features & (SLOW_LINK | SCHEDULE | ROBUST | CONTINUOUS)) == SLOW_LINK;

    ck_ok(run());
    ck_assert_uint_gt(trial.restarts, 0);
    ck_assert_double_le(trial.error, error);
    for (const site *s = trial.sites; s < trial.sites + NODES; s++) {
        ck_assert_msg(s->has_ended && s->verdict.outcome == outcome, "%s", p2p_verdict_text(&s->verdict).s);
        ck_assert(s->verdict.has_newton_restart || !has_restart);
        ck_assert_int_eq(s->verdict.had_standby != 0, has_standby);
        ck_assert(outcome != P2P_NOT_CONVERGED || s->verdict.stall == P2P_STALLED_BY_ROUNDING);
    }
}

/* The error limits are empirical. The 21st pair, SCHEDULE | ROBUST, is refused. */
static const struct {
    unsigned features;
    p2p_outcome outcome;
    double error;
} pairs[] = {
    { SCHEDULE | SLOW_LINK, P2P_CONVERGED, 1e-6 },  { SCHEDULE | SPARSE, P2P_CONVERGED, 1e-9 },
    { SCHEDULE | NOISE, P2P_CONVERGED, 1e-5 },      { SCHEDULE | F32, P2P_CONVERGED, 1e-3 },
    { SCHEDULE | CONTINUOUS, P2P_CONVERGED, 1e-6 }, { SLOW_LINK | SPARSE, P2P_CONVERGED, 1e-9 },
    { SLOW_LINK | NOISE, P2P_CONVERGED, 1e-5 },     { SLOW_LINK | F32, P2P_CONVERGED, 1e-3 },
    { SLOW_LINK | ROBUST, P2P_APPROXIMATE, 0.04 },  { SLOW_LINK | CONTINUOUS, P2P_CONVERGED, 1e-6 },
    { SPARSE | NOISE, P2P_NOT_CONVERGED, 0 },       { SPARSE | F32, P2P_STATIONARY, 1e-3 },
    { SPARSE | ROBUST, P2P_APPROXIMATE, 0.1 },      { SPARSE | CONTINUOUS, P2P_CONVERGED, 1e-9 },
    { NOISE | F32, P2P_CONVERGED, 1e-3 },           { NOISE | ROBUST, P2P_APPROXIMATE, 0.04 },
    { NOISE | CONTINUOUS, P2P_CONVERGED, 1e-5 },    { F32 | ROBUST, P2P_APPROXIMATE, 0.04 },
    { F32 | CONTINUOUS, P2P_CONVERGED, 1e-3 },      { ROBUST | CONTINUOUS, P2P_APPROXIMATE, 0.04 },
};

START_TEST(a_pair_has_its_documented_outcome)
{
    prepare(pairs[_i].features, false);
    expect(pairs[_i].outcome, pairs[_i].error);
}
END_TEST

START_TEST(a_robust_run_refuses_a_schedule)
{
    prepare(SCHEDULE | ROBUST, false);
    ck_assert_int_ne(run(), P2P_OK);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "expected a static undirected graph"));
}
END_TEST

/* Noise must not be mistaken for entries outside the tridiagonal pattern. The limit on the rounds is empirical. */
START_TEST(noise_does_not_make_a_jacobian_dense)
{
    prepare(SPARSE | NOISE, true);
    trial.noise /= 2;
    expect(P2P_CONVERGED, 1e-2);
    ck_assert_uint_lt(trial.sites[0].verdict.rounds, 400);
}
END_TEST

/*
 * The noise is about 1e-4 of a local gradient at x_0, and 1e-3 at the solution. A node that restarts there must not
 * conclude that its gradients come from minibatches.
 */
START_TEST(a_restart_does_not_make_noisy_gradients_stochastic)
{
    prepare((_i == 0 ? SCHEDULE : CONTINUOUS) | NOISE, false);
    trial.noise = 3e-4;
    trial.seed = _i == 0 ? SEED : 5; /* these restart a node near the solution */
    expect(P2P_CONVERGED, 1e-3);
}
END_TEST

/*
 * At this size, each check could afford a dense Hessian, which takes one gradient per entry. The gradient count shows
 * that the checks after the first model do not each compute one.
 */
START_TEST(an_idle_swarm_keeps_the_estimate_of_its_newton_restart)
{
    prepare(SPARSE | CONTINUOUS, false);
    trial.dim = 300;
    expect(P2P_CONVERGED, 1e-9);
    ck_assert_uint_lt(trial.sites[0].verdict.gradients, (MODELS - 1) * trial.dim);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("pairs");
    TCase *tc = tcase_create("pairs");

    tcase_add_checked_fixture(tc, NULL, clean_up);
    tcase_add_loop_test(tc, a_pair_has_its_documented_outcome, 0, COUNT(pairs));
    tcase_add_test(tc, a_robust_run_refuses_a_schedule);
    tcase_add_test(tc, noise_does_not_make_a_jacobian_dense);
    tcase_add_loop_test(tc, a_restart_does_not_make_noisy_gradients_stochastic, 0, 2);
    tcase_add_test(tc, an_idle_swarm_keeps_the_estimate_of_its_newton_restart);
    tcase_set_timeout(tc, 240);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
