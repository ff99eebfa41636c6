/* User-defined constraint sets: bounds, products over many layers, and sets in an application-driven loop. */
#include "applications.h"
#include "core/problem/backward_error.h"

#include <pthread.h>

enum { MANY = 300 };

static p2p_layer many_layers[MANY];
static char many_sets[MANY * 24];
static double lower[DIM], upper[DIM];
static unsigned outside[NODES]; /* entries of points that have left the set */

/* Layer i has a single entry, which is constrained to [0, i + 1]. */
static void
make_many(size_t count)
{
    size_t length = 0;

    for (size_t i = 0; i < count; i++) {
        many_layers[i] = (p2p_layer){ .name = "plant", .rows = 1, .cols = 1, .offset = i, .flags = 0 };
        length += (size_t)sprintf(many_sets + length, "%sbox:lo=0,hi=%zu", i > 0 ? "|" : "", i + 1);
    }
}

START_TEST(each_of_many_layers_has_its_set)
{
    const size_t count = _i == 0 ? 5 : MANY;
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = many_layers, .layer_count = count, .gradient = gradient, .set = many_sets
    };
    double x[MANY];
    p2p_problem *problem;

    make_many(count);
    ck_ok(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64));
    p2p_vec_fill((p2p_vec){ x, count, P2P_F64 }, 999);
    ck_ok(p2p_problem_prox(problem, 1, (p2p_vec){ x, count, P2P_F64 }));
    for (size_t i = 0; i < count; i++)
        ck_assert_double_eq(x[i], (double)i + 1);
    p2p_problem_destroy(&problem);
}
END_TEST

static const p2p_layer pairs[] = { { "u", 2, 1, 0, 0 }, { "v", 2, 1, 2, 0 } };

static p2p_status
open_pairs(p2p_problem **out, const char *set, const double *low, const double *high, p2p_dtype type)
{
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = pairs,
                                           .layer_count = 2,
                                           .gradient = gradient,
                                           .set = set,
                                           .lower = low,
                                           .upper = high };

    return p2p_problem_new_custom(out, &table, NULL, type);
}

static const double free_low[] = { -INFINITY, -INFINITY, -1, 0 }, free_high[] = { INFINITY, INFINITY, 2, 0 };
static const double low[] = { 1, -2, -1, 0 }, high[] = { 2, 8, 2, 0 };

static const double caps[] = { 0.5, 0.5, 0.25, 0 }, floors[] = { 0.25, -1, 0, 0.25 },
                    caps_of_pairs[] = { 0.5, 9, 9, 9 };

static const struct {
    const char *set;
    const double *lower, *upper;
    double result[4], gap; /* NaN: no gap */
} projections[] = {
    { NULL, low, high, { 2, -2, 2, 0 }, 8 },
    { NULL, low, NULL, { 4, -2, 4, 0 }, NAN },
    { NULL, NULL, high, { 2, -4, 2, -4 }, NAN },
    { "l1:lambda=1", free_low, free_high, { 3, -3, 2, 0 }, NAN },
    { "simplex|none", free_low, free_high, { 1, 0, 2, 0 }, 2 },
    { "simplex", NULL, caps, { 0.5, 0.25, 0.25, 0 }, 0 },
    { "simplex|simplex", floors, caps_of_pairs, { 0.5, 0.5, 0.75, 0.25 }, 1.5 },
};

/*
 * `result` is the proximal point of (4, -4, 4, -4). `gap` is the duality gap at 0 for F = (1, -1, 1, -1), which is
 * the maximum of -F'y over the set: -1 + 8 + 1 + 0 in the first row. Unbounded sets have none.
 */
