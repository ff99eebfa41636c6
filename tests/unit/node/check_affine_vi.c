/*
 * The interior-point solver of the Newton attempts, on problems with known solutions.
 *
 * It solves the variational inequality of F(x) = A x + f over a box. A problem is "planted" by choosing its solution
 * and the value of F there, the `force`, and computing f from them.
 */
#include "core/base/sparse/sparse_lu.h"
#include "core/preconditioner/newton/affine_vi.h"
#include "runner.h"

#include <math.h>

enum { DIM = 30 };

/* Returns a problem with this dense row-major matrix, stored by columns that each begin with their diagonal entry. */
static p2pi_affine_vi *
with_matrix(int n, const double *a)
{
    p2pi_affine_vi *vi = p2pi_affine_vi_new((size_t)n, (size_t)n * (size_t)n);

    for (int k = 0; k < n; k++) {
        vi->start[k + 1] = (k + 1) * n;
        for (int e = k * n; e < (k + 1) * n; e++) {
            vi->rows[e] = (k + e) % n;
            vi->a[e] = a[vi->rows[e] * n + k];
        }
    }
    return vi;
}

static void
solve(p2pi_affine_vi *vi)
{
    p2pi_work_account work = { .limit = INFINITY };

    ck_assert(p2pi_affine_vi_analyse(vi, &work));
    p2pi_affine_vi_start(vi, 1, 1e-13);
    p2pi_affine_vi_solve(vi, &work);
}

/*
 * Maximise 3 u + 5 v subject to u <= 4, 2 v <= 12 and 3 u + 2 v <= 18. The multipliers follow u and v. The last two
 * constraints meet at (2, 6), and (3, 5) = 1.5 (0, 2) + 1 (3, 2).
 */
START_TEST(a_linear_program_is_solved_with_its_multipliers)
{
    static const double a[5][5] = { { 0, 0, 1, 0, 3 }, { 0, 0, 0, 2, 2 }, { -1, 0 }, { 0, -2 }, { -3, -2 } };
    static const double f[] = { -3, -5, 4, 12, 18 }, expected[] = { 2, 6, 0, 1.5, 1 };
    p2pi_affine_vi *vi = with_matrix(5, (const double *)a);

    memcpy(vi->f, f, sizeof f);
    for (size_t k = 0; k < vi->n; k++)
        vi->upper[k] = INFINITY;
    solve(vi);
    ck_assert_double_lt(relative_error(vi->n, vi->solution, expected), 1e-12);
    p2pi_affine_vi_destroy(&vi);
}
END_TEST

/* The planted entries are free, inside their box, on either bound, and fixed. */
static const struct {
    double lower, upper, solution, force;
} kinds[] = {
    { .lower = -INFINITY, .upper = INFINITY, .solution = -7, .force = 0 },
    { .lower = -1, .upper = 2, .solution = 0.5, .force = 0 },
    { .lower = -3, .upper = INFINITY, .solution = -3, .force = 2 },
    { .lower = 0, .upper = 4, .solution = 4, .force = -1 },
    { .lower = 0, .upper = 0, .solution = 0, .force = 5 },
};
enum { KINDS = sizeof kinds / sizeof *kinds };

/* A is a skew-symmetric matrix plus `diagonal` times the identity. */
static p2pi_affine_vi *
planted(double diagonal)
{
    double a[DIM * DIM];

    for (int i = 0; i < DIM; i++)
        for (int k = 0; k < DIM; k++)
            a[i * DIM + k] = i == k ? diagonal : sin((i - k) * (1.0 + i * k));
    p2pi_affine_vi *vi = with_matrix(DIM, a);

    for (int i = 0; i < DIM; i++) {
        vi->lower[i] = kinds[i % KINDS].lower;
        vi->upper[i] = kinds[i % KINDS].upper;
        vi->f[i] = kinds[i % KINDS].force;
        for (int k = 0; k < DIM; k++)
            vi->f[i] -= a[i * DIM + k] * kinds[k % KINDS].solution;
    }
    return vi;
}

/*
 * The diagonal shrinks with _i, so that A is barely monotone. An entry that F presses against a bound must equal it.
 */
START_TEST(a_planted_solution_is_found_with_exact_bounds)
{
    p2pi_affine_vi *vi = planted(pow(1e-4, _i));

    solve(vi);
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_le(fabs(vi->solution[k] - kinds[k % KINDS].solution),
                            kinds[k % KINDS].force != 0 ? 0 : 1e-10);
    p2pi_affine_vi_destroy(&vi);
}
END_TEST

