/*
 * cold, acold and dyna-cold when they have to measure the smoothness L and the strong convexity mu themselves.
 * MEASURED=N runs N random problems instead of a sample, and prints the rounds.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Unless a test compares rounds,
 * its limit only separates convergence from a stall.
 */
#include "trial.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

Suite *measured_suite(void);

enum { DIM = 6, ROWS = 48, NODES = 8, LIMIT = 20000 };
enum { SQUARES, LOGISTIC, POISSON, PSEUDO_HUBER, QUARTIC, LOSSES, LINEAR };
enum { FREE, L1, ORTHANT, PROXES, BOX };

/* A method and its compressor. Most loop tests run over the first three. */
enum { COLD, ACOLD, DYNA_COLD, COLD_VI };
static const char *const methods[][2] = {
    { "cold", "qinf:bits=4" }, { "acold", "qinf:bits=4" }, { "dyna-cold", "binary" }, { "cold-vi", "qinf:bits=4" }
};

/* A regression with an intercept. A linear term at node 0 makes a chosen point the optimum. */
static struct {
    int loss, prox;
    double x_unit, f_unit; /* the nodes minimise f_unit * f(x / x_unit) */
    double a[ROWS][DIM], b[ROWS], linear[DIM], optimum[DIM], lambda;
    size_t first[NODES + 1]; /* rows of the nodes */
    double noise;            /* is added to the gradients, with changing signs */
    size_t samples;          /* that the problems declare; 0: unknown */
} model;

static trial t;

/* The derivative of the loss with respect to the prediction z, for the label b. */
static double
slope(double z, double b)
{
    const double r = z - b;

    switch (model.loss) {
    case LOGISTIC:
        return 1 / (1 + exp(-z)) - b;
    case POISSON:
        return exp(z) - b;
    case PSEUDO_HUBER:
        return r / sqrt(1 + r * r);
    case QUARTIC:
        return r * r * r;
    default:
        return model.loss == LINEAR ? b : r;
    }
}

static void
add_gradient(size_t first, size_t end, const double *x, double *g)
{
    for (size_t r = first; r < end; r++) {
        double z = 0;

        for (size_t k = 0; k < DIM; k++)
            z += model.a[r][k] * x[k];
        z = slope(z, model.b[r]) / ROWS;
        for (size_t k = 0; k < DIM; k++)
            g[k] += z * model.a[r][k];
    }
}

/* With the orthant, f has no gradient outside of it. */
static p2p_status
gradient(void *user, p2p_view at, const size_t *samples, size_t count, p2p_vec out)
{
    const size_t *rows = user;
    double x[DIM], g[DIM];

    (void)samples, (void)count;
    for (size_t k = 0; k < DIM; k++) {
        x[k] = p2p_vec_get(at, k) / model.x_unit;
        g[k] = (rows == model.first ? model.linear[k] : 0) + (model.noise = -model.noise);
        if (model.prox == ORTHANT && x[k] < -1e-6)
            return p2p_fail(P2P_EUSER, "a gradient outside of the set");
    }
    model.noise *= 1.1;
    add_gradient(rows[0], rows[1], x, g);
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(out, k, g[k] * (double)t.n * model.f_unit / model.x_unit);
    return P2P_OK;
}

/* Soft thresholding, the prox of lambda |x|_1. */
static p2p_status
shrink(void *user, double step, p2p_vec x)
{
    (void)user;
    for (size_t k = 0; k < DIM; k++) {
        const double v = p2p_vec_get(p2p_view_of(x), k);

        p2p_vec_set(x, k, copysign(fmax(0, fabs(v) - step * model.lambda * model.f_unit / model.x_unit), v));
    }
    return P2P_OK;
}

static double
uniform(p2p_random *random)
{
    double u;

    p2p_random_uniform(random, 1, &u);
    return u;
}

typedef struct {
    uint64_t seed;
    int loss;
    int prox; /* the regulariser or constraint; FREE if omitted */
} model_setup;

