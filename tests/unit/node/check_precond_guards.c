/*
 * The rules of core/preconditioner and core/problem for measurements that have failed, or that could mislead.
 *
 * A probe is a gradient at a nearby point, from which finite differences give the curvature. The scale of an entry is
 * 1 / sqrt(curvature). A restart cycle runs with one preconditioner, from a point called its origin. A game is a
 * variational inequality (VI). Limits such as 1e-3 only separate orders of magnitude.
 */
#include "core/preconditioner/curvature/curvature_probes.h"
#include "core/preconditioner/curvature/precond_builder.h"
#include "core/preconditioner/variables/coordinates.h"
#include "core/preconditioner/vi/infeasibility_ray.h"
#include "core/preconditioner/vi/vi_restarts.h"
#include "core/problem/backward_error.h"
#include "core/problem/bound.h"
#include "core/problem/residual.h"
#include "runner.h"

#include <float.h>
#include <math.h>

enum { DIM = 2 };

typedef double entry_gradient(size_t k, double x_k);

static p2pi_arena *arena;
static p2p_problem *problem;
static p2pi_precond last; /* its origin is 0, and its scales are 1 */
static p2pi_precond next;
static double longest_probe; /* the largest move of an entry in measure() */

static p2p_status
no_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return P2P_EINVAL;
}

static p2pi_precond
new_precond(void)
{
    void *memory = p2pi_arena_take(arena, p2pi_precond_bytes(DIM, true));

    ck_assert_ptr_nonnull(memory);
    return p2pi_precond_in(memory, DIM, true);
}

static p2p_problem *
new_problem(const char *set)
{
    static const p2p_layer whole = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &whole, .layer_count = 1, .gradient = no_gradient, .set = set
    };
    p2p_problem *made;

    ck_ok(p2p_problem_new_custom(&made, &table, NULL, P2P_F64));
    return made;
}

static void
set_up(void)
{
    ck_ok(p2pi_arena_new(&arena));
    problem = new_problem(NULL);
    last = new_precond();
    next = new_precond();
}

static void
tear_down(void)
{
    p2p_problem_destroy(&problem);
    p2pi_arena_destroy(&arena);
}

static p2p_vec
vector(double *entries)
{
    return (p2p_vec){ entries, DIM, P2P_F64 };
}

/* ---- probes */

static p2p_view
evaluate(entry_gradient *gradient, const double *x, double *g)
{
    for (size_t k = 0; k < DIM; k++)
        g[k] = gradient(k, x[k]);
    return p2p_view_of(vector(g));
}

static const p2pi_curvature_sums *
measure(entry_gradient *gradient, double *x)
{
    p2pi_curvature_probes *probes = p2pi_curvature_probes_new(problem, false, arena);
    double at_x[DIM], probe[DIM], at_probe[DIM];

    ck_assert_ptr_nonnull(probes);
    p2pi_curvature_probes_begin(probes, &last, p2p_view_of(vector(x)), evaluate(gradient, x, at_x));
    longest_probe = 0;
    do {
        p2pi_curvature_probes_point(probes, vector(probe));
        for (size_t k = 0; k < DIM; k++)
            longest_probe = fmax(longest_probe, fabs(probe[k] - x[k]));
    } while (p2pi_curvature_probes_take(probes, evaluate(gradient, probe, at_probe)));
    return p2pi_curvature_probes_sums(probes);
}

/* The scale of entry k is within a factor of 2 of 1 / sqrt(curvature). */
static void
expect_scale(const p2pi_curvature_sums *sums, size_t k, double curvature)
{
    ck_assert_double_eq_tol(log2(p2pi_scale_value(p2pi_curvature_scale(sums, k)) * sqrt(curvature)), 0, 1);
}

static double
with_distant_solution(size_t k, double x_k)
{
    (void)k;
    return 1e-20 * x_k - 1;
}