START_TEST(bounds_clip_each_entry)
{
    const p2p_dtype type = _i % 2 ? P2P_F32 : P2P_F64;
    double memory[2][4] = { 0 }, gap;
    const p2p_vec x = { memory[0], 4, type }, f = { memory[1], 4, type };
    p2p_problem *problem;

    _i /= 2;
    ck_ok(open_pairs(&problem, projections[_i].set, projections[_i].lower, projections[_i].upper, type));
    ck_assert(p2p_problem_flags(problem) & P2P_PROBLEM_PROX);
    p2p_vec_convert(f, (p2p_view){ (double[]){ 1, -1, 1, -1 }, 4, P2P_F64 });
    if (p2p_problem_duality_gap(problem, p2p_view_of(x), p2p_view_of(f), &gap) == P2P_OK)
        ck_assert_double_eq(gap, projections[_i].gap);
    else
        ck_assert_double_nan(projections[_i].gap);
    p2p_vec_axpy(x, 4, p2p_view_of(f));
    ck_ok(p2p_problem_prox(problem, 1, x));
    for (size_t k = 0; k < 4; k++)
        ck_assert_double_eq(p2p_vec_get(p2p_view_of(x), k), projections[_i].result[k]);
    p2p_problem_destroy(&problem);
}
END_TEST

enum { ASSETS = 10 };

/* x is nearest to v if no entry that can grow is further below v than one that can shrink. */
static void
assert_nearest(const double *v, const double *x, const double *least, const double *most)
{
    double sum = 0;

    for (size_t i = 0; i < ASSETS; i++) {
        ck_assert(x[i] >= least[i] && x[i] <= most[i]);
        sum += x[i];
        for (size_t j = 0; j < ASSETS; j++)
            if (x[i] < most[i] - 1e-12 && x[j] > least[j] + 1e-12)
                ck_assert(v[i] - v[j] <= x[i] - x[j] + 1e-12);
    }
    ck_assert_double_eq_tol(sum, 1, 1e-14);
}

/*
 * Some points have ties, a huge offset or one huge entry. Some sets are a single point. The projection x of v solves
 * the variational inequality with F = x - v, so its duality gap must vanish.
 */
START_TEST(a_simplex_with_bounds_has_an_exact_projection_and_gap)
{
    static const p2p_layer layer = { .name = "w", .rows = ASSETS, .cols = 1, .offset = 0, .flags = 0 };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_BATCH);
    double least[ASSETS], most[ASSETS], v[ASSETS], x[ASSETS], f[ASSETS], gap;
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .set = "simplex",
                                           .lower = least,
                                           .upper = most };
    p2p_problem *problem;

    for (size_t trial = 0; trial < 400; trial++) {
        for (size_t k = 0; k < ASSETS; k++) {
            double u[3];

            p2p_random_uniform(&random, 3, u);
            least[k] = trial % 11 == 0 ? 0.1 : fmax(0, 0.2 * u[0] - 0.1);
            most[k] = trial % 7 == 0 ? 0.1 : 0.1 + pow(u[1], 4);
            v[k] = trial % 2 ? 2 * u[2] - 1 : round(4 * u[2]) / 4;
            v[k] += trial % 3 == 0 ? 1e15 : 0;
        }
        v[trial % ASSETS] *= trial % 5 == 0 ? 1e20 : 1;
        memcpy(x, v, sizeof x);
        ck_ok(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64));
        ck_ok(p2p_problem_prox(problem, 1, (p2p_vec){ x, ASSETS, P2P_F64 }));
        assert_nearest(v, x, least, most);
        for (size_t k = 0; k < ASSETS; k++)
            f[k] = x[k] - v[k];
        ck_ok(p2p_problem_duality_gap(problem, (p2p_view){ x, ASSETS, P2P_F64 }, (p2p_view){ f, ASSETS, P2P_F64 },
                                      &gap));
        ck_assert_double_le(fabs(gap), 1e-14 * p2p_vec_norm1((p2p_view){ f, ASSETS, P2P_F64 }));
        p2p_problem_destroy(&problem);
    }
}
END_TEST