/* From x = 0 to the optimum, the curvature grows by up to e^10 with POISSON, and falls by up to 1e5 with QUARTIC. */
static void
draw_model(model_setup setup)
{
    const int loss = setup.loss, prox = setup.prox;
    p2p_random random = p2p_random_open(setup.seed, 0, 0, 0);
    const double size = loss == LOGISTIC || loss == POISSON ? 0.7 : pow(100, uniform(&random));
    double g[DIM] = { 0 };

    memset(&model, 0, sizeof model);
    model.loss = loss, model.prox = prox, model.x_unit = model.f_unit = 1, model.lambda = prox == L1 ? 0.05 : 0;
    for (size_t k = 0; k < DIM; k++)
        model.optimum[k] = prox != FREE && k % 3 == 2 ? 0 : size * (uniform(&random) + 0.1);
    model.optimum[0] += loss == POISSON ? 10 * uniform(&random) : 0;
    for (size_t r = 0; r < ROWS; r++) {
        double z = uniform(&random) - 0.5;

        for (size_t k = 0; k < DIM; k++)
            z += model.optimum[k] *
                 (model.a[r][k] = k == 0 ? 1 : (2 * uniform(&random) - 1 + (double)r / ROWS) / sqrt((double)k));
        model.b[r] = loss == POISSON ? exp(z) : z;
        if (loss == LOGISTIC)
            model.b[r] = uniform(&random) < 1 / (1 + exp(-z));
    }
    add_gradient(0, ROWS, model.optimum, g);
    for (size_t k = 0; k < DIM; k++)
        model.linear[k] = -g[k] + (model.optimum[k] > 0 ? -model.lambda : 0.02);
}

/* The shards grow with the square of the rank, so the first nodes of a large swarm have no rows. */
static void
open_swarm(const char *topology, size_t nodes, p2p_dtype type)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    static const char *const sets[] = { [ORTHANT] = "orthant", [BOX] = "(box:lo=-1,hi=1)" };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .samples = model.samples,
                                           .set = sets[model.prox],
                                           .prox = model.prox == L1 ? shrink : NULL };

    trial_close(&t);
    t = (trial){ .n = nodes, .d = DIM, .seed = 7 };
    ck_ok(p2p_topology_new(&t.topology, topology, NULL, nodes, 1));
    ck_ok(p2p_topology_measure(t.topology, &t.metrics));
    for (size_t i = 0; i < nodes; i++) {
        model.first[i + 1] = ROWS * (i + 1) * (i + 1) / (nodes * nodes);
        ck_ok(p2p_problem_new_custom(&t.problems[i], &table, &model.first[i], type));
    }
}

typedef struct {
    int method;
    double x_unit, f_unit; /* 1 if omitted */
} run_setup;

static void
start(run_setup run)
{
    model.x_unit = run.x_unit > 0 ? run.x_unit : 1;
    model.f_unit = run.f_unit > 0 ? run.f_unit : 1;
    for (size_t k = 0; k < DIM; k++)
        t.optimum[k] = model.optimum[k] * model.x_unit;
    ck_ok(trial_start(&t, methods[run.method][0], methods[run.method][1]));
}

static void
close_trial(void)
{
    trial_close(&t);
}

/* ---- user-defined problems */

/* The units of x and f range from 1e-6 to 1e6. acold gets 3 to 8 nodes, and the other methods 3 or 4. */
START_TEST(random_problems_are_solved)
{
    static const char *const topologies[] = { "ring", "star", "complete", "path" };
    const int method = getenv("MEASURED") != NULL ? ACOLD : _i / LOSSES % 3;
    p2p_random random = p2p_random_open((uint64_t)_i, 1, 0, 0);
    const size_t nodes = 3 + (size_t)(uniform(&random) * (method == ACOLD ? 6 : 2));
    const double x_unit = pow(10, 12 * uniform(&random) - 6), f_unit = pow(10, 12 * uniform(&random) - 6);
    uint32_t rounds;

    draw_model((model_setup){ .seed = (uint64_t)_i, .loss = _i % LOSSES, .prox = _i % PROXES });
    open_swarm(topologies[_i % 4], nodes, P2P_F64);
    start((run_setup){ .method = method, .x_unit = x_unit, .f_unit = f_unit });
    rounds = trial_reach(&t, 1e-7, LIMIT);
    if (getenv("MEASURED") != NULL)
        printf("# problem %d: %u rounds\n", _i, (unsigned)rounds);
}
END_TEST

