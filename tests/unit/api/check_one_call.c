/* p2p_solve_in_process: invalid input and the choice of method. test_one_call.py compares the results with scipy. */
#include "applications.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static size_t calls, failing_call;

/*
 * Each node pulls entry rank % 2 towards rank + 1, so the optimum is (1, 2) with two nodes and (2, 3) with four. The
 * call with the number failing_call fails.
 */
static p2p_status
bowl(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    if (++calls == failing_call)
        return p2p_fail(P2P_EUSER, "the sensor is broken");
    ck_assert(g[0] == 0 && g[1] == 0);
    g[rank % 2] = (1 + 30 * (double)(rank % 2)) * (x[rank % 2] - (double)rank - 1);
    return P2P_OK;
}

static p2p_participation participation[8];
static p2p_diagnostics diagnostics = { .size = sizeof diagnostics, .participation = participation, .capacity = 8 };
static const p2p_solve_config usual = { .size = sizeof usual, .dim = 2, .gradient = bowl };

START_TEST(a_limit_of_the_rounds_keeps_the_verdict)
{
    p2p_solve_config problem = usual;
    double x[2] = { 9, 9 };
    p2p_verdict verdict = { .size = sizeof verdict };

    problem.settings = "topology=complete  rounds=3";
    ck_ok(p2p_solve_in_process(&problem, 4, x, &verdict));
    ck_assert_int_eq(verdict.outcome, P2P_NOT_CONVERGED);
    ck_assert_double_lt(x[1], 9);
    problem.settings = "rounds=5000";
    ck_ok(p2p_solve_in_process(&problem, 4, x, &verdict));
    ck_assert_int_eq(verdict.outcome, P2P_CONVERGED);
    ck_assert_double_eq_tol(x[0], 2, 1e-6);
    ck_assert_double_eq_tol(x[1], 3, 1e-6);
}
END_TEST

/* The nearest float to the bound 0.1 lies above it. */
START_TEST(single_precision_respects_the_bounds)
{
    const double upper[] = { 0.1, INFINITY };
    p2p_solve_config problem = usual;
    double x[2] = { 9, 9 };
    p2p_verdict verdict = { .size = sizeof verdict };

    problem.settings = "dtype=f32";
    problem.upper = upper;
    ck_ok(p2p_solve_in_process(&problem, 4, x, &verdict));
    ck_assert_int_eq(verdict.outcome, P2P_CONVERGED);
    ck_assert(x[0] <= 0.1 && x[1] == (double)(float)x[1]);
    ck_assert_double_eq_tol(x[0], 0.1, 1e-6);
    ck_assert_double_eq_tol(x[1], 3, 1e-3);
}
END_TEST

static p2p_status
round_bowl(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    g[0] = 2 * (x[0] - (double)rank);
    g[1] = 3 * (x[1] - 1);
    return P2P_OK;
}

/* With three nodes, f - f* = (x[0] - 1)^2 + 1.5 (x[1] - 1)^2. verdict.optimality must be an upper bound on it. */
START_TEST(a_declared_convexity_gives_a_bound)
{
    p2p_solve_config problem = {
        .size = sizeof problem, .dim = 2, .gradient = round_bowl, .settings = "tolerance=1e-6", .strong_convexity = 2
    };
    double x[2] = { 9, 9 };
    p2p_verdict verdict = { .size = sizeof verdict };

    ck_ok(p2p_solve_in_process(&problem, 3, x, &verdict));
    ck_assert(verdict.outcome == P2P_CONVERGED && verdict.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND);
    ck_assert_double_le(pow(x[0] - 1, 2) + 1.5 * pow(x[1] - 1, 2), verdict.optimality);
    problem.strong_convexity = -1;
    ck_assert_int_eq(p2p_solve_in_process(&problem, 3, x, &verdict), P2P_EINVAL);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "convexity is -1"));
}
END_TEST

/* These gradients have no noise, so that only the declaration can rule out the convergence checks. */
START_TEST(batch_declares_stochastic_gradients)
{
    p2p_solve_config problem = usual;
    double x[2] = { 9, 9 };
    p2p_verdict verdict = { .size = sizeof verdict };

    problem.settings = "batch=8 method=nids:step=0.02 rounds=2000 tolerance=1e-3";
    ck_ok(p2p_solve_in_process(&problem, 2, x, &verdict));
    ck_assert_int_ne(verdict.outcome, P2P_CONVERGED);
    ck_assert_uint_ge(verdict.rounds, 2000);
    ck_assert_double_eq_tol(x[1], 2, 1e-3);
}
END_TEST

/* The curvatures differ by a factor of 1e12. The honest optimum is (1, 1e6), and node 3 sends a false gradient. */
static p2p_status
narrow_bowl(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    g[0] = 1e6 * (x[0] - 1);
    g[1] = rank == 3 ? 1e9 : 1e-6 * (x[1] - 1e6);
    return P2P_OK;
}