/* The curvature 1e-20 changes the gradient -1 by less than its rounding error unless the probe is very long. */
START_TEST(probes_at_0_grow_until_they_find_the_curvature)
{
    expect_scale(measure(with_distant_solution, (double[DIM]){ 0 }), 0, 1e-20);
}
END_TEST

static double
with_floats(size_t k, double x_k)
{
    (void)k;
    return (double)((float)x_k - 0.1F);
}

static double
with_short_doubles(size_t k, double x_k)
{
    (void)k;
    return x_k - 2.5;
}

/*
 * The probes for the precision are relative to x, so they do not move here. That 0.1F uses all bits of a float
 * reveals single precision, whereas 2.5 fits a float only by coincidence.
 */
START_TEST(the_bits_of_a_gradient_show_floats_at_0)
{
    ck_assert_double_eq(measure(with_floats, (double[DIM]){ 0 })->head.precision, (double)FLT_EPSILON);
    ck_assert_double_eq(measure(with_short_doubles, (double[DIM]){ 0 })->head.precision, DBL_EPSILON);
}
END_TEST

static double
with_floats_and_a_double_factor(size_t k, double x_k)
{
    (void)k;
    return 0.1 * (double)(float)x_k;
}

/*
 * The factor 0.1 fills all bits of a double, so only the wrong slope of a short probe reveals the rounding to floats.
 */
START_TEST(the_slopes_of_a_gradient_show_floats)
{
    const p2pi_curvature_sums *sums = measure(with_floats_and_a_double_factor, (double[DIM]){ 1.1, 2.3 });

    ck_assert_double_eq(sums->head.precision, (double)FLT_EPSILON);
}
END_TEST

static double
with_a_weak_entry(size_t k, double x_k)
{
    return k == 0 ? x_k : 1e-30 * x_k;
}

/* Entry 1 has the scale 1e15. A probe in proportion to that would spoil the measurement of the other entries. */
START_TEST(the_probes_of_a_weak_entry_stay_near_the_point)
{
    measure(with_a_weak_entry, (double[DIM]){ 1, 1 });
    ck_assert_double_lt(longest_probe, 1e-3);
}
END_TEST

/* Only short probes find the curvature of entry 0. */
static double
with_a_flat_entry(size_t k, double x_k)
{
    return k == 0 ? tanh(1e6 * (x_k - 1)) : 1e16;
}

/* Probes normally grow with the distance from the origin. Only the flat entry 1 has moved, and it must not count. */
START_TEST(the_move_of_a_flat_entry_does_not_lengthen_the_probes)
{
    last.head->cycle = 1;
    last.origin[0] = 1;
    expect_scale(measure(with_a_flat_entry, (double[DIM]){ 1, 1 }), 0, 1e6);
}
END_TEST

/* ---- the Newton step */

static p2pi_newton_result
estimate(const p2pi_curvature_sums *sums, double gradient, double plain_residual)
{
    double x[DIM] = { 1, 1 };
    double g[DIM] = { gradient, gradient };
    const p2pi_measurement m = { .problem = problem, .sums = sums, .weight = 1, .x = x, .g = g };
    const p2pi_demand demand = { .tolerance = NAN, .residual = plain_residual };
    p2pi_newton_result result;

    ck_ok(p2pi_precond_build(&m, &last, demand, &next, &result));
    return result;
}

static p2pi_solution_kind
kind_with_scale(p2pi_scale scale, double gradient, double plain_residual)
{
    p2pi_scale scales[DIM] = { scale, scale };
    const p2pi_curvature_sums sums = { .dim = DIM, .head.precision = DBL_EPSILON, .scales = scales };

    return estimate(&sums, gradient, plain_residual).kind;
}

/*
 * A scale of 1e-10 makes the gradient 1 look small, so the unscaled residual, the last argument, must be small too.
 */
