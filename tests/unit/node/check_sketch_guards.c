/*
 * The rules of the sketches and of a face (core/preconditioner) for functions and messages that are degenerate.
 *
 * A sketch approximates a Hessian by V V' + c I, where c is called the level, and is measured by finite differences
 * (probes). A face is the part of the feasible set on which the "held" entries stay fixed. A sketch is randomised, so
 * its curvatures are compared to within 10 %.
 */
#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/variables/active_face.h"
#include "core/preconditioner/variables/sketch_prox.h"
#include "runner.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>

enum { DIM = 200, RANK = 4, FEW = 5 };

/* The change of entry k of the gradient, for this move of that entry. */
typedef double response(size_t k, double move);

static p2pi_arena *arena;
static p2p_problem *problem;
static p2pi_precond precond; /* its origin is 0, and its scales are 1 */
static p2pi_hessian_sketch sketch;

static p2p_status
no_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return P2P_EINVAL;
}

static void
prepare(size_t dim, const char *set)
{
    const p2p_layer whole = { .name = "x", .rows = dim, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &whole, .layer_count = 1, .gradient = no_gradient, .set = set
    };

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64));
    precond = p2pi_precond_in(p2pi_arena_take(arena, p2pi_precond_bytes(dim, true)), dim, true);
    ck_ok(p2pi_sketch_init(&sketch, dim, RANK, 2 * RANK, arena));
}

static void
tear_down(void)
{
    p2p_problem_destroy(&problem);
    p2pi_arena_destroy(&arena);
}

static p2p_random
stream(void)
{
    return p2p_random_open(1, 0, 0, P2P_STREAM_METHOD);
}

/* ---- the sketch of one node */

static double
flat(size_t k, double move)
{
    (void)k, (void)move;
    return 0;
}

static double
steep_in_entry_0(size_t k, double move)
{
    return k == 0 ? 100 * move : move;
}

static double
curved_in_two_entries(size_t k, double move)
{
    return k < 2 ? 100 * move : 0;
}

static double
concave_in_entry_0(size_t k, double move)
{
    return k == 0 ? -100 * move : move;
}

/* The gradient is infinite beyond a distance of 1e-8, the "wall". Before it, entry 0 has the curvature 1e6. */
static double
with_a_wall(size_t k, double move)
{
    return fabs(move) > 1e-8 ? INFINITY : 1e4 * steep_in_entry_0(k, move);
}

/* Search the length of the probes at 0, and sketch. slope: entry 0 of the gradient there. Returns that length. */
static double
sketch_of(response *respond, double slope)
{
    double x[DIM] = { 0 };
    double g[DIM] = { slope };
    double y[DIM];
    p2pi_nystrom nystrom;

    p2pi_nystrom_search(&nystrom, &sketch, stream(), RANK, view(DIM, x), vec(DIM, g));
    do {
        p2p_vec_zero(vec(DIM, y));
        p2pi_nystrom_move(&nystrom, vec(DIM, y));
        for (size_t k = 0; k < DIM; k++)
            y[k] = respond(k, y[k]);
    } while (p2pi_nystrom_take(&nystrom, vec(DIM, y)));
    return nystrom.h;
}

/* Returns entry (0, 0) of V V' + c I. */
static double
first_curvature(void)
{
    double sum = sketch.head->level;

    for (size_t j = 0; j < sketch.head->count; j++)
        sum += pow(p2p_vec_get(p2p_view_of(p2pi_nth(sketch.columns, j)), 0), 2);
    return sum;
}

/* A probe begins with the length 1e-6, whose effect would be tiny against a gradient of 1e4. */
START_TEST(the_probes_of_a_sketch_grow_with_the_gradient)
{
    prepare(DIM, NULL);
    ck_assert_double_gt(sketch_of(steep_in_entry_0, 1e4), 1e-4);
}
END_TEST

/* No probe changes the gradient, so the search for a length would grow for ever without its cap. */
START_TEST(the_probes_of_a_linear_function_stay_near_the_point)
{
    prepare(DIM, NULL);
    ck_assert_double_lt(sketch_of(flat, 1), 1);
}
END_TEST

/* The probes must shrink until their gradients are finite, and then measure the true curvature. */
START_TEST(the_probes_of_a_sketch_step_back_from_a_wall)
{
    prepare(DIM, NULL);
    sketch_of(with_a_wall, 1);
    ck_assert_double_eq_tol(first_curvature(), 1e6, 1e5);
}
END_TEST