/*
 * Rescaling x and f must change the number of rounds by less than 20 %. The margin is empirical: rounding and
 * quantisation keep the runs from being identical.
 */
START_TEST(units_do_not_matter)
{
    static const double units[][2] = { { 1e-6, 1e6 }, { 1e6, 1e-6 }, { 3e-4, 1.0 / 3600 } };
    double rounds;

    draw_model((model_setup){ .seed = 1, .loss = _i / 3 ? POISSON : LOGISTIC, .prox = _i / 3 ? FREE : L1 });
    open_swarm("ring", 3, P2P_F64);
    start((run_setup){ .method = _i % 3 });
    rounds = trial_reach(&t, 1e-6, LIMIT);
    for (size_t i = 0; i < 3; i++) {
        start((run_setup){ .method = _i % 3, .x_unit = units[i][0], .f_unit = units[i][1] });
        ck_assert_double_eq_tol(trial_reach(&t, 1e-6, LIMIT) / rounds, 1, 0.2);
    }
}
END_TEST

/*
 * Near the optimum, differences of gradients are mostly rounding errors. A node that took them for curvature would
 * spoil its step size during the 3000 further rounds. The limit is empirical, about 170 times FLT_EPSILON.
 */
START_TEST(floats_reach_their_precision_and_stay_there)
{
    uint32_t rounds;

    draw_model((model_setup){ .seed = 2, .loss = LOGISTIC });
    open_swarm("ring", 4, P2P_F32);
    start((run_setup){ .method = _i, .x_unit = 1e-6, .f_unit = 1e6 });
    rounds = trial_reach(&t, 1e-4, LIMIT);
    ck_ok(lockstep_rounds(&t.swarm, rounds, rounds + 3000));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 2e-5);
}
END_TEST

/*
 * There is no curvature to measure. The constant gradient points away from the corner (-1, 1, -1, ...) of the box,
 * which is therefore the optimum.
 */
START_TEST(a_linear_objective_ends_in_a_corner)
{
    double g[DIM] = { 0 };

    draw_model((model_setup){ .seed = 3, .loss = SQUARES });
    model.loss = LINEAR, model.prox = BOX;
    add_gradient(0, ROWS, model.optimum, g);
    for (size_t k = 0; k < DIM; k++) {
        model.optimum[k] = k % 2 ? 1 : -1;
        model.linear[k] = -g[k] - 0.1 * fabs(g[k]) * model.optimum[k];
    }
    open_swarm("ring", 4, P2P_F64);
    start((run_setup){ .method = _i, .f_unit = 1e6 });
    trial_reach(&t, 1e-9, 5000);
}
END_TEST

/*
 * The fixed point is optimal only if the dual vectors "d" at the ends of an edge sum to 0, although the ends have
 * different step sizes and damping. Node 0 then loses both edges for five rounds, and the swarm must still converge.
 */
START_TEST(duals_cancel_and_survive_a_fault)
{
    draw_model((model_setup){ .seed = 4, .loss = POISSON, .prox = L1 });
    open_swarm("ring", 4, P2P_F64);
    start((run_setup){ .method = _i });
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    for (size_t k = 0; k < DIM; k++)
        ck_assert(trial_state(&t, 0, "d", 0)[k] == -trial_state(&t, 1, "d", 0)[k]);
    ck_assert(trial_state(&t, 0, "d", 0)[0] != 0);
    lockstep_drop(&t.swarm, 0, 1);
    lockstep_drop(&t.swarm, 0, 3);
    ck_ok(lockstep_rounds(&t.swarm, 10, 15));
    ck_ok(lockstep_restore(&t.swarm, 0, 1));
    ck_ok(lockstep_restore(&t.swarm, 0, 3));
    for (uint32_t k = 15; lockstep_error(&t.swarm, t.optimum) > 1e-7; k++) {
        ck_assert_uint_lt(k, LIMIT);
        ck_ok(lockstep_round(&t.swarm, k));
    }
}
END_TEST