START_TEST(tiny_scales_do_not_hide_a_large_gradient)
{
    ck_assert_int_eq(kind_with_scale(p2pi_scale_of(1e-10), 1, 1e-12), P2PI_IS_STATIONARY);
    ck_assert_int_eq(kind_with_scale(p2pi_scale_of(1e-10), 1, 0.1), P2PI_UNSOLVED);
}
END_TEST

/* With bounds, the scaled residual is then exactly 0, because x - t^2 g rounds to x. */
START_TEST(a_step_that_rounding_absorbs_does_not_hide_a_large_gradient)
{
    p2p_problem_destroy(&problem);
    problem = new_problem("orthant");
    ck_assert_int_eq(kind_with_scale(p2pi_scale_of(1e-10), 1, 0.1), P2PI_UNSOLVED);
}
END_TEST

/*
 * A saturated scale suggests divergence, so even a vanishing gradient is no success. One step inside the range, it
 * is.
 */
START_TEST(a_scale_at_the_end_of_its_range_gives_no_success)
{
    for (int sign = -1; sign <= 1; sign += 2) {
        ck_assert_int_eq(kind_with_scale((p2pi_scale)(sign * (P2PI_SCALE_MAX - 1)), 1e-200, 0), P2PI_IS_STATIONARY);
        ck_assert_int_eq(kind_with_scale((p2pi_scale)(sign * P2PI_SCALE_MAX), 1e-200, 0), P2PI_UNSOLVED);
    }
}
END_TEST

/*
 * P2PI_NO_HESSIAN says that a probe left the domain of f. A large curvature is then assumed, so the scale falls from
 * 1.
 */
START_TEST(a_failed_hessian_shortens_the_next_steps)
{
    float identity[] = { 1, 0, 1 };
    p2pi_curvature_sums sums = { .dim = DIM, .head.precision = DBL_EPSILON, .hessian = identity };

    sums.head.flags = P2PI_WITH_HESSIAN;
    ck_assert_int_eq(estimate(&sums, 0, 0).kind, P2PI_IS_MINIMUM);
    sums.head.flags |= P2PI_NO_HESSIAN;
    ck_assert_int_eq(estimate(&sums, 0, 0).kind, P2PI_UNSOLVED);
    ck_assert_double_lt(p2pi_scale_value(next.scales[0]), 0.5);
}
END_TEST

/* The receiver would refuse an entry above P2PI_CURVATURE_MAX, so an honest sender must not write it. */
START_TEST(a_huge_sum_of_hessians_does_not_look_forged)
{
    float huge[] = { 2 * P2PI_CURVATURE_MAX, 0, 1 };
    const p2pi_curvature_sums sums = { .dim = DIM, .head.flags = P2PI_WITH_HESSIAN, .hessian = huge };
    uint8_t *message = p2pi_arena_take(arena, p2pi_curvature_bytes(DIM, true));

    p2pi_curvature_write(&sums, message);
    ck_assert(p2pi_curvature_is_valid(message, DIM, true));
}
END_TEST

/*
 * The gradient is 10,000 times the noise that the probes have found. That counts as solved only once the method has
 * stopped making progress.
 */
START_TEST(a_stall_widens_the_margin_of_the_noise)
{
    float identity[] = { 1, 0, 1 };
    const p2pi_curvature_sums sums = {
        .dim = DIM,
        .head = { .precision = DBL_EPSILON, .noise = 1e-9, .flags = P2PI_WITH_HESSIAN },
        .hessian = identity
    };
    double x[DIM] = { 1, 1 };
    double g[DIM] = { 1e-5, 0 };
    const p2pi_measurement m = { .problem = problem, .sums = &sums, .weight = 1, .x = x, .g = g };
    p2pi_newton_result result;

    ck_ok(p2pi_precond_build(&m, &last, (p2pi_demand){ .tolerance = NAN }, &next, &result));
    ck_assert_int_eq(result.kind, P2PI_UNSOLVED);
    ck_ok(p2pi_precond_build(&m, &last, (p2pi_demand){ .tolerance = NAN, .has_stalled = true }, &next, &result));
    ck_assert_int_eq(result.kind, P2PI_IS_MINIMUM);
}
END_TEST