/* The errors of the differences grow with the gradient, and could hide such a curvature. */
START_TEST(the_level_of_a_sketch_stays_above_the_errors)
{
    prepare(DIM, NULL);
    sketch_of(flat, 1);
    ck_assert_double_gt(sketch.head->level, 1e-16);
    sketch_of(flat, 0);
    ck_assert_double_gt(sketch.head->level, 0);
}
END_TEST

/* The Hessian has rank 2, so two of the four products are dependent and must be replaced. */
START_TEST(a_hessian_of_low_rank_gets_an_orthonormal_basis)
{
    p2pi_nystrom nystrom;

    prepare(DIM, NULL);
    p2pi_nystrom_begin(&nystrom, &sketch, stream(), RANK);
    while (nystrom.needs_power_step) {
        double y[DIM] = { 0 };

        p2pi_nystrom_move(&nystrom, vec(DIM, y));
        for (size_t k = 0; k < DIM; k++)
            y[k] = curved_in_two_entries(k, y[k]);
        ck_assert(p2pi_nystrom_take(&nystrom, vec(DIM, y)));
    }
    for (size_t i = 0; i < RANK; i++)
        for (size_t j = 0; j <= i; j++)
            ck_assert_double_eq_tol(p2pi_inner(p2pi_nth(sketch.columns, i), p2pi_nth(sketch.columns, j)), i == j,
                                    1e-12);
}
END_TEST

START_TEST(a_negative_curvature_counts_by_its_size)
{
    prepare(DIM, NULL);
    sketch_of(concave_in_entry_0, 1);
    ck_assert_double_eq_tol(first_curvature(), 100, 10);
}
END_TEST

static double
without_a_gradient(size_t k, double move)
{
    (void)k, (void)move;
    return NAN;
}

START_TEST(probes_without_a_gradient_give_a_finite_sketch)
{
    prepare(DIM, NULL);
    sketch_of(without_a_gradient, 1);
    ck_assert(isfinite(first_curvature()));
}
END_TEST

/* ---- the sum, and the map */

static p2pi_sketch_sums *
sums_of(response *respond)
{
    p2pi_sketch_sums *sums = p2pi_sketch_sums_new(problem, arena);
    double change[DIM];

    ck_assert_ptr_nonnull(sums);
    p2pi_sketch_sums_begin(sums, (p2pi_sketch_order){ RANK, true }, &precond, stream());
    sums->reach = p2pi_arena_array(arena, DIM, sizeof(double));
    sums->move = p2pi_arena_array(arena, DIM, sizeof(double));
    p2p_vec_fill(vec(DIM, sums->reach), 1);
    do {
        p2pi_sketch_sums_aim(sums);
        for (size_t k = 0; k < DIM; k++)
            change[k] = respond(k, sums->move[k]);
    } while (p2pi_sketch_sums_take(sums, change));
    return sums;
}

/* The result is a length in bytes. It becomes 0 once a child has contributed an empty sketch. */
START_TEST(a_sum_without_the_sketch_of_a_child_is_not_used)
{
    prepare(DIM, NULL);
    p2pi_sketch_sums *sums = sums_of(steep_in_entry_0);

    ck_assert_uint_gt(p2pi_sketch_sums_conclude(sums_of(steep_in_entry_0), 1), 0);
    p2pi_sketch_sums_add(sums, sums->bytes, 0);
    ck_assert_uint_eq(p2pi_sketch_sums_conclude(sums, 2), 0);
}
END_TEST

START_TEST(a_linear_function_gives_the_preconditioner_no_sketch)
{
    prepare(DIM, NULL);
    ck_assert_uint_eq(p2pi_sketch_sums_conclude(sums_of(flat), 1), 0);
}
END_TEST

static bool
build_map(p2pi_sketch_map *map, uint8_t *bytes, size_t len)
{
    precond.sketch = bytes;
    precond.head->sketch_bytes = (uint32_t)len;
    return p2pi_sketch_map_build(map, &precond);
}

/* A level of 1e-11 under a curvature of 100 would be too ill-conditioned for the receivers. */
START_TEST(the_root_raises_a_level_that_the_nodes_would_refuse)
{
    prepare(DIM, NULL);
    p2pi_sketch_sums *sums = sums_of(curved_in_two_entries);

    sums->sum.head->level = 1e-11;
    ck_assert(build_map(p2pi_sketch_map_new(problem, arena), sums->bytes, p2pi_sketch_sums_conclude(sums, 1)));
}
END_TEST