/* The search for a step size compares gradients, so it cannot work if they are random. */
START_TEST(random_gradients_need_a_step_size)
{
    draw_model((model_setup){ .seed = 5, .loss = SQUARES });
    model.noise = 0.5;
    open_swarm("ring", 3, P2P_F64);
    start((run_setup){ .method = _i });
    ck_fails(lockstep_round(&t.swarm, 0), P2P_EINVAL, "two gradients at the same point differ");
}
END_TEST

/*
 * These units multiply the curvature by f_unit / x_unit^2 = 1e30, so even the first, tiny trial of the step size
 * search changes the gradient. That must not be reported as noise. The nodes begin in round 5, as if they had joined.
 */
START_TEST(steep_rows_of_a_joining_node_are_no_noise)
{
    draw_model((model_setup){ .seed = 5, .loss = SQUARES });
    model.samples = ROWS;
    open_swarm("ring", 3, P2P_F64);
    start((run_setup){ .method = COLD, .x_unit = 1e-30, .f_unit = 1e-30 });
    ck_ok(lockstep_rounds(&t.swarm, 5, 10));
}
END_TEST

static void
start_at(const char *method, const char *compressor, const void *points)
{
    const p2pi_engine_config config = {
        .topology = t.topology, .metrics = &t.metrics, .method = method, .compressor = compressor
    };

    ck_ok(lockstep_new(&t.swarm, &config, t.problems, points));
}

/* `gradient` fails outside the orthant, so the rounds succeed only if x_0 is projected first. */
START_TEST(the_start_is_projected_before_its_gradient)
{
    const double outside[3][DIM] = { { -1 }, { -1 }, { -1 } };

    draw_model((model_setup){ .seed = 7, .loss = SQUARES, .prox = ORTHANT });
    open_swarm("ring", 3, P2P_F64);
    start_at(methods[_i][0], methods[_i][1], outside);
    ck_ok(lockstep_rounds(&t.swarm, 0, 5));
}
END_TEST

/* Entry 2 moves from 5 to its bound 0. If the momentum carried it further, `gradient` would fail. */
START_TEST(the_momentum_of_byz_ef21_stays_in_the_set)
{
    const double inside[3][DIM] = { { 0, 0, 5 }, { 0, 0, 5 }, { 0, 0, 5 } };

    draw_model((model_setup){ .seed = 7, .loss = SQUARES, .prox = ORTHANT });
    open_swarm("complete", 3, P2P_F64);
    start_at("byz-ef21:step=0.1,momentum=0.95", "identity", inside);
    ck_ok(lockstep_rounds(&t.swarm, 0, 200));
}
END_TEST

typedef struct {
    const char *method;
    double start; /* every entry of x_0 */
    uint32_t first_round, rounds;
} noisy_run;

/* Returns the largest entry of node 0 after some rounds of the rule for noisy gradients. */
static double
largest_entry_after(noisy_run run)
{
    double points[3 * DIM];

    for (size_t k = 0; k < 3 * DIM; k++)
        points[k] = run.start;
    draw_model((model_setup){ .seed = 7, .loss = SQUARES });
    open_swarm("ring", 3, P2P_F64);
    const p2pi_engine_config config = { .topology = t.topology,
                                        .metrics = &t.metrics,
                                        .method = run.method,
                                        .compressor = "identity",
                                        .noisy_rounds = 300 };

    ck_ok(lockstep_new(&t.swarm, &config, t.problems, points));
    ck_ok(lockstep_rounds(&t.swarm, run.first_round, run.first_round + run.rounds));
    return p2p_vec_norminf(p2pi_engine_iterate(t.swarm.engines[0]));
}