START_TEST(a_robust_call_settles_in_any_units)
{
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = 2,
                                       .gradient = narrow_bowl,
                                       .settings = "max-byzantine=1 rounds=5000",
                                       .diagnostics = &diagnostics };
    double x[2] = { 0, 0 };
    p2p_verdict verdict = { .size = sizeof verdict };

    ck_ok(p2p_solve_in_process(&problem, 4, x, &verdict));
    ck_assert_int_eq(verdict.outcome, P2P_APPROXIMATE);
    ck_assert(diagnostics.certificate == P2P_CERTIFICATE_VALID && diagnostics.baseline == P2P_BASELINE_LOCAL_MODEL);
    ck_assert(verdict.success && verdict.excluded == 1 && participation[3] == P2P_NODE_EXCLUDED);
    ck_assert(participation[2] == P2P_NODE_INCLUDED && participation[4] == P2P_NODE_VACANT);
    ck_assert_double_eq_tol(x[0], 1, 1e-6);
    ck_assert_double_eq_tol(x[1], 1e6, 1);
}
END_TEST

static p2p_status
sensor(void *user, size_t rank, const double *x, double *g)
{
    g[0] = x[0] - ((const double *)user)[rank];
    return P2P_OK;
}

/*
 * The readings are normal, with mean 21 and deviation 0.2. Three of four often agree closely by chance, which must
 * not make the certificate exclude the fourth. One false alarm in 20 runs is allowed.
 */
START_TEST(four_honest_sensors_succeed)
{
    double readings[4];
    const p2p_solve_config problem = {
        .size = sizeof problem, .dim = 1, .gradient = sensor, .user = readings, .settings = "max-byzantine=1"
    };
    unsigned short seed[3] = { 1, 2, 3 };
    int good = 0;

    for (int run = 0; run < 20; run++) {
        p2p_verdict verdict = { .size = sizeof verdict };
        double x = 0;

        for (size_t rank = 0; rank < 4; rank++) {
            const double radius = sqrt(-2 * log(erand48(seed)));

            readings[rank] = 21 + 0.2 * radius * cos(2 * M_PI * erand48(seed));
        }
        ck_ok(p2p_solve_in_process(&problem, 4, &x, &verdict));
        good += verdict.outcome == P2P_APPROXIMATE && verdict.excluded == 0 && fabs(x - 21) < 0.4;
    }
    ck_assert_int_ge(good, 19);
}
END_TEST

/* The first *user nodes are broken. */
static p2p_status
broken_bowl(void *user, size_t rank, const double *x, double *g)
{
    g[0] = rank < *(size_t *)user ? NAN : x[0] - (double)rank;
    return P2P_OK;
}

/*
 * With a given step size, the first gradient is evaluated in the rounds, and otherwise during start-up. The result
 * covers nodes 1 to 4 (mask 0x1e), whose mean is 2.5. Two broken nodes exceed max-byzantine.
 */
START_TEST(a_broken_node_is_one_of_the_tolerated_faults)
{
    size_t broken = 1;
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = 1,
                                       .gradient = broken_bowl,
                                       .user = &broken,
                                       .diagnostics = &diagnostics,
                                       .settings =
                                           _i == 0 ? "max-byzantine=1" : "max-byzantine=1 method=byz-ef21:step=0.5" };
    double x = 0;
    p2p_verdict verdict = { .size = sizeof verdict };

    ck_ok(p2p_solve_in_process(&problem, 5, &x, &verdict));
    ck_assert(verdict.outcome == P2P_PARTIAL && diagnostics.certificate == P2P_CERTIFICATE_VALID && verdict.success);
    ck_assert(verdict.missing == 1 && verdict.excluded == 0 && participation[0] == P2P_NODE_MISSING);
    ck_assert_double_eq_tol(x, 2.5, 0.6);
    broken = 2;
    ck_assert_int_eq(p2p_solve_in_process(&problem, 5, &x, &verdict), P2P_EUSER);
}
END_TEST

static p2p_status
noisy_bowl(void *user, size_t rank, const double *x, double *g)
{
    g[0] = x[0] - (double)rank - 1 + (erand48(user) - 0.5);
    return P2P_OK;
}

static p2p_status
loss_of_bowl(void *user, size_t rank, const double *x, double *value)
{
    (void)user;
    *value = (x[0] - (double)rank - 1) * (x[0] - (double)rank - 1) / 2;
    return failing_call > 0 ? p2p_fail(P2P_EUSER, "the sensor is broken") : P2P_OK;
}

/* The curvature is 1, so a step size above 2 makes the loss grow. That fails the run, unless the tolerance is 0. */
START_TEST(a_loss_that_has_risen_is_not_converged)
{
    static const char *const settings[] = { "method=dgd:step=2.2 rounds=6",
                                            "method=dgd:step=2.2 rounds=6 tolerance=0",
                                            "method=dgd:step=0.5 rounds=20" };
    unsigned short seed[3] = { 1, 2, 3 };
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = 1,
                                       .gradient = noisy_bowl,
                                       .user = seed,
                                       .settings = settings[_i],
                                       .objective = loss_of_bowl };
    p2p_verdict verdict = { .size = sizeof verdict };

    failing_call = 0;
    ck_ok(p2p_solve_in_process(&problem, 3, (double[]){ 0 }, &verdict));
    ck_assert_int_eq(verdict.outcome, _i == 0 ? P2P_NOT_CONVERGED : P2P_UNCHECKED);
}
END_TEST