START_TEST(wrong_sets_are_refused)
{
    p2p_problem *problem;

    ck_fails(open_pairs(&problem, NULL, high, low, P2P_F64), P2P_EINVAL, "entry 0 has the bounds 2 and 1");
    ck_fails(open_pairs(&problem, NULL, (double[]){ 0, NAN, 0, 0 }, NULL, P2P_F64), P2P_EINVAL, "entry 1");
    ck_fails(open_pairs(&problem, NULL, free_high, NULL, P2P_F64), P2P_EINVAL, "entry 0 has the bounds inf");
    ck_fails(open_pairs(&problem, "none|ball", free_low, NULL, P2P_F64), P2P_EINVAL,
             "entry 2 has a bound and the set ball");
    ck_fails(open_pairs(&problem, "none|simplex", NULL, caps, P2P_F64), P2P_EINVAL,
             "entries 2 to 3 has the total 1: its bounds allow 0 to 0.25");
    ck_fails(open_pairs(&problem, "simplex", NULL, low, P2P_F64), P2P_EINVAL, "entry 1 has the upper bound -2");
    ck_fails(open_pairs(&problem, "none|bowl", NULL, NULL, P2P_F64), P2P_EPARSE, "set of layer 1 (v)");
}
END_TEST

/* F is the gradient from applications.c plus a rotation of each pair of entries, so it is not a gradient field. */
static void
operate(size_t rank, const double *x, double *f)
{
    gradient(&apps[rank], (p2p_view){ x, DIM, P2P_F64 }, NULL, 0, (p2p_vec){ f, DIM, P2P_F64 });
    for (size_t k = 0; k < DIM; k++)
        f[k] += k % 2 ? -x[k - 1] : x[k + 1];
}

static void *
play(void *user)
{
    application *self = user;

    while (p2p_node_next(self->node, INFINITY, &self->event) == P2P_OK && self->event.kind == P2P_EVENT_GRADIENT) {
        for (size_t k = 0; k < DIM; k++)
            outside[self->config.rank] += self->x[k] < lower[k] || self->x[k] > upper[k];
        operate(self->config.rank, self->x, self->g);
    }
    return NULL;
}

/*
 * The solution satisfies x = clip(x - F(x)). The mean operator is that of node 1. x_0 = -7 is outside the set.
 * Nevertheless, no point at which F is requested may be infeasible.
 */
START_TEST(an_app_loop_solves_a_game_on_a_set)
{
    pthread_t threads[NODES];
    double f[DIM];
    size_t at_bound = 0;

    DESCRIBE("method", "extragradient", "topology", "complete", "rounds", "300");
    for (size_t k = 0; k < DIM; k++) {
        lower[k] = _i == 0 ? 0 : -0.125 * (double)k;
        upper[k] = _i == 0 ? INFINITY : 0.25 * (double)k;
    }
    for (application *p = apps; p < apps + NODES; p++) {
        p->own.kind = P2P_VARIATIONAL_INEQUALITY;
        p->own.smoothness = 3;
        p->own.set = _i == 0 ? "orthant" : NULL;
        p->own.lower = _i == 0 ? NULL : lower;
        p->own.upper = _i == 0 ? NULL : upper;
        p2p_vec_fill(p->own.x, -7);
        ck_ok(open_own(p));
        ck_assert_int_eq(pthread_create(&threads[p - apps], NULL, play, p), 0);
    }
    for (size_t i = 0; i < NODES; i++) {
        pthread_join(threads[i], NULL);
        ck_assert_msg(apps[i].event.end == P2P_END_ROUNDS, "%s", apps[i].event.message);
        ck_assert_uint_eq(outside[i], 0);
    }
    operate(1, apps->x, f);
    for (size_t k = 0; k < DIM; k++) {
        ck_assert_double_eq_tol(apps->x[k], fmin(fmax(apps->x[k] - f[k], lower[k]), upper[k]), 1e-9);
        at_bound += fabs(f[k]) > 0.01;
    }
    ck_assert(at_bound > 0 && at_bound < DIM);
}
END_TEST