/*
 * x_0 lies on the bound 1e-8, which says nothing about the scale of x. The step length at most doubles in a round, so
 * five rounds that began with a length of that order would stay far below 1e-5.
 */
START_TEST(a_tiny_bound_does_not_set_the_first_length)
{
    const noisy_run run = {
        .method = "acold:prox=(box:lo=1e-8,hi=100)", .start = 1e-8, .first_round = 0, .rounds = 5
    };

    ck_assert_double_gt(largest_entry_after(run), 1e-5);
}
END_TEST

/* A node that begins after round 0 adopts its neighbours' step length. Here all do, yet x must leave 0. */
START_TEST(noisy_nodes_move_even_if_all_have_joined)
{
    const noisy_run run = { .method = "acold", .start = 0, .first_round = 5, .rounds = 30 };

    ck_assert_double_gt(largest_entry_after(run), 1e-5);
}
END_TEST

/* Node 0 has a constant operator, and the others vanish at the initial point, so no search finds a step size. */
START_TEST(a_game_without_any_first_step_is_solved)
{
    double g[DIM] = { 0 };

    draw_model((model_setup){ .seed = 8, .loss = SQUARES });
    open_swarm("ring", 3, P2P_F64);
    memset(model.a, 0, model.first[1] * sizeof *model.a);
    memset(model.b, 0, sizeof model.b);
    add_gradient(0, ROWS, model.optimum, g);
    for (size_t k = 0; k < DIM; k++)
        model.linear[k] = -g[k];
    start((run_setup){ .method = COLD_VI });
    trial_reach(&t, 1e-3, LIMIT);
}
END_TEST

/* ---- known L */

/* The same run with mu known and then hidden. The allowance of 50 % more rounds is empirical. */
START_TEST(acold_is_about_as_fast_without_mu)
{
    double rounds;

    trial_open_logistic(&t, _i ? "star" : "ring", 8, "logistic:lambda=1e-3", "sample:breast-cancer");
    ck_ok(trial_start(&t, "acold", "qinf:bits=4"));
    rounds = trial_reach(&t, 1e-6, 2000);
    t.convexity = 0;
    ck_ok(trial_start(&t, "acold", "qinf:bits=4"));
    trial_reach(&t, 1e-6, (uint32_t)(1.5 * rounds));
}
END_TEST

/*
 * dyna-cold quantises within the range scale * decay^round, and stalls if that is too small for the remaining error.
 * The range decays too fast, starts too small, or is too small for just one entry, which starts at 1000.
 */
START_TEST(a_range_that_shrinks_too_fast_widens)
{
    static const char *const specs[] = { "dyna-cold:decay=0.6", "dyna-cold:scale=1e-9",
                                         "dyna-cold:scale=1,decay=0.99" };
    p2pi_engine_config config = { .method = specs[_i], .compressor = "binary" };
    double start[4][40] = { { 0 } };

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 4, .problem = "quadratic:dim=40", .seed = 1 });
    for (size_t i = 0; i < t.n && _i == 2; i++)
        start[i][0] = 1000;
    config.topology = t.topology;
    config.metrics = &t.metrics;
    config.smoothness = t.smoothness;
    config.convexity = t.convexity;
    ck_ok(lockstep_new(&t.swarm, &config, t.problems, start));
    trial_reach(&t, 1e-9, 5000);
}
END_TEST

static double
parameter_of(const char *method, const char *name)
{
    ck_ok(trial_start(&t, method, "binary"));
    const char *text = strstr(p2pi_engine_parameters(t.swarm.engines[0]), name);

    ck_assert_ptr_nonnull(text);
    return strtod(text + strlen(name), NULL);
}

/*
 * With a robust aggregator, the nodes of a sparse graph may end their agreement with different numbers. All must use
 * the same decay of the quantiser's range, so it must not depend on mu.
 */
START_TEST(robust_nodes_with_different_constants_have_one_decay)
{
    const char *method = _i ? "dyna-cold-vi" : "dyna-cold";

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 4, .problem = "quadratic:dim=4", .seed = 1 });
    t.aggregator = "clipped-gossip:tau=1000";
    const double decay = parameter_of(method, "decay=");

    ck_assert(decay > 0.5 && decay < 1);
    t.convexity /= 100;
    ck_assert_double_eq(parameter_of(method, "decay="), decay);
}
END_TEST