static p2p_status
shared_bowl(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    (void)rank;
    g[0] = x[0] - 1 + 1e-9; /* like a rounding error */
    return P2P_OK;
}

static p2p_status
loss_of_shared_bowl(void *user, size_t rank, const double *x, double *value)
{
    (void)rank;
    return loss_of_bowl(user, 0, x, value);
}

/*
 * The run starts at the minimiser of the smooth loss, so any move raises it. Only the divergent step size 3 may be
 * reported as no better than the start, and only with a tolerance. In the other rows, the move is due to a tiny
 * gradient error, the penalty or the constraint.
 */
START_TEST(a_rise_allows_for_the_prox_and_for_rounding)
{
    static const struct {
        const char *settings;
        p2p_baseline no_better;
    } cases[] = { { "method=dgd:step=0.5 rounds=6", P2P_BASELINE_NONE },
                  { "method=nids:step=3,prox=l1:lambda=0.01 rounds=6", P2P_BASELINE_INITIAL_POINT },
                  { "method=nids:step=3,prox=l1:lambda=0.01 rounds=6 tolerance=0", P2P_BASELINE_NONE },
                  { "method=nids:step=0.5,prox=l1:lambda=0.5 rounds=6", P2P_BASELINE_NONE },
                  { "method=nids:step=0.5,prox=(box:lo=3,hi=4) rounds=6", P2P_BASELINE_NONE } };
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = 1,
                                       .gradient = shared_bowl,
                                       .settings = cases[_i].settings,
                                       .objective = loss_of_shared_bowl,
                                       .diagnostics = &diagnostics };
    p2p_verdict verdict = { .size = sizeof verdict };

    failing_call = 0;
    ck_ok(p2p_solve_in_process(&problem, 3, (double[]){ 1 }, &verdict));
    ck_assert_int_eq(diagnostics.no_better_than, cases[_i].no_better);
}
END_TEST

enum { CHAIN_DIM = 20, CHAIN_NODES = 32 };

/* A strictly convex function whose minimiser is `user`, because the linear terms of the nodes add up to 0. */
static p2p_status
chain(void *user, size_t rank, const double *x, double *g)
{
    const double *best = user, tilt = ((double)rank - (CHAIN_NODES - 1) / 2.0) / CHAIN_NODES;

    for (size_t k = 0; k < CHAIN_DIM; k++) {
        const double e = x[k] - best[k], link = k > 0 ? e - (x[k - 1] - best[k - 1]) : 0;

        g[k] += (k == rank ? 1 : 0.05) * (0.1 * e + e / sqrt(1 + e * e)) + tilt * best[CHAIN_DIM - 1 - k] + link;
        g[k - (k > 0)] -= link;
    }
    return P2P_OK;
}

/*
 * The tolerance is relative to each entry, yet a solution with an entry of exactly 0 must converge. With an entry of
 * 1e-10, the run may hit the round limit, but must not succeed by mistaking it for 0.
 */
START_TEST(a_zero_entry_does_not_defeat_the_tolerance)
{
    double best[CHAIN_DIM] = { _i == 0 ? 0 : 1e-10 }, x[CHAIN_DIM] = { 0 };
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = CHAIN_DIM,
                                       .gradient = chain,
                                       .user = best,
                                       .settings = "topology=ring tolerance=1e-3 rounds=1200" };
    p2p_verdict verdict = { .size = sizeof verdict };

    for (int k = 1; k < CHAIN_DIM; k++)
        best[k] = sin(k / 7.0);
    ck_ok(p2p_solve_in_process(&problem, CHAIN_NODES, x, &verdict));
    ck_assert(verdict.outcome == P2P_CONVERGED || best[0] != 0);
    for (int k = 0; k < CHAIN_DIM && verdict.success; k++)
        ck_assert_double_eq_tol(x[k], best[k], 2e-3 * (best[k] != 0 ? fabs(best[k]) : 1));
}
END_TEST

/* The second argument is the number of sites that may be missing. */
START_TEST(an_error_is_repeated_in_the_verdict)
{
    p2p_solve_config problem = usual;
    p2p_verdict verdict = { .size = sizeof verdict };
    double x[2] = { 9, 9 };

    ck_ok(p2p_solve_in_process(&problem, 2, x, &verdict));
    ck_assert(verdict.success && verdict.reason == P2P_REASON_NONE);
    ck_assert_int_eq(p2p_solve(NULL, "swarm.yaml", "key", x, &verdict), P2P_EINVAL);
    ck_assert(!verdict.success && verdict.outcome == P2P_NO_OUTCOME && verdict.reason == P2P_REASON_ERROR);
    ck_assert_str_eq(verdict.message, p2p_last_error());
    problem.diagnostics = &(p2p_diagnostics){ .size = 0 };
    ck_fails(p2p_solve_in_process(&problem, 2, x, &verdict), P2P_EINVAL, "p2p_diagnostics: size 0");
    ck_assert_str_eq(verdict.message, p2p_last_error());
}
END_TEST

