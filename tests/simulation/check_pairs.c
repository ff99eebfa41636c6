/*
 * Runs each pair of eleven features on eight nodes that crash, freeze and are partitioned; see COMBINING FEATURES in
 * p2popt-features(7). The problem is a chain of springs with different stiffnesses and loads at each site, and every
 * successful result is compared with its direct solution.
 */
#include "cluster.h"
#include "core/node/stepping.h"
#include "core/sim/churn.h"
#include "random_choice.h"
#include "runner.h"
#include "spring_chain.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

enum {
    SCHEDULE = 1 << 0, /* a time-varying graph */
    SLOW_LINK = 1 << 1,
    SPARSE = 1 << 2, /* a large, ill-conditioned problem */
    NOISE = 1 << 3,
    F32 = 1 << 4,
    ROBUST = 1 << 5,
    CONTINUOUS = 1 << 6,
    STOP = 1 << 7,   /* a stop request */
    SKIPS = 1 << 8,  /* minibatch gradients, some of which are not finite */
    WARM = 1 << 9,   /* a warm start */
    CONVEX = 1 << 10 /* a declared strong convexity constant */
};
enum { FEATURES = 11 };
enum { SAMPLES = 64, BAD_BATCH_EVERY = 10 };
enum { NODES = 8, SMALL_DIM = 6, LARGE_DIM = CHAIN_DIM_MAX /* too large for a dense Hessian */ };
/* Continuous mode is stopped once each node has published this many models, or after this many rounds. */
enum { MODELS = 4, ROUNDS_MAX = 1500 };
/*
 * The stop is requested once each node has run this many rounds since its latest start. SGD needs more, because its
 * result is partial if a node has missed most of the rounds.
 */
enum { ROUNDS_BEFORE_STOP = 25, SGD_ROUNDS_BEFORE_STOP = 100 };
enum { STOP_DELAY_MAX = 20 }; /* rounds from the request to the end; about 5 are needed */
enum { SECONDS_MAX = 20000 };
enum { SEED = 2 };
static const double SLOW_DELAY = 1; /* seconds, which is 20 times the latency of the other links */
/* The relative error of a warm start, and an empirical limit after the first round, which a cold start exceeds. */
static const double WARM_ERROR = 0.05, WARM_ERROR_MAX = 0.4;
static const double UNTRAINED_ERROR = 0.3; /* SGD may fail only with a larger relative error */
static const p2p_sim_links faults = { .churn = 6, .churn_every = 0.5, .churn_for = 1 };

typedef struct {
    spring_chain chain;
    p2p_problem *problem;
    bool has_started, has_ended;
    size_t models;              /* published in continuous mode since the node started */
    p2p_verdict_record verdict; /* of the latest such model, or else of the run */
    p2p_end end;
    double error;   /* the largest relative error of its last point */
    size_t rounds;  /* completed since the node started */
    size_t batches; /* minibatch gradients since the node started */
} site;

static struct {
    unsigned features, seed;
    bool is_vi;
    bool stops_in_outage; /* request the stop after the first restart, while the faults continue */
    size_t dim;
    double noise; /* the largest error in an entry of a gradient */
    double solution[LARGE_DIM];
    double spread;        /* the mean excess loss of the sites' own solutions */
    double error;         /* the largest of any successful result */
    double initial_error; /* the largest relative error after the first round */
    uint32_t stop_round;  /* in which the stop was requested, or 0 */
    spring_chain mean;
    size_t restarts;
    p2p_random random;
    p2p_swarm *swarm;
    cluster cluster;
    p2pi_sim *network;
    p2pi_churn *churn; /* NULL until all nodes have started */
    site sites[NODES];
} trial;

/* ---- the problem */

/* Each sample perturbs the load, and the perturbations cancel over all samples. Some minibatches also overflow. */
static void
add_minibatch_error(site *s, const size_t *samples, size_t count, double *g)
{
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < trial.dim; k++)
            g[k] += s->chain.ridge * ((double)((samples[i] + 7 * k) % SAMPLES) / (SAMPLES - 1) - 0.5) / (double)count;
    if (++s->batches % BAD_BATCH_EVERY == 0)
        g[samples[0] % trial.dim] = samples[0] % 2 == 0 ? INFINITY : NAN;
}