/* A parent refuses NaN, so the value must travel as infinity. */
START_TEST(a_smoothness_that_has_overflowed_does_not_look_forged)
{
    double x[DIM] = { 1, 1 };
    const p2p_view ones = p2p_view_of(vector(x));
    p2pi_evidence evidence;

    problem->smoothness = NAN;
    ck_ok(p2pi_evidence_of(problem, ones, ones, ones, &evidence));
    ck_assert(isinf(evidence.smoothness));
}
END_TEST

/* Two nodes have f_i(x) = mu_i |x|^2 / 2 with mu_i = 1 and 3, so f(x) - f* = |x|^2, which is 25 at x = (3, 4). */
static p2pi_bound
bound_of_two_nodes(double radius, double other_radius)
{
    double x[DIM] = { 3, 4 }, sum[DIM] = { 12, 16 }, mean[DIM] = { 6, 8 }, work[DIM];
    p2pi_evidence all = { .weight = 1, .smoothness = 1, .convexity = 1, .radius = radius };
    const p2pi_evidence other = { .weight = 1, .smoothness = 3, .convexity = 3, .radius = other_radius };
    p2pi_bound bound;

    p2pi_evidence_add(problem, &all, &other, p2p_view_of(vector(sum)));
    ck_ok(p2pi_bound_at(problem, p2p_view_of(vector(x)), &all, p2p_view_of(vector(mean)), vector(work), &bound));
    return bound;
}

/* Within the box, the optimum is (1, 1), so the error is 25 - 2. */
START_TEST(the_bound_is_tight_for_an_isotropic_quadratic)
{
    ck_assert_double_ge(bound_of_two_nodes(INFINITY, INFINITY).error, 25);
    ck_assert_double_eq_tol(bound_of_two_nodes(INFINITY, INFINITY).error, 25, 1e-12);
    p2p_problem_destroy(&problem);
    problem = new_problem("box:lo=1,hi=9"); /* f* = 2 */
    ck_assert_double_eq_tol(bound_of_two_nodes(INFINITY, INFINITY).error, 23, 1e-12);
}
END_TEST

/* The optimum is at a distance of 5, so the curvature must hold within 10 at every node. */
START_TEST(the_bound_holds_only_within_the_smallest_radius)
{
    ck_assert_double_gt(bound_of_two_nodes(10.1, 100).limit, 25);
    ck_assert_double_lt(bound_of_two_nodes(9.9, 100).limit, 25);
    ck_assert_double_lt(bound_of_two_nodes(100, 9.9).limit, 25);
}
END_TEST

/* ---- a restart cycle */

/* The gradient at the origin is not finite, so no correction is added and g stays as it is. */
START_TEST(a_restart_cycle_continues_without_a_gradient_at_its_origin)
{
    p2pi_coordinates *coordinates = p2pi_coordinates_new(problem, arena);
    double z[DIM];
    double at_origin[DIM] = { 1, INFINITY };
    double g[DIM] = { 2, 3 };

    last.head->cycle = 1;
    ck_ok(p2pi_coordinates_build(coordinates, &last));
    p2pi_coordinates_adopt(coordinates, &last, 1, vector(z));
    p2pi_coordinates_set_correction(coordinates, p2p_view_of(vector(at_origin)));
    p2pi_coordinates_pull(coordinates, vector(g));
    ck_assert_double_eq(g[0], 2);
    ck_assert_double_eq(g[1], 3);
}
END_TEST

/* The trust radius is step_limit * size = 10, to which a point at distance 50 is pulled back. */
START_TEST(a_restart_cycle_stays_within_its_radius)
{
    p2pi_coordinates *coordinates = p2pi_coordinates_new(problem, arena);
    double z[DIM] = { 30, 40 };

    *last.head = (p2pi_precond_head){ .cycle = 1, .step_limit = 2, .size = 5 };
    ck_ok(p2pi_coordinates_build(coordinates, &last));
    ck_ok(p2pi_coordinates_prox(coordinates, 1, vector(z)));
    ck_assert_double_eq_tol(hypot(z[0], z[1]), 10, 1e-12);
}
END_TEST