/*
 * The three losses are (x - c)^2 / 2 with c = 1, 2, 3. Their mean is (1 + 4 + 9) / 6 at the initial point 0, and (1
 * + 0 + 1) / 6 at the optimum 2.
 */
START_TEST(the_last_check_has_the_loss_and_the_slope)
{
    unsigned short seed[3] = { 1, 2, 3 };
    p2p_solve_config problem = { .size = sizeof problem,
                                 .dim = 1,
                                 .gradient = noisy_bowl,
                                 .user = seed,
                                 .settings = "rounds=200",
                                 .objective = loss_of_bowl,
                                 .diagnostics = &diagnostics };
    p2p_verdict verdict = { .size = sizeof verdict };

    failing_call = 0;
    ck_ok(p2p_solve_in_process(&problem, 3, (double[]){ 0 }, &verdict));
    ck_assert(verdict.outcome == P2P_UNCHECKED && diagnostics.trend == P2P_TREND_NONE);
    ck_assert_double_eq_tol(diagnostics.initial_objective, 14.0 / 6, 1e-12);
    ck_assert_double_eq_tol(verdict.objective, 2.0 / 6, 1e-3);
    problem.settings = "rounds=8";
    ck_ok(p2p_solve_in_process(&problem, 3, (double[]){ 0 }, &verdict));
    ck_assert_int_ne(diagnostics.trend, P2P_TREND_NONE);
    failing_call = 1;
    ck_assert_int_eq(p2p_solve_in_process(&problem, 3, (double[]){ 0 }, &verdict), P2P_EUSER);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "objective of node"));
    failing_call = 0;
}
END_TEST

/*
 * The nodes also evaluate gradients during start-up and convergence checks. A failure at any of these calls must end
 * the run at once, and leave x unchanged.
 */
START_TEST(each_failure_of_the_gradient_ends_the_call)
{
    double x[2] = { 9, 9 };
    p2p_verdict verdict = { .size = sizeof verdict };
    size_t all;

    calls = failing_call = 0;
    ck_ok(p2p_solve_in_process(&usual, 2, (double[]){ 9, 9 }, &verdict));
    all = calls;
    for (failing_call = 1; failing_call <= all; failing_call += 1 + all / 100) {
        calls = 0;
        ck_fails(p2p_solve_in_process(&usual, 2, x, &verdict), P2P_EUSER, "the sensor is broken");
        ck_assert_uint_eq(calls, failing_call);
        ck_assert(x[0] == 9 && x[1] == 9 && verdict.outcome == P2P_NO_OUTCOME);
    }
    failing_call = 0;
}
END_TEST

START_TEST(wrong_problems_are_refused)
{
    const double ones[] = { 1, 1 }, crossing[] = { 2, 0 };
    const struct {
        p2p_solve_config problem;
        p2p_status status;
        const char *message;
    } cases[] = {
        { { 0, 2, .gradient = bowl }, P2P_EINVAL, "size" },
        { { sizeof usual, 0, .gradient = bowl }, P2P_EINVAL, "dim is 0" },
        { { sizeof usual, .dim = 2 }, P2P_EINVAL, "gradient is NULL" },
        { { sizeof usual, 2, bowl, .lower = ones, .upper = crossing }, P2P_EINVAL, "entry 1 has the bounds 1 and 0" },
        { { sizeof usual, 2, bowl, .lower = ones, .set = "simplex" }, P2P_EINVAL, "its bounds allow 2 to 2" },
        { { sizeof usual, 2, bowl, .settings = "rounds 5" }, P2P_EPARSE, "\"rounds\": expected NAME=VALUE" },
        { { sizeof usual, 2, bowl, .settings = "round=5" }, P2P_EPARSE, "setting \"round\": unknown" },
    };
    double x[2] = { 0, 0 };
    p2p_verdict verdict = { .size = sizeof verdict };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        ck_fails(p2p_solve_in_process(&cases[i].problem, 2, x, &verdict), cases[i].status, cases[i].message);
    ck_fails(p2p_solve_in_process(&usual, 0, x, &verdict), P2P_EINVAL, "0 nodes");
    ck_fails(p2p_solve_in_process(&usual, 2, x, NULL), P2P_EINVAL, "NULL");
    ck_fails(p2p_solve_in_process(&usual, 2, (double[]){ 0, NAN }, &verdict), P2P_EINVAL,
             "entry 1 of the initial point");
    ck_fails(p2p_solve(&usual, NULL, NULL, x, &verdict), P2P_EINVAL, "NULL");
}
END_TEST

/* ---- a product of sets */

/* The zero-sum game with the matrix ((2, -1), (-1, 1)). Each player is indifferent if the other one plays (0.4, 0.6). */
static p2p_status
matrix_game(void *user, size_t rank, const double *x, double *f)
{
    (void)user, (void)rank;
    f[0] = 2 * x[2] - x[3];
    f[1] = x[3] - x[2];
    f[2] = x[1] - 2 * x[0];
    f[3] = x[0] - x[1];
    return P2P_OK;
}