static p2p_status
gradient(void *user, p2p_view point, const size_t *samples, size_t count, p2p_vec out)
{
    site *s = user;
    double x[LARGE_DIM], g[LARGE_DIM];

    p2p_vec_convert((p2p_vec){ x, trial.dim, P2P_F64 }, point);
    for (size_t k = 0; k < trial.dim; k++)
        g[k] = chain_force(&s->chain, x, k) - s->chain.load[k];
    if (samples != NULL)
        add_minibatch_error(s, samples, count, g);
    if (trial.noise > 0) {
        double uniform[LARGE_DIM];

        p2p_random_uniform(&trial.random, trial.dim, uniform);
        for (size_t k = 0; k < trial.dim; k++)
            g[k] += trial.noise * (2 * uniform[k] - 1);
    }
    p2p_vec_convert(out, (p2p_view){ g, trial.dim, P2P_F64 });
    return P2P_OK;
}

static p2p_status
start_near_solution(void *user, p2p_vec out)
{
    double x[LARGE_DIM];

    (void)user;
    for (size_t k = 0; k < trial.dim; k++)
        x[k] = (1 + WARM_ERROR) * trial.solution[k];
    p2p_vec_convert(out, (p2p_view){ x, trial.dim, P2P_F64 });
    return P2P_OK;
}

static double
excess_loss(p2p_view x)
{
    return chain_excess_loss(&trial.mean, trial.solution, x);
}

static double
largest_relative_error(p2p_view x)
{
    double error = 0;

    for (size_t k = 0; k < trial.dim; k++)
        error = fmax(error, fabs(p2p_vec_get(x, k) / trial.solution[k] - 1));
    return error;
}

/* The local solutions differ by up to 0.2, so omitting a site changes the result by about 0.01. */
static void
make_problems(void)
{
    const double ridge = trial.features & SPARSE ? 1e-4 : 0.5;
    const spring_chain empty = { .dim = trial.dim, .ridge = ridge, .skew = trial.is_vi ? ridge : 0 };
    const p2p_layer layer = { .name = "x", .rows = trial.dim, .cols = 1 };
    p2p_problem_definition table = { .size = sizeof table,
                                     .layers = &layer,
                                     .layer_count = 1,
                                     .gradient = gradient,
                                     .kind = trial.is_vi ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION };
    double local[LARGE_DIM];

    table.samples = trial.features & SKIPS ? SAMPLES : 0;
    table.start = trial.features & WARM ? start_near_solution : NULL;
    table.strong_convexity = trial.features & CONVEX ? ridge : 0;
    trial.mean = empty;
    for (site *s = trial.sites; s < trial.sites + NODES; s++) {
        s->chain = empty;
        for (size_t k = 0; k < trial.dim; k++) {
            s->chain.stiffness[k] = k > 0 ? 1 + below(&trial.random, 2) : 0;
            local[k] = 3 + cos(5.0 * (double)k / (double)trial.dim) + below(&trial.random, 0.2);
        }
        for (size_t k = 0; k < trial.dim; k++) {
            s->chain.load[k] = chain_force(&s->chain, local, k);
            trial.mean.load[k] += s->chain.load[k] / NODES;
            trial.mean.stiffness[k] += s->chain.stiffness[k] / NODES;
        }
        ck_ok(p2p_problem_new_custom(&s->problem, &table, s, trial.features & F32 ? P2P_F32 : P2P_F64));
    }
    chain_solve(&trial.mean, trial.solution);
    for (size_t rank = 0; rank < NODES; rank++) {
        chain_solve(&trial.sites[rank].chain, local);
        trial.spread += excess_loss((p2p_view){ local, trial.dim, P2P_F64 }) / NODES;
    }
}

/* ---- the run */

/*
 * A certified bound must hold at the reported point. It assumes exact gradients, so the comparison allows for the
 * rounding errors of the forces, whose terms add up to about 50 in magnitude.
 */
static void
expect_valid_bound(const p2p_report *report)
{
    const double rounding = (double)trial.dim * pow(50 * DBL_EPSILON, 2) / (2 * trial.mean.ridge);

    ck_assert_double_le(sqrt(excess_loss(report->x)), sqrt(report->verdict->optimality) + sqrt(rounding));
}

/* A robust minimisation only claims a small excess loss relative to the spread; see p2popt-byzantine(7). */
static void
judge_result(const p2p_report *report)
{
    if (report->verdict->measure == P2P_MEASURE_SUBOPTIMALITY_BOUND)
        expect_valid_bound(report);
    if (!report->verdict->success)
        return;
    ck_assert_uint_ge(p2p_vec_first_nonfinite(report->x), trial.dim);
    if ((trial.features & ROBUST) && !trial.is_vi)
        trial.error = fmax(trial.error, excess_loss(report->x) / trial.spread);
    else
        trial.error = fmax(trial.error, largest_relative_error(report->x));
}