/* ---- the restart cycle of a VI */

static p2pi_vi_restarts *
cycle_from(p2p_problem *game, double origin_0, double origin_1)
{
    p2pi_vi_restarts *cycle =
        p2pi_vi_restarts_new(game, &last, p2pi_arena_take(arena, p2pi_vi_restarts_bytes(DIM)), arena);

    ck_assert_ptr_nonnull(cycle);
    last.head->cycle = 1;
    last.origin[0] = origin_0;
    last.origin[1] = origin_1;
    p2pi_vi_restarts_note(cycle, p2p_view_of(vector(last.origin)));
    return cycle;
}

/* Returns the length by which the probes at x move entry 1. */
static double
reach_at(p2pi_vi_restarts *cycle, double *x)
{
    p2pi_vi_restarts_probe(cycle, p2p_view_of(vector(x)), p2p_random_open(1, 0, 0, P2P_STREAM_METHOD));
    return cycle->probes.reach[1];
}

/* The point has moved by only four rounding errors. A probe in proportion to that would measure nothing. */
START_TEST(the_probes_of_a_game_at_rest_stay_above_rounding)
{
    ck_assert_double_gt(reach_at(cycle_from(problem, 1, 1), (double[DIM]){ 1, 1 + 4 * DBL_EPSILON }), 1e-9);
}
END_TEST

/*
 * Entry 0 rests on its bound, where its scale is arbitrary. Its scaled size of 1e20 must not enter the probe length.
 */
START_TEST(an_entry_on_its_bound_does_not_lengthen_the_probes_of_a_game)
{
    p2p_problem *game = new_problem("box:lo=1,hi=10");

    last.scales[0] = p2pi_scale_of(1e-20);
    ck_assert_double_lt(reach_at(cycle_from(game, 1, 2), (double[DIM]){ 1, 3 }), 0.1);
    p2p_problem_destroy(&game);
}
END_TEST

/*
 * Entries that are small against the cycle's move are snapped to 0. That suits 1e-6, but not an entry as large as x
 * itself.
 */
START_TEST(a_long_move_does_not_set_large_entries_to_0)
{
    p2pi_vi_restarts *cycle = cycle_from(problem, 1, 1e-6);
    double x[DIM];

    cycle->move = 1;
    ck_ok(p2pi_vi_restarts_snap(cycle, (p2p_view){ 0 }, vector(x)));
    ck_assert_double_eq(x[0], 1);
    ck_assert_double_eq(x[1], 0);
}
END_TEST

/* ---- the verdict of a game */

/*
 * All weight is on entry 0, although entry 1 costs less (it is the better reply). The difference is tiny against the
 * 1e12 of the terms of entry 1, but the backward error must still have its maximum of 1.
 */
START_TEST(large_terms_of_an_unused_entry_do_not_hide_a_better_reply)
{
    p2p_problem *game = new_problem("simplex");
    double x[DIM] = { 1, 0 };
    double costs[DIM] = { 1, 0 };
    const double sizes[DIM] = { 1, 1e12 };

    ck_assert_double_eq(
        p2pi_backward_error_at(game, p2p_view_of(vector(x)), p2p_view_of(vector(costs)), sizes).largest, 1);
    p2p_problem_destroy(&game);
}
END_TEST

/*
 * Entry 1 is the better reply again. Its steep cost makes the step of the residual tiny. The residual of the whole
 * block therefore misses the error, and that of the entries must show it.
 */