static const p2p_layer players[] = { { "u", 2, 1, 0, 0 }, { "v", 2, 1, 2, P2P_LAYER_MAXIMISE } };

START_TEST(each_layer_has_its_own_set)
{
    p2p_solve_config problem = { .size = sizeof problem,
                                 .dim = 4,
                                 .gradient = matrix_game,
                                 .set = "simplex|simplex",
                                 .kind = P2P_VARIATIONAL_INEQUALITY,
                                 .layers = players,
                                 .layer_count = 2 };
    double x[4] = { 1, 0, 1, 0 };
    p2p_verdict verdict = { .size = sizeof verdict };

    ck_ok(p2p_solve_in_process(&problem, 2, x, &verdict));
    ck_assert_int_eq(verdict.outcome, P2P_CONVERGED);
    for (size_t k = 0; k < 4; k++)
        ck_assert_double_eq_tol(x[k], k % 2 == 0 ? 0.4 : 0.6, 1e-4);
    problem.dim = 3;
    ck_fails(p2p_solve_in_process(&problem, 2, x, &verdict), P2P_EINVAL,
             "the layers have 4 entries: expected dim = 3");
    problem.layers = NULL;
    ck_fails(p2p_solve_in_process(&problem, 2, x, &verdict), P2P_EINVAL, "layers is NULL");
}
END_TEST

/* ---- the report of a run */

/* What the callbacks have seen. */
typedef struct {
    uint64_t stop_after; /* round; 0: never */
    uint64_t gradients;  /* of node 0 */
    p2p_verdict progress;
} observed_run;

static p2p_status
distance_gradient(void *user, size_t rank, const double *x, double *g)
{
    observed_run *run = user;

    if (rank == 0)
        run->gradients++;
    g[0] = 2 * (x[0] - (double)rank);
    return P2P_OK;
}

static p2p_status
squared_distance(void *user, size_t rank, const double *x, double *value)
{
    (void)user;
    *value = (x[0] - (double)rank) * (x[0] - (double)rank);
    return P2P_OK;
}

static int
observe(void *user, const double *x, const p2p_verdict *progress)
{
    observed_run *run = user;

    ck_assert(isfinite(x[0]));
    ck_assert(!progress->success && progress->outcome == P2P_NO_OUTCOME && progress->message[0] == '\0');
    ck_assert_uint_eq(progress->rounds, run->progress.rounds + 1);
    ck_assert_uint_eq(progress->gradients, run->gradients);
    ck_assert_uint_ge(progress->bytes_sent, run->progress.bytes_sent);
    ck_assert_double_ge(progress->seconds, run->progress.seconds);
    run->progress = *progress;
    return progress->rounds == run->stop_after;
}

static p2p_solve_config
observed_problem(observed_run *run, const char *settings)
{
    return (p2p_solve_config){ .size = sizeof(p2p_solve_config),
                               .dim = 1,
                               .gradient = distance_gradient,
                               .user = run,
                               .settings = settings,
                               .objective = squared_distance,
                               .on_progress = observe };
}

/* The objective is the mean of (x - rank)^2. Its minimiser 1.5 is below the bound, so the solution is 2. */
START_TEST(the_verdict_has_the_objective_and_the_work)
{
    observed_run run = { 0 };
    p2p_solve_config problem = observed_problem(&run, NULL);
    p2p_verdict verdict = { .size = sizeof verdict };

    problem.lower = (const double[]){ 2 };
    ck_ok(p2p_solve_in_process(&problem, 4, (double[]){ 5 }, &verdict));
    ck_assert_int_eq(verdict.outcome, P2P_CONVERGED);
    ck_assert_double_eq_tol(verdict.objective, (4 + 1 + 0 + 1) / 4.0, 1e-6);
    ck_assert_uint_eq(verdict.rounds, run.progress.rounds + 1);
    ck_assert_uint_eq(verdict.gradients, run.gradients);
    ck_assert(run.progress.bytes_sent > 0 && verdict.bytes_sent >= run.progress.bytes_sent);
    ck_assert(run.progress.seconds > 0 && verdict.seconds >= run.progress.seconds);
    run = (observed_run){ 0 };
    problem.objective = NULL;
    ck_ok(p2p_solve_in_process(&problem, 4, (double[]){ 5 }, &verdict));
    ck_assert_double_nan(verdict.objective);
}
END_TEST

/* The mean of (x - rank)^2 over the four nodes is x^2 - 3 x + 3.5. */
START_TEST(the_objective_includes_the_regulariser_with_and_without_convergence)
{
    observed_run run = { 0 };
    p2p_solve_config problem = observed_problem(&run, _i == 0 ? "rounds=2" : NULL);
    p2p_verdict verdict = { .size = sizeof verdict };
    double x = 5;

    problem.set = "l1:lambda=1";
    ck_ok(p2p_solve_in_process(&problem, 4, &x, &verdict));
    ck_assert_int_eq(verdict.outcome == P2P_NOT_CONVERGED, _i == 0);
    ck_assert_double_eq_tol(verdict.objective, x * x - 3 * x + 3.5 + fabs(x), 1e-9);
}
END_TEST