/* F(z) = (z[2] - 1, z[3] + 2, 3 - z[0], -z[1]). On z >= 0, every solution begins with (3, 0, 1). */
static p2p_status
rotate(void *user, p2p_view z, const size_t *idx, size_t count, p2p_vec f)
{
    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < z.dim; k++) {
        outside[0] += p2p_vec_get(z, k) < 0;
        p2p_vec_set(f, k, k < 2 ? p2p_vec_get(z, k + 2) - low[k] : 3 - 3 * (double)(k % 2) - p2p_vec_get(z, k - 2));
    }
    return P2P_OK;
}

static p2p_status
keep_positive(void *user, double step, p2p_vec z)
{
    (void)user, (void)step;
    for (size_t k = 0; k < z.dim; k++)
        p2p_vec_set(z, k, fmax(0, p2p_vec_get(p2p_view_of(z), k)));
    return P2P_OK;
}

static p2p_status
game_with_prox(void *user, size_t rank, p2p_problem **out)
{
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = pairs,
                                           .layer_count = 2,
                                           .kind = P2P_VARIATIONAL_INEQUALITY,
                                           .gradient = rotate,
                                           .prox = keep_positive };

    (void)user, (void)rank;
    return p2p_problem_new_custom(out, &table, NULL, P2P_F64);
}

static void
count_solution(void *user, const p2p_report *r)
{
    const bool is_near =
        fabs(p2p_vec_get(r->x, 0) - 3) + p2p_vec_get(r->x, 1) + fabs(p2p_vec_get(r->x, 2) - 1) < 1e-4;

    *(int *)user += r->end == P2P_END_TOLERANCE && is_near;
}

START_TEST(the_restart_cycles_of_a_vi_respect_a_custom_prox)
{
    int solutions = 0;

    DESCRIBE("method", "cold-vi", "rounds", "2000", "tolerance", "auto");
    const p2p_node_config config = {
        .size = sizeof config, .swarm = apps->config.swarm, .on_report = count_solution, .user = &solutions
    };

    ck_ok(p2p_swarm_run(&config, "sim", game_with_prox, NULL));
    ck_assert_int_eq(solutions, NODES);
    ck_assert_uint_eq(outside[0], 0);
}
END_TEST

typedef struct {
    double curvature, first; /* the first entry of a successful result, or NaN */
} valley;

/* On x >= 0, the minimum is (11, 9, 1, 0), with a curvature of 1e-11 along (1, 1, 0, 0). Without it, f is unbounded. */
static p2p_status
slope_of_valley(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double *v = x.data, curvature = ((const valley *)user)->curvature;
    const double along = curvature * (v[0] + v[1]) - 20e-11, across = v[0] - v[1] - 2;

    (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        outside[0] += v[k] < 0;
    p2p_vec_convert(g, (p2p_view){ (double[]){ along + across, along - across, v[2] - 1, v[3] + 1 }, 4, P2P_F64 });
    return P2P_OK;
}

static p2p_status
valley_with_prox(void *user, size_t rank, p2p_problem **out)
{
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = pairs, .layer_count = 2, .gradient = slope_of_valley, .prox = keep_positive
    };

    (void)rank;
    return p2p_problem_new_custom(out, &table, user, P2P_F64);
}

static void
note_success(void *user, const p2p_report *r)
{
    if (r->end == P2P_END_TOLERANCE)
        ((valley *)user)->first = p2p_vec_get(r->x, 0);
}

START_TEST(a_custom_prox_hides_no_valley)
{
    valley v = { .curvature = _i == 0 ? 1e-11 : 0, .first = NAN };

    DESCRIBE("method", "acold", "rounds", "2000", "tolerance", "auto");
    const p2p_node_config config = {
        .size = sizeof config, .swarm = apps->config.swarm, .on_report = note_success, .user = &v
    };

    ck_ok(p2p_swarm_run(&config, "sim", valley_with_prox, NULL));
    if (v.curvature > 0)
        ck_assert_double_eq_tol(v.first, 11, 0.1);
    else
        ck_assert_double_nan(v.first);
    ck_assert_uint_eq(outside[0], 0);
}
END_TEST