/* The automatic `scale` comes from the full gradient at x_0, even with minibatches of one sample. */
START_TEST(the_first_range_does_not_depend_on_a_minibatch)
{
    static const char method[] = "dyna-cold:step=0.1,decay=0.99";

    trial_open_logistic(&t, "ring", 4, "logistic", "sample:heart");
    const double scale = parameter_of(method, "scale=");

    t.batch.samples = 1;
    ck_assert_double_eq_tol(parameter_of(method, "scale="), scale, 1e-12);
}
END_TEST

/* ---- tags: the floats that a method appends to a message */

/* Overwrites the last tag with *user. The value 1 is valid, and truncates the message instead. */
static p2p_status
falsify(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message)
{
    static uint8_t bytes[256];
    const float *tag = user;

    (void)round, (void)from, (void)to;
    memcpy(bytes, message->bytes, message->len);
    memcpy(bytes + message->len - sizeof *tag, tag, sizeof *tag);
    message->bytes = bytes;
    message->len = *tag == 1 ? 8 : message->len;
    return P2P_OK;
}

/* The last tag of dyna-cold is its quantiser's range, which must be present, finite and positive. */
START_TEST(invalid_tags_are_refused)
{
    static float tags[] = { NAN, INFINITY, -1, 0, 1 };

    draw_model((model_setup){ .seed = 6, .loss = SQUARES });
    open_swarm("ring", 3, P2P_F64);
    start((run_setup){ .method = DYNA_COLD });
    t.swarm.said = falsify;
    t.swarm.user = &tags[_i];
    ck_fails(lockstep_round(&t.swarm, 0), P2P_EPROTO, "tag");
}
END_TEST

Suite *
measured_suite(void)
{
    Suite *suite = suite_create("measured");
    TCase *tc = tcase_create("measured"), *campaign = tcase_create("random");
    const char *count = getenv("MEASURED");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, NULL, close_trial);
    tcase_add_loop_test(tc, units_do_not_matter, 0, 6);
    tcase_add_loop_test(tc, floats_reach_their_precision_and_stay_there, 0, 3);
    tcase_add_loop_test(tc, a_linear_objective_ends_in_a_corner, 0, 3);
    tcase_add_loop_test(tc, duals_cancel_and_survive_a_fault, 0, 3);
    tcase_add_loop_test(tc, random_gradients_need_a_step_size, 0, 3);
    tcase_add_test(tc, a_tiny_bound_does_not_set_the_first_length);
    tcase_add_test(tc, noisy_nodes_move_even_if_all_have_joined);
    tcase_add_test(tc, steep_rows_of_a_joining_node_are_no_noise);
    tcase_add_loop_test(tc, the_start_is_projected_before_its_gradient, 0, 4);
    tcase_add_test(tc, the_momentum_of_byz_ef21_stays_in_the_set);
    tcase_add_test(tc, a_game_without_any_first_step_is_solved);
    tcase_add_loop_test(tc, robust_nodes_with_different_constants_have_one_decay, 0, 2);
    tcase_add_test(tc, the_first_range_does_not_depend_on_a_minibatch);
    tcase_add_loop_test(tc, acold_is_about_as_fast_without_mu, 0, 2);
    tcase_add_loop_test(tc, a_range_that_shrinks_too_fast_widens, 0, 3);
    tcase_add_loop_test(tc, invalid_tags_are_refused, 0, 5);
    suite_add_tcase(suite, tc);
    tcase_set_timeout(campaign, 60);
    tcase_add_checked_fixture(campaign, NULL, close_trial);
    tcase_add_loop_test(campaign, random_problems_are_solved, 0,
                        count != NULL ? (int)strtol(count, NULL, 10) : 3 * LOSSES);
    suite_add_tcase(suite, campaign);
    return suite;
}