static const char *const stopped_settings[] = { "tolerance=1e-12", "tolerance=0 rounds=1000" };

/* The run has missed its tolerance, unless that is 0, which waives the check. */
START_TEST(a_stop_returns_the_latest_iterate)
{
    observed_run run = { .stop_after = 2 };
    const p2p_solve_config problem = observed_problem(&run, stopped_settings[_i]);
    p2p_verdict verdict = { .size = sizeof verdict };
    double x = 50;

    ck_ok(p2p_solve_in_process(&problem, 4, &x, &verdict));
    ck_assert_int_eq(verdict.outcome, _i == 0 ? P2P_NOT_CONVERGED : P2P_UNCHECKED);
    ck_assert_int_eq(verdict.reason, _i == 0 ? P2P_REASON_STOPPED : P2P_REASON_NONE);
    ck_assert_uint_eq(run.progress.rounds, 2);
    ck_assert(verdict.rounds >= 2 && verdict.rounds < 10 && fabs(x) < 50);
    ck_assert_double_eq_tol(verdict.objective, x * x - 3 * x + 3.5, 1e-9);
}
END_TEST

/* ---- cancelling */

static volatile int cancel[2];

static void
set_cancel(int signal_number)
{
    (void)signal_number;
    __atomic_store_n(&cancel[0], 1, __ATOMIC_RELAXED);
}

static p2p_status
cancelling_bowl(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    g[0] = x[0] - (double)rank;
    if (rank == 0 && ++calls == 200)
        raise(SIGUSR1);
    return P2P_OK;
}

static void
cancel_the_wait(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user, (void)level;
    if (rank == 0 && strstr(line, "waiting for node 1") != NULL)
        raise(SIGUSR1);
}

static const p2p_solve_config endless = { .size = sizeof endless,
                                          .dim = 2,
                                          .gradient = cancelling_bowl,
                                          .cancel = cancel,
                                          .settings = "tolerance=0 rounds=4000000000 connect-timeout=14d" };

static void
write_swarm_files(void)
{
    p2p_swarm *pair;
    p2p_identity keys;
    char name[32];

    ck_ok(p2p_swarm_new(&pair));
    for (size_t rank = 0; rank < 2; rank++) {
        ck_ok(p2p_identity_new(&keys));
        snprintf(name, sizeof name, "ipc://socket-%zu", rank);
        ck_ok(p2p_swarm_add_key_pair(pair, name, &keys));
        FILE *file = fopen(rank == 0 ? "key-0" : "key-1", "w");

        ck_assert(file != NULL && fchmod(fileno(file), 0600) == 0);
        fprintf(file, "curve\n    public-key = \"%s\"\n    secret-key = \"%s\"\n", keys.public_key, keys.secret_key);
        fclose(file);
    }
    ck_ok(p2p_swarm_write(pair, "swarm.yaml"));
    p2p_swarm_destroy(&pair);
}

/* A temporary working directory with the files of a swarm of two nodes. */
typedef struct {
    char path[32], before[4096];
} swarm_folder;

static swarm_folder
enter_swarm_folder(void)
{
    swarm_folder self = { .path = "/tmp/p2popt-solve-XXXXXX" };

    ck_assert(getcwd(self.before, sizeof self.before) != NULL && mkdtemp(self.path) != NULL && chdir(self.path) == 0);
    write_swarm_files();
    return self;
}

static void
leave_swarm_folder(const swarm_folder *self)
{
    static const char *const files[] = { "key-0", "key-1", "socket-0", "socket-1", "swarm.yaml" };

    for (size_t k = 0; k < sizeof files / sizeof *files; k++)
        unlink(files[k]);
    ck_assert(chdir(self->before) == 0 && rmdir(self->path) == 0);
}

static void *
solve_as_node_1(void *status)
{
    p2p_solve_config problem = endless;
    p2p_verdict verdict = { .size = sizeof verdict };

    problem.cancel = &cancel[1];
    *(p2p_status *)status = p2p_solve(&problem, "swarm.yaml", "key-1", (double[]){ 9, 9 }, &verdict);
    return NULL;
}

/*
 * Node 0 is cancelled first while it waits for node 1 to start, and then during the rounds. Node 1 is cancelled while
 * it waits for node 0 to return.
 */