/*
 * The backward error is the largest |F_k| / sizes[k] that no bound or penalty balances: 0.02 / 2 in the first row,
 * and 1e8 / 1e9 in the second. A constant F has no effect on a simplex. In the last row, the huge size of the zero
 * entry hides that it is the best reply, so the error is (duality gap / sum_k x_k sizes[k])^2 = (1 / 2)^2.
 */
START_TEST(the_backward_error_counts_forces_that_the_set_does_not_hold)
{
    static const struct {
        const char *set;
        double f[4], error;
    } rows[] = {
        { "orthant", { 0, 0.02, 0, 1e30 }, 0.01 },  { "orthant", { 0, 0, 0, -1e8 }, 0.1 },
        { "l1:lambda=1", { -1, -1, -1, 0.9 }, 0 },  { "simplex", { 100, 100, 100, 101 }, 0 },
        { "simplex", { 100, 100, 100, 99 }, 0.25 },
    };
    static const double x[] = { 0.5, 0.25, 0.25, 0 }, sizes[] = { 2, 2, 2, 1e9 };
    const p2p_view at = { x, 4, P2P_F64 }, f = { rows[_i].f, 4, P2P_F64 };
    p2p_problem *problem;

    ck_ok(open_pairs(&problem, rows[_i].set, NULL, NULL, P2P_F64));
    ck_assert_double_eq_tol(p2pi_backward_error_at(problem, at, f, sizes).largest, rows[_i].error, 1e-12);
    p2p_problem_destroy(&problem);
}
END_TEST

/* The sets differ only in the bound of the last entry, which the handshake does not spell out. */
START_TEST(neighbours_compare_the_whole_set)
{
    DESCRIBE("method", "nids", "rounds", "5");
    make_many(DIM);
    for (application *p = apps; p < apps + NODES; p++) {
        p->own.layers = many_layers;
        p->own.layer_count = DIM;
        p->own.set = _i == 0 ? many_sets : NULL;
        p->own.upper = _i == 0 ? NULL : upper;
        many_sets[strlen(many_sets) - 1] = p == apps ? '1' : '2';
        upper[DIM - 1] = p == apps ? 1 : 2;
        p->config.background = 1;
        ck_ok(open_own(p));
        ck_ok(p2p_node_step(p->node, &p->event));
    }
    ck_fails(p2p_node_next(apps->node, INFINITY, NULL), P2P_EREFUSED, "set or regulariser differs");
}
END_TEST

Suite *
sets_suite(void)
{
    Suite *suite = suite_create("sets");
    TCase *problems = tcase_create("problems"), *nodes = tcase_create("nodes");

    tcase_add_loop_test(problems, each_of_many_layers_has_its_set, 0, 2);
    tcase_add_loop_test(problems, bounds_clip_each_entry, 0, 2 * sizeof projections / sizeof *projections);
    tcase_add_test(problems, a_simplex_with_bounds_has_an_exact_projection_and_gap);
    tcase_add_test(problems, wrong_sets_are_refused);
    tcase_add_loop_test(problems, the_backward_error_counts_forces_that_the_set_does_not_hold, 0, 5);
    suite_add_tcase(suite, problems);
    tcase_add_checked_fixture(nodes, NULL, close_apps);
    tcase_add_loop_test(nodes, an_app_loop_solves_a_game_on_a_set, 0, 2);
    tcase_add_loop_test(nodes, neighbours_compare_the_whole_set, 0, 2);
    tcase_add_test(nodes, the_restart_cycles_of_a_vi_respect_a_custom_prox);
    tcase_add_loop_test(nodes, a_custom_prox_hides_no_valley, 0, 2);
    suite_add_tcase(suite, nodes);
    return suite;
}