/* Returns a problem without bounds that couples the neighbours on a twisted torus by a skew-symmetric matrix. */
static p2pi_affine_vi *
on_torus(double diagonal)
{
    enum { SIDE = 20, POINTS = SIDE * SIDE, STENCIL = 5 };
    const int offsets[STENCIL] = { 0, 1, -1, SIDE, -SIDE };
    p2pi_affine_vi *vi = p2pi_affine_vi_new(POINTS, (size_t)POINTS * STENCIL);

    for (int e = 0; e < POINTS * STENCIL; e++) {
        const int k = e / STENCIL, i = (k + offsets[e % STENCIL] + POINTS) % POINTS;

        vi->start[k + 1] = e + 1;
        vi->rows[e] = i;
        vi->a[e] = i == k ? diagonal : sin((i - k) * (1.0 + i * k));
        vi->f[k] = 1;
        vi->lower[k] = -INFINITY;
        vi->upper[k] = INFINITY;
    }
    return vi;
}

/*
 * The prediction assumes diagonal pivots. Only if it holds does the limit allow a second factorisation. A zero
 * diagonal forces other pivots. The factor 2.5 separates their cost from that of two factorisations as predicted.
 */
START_TEST(the_account_is_charged_for_the_work_of_pivoting)
{
    const bool pivots = _i;
    p2pi_affine_vi *vi = on_torus(pivots ? 0 : 1);
    p2pi_work_account work = { 0 };

    ck_assert(p2pi_affine_vi_analyse(vi, &work));
    const double predicted = work.next;

    work.limit = 3 * predicted;
    for (int pass = 0; pass < 2; pass++) {
        p2pi_affine_vi_start(vi, 1, 1e-6);
        p2pi_affine_vi_solve(vi, &work);
        ck_assert_int_eq(vi->residual < 1e-6, pass == 0 || !pivots);
        ck_assert_int_eq(work.done > 2.5 * predicted, pivots);
    }
    p2pi_affine_vi_destroy(&vi);
}
END_TEST

/* Returns the entries of the factors of vi's matrix, or infinity if they outgrow the limit. */
static double
factor_entries(const p2pi_affine_vi *vi, double limit)
{
    p2pi_sparse_lu *lu = p2pi_sparse_lu_new((p2pi_sparse_matrix){ vi->n, vi->start, vi->rows, vi->a }, limit);
    const bool is_done = p2pi_sparse_lu_factorise(lu);
    const double entries = p2pi_sparse_lu_cost_of(lu).entries;

    ck_assert_int_eq(is_done, isfinite(entries) != 0);
    p2pi_sparse_lu_destroy(&lu);
    return entries;
}

/* A member can put a tiny diagonal into a Jacobian. Factors that just fit the limit are still computed. */
START_TEST(pivoting_cannot_exceed_the_limit_of_the_factors)
{
    p2pi_affine_vi *benign = on_torus(1), *hostile = on_torus(1e-12);
    const double needed = factor_entries(hostile, INFINITY), limit = 0.75 * needed;

    ck_assert(isfinite(needed));
    ck_assert_double_lt(factor_entries(benign, limit), needed / 2);
    ck_assert(isinf(factor_entries(hostile, limit)));
    ck_assert_double_eq(factor_entries(hostile, needed), needed);
    p2pi_affine_vi_destroy(&benign);
    p2pi_affine_vi_destroy(&hostile);
}
END_TEST

/* F is the constant -1, which pushes x upwards without a bound. */
START_TEST(a_problem_without_a_solution_ends_at_a_feasible_point)
{
    p2pi_affine_vi *vi = with_matrix(1, &(double){ 0 });

    vi->f[0] = -1;
    vi->lower[0] = _i ? -INFINITY : 0;
    vi->upper[0] = INFINITY;
    solve(vi);
    ck_assert(isfinite(vi->solution[0]) && vi->solution[0] >= vi->lower[0]);
    p2pi_affine_vi_destroy(&vi);
}
END_TEST

Suite *
affine_vi_suite(void)
{
    Suite *suite = suite_create("affine_vi");
    TCase *tc = tcase_create("affine_vi");

    tcase_add_test(tc, a_linear_program_is_solved_with_its_multipliers);
    tcase_add_loop_test(tc, a_planted_solution_is_found_with_exact_bounds, 0, 4);
    tcase_add_loop_test(tc, a_problem_without_a_solution_ends_at_a_feasible_point, 0, 2);
    tcase_add_loop_test(tc, the_account_is_charged_for_the_work_of_pivoting, 0, 2);
    tcase_add_test(tc, pivoting_cannot_exceed_the_limit_of_the_factors);
    suite_add_tcase(suite, tc);
    return suite;
}