static void
cancel_real_nodes(double *x, p2p_verdict *verdict)
{
    p2p_solve_config problem = endless;
    p2p_status st, other;
    pthread_t thread;

    calls = 0;
    cancel[0] = 0;
    problem.on_log = cancel_the_wait;
    st = p2p_solve(&problem, "swarm.yaml", "key-0", x, verdict);
    if (st == P2P_ENOTSUP && strstr(p2p_last_error(), "--with-yaml") != NULL)
        return; /* the small library cannot read configuration files */
    ck_fails(st, P2P_ECANCELED, "application cancelled");
    cancel[0] = 0;
    ck_assert_int_eq(pthread_create(&thread, NULL, solve_as_node_1, &other), 0);
    ck_fails(p2p_solve(&endless, "swarm.yaml", "key-0", x, verdict), P2P_ECANCELED, "application cancelled");
    __atomic_store_n(&cancel[1], 1, __ATOMIC_RELAXED);
    pthread_join(thread, NULL);
    ck_assert_int_eq(other, P2P_ECANCELED);
}

START_TEST(a_signal_or_a_thread_cancels_the_call)
{
    const swarm_folder folder = enter_swarm_folder();
    double x[2] = { 9, 9 };
    p2p_verdict verdict = { .size = sizeof verdict };

    ck_assert(sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = set_cancel }, NULL) == 0);
    calls = 0;
    ck_fails(p2p_solve_in_process(&endless, 2, x, &verdict), P2P_ECANCELED, "application cancelled");
    cancel_real_nodes(x, &verdict);
    ck_assert(x[0] == 9 && x[1] == 9 && verdict.outcome == P2P_NO_OUTCOME);
    leave_swarm_folder(&folder);
}
END_TEST

/* ---- the report of a real node */

typedef struct {
    const char *key_file, *settings;
    observed_run run;
    double x;
    p2p_verdict verdict;
    p2p_status status;
} real_node;

static void *
solve_as_real_node(void *argument)
{
    real_node *node = argument;
    p2p_solve_config problem = observed_problem(&node->run, node->settings);

    problem.on_progress = node->run.stop_after > 0 ? observe : NULL;
    node->x = 50;
    node->verdict.size = sizeof node->verdict;
    node->status = p2p_solve(&problem, "swarm.yaml", node->key_file, &node->x, &node->verdict);
    return NULL;
}

/*
 * The mean of x^2 and (x - 1)^2 has the minimum 0.25. With _i = 1, node 0 stops a run that would not end by itself.
 */
START_TEST(real_nodes_report_their_run)
{
    const char *settings = _i == 0 ? NULL : endless.settings;
    real_node nodes[] = { { "key-0", settings, .run.stop_after = _i == 0 ? 0 : 2 },
                          { .key_file = "key-1", settings } };
    swarm_folder folder = enter_swarm_folder();
    pthread_t thread;

    ck_assert_int_eq(pthread_create(&thread, NULL, solve_as_real_node, &nodes[1]), 0);
    solve_as_real_node(&nodes[0]);
    pthread_join(thread, NULL);
    leave_swarm_folder(&folder);
    for (size_t rank = 0; rank < 2; rank++) {
        const p2p_verdict *verdict = &nodes[rank].verdict;

        ck_assert_int_eq(nodes[rank].status, P2P_OK);
        ck_assert_int_eq(verdict->outcome, _i == 0 ? P2P_CONVERGED : P2P_UNCHECKED);
        ck_assert(_i == 0 ? fabs(verdict->objective - 0.25) < 1e-9 : isnan(verdict->objective));
        ck_assert(fabs(nodes[rank].x) < 50 && verdict->bytes_sent > 0);
        ck_assert(verdict->rounds >= 2 && verdict->rounds == nodes[0].verdict.rounds);
    }
    ck_assert_uint_eq(nodes[0].verdict.gradients, nodes[0].run.gradients);
}
END_TEST

/* ---- the default method */

static const struct {
    const char *key, *value;
    unsigned flags; /* as p2p_problem_flags reports them */
    const char *method;
} defaults[] = {
    { "seed", "1", 0, "gossip-lbfgs" },
    { "method", "auto", 0, "gossip-lbfgs" },
    { "method", "auto", P2P_PROBLEM_VI, "cold-vi:" },
    { "method", "cold", 0, "cold:" },
    { "batch", "2", 0, "acold:" },
    { "seed", "1", P2P_PROBLEM_PSEUDO_GRADIENT, "cold:" },
    { "max-byzantine", "1", 0, "byz-ef21:" },
};

static p2p_status
identity(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)idx, (void)count;
    p2p_vec_copy(g, x);
    return P2P_OK;
}

static p2p_status
problem_of_row(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = 2, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .samples = 10,
                                           .kind = defaults[*(int *)user].flags & P2P_PROBLEM_VI
                                                       ? P2P_VARIATIONAL_INEQUALITY
                                                       : P2P_MINIMISATION,
                                           .flags = defaults[*(int *)user].flags & ~(unsigned)P2P_PROBLEM_VI,
                                           .gradient = identity,
                                           .smoothness = 1 };

    (void)rank;
    return p2p_problem_new_custom(out, &table, NULL, P2P_F64);
}

static void
count_method(void *user, const p2p_report *report)
{
    const char *method = defaults[*(int *)user].method;

    ck_assert_msg(strncmp(report->parameters, method, strlen(method)) == 0, "%s", report->parameters);
    calls += report->end != P2P_END_NONE;
}