START_TEST(a_steep_cost_does_not_hide_a_better_reply)
{
    p2p_problem *game = new_problem("simplex");
    double x[DIM] = { 1 - 1e-7, 1e-7 };
    double costs[DIM] = { 1, 0 };
    double work[DIM];
    const p2pi_block_sums sums = { .gradient = 1, .change = 1e12 };
    const p2pi_entry_scale scales[DIM] = { 1, 30 };
    p2pi_residual r;

    ck_ok(p2pi_residual_at(game, p2p_view_of(vector(x)), p2p_view_of(vector(costs)), &sums, scales, 1, vector(work),
                           &r));
    ck_assert_double_lt(r.of_blocks.value, 1e-6);
    ck_assert_double_gt(r.of_entries.value, 1e-6);
    p2p_problem_destroy(&game);
}
END_TEST

/* A constant force moves entry 0 during two restart cycles, while entry 1 stays at `size`. */
static bool
shows_ray(double size)
{
    double force[DIM] = { -1, 0 };
    double x[DIM] = { 1, size };
    p2pi_infeasibility_ray ray = { 0 };

    last.head->cycle = 1;
    last.origin[1] = size;
    last.gradient[0] = force[0];
    p2pi_infeasibility_ray_follow(&ray, problem, &last, p2p_view_of(vector(x)), p2p_view_of(vector(force)));
    x[0] = 1e10;
    p2pi_infeasibility_ray_follow(&ray, problem, &last, p2p_view_of(vector(x)), p2p_view_of(vector(force)));
    return ray.is_shown;
}

/*
 * A ray is an unbounded drift, which suggests that there is no solution. Next to an entry of 1e15, a force of 1 may
 * be rounding.
 */
START_TEST(a_force_within_the_rounding_of_x_shows_no_ray)
{
    ck_assert(shows_ray(1));
    ck_assert(!shows_ray(1e15));
}
END_TEST

Suite *
precond_guards_suite(void)
{
    Suite *suite = suite_create("precond_guards");
    TCase *tc = tcase_create("precond_guards");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_test(tc, probes_at_0_grow_until_they_find_the_curvature);
    tcase_add_test(tc, the_bits_of_a_gradient_show_floats_at_0);
    tcase_add_test(tc, the_slopes_of_a_gradient_show_floats);
    tcase_add_test(tc, the_probes_of_a_weak_entry_stay_near_the_point);
    tcase_add_test(tc, the_move_of_a_flat_entry_does_not_lengthen_the_probes);
    tcase_add_test(tc, tiny_scales_do_not_hide_a_large_gradient);
    tcase_add_test(tc, a_step_that_rounding_absorbs_does_not_hide_a_large_gradient);
    tcase_add_test(tc, a_scale_at_the_end_of_its_range_gives_no_success);
    tcase_add_test(tc, a_failed_hessian_shortens_the_next_steps);
    tcase_add_test(tc, a_huge_sum_of_hessians_does_not_look_forged);
    tcase_add_test(tc, a_restart_cycle_continues_without_a_gradient_at_its_origin);
    tcase_add_test(tc, a_restart_cycle_stays_within_its_radius);
    tcase_add_test(tc, large_terms_of_an_unused_entry_do_not_hide_a_better_reply);
    tcase_add_test(tc, a_steep_cost_does_not_hide_a_better_reply);
    tcase_add_test(tc, a_force_within_the_rounding_of_x_shows_no_ray);
    tcase_add_test(tc, a_stall_widens_the_margin_of_the_noise);
    tcase_add_test(tc, a_smoothness_that_has_overflowed_does_not_look_forged);
    tcase_add_test(tc, the_bound_is_tight_for_an_isotropic_quadratic);
    tcase_add_test(tc, the_bound_holds_only_within_the_smallest_radius);
    tcase_add_test(tc, the_probes_of_a_game_at_rest_stay_above_rounding);
    tcase_add_test(tc, an_entry_on_its_bound_does_not_lengthen_the_probes_of_a_game);
    tcase_add_test(tc, a_long_move_does_not_set_large_entries_to_0);
    suite_add_tcase(suite, tc);
    return suite;
}