static void
on_model(void *user, const p2p_report *report)
{
    (void)user;
    judge_result(report);
    trial.sites[report->rank].verdict = p2p_report_record(report);
    trial.sites[report->rank].models++;
}

static void
on_report(void *user, const p2p_report *report)
{
    site *s = &trial.sites[report->rank];

    (void)user;
    if (report->end == P2P_END_NONE)
        return;
    judge_result(report);
    s->has_ended = true;
    s->end = report->end;
    s->error = report->x.dim == trial.dim ? largest_relative_error(report->x) : NAN;
    if (s->models == 0)
        s->verdict = p2p_report_record(report);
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
                                     .on_model = trial.features & CONTINUOUS ? on_model : NULL,
                                     .on_log = cluster_on_log,
                                     .user = &trial.cluster };

    trial.sites[rank].models = 0;
    trial.sites[rank].batches = 0;
    trial.sites[rank].rounds = 0;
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
        if (trial.sites[rank].models < (trial.features & ROBUST ? 1 : MODELS)) /* a robust service then rests */
            return false;
    return !(trial.features & ROBUST) || trial.restarts > 0;
}

/* One request stops the whole swarm, except in a robust run, where every node must be asked. */
static void
request_stop(size_t rank, uint32_t round)
{
    trial.stop_round = round;
    for (size_t i = 0; i < NODES; i++)
        if (trial.cluster.node[i] != NULL && (i == rank || (trial.features & ROBUST)))
            p2p_node_stop(trial.cluster.node[i]);
}

static bool
all_have_completed(size_t rounds)
{
    for (size_t rank = 0; rank < NODES; rank++)
        if (trial.cluster.node[rank] == NULL || trial.sites[rank].rounds < rounds)
            return false;
    return true;
}

static void
after_round(size_t rank, const p2p_event *event)
{
    const size_t rounds = trial.features & SKIPS ? SGD_ROUNDS_BEFORE_STOP : ROUNDS_BEFORE_STOP;
    const bool is_stop_due = trial.stops_in_outage ? trial.restarts > 0 : all_have_completed(rounds);

    trial.sites[rank].rounds++;
    if (event->round == 1)
        trial.initial_error = fmax(trial.initial_error, largest_relative_error(event->x));
    if ((trial.features & STOP) && trial.stop_round == 0 && is_stop_due)
        request_stop(rank, event->round);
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
        if (event.kind == P2P_EVENT_ROUND)
            after_round(rank, &event);
        if (event.status != P2P_OK) /* the message is freed with the node */
            p2p_fail(event.status, "%s", event.message);
        if (event.kind == P2P_EVENT_END)
            p2p_node_destroy(node);
        else if ((trial.features & CONTINUOUS) && (all_have_published() || event.round >= ROUNDS_MAX))
            p2p_node_stop(*node);
    }
    return event.status != P2P_OK ? event.status : inject_faults();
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
        { SKIPS, "batch", "4" },
        { SKIPS, "rounds", "200" },
        { CONTINUOUS, "rounds", "unlimited" },
    };

    trial.random = p2p_random_open(trial.seed, 0, 0, P2P_STREAM_CHANNEL);
    make_problems();
    ck_ok(cluster_open(&trial.cluster, NODES, getenv("VERBOSE") != NULL));
    ck_ok(cluster_describe(&trial.swarm, NODES, (const char *const[]){ NULL }));
    for (size_t i = 0; i < COUNT(settings); i++)
        if (trial.features & settings[i].feature)
            ck_ok(p2p_swarm_set(trial.swarm, settings[i].name, settings[i].value));
    /* gossip-lbfgs would have ended before these features take effect. */
    if (!trial.is_vi && (trial.features & (STOP | SLOW_LINK)) && !(trial.features & (SCHEDULE | ROBUST)))
        ck_ok(p2p_swarm_set(trial.swarm, "method", "acold"));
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
    trial.noise = features & NOISE ? 1e-7 : 0;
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

/* Returns true if the trial has `feature` and none of `exceptions`. */
static bool
has_without(unsigned feature, unsigned exceptions)
{
    return (trial.features & (feature | exceptions)) == feature;
}