/* The sketch has one column of this length, and this scale for each unit. */
static bool
accepts(double length, double scale)
{
    uint8_t *bytes = p2pi_arena_take(arena, p2pi_sketch_bytes_max(DIM));
    double scales[DIM];

    p2p_vec_fill(vec(DIM, scales), scale);
    uint8_t *end = p2pi_field_put_vector(p2pi_field_put(bytes, false, 1), vec(DIM, scales), 1);

    end = p2pi_field_put(p2pi_field_put_real(end, 1, P2PI_FINE), 1, 1);
    p2p_vec_fill(sketch.columns, length / sqrt(DIM));
    end = p2pi_field_put_vector(end, sketch.columns, length / DIM);
    return build_map(p2pi_sketch_map_new(problem, arena), bytes, (size_t)(end - bytes));
}

/* A huge column or scale would make the change of variables lose its precision. */
START_TEST(a_sketch_with_extreme_numbers_is_refused)
{
    prepare(DIM, NULL);
    ck_assert(accepts(10, 4));
    ck_assert(!accepts(1e8, 4));
    ck_assert(!accepts(10, 4000));
}
END_TEST

/* ---- the units */

/*
 * Plain units are the application's own. Until a move allows a comparison, the measured scales are preferred to them.
 * Here the lowest curvature is known in plain units (flattest[1]), as is the typical one, but it is still unknown in
 * the scales (flattest[0] = 0).
 */
START_TEST(a_user_defined_problem_begins_with_a_sketch_in_its_scales)
{
    prepare(DIM, NULL);
    ck_assert(!p2pi_sketch_units_are_plain(&(p2pi_sketch_units){ .flattest = { 0, 1 }, .typical = 1 }, problem));
}
END_TEST

/* Entry 0 has no measurable curvature. The statistics must be those of the other entries, whose curvature is 1. */
START_TEST(a_guessed_scale_does_not_count_for_the_units)
{
    p2pi_scale scales[FEW] = { P2PI_FLAT };
    const p2pi_curvature_sums sums = { .dim = FEW, .scales = scales };
    p2pi_sketch_units units = { 0 };

    prepare(FEW, NULL);
    p2pi_sketch_units_learn(
        &units, &(p2pi_measurement){ .problem = problem, .sums = &sums, .weight = 1, .x = NULL, .g = NULL },
        &precond);
    ck_assert_double_eq(units.flattest[1], 1);
    ck_assert_double_eq(units.typical, 1);
}
END_TEST

/* ---- the prox */

/* The prox for a sketch treats each entry alone, so it could not keep their sum. */
START_TEST(a_simplex_gets_no_sketch)
{
    prepare(DIM, "simplex");
    ck_assert(!p2pi_sketch_suits_set(problem));
}
END_TEST

/* Whole Newton steps can cycle. The solution u is a fixed point of the projected gradient of sketch_prox.h. */
START_TEST(the_prox_of_a_steep_sketch_finds_its_minimum)
{
    p2p_random random = stream();

    prepare(FEW, "box:lo=-1,hi=1");
    double ones[FEW] = { 1, 1, 1, 1, 1 };
    p2pi_sketch_map map = { .problem = problem, .w = sketch, .rank = 2, .d = ones };
    p2pi_sketch_prox *prox = p2pi_sketch_prox_new(&map, arena);

    p2pi_sketch_prox_build(prox, precond.origin);
    for (int trial = 0; trial < 200; trial++) {
        double y[FEW], u[FEW], g[FEW];

        sketch.head->count = map.rank;
        p2p_random_normal(&random, map.rank * FEW, sketch.columns.data);
        p2p_vec_scale(vec(map.rank * FEW, sketch.columns.data), 30);
        p2pi_sketch_reduce(&map.w, map.rank);
        p2p_random_normal(&random, FEW, y);
        p2p_vec_scale(vec(FEW, y), 2);
        memcpy(u, y, sizeof u);
        p2pi_sketch_map_expand(&map, vec(FEW, u));
        p2pi_sketch_prox_apply(prox, 1, u);
        p2pi_sketch_map_shrink(&map, vec(FEW, u));
        p2p_vec_combine(vec(FEW, g), 1, view(FEW, u), -1, view(FEW, y));
        p2pi_sketch_map_expand(&map, vec(FEW, g));
        p2pi_sketch_map_expand(&map, vec(FEW, g));
        for (size_t k = 0; k < FEW; k++)
            ck_assert_double_eq_tol(u[k], fmin(fmax(u[k] - g[k], -1), 1), 1e-6);
    }
}
END_TEST