/* "seed" stands for no relevant setting. The rows for "method" first set another one, which "auto" must undo. */
START_TEST(the_reports_name_the_default_method)
{
    p2p_node_config config = { .size = sizeof config, .on_report = count_method, .user = &_i };

    calls = 0;
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "rounds", "3"));
    if (strcmp(defaults[_i].key, "method") == 0)
        ck_ok(p2p_swarm_set(config.swarm, "method", "dyna-cold"));
    ck_ok(p2p_swarm_set(config.swarm, defaults[_i].key, defaults[_i].value));
    for (size_t rank = 0; rank < 5; rank++)
        ck_ok(p2p_swarm_add(config.swarm, NULL, NULL));
    ck_ok(p2p_swarm_run(&config, "sim", problem_of_row, NULL));
    ck_assert_uint_eq(calls, 5);
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

enum { CYCLE_DIM = 6 };

static p2p_status
cycle_value(void *user, size_t rank, const double *x, double *f)
{
    (void)user;
    *f = 0;
    for (size_t k = 0; k < CYCLE_DIM; k++)
        *f += (double)(k + 1) * pow(x[k] - (double)rank, 2) + x[k] * x[(k + 1) % CYCLE_DIM];
    return P2P_OK;
}

typedef struct {
    double factor_of_entry_3, sign; /* 2 and 1 are correct */
    const char *beginning;
} cycle_mistake;

static p2p_status
cycle_gradient(void *user, size_t rank, const double *x, double *g)
{
    const cycle_mistake *mistake = user;

    for (size_t k = 0; k < CYCLE_DIM; k++) {
        const double own = (k == 3 ? mistake->factor_of_entry_3 : 2) * (double)(k + 1) * (x[k] - (double)rank);

        g[k] = mistake->sign * (own + x[(k + 1) % CYCLE_DIM] + x[(k + CYCLE_DIM - 1) % CYCLE_DIM]);
    }
    return P2P_OK;
}

START_TEST(the_verdict_begins_with_a_wrong_gradient)
{
    cycle_mistake mistakes[] = { { 2, 1, "converged" },
                                 { 1, 1, "the gradient does not agree with the objective; not converged" },
                                 { 1, -1, "the gradient does not agree with the objective; not converged" } };
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = CYCLE_DIM,
                                       .gradient = cycle_gradient,
                                       .objective = cycle_value,
                                       .user = &mistakes[_i],
                                       .diagnostics = &diagnostics };
    p2p_verdict verdict = { .size = sizeof verdict };
    double x[CYCLE_DIM] = { 0 };

    ck_ok(p2p_solve_in_process(&problem, 4, x, &verdict));
    ck_assert_msg(strstr(verdict.message, mistakes[_i].beginning) == verdict.message, "%s", verdict.message);
    ck_assert_int_eq(diagnostics.wrong_gradient, _i > 0);
}
END_TEST

Suite *
one_call_suite(void)
{
    Suite *suite = suite_create("one_call");
    TCase *all = tcase_create("all"), *files = tcase_create("files");

    tcase_add_test(all, a_limit_of_the_rounds_keeps_the_verdict);
    tcase_add_test(all, each_failure_of_the_gradient_ends_the_call);
    tcase_add_test(all, the_last_check_has_the_loss_and_the_slope);
    tcase_add_test(all, a_robust_call_settles_in_any_units);
    tcase_add_test(all, four_honest_sensors_succeed);
    tcase_add_loop_test(all, a_broken_node_is_one_of_the_tolerated_faults, 0, 2);
    tcase_add_test(all, a_signal_or_a_thread_cancels_the_call);
    tcase_add_test(all, single_precision_respects_the_bounds);
    tcase_add_test(all, a_declared_convexity_gives_a_bound);
    tcase_add_test(all, batch_declares_stochastic_gradients);
    tcase_add_test(all, an_error_is_repeated_in_the_verdict);
    tcase_add_loop_test(all, a_zero_entry_does_not_defeat_the_tolerance, 0, 2);
    tcase_add_test(all, wrong_problems_are_refused);
    tcase_add_loop_test(all, the_reports_name_the_default_method, 0, sizeof defaults / sizeof *defaults);
    tcase_add_test(all, each_layer_has_its_own_set);
    tcase_add_test(all, the_verdict_has_the_objective_and_the_work);
    tcase_add_loop_test(all, a_loss_that_has_risen_is_not_converged, 0, 3);
    tcase_add_loop_test(all, a_rise_allows_for_the_prox_and_for_rounding, 0, 5);
    tcase_add_loop_test(all, the_objective_includes_the_regulariser_with_and_without_convergence, 0, 2);
    tcase_add_loop_test(all, a_stop_returns_the_latest_iterate, 0, 2);
    tcase_add_loop_test(all, the_verdict_begins_with_a_wrong_gradient, 0, 3);
    suite_add_tcase(suite, all);
    tcase_set_tags(files, "all-parts"); /* the small library cannot read swarm.yaml */
    tcase_add_loop_test(files, real_nodes_report_their_run, 0, 2);
    suite_add_tcase(suite, files);
    return suite;
}