/* Each feature must have taken effect at this site, unless the other one rules that out. */
static void
expect_effects(const site *s)
{
    const p2p_verdict_record *v = &s->verdict;

    ck_assert_uint_eq(v->skipped_gradients, s->batches / BAD_BATCH_EVERY);
    ck_assert_int_eq(v->skipped_gradients > 0, (trial.features & SKIPS) != 0);
    if (trial.features & STOP) { /* it precedes the final check, on which the remaining effects depend */
        ck_assert_int_eq(s->end, P2P_END_STOPPED);
        ck_assert_uint_le(v->rounds, trial.stop_round + STOP_DELAY_MAX);
        return;
    }
    ck_assert(v->newton_restart || !has_without(SPARSE, ROBUST | SKIPS));
    ck_assert_int_eq(v->timing_dependent != 0, has_without(SLOW_LINK, SCHEDULE | ROBUST | CONTINUOUS));
    ck_assert_int_eq(v->measure == P2P_MEASURE_SUBOPTIMALITY_BOUND, has_without(CONVEX, ROBUST | SKIPS));
    if (v->outcome == P2P_NOT_CONVERGED && (trial.features & SKIPS))
        ck_assert_double_gt(s->error, UNTRAINED_ERROR);
    else
        ck_assert(v->outcome != P2P_NOT_CONVERGED || v->stall == P2P_STALLED_BY_ROUNDING);
}

/* Every node must have this outcome, and no successful result may have a larger error. P2P_APPROXIMATE stands for
 * P2P_UNCHECKED in a run without a certificate. */
static void
expect(p2p_outcome outcome, double error)
{
    ck_ok(run());
    ck_assert_uint_gt(trial.restarts, 0);
    ck_assert_double_le(trial.error, error);
    ck_assert_int_eq(trial.initial_error < WARM_ERROR_MAX, (trial.features & WARM) != 0);
    for (const site *s = trial.sites; s < trial.sites + NODES; s++) {
        const bool lacks_certificate = outcome == P2P_APPROXIMATE && s->verdict.certificate != P2P_CERTIFICATE_VALID;

        ck_assert_msg(s->has_ended && s->verdict.outcome == (lacks_certificate ? P2P_UNCHECKED : outcome), "%s",
                      p2p_verdict_describe(&s->verdict).s);
        ck_assert(isfinite(error) || !(s->verdict.optimality <= s->verdict.tolerance));
        expect_effects(s);
    }
}

/*
 * The error limits are empirical. An infinite limit marks a run that succeeds without a check, possibly far from the
 * solution, so its verdict must not claim to meet a tolerance.
 */