static p2pi_active_face
new_face(void)
{
    p2pi_active_face face =
        p2pi_active_face_in(p2pi_arena_array(arena, p2pi_active_face_doubles(FEW), sizeof(double)), problem);

    p2pi_active_face_build(&face, &precond, precond.held, 0);
    return face;
}

/*
 * In a vertex, more kinks meet than the face has directions. The origin is one, and entry 0 is held. The reference is
 * the plain projection, in which -1e4 forces that entry to 0.
 */
START_TEST(the_prox_of_a_face_projects_onto_a_simplex)
{
    p2p_random random = stream();

    prepare(FEW, "simplex");
    precond.origin[1] = 1;
    precond.held[0] = true;
    const p2pi_active_face face = new_face();

    for (int trial = 0; trial < 500; trial++) {
        double z[FEW], expected[FEW], move[FEW];

        p2p_random_normal(&random, FEW, z);
        p2p_vec_scale(vec(FEW, z), pow(10, trial % 5 - 2));
        p2pi_active_face_push(&face, z, expected);
        expected[0] = -1e4;
        expected[1] += 1;
        ck_ok(p2p_problem_prox(problem, 1, vec(FEW, expected)));
        p2pi_active_face_prox(&face, 1, z);
        p2pi_active_face_push(&face, z, move);
        for (size_t k = 0; k < FEW; k++)
            ck_assert_double_eq_tol(precond.origin[k] + move[k], expected[k], 1e-9);
    }
}
END_TEST

/* The first free entry is soft-thresholded from 3 by lambda = 1. */
START_TEST(a_held_entry_does_not_disturb_the_prox_of_a_face)
{
    double z[FEW] = { 3 };

    prepare(FEW, "l1:lambda=1");
    precond.held[0] = true;
    const p2pi_active_face face = new_face();

    p2pi_active_face_prox(&face, 1, z);
    ck_assert_double_eq_tol(z[0], 2, 1e-12);
}
END_TEST

/* If the steep entry 0 balanced the others, their directions would be almost parallel after preconditioning. */
START_TEST(a_steep_entry_of_a_simplex_leaves_the_others_their_digits)
{
    p2p_random random = stream();
    double z[FEW], x[FEW], found[FEW];

    prepare(FEW, "simplex");
    precond.scales[0] = p2pi_scale_of(1e-12);
    const p2pi_active_face face = new_face();

    p2p_random_normal(&random, FEW, z);
    p2pi_active_face_push(&face, z, x);
    p2pi_active_face_locate(&face, &precond, x, found);
    for (size_t k = 0; k < face.rank; k++)
        ck_assert_double_eq_tol(found[k], z[k], 1e-9);
}
END_TEST

Suite *
sketch_guards_suite(void)
{
    Suite *suite = suite_create("sketch_guards");
    TCase *tc = tcase_create("sketch_guards");

    tcase_add_checked_fixture(tc, NULL, tear_down);
    tcase_add_test(tc, the_probes_of_a_sketch_grow_with_the_gradient);
    tcase_add_test(tc, the_probes_of_a_linear_function_stay_near_the_point);
    tcase_add_test(tc, the_probes_of_a_sketch_step_back_from_a_wall);
    tcase_add_test(tc, the_level_of_a_sketch_stays_above_the_errors);
    tcase_add_test(tc, a_hessian_of_low_rank_gets_an_orthonormal_basis);
    tcase_add_test(tc, a_negative_curvature_counts_by_its_size);
    tcase_add_test(tc, probes_without_a_gradient_give_a_finite_sketch);
    tcase_add_test(tc, a_sum_without_the_sketch_of_a_child_is_not_used);
    tcase_add_test(tc, a_linear_function_gives_the_preconditioner_no_sketch);
    tcase_add_test(tc, the_root_raises_a_level_that_the_nodes_would_refuse);
    tcase_add_test(tc, a_sketch_with_extreme_numbers_is_refused);
    tcase_add_test(tc, a_user_defined_problem_begins_with_a_sketch_in_its_scales);
    tcase_add_test(tc, a_guessed_scale_does_not_count_for_the_units);
    tcase_add_test(tc, a_simplex_gets_no_sketch);
    tcase_add_test(tc, the_prox_of_a_steep_sketch_finds_its_minimum);
    tcase_add_test(tc, the_prox_of_a_face_projects_onto_a_simplex);
    tcase_add_test(tc, a_held_entry_does_not_disturb_the_prox_of_a_face);
    tcase_add_test(tc, a_steep_entry_of_a_simplex_leaves_the_others_their_digits);
    suite_add_tcase(suite, tc);
    return suite;
}