static const struct {
    unsigned features;
    p2p_outcome outcome;
    double error;
} pairs[] = {
    { SCHEDULE | SLOW_LINK, P2P_CONVERGED, 1e-6 },
    { SCHEDULE | SPARSE, P2P_CONVERGED, 1e-9 },
    { SCHEDULE | NOISE, P2P_CONVERGED, 1e-5 },
    { SCHEDULE | F32, P2P_CONVERGED, 1e-3 },
    { SCHEDULE | CONTINUOUS, P2P_CONVERGED, 1e-6 },
    { SLOW_LINK | SPARSE, P2P_CONVERGED, 1e-9 },
    { SLOW_LINK | NOISE, P2P_CONVERGED, 1e-5 },
    { SLOW_LINK | F32, P2P_CONVERGED, 1e-3 },
    { SLOW_LINK | ROBUST, P2P_APPROXIMATE, 0.04 },
    { SLOW_LINK | CONTINUOUS, P2P_CONVERGED, 1e-6 },
    { SPARSE | NOISE, P2P_NOT_CONVERGED, 0 },
    { SPARSE | F32, P2P_STATIONARY, 1e-3 },
    { SPARSE | ROBUST, P2P_APPROXIMATE, 0.1 },
    { SPARSE | CONTINUOUS, P2P_CONVERGED, 1e-9 },
    { NOISE | F32, P2P_CONVERGED, 1e-3 },
    { NOISE | ROBUST, P2P_APPROXIMATE, 0.04 },
    { NOISE | CONTINUOUS, P2P_CONVERGED, 1e-5 },
    { F32 | ROBUST, P2P_APPROXIMATE, 0.04 },
    { F32 | CONTINUOUS, P2P_CONVERGED, 1e-3 },
    { ROBUST | CONTINUOUS, P2P_APPROXIMATE, 0.04 },
    { STOP | SCHEDULE, P2P_NOT_CONVERGED, 0 },
    { STOP | SLOW_LINK, P2P_NOT_CONVERGED, 0 },
    { STOP | SPARSE, P2P_NOT_CONVERGED, 0 },
    { STOP | NOISE, P2P_NOT_CONVERGED, 0 },
    { STOP | F32, P2P_NOT_CONVERGED, 0 },
    { STOP | ROBUST, P2P_APPROXIMATE, 0.04 },
    { STOP | CONTINUOUS, P2P_UNCHECKED, INFINITY },
    { SKIPS | SCHEDULE, P2P_APPROXIMATE, 0.03 },
    { SKIPS | SLOW_LINK, P2P_APPROXIMATE, 0.03 },
    { SKIPS | SPARSE, P2P_NOT_CONVERGED, 0 },
    { SKIPS | NOISE, P2P_APPROXIMATE, 0.03 },
    { SKIPS | F32, P2P_APPROXIMATE, 0.03 },
    { SKIPS | ROBUST, P2P_APPROXIMATE, 0.2 },
    { SKIPS | STOP, P2P_APPROXIMATE, 0.1 },
    { WARM | SCHEDULE, P2P_CONVERGED, 1e-6 },
    { WARM | SLOW_LINK, P2P_CONVERGED, 1e-6 },
    { WARM | SPARSE, P2P_CONVERGED, 1e-9 },
    { WARM | NOISE, P2P_CONVERGED, 1e-5 },
    { WARM | F32, P2P_CONVERGED, 1e-3 },
    { WARM | ROBUST, P2P_APPROXIMATE, 0.04 },
    { WARM | CONTINUOUS, P2P_CONVERGED, 1e-6 },
    { WARM | STOP, P2P_NOT_CONVERGED, 0 },
    { WARM | SKIPS, P2P_APPROXIMATE, 0.01 },
    { CONVEX | SCHEDULE, P2P_CONVERGED, 1e-12 },
    { CONVEX | SLOW_LINK, P2P_CONVERGED, 1e-12 },
    { CONVEX | SPARSE, P2P_CONVERGED, 1e-9 },
    { CONVEX | NOISE, P2P_CONVERGED, 1e-5 },
    { CONVEX | F32, P2P_CONVERGED, 1e-3 },
    { CONVEX | ROBUST, P2P_APPROXIMATE, 0.04 },
    { CONVEX | CONTINUOUS, P2P_CONVERGED, 1e-12 },
    { CONVEX | STOP, P2P_NOT_CONVERGED, 0 },
    { CONVEX | SKIPS, P2P_APPROXIMATE, 0.03 },
    { CONVEX | WARM, P2P_CONVERGED, 1e-12 },
};
static_assert(COUNT(pairs) + 2 == FEATURES * (FEATURES - 1) / 2,
              "only the two unsupported pairs have separate tests");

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

/* Continuous mode does not skip minibatches, so the first bad one must end its node without a success. */
START_TEST(a_bad_minibatch_is_a_failure_in_continuous_mode)
{
    size_t failures = 0;

    prepare(SKIPS | CONTINUOUS, false);
    ck_assert_int_ne(run(), P2P_OK);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "is not finite"));
    for (const site *s = trial.sites; s < trial.sites + NODES; s++)
        if (s->end == P2P_END_FAILED) {
            ck_assert_int_eq(s->verdict.outcome, P2P_NOT_CONVERGED);
            failures++;
        }
    ck_assert_uint_gt(failures, 0);
}
END_TEST

/* Every node must end, although one that restarts after the others have stopped can only time out. */
START_TEST(a_stop_during_an_outage_is_no_success)
{
    prepare(STOP, false);
    trial.stops_in_outage = true;
    const p2p_status st = run();

    ck_assert_msg(st == P2P_OK || strstr(p2p_last_error(), "the swarm is not complete") != NULL, "%s",
                  p2p_last_error());
    ck_assert_uint_gt(trial.stop_round, 0);
    for (size_t rank = 0; rank < NODES; rank++) {
        ck_assert_ptr_null(trial.cluster.node[rank]);
        ck_assert(!trial.sites[rank].has_ended || trial.sites[rank].verdict.outcome == P2P_NOT_CONVERGED);
    }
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
    tcase_add_test(tc, a_bad_minibatch_is_a_failure_in_continuous_mode);
    tcase_add_test(tc, a_stop_during_an_outage_is_no_success);
    tcase_add_test(tc, noise_does_not_make_a_jacobian_dense);
    tcase_add_loop_test(tc, a_restart_does_not_make_noisy_gradients_stochastic, 0, 2);
    tcase_add_test(tc, an_idle_swarm_keeps_the_estimate_of_its_newton_restart);
    tcase_set_timeout(tc, 240);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
