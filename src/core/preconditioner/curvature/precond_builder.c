/*
 * Computes the next preconditioner, and classifies the checked point x with the mean gradient g (precond_builder.h).
 * The last preconditioner has the matrix R'R, and the nodes have measured A = R^-T H R^-1 for the Hessian H:
 *
 *     next matrix = R'|A|R + FLOOR precision D'D   |A| has the magnitudes of the eigenvalues of A
 *     error       = max_k (|p_k| + b_k) / |x_k|    p is the Newton step, and b (`blur`) its uncertainty
 *
 * The scales t_k are about H_kk^(-1/2), and D is normally diag(1 / t). The step stays on the active face, where the
 * "held" entries keep their bounds, and has the coordinates z there. Without a Hessian, the root relies on the scales
 * and the scaled residual.
 *
 * `noise` is the measured gradient error and `decrement` the length of the Newton step, both in the preconditioned
 * norm. `size` is |D x|.
 */
#include "core/preconditioner/curvature/precond_builder.h"

#include "core/base/arena.h"
#include "core/base/dense/dense.h"
#include "core/base/keep_alive.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/eigenvectors.h"
#include "core/base/numeric/inline_math.h"
#include "core/preconditioner/variables/active_face.h"
#include "core/problem/residual.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Smallest eigenvalue of A relative to the largest. It is about FLT_EPSILON, because A is sent as floats. */
static const double FLOAT_RESOLUTION = 1e-7;

/* ---- constants, chosen empirically */

/* Relative error per entry that the automatic tolerance requires in single precision. */
static const double GOAL_OF_FLOATS = 1e-4;
/* The same in double precision. */
static const double GOAL_OF_DOUBLES = 1e-7;
/* Passes in which the Newton step may release entries from their bounds. */
enum { RELEASES_MAX = 8 };
/* Minimum curvature in the variables x / t, as a multiple of the gradient precision. */
static const double FLOOR = 50;
/* Levenberg-Marquardt damping in the variables x / t when the gradient is large. It vanishes with the gradient. */
static const double DAMPING = 0.01;
/* Factor within which the curvatures of two checks must agree. */
static const double AGREEMENT = 4;
/* A preconditioned curvature below this is truly negative rather than a measurement error. */
static const double NEGATIVE = -0.05;
/* Preconditioned curvature that is assumed when the Hessian probes have failed. */
static const double UNKNOWN_CURVATURE = 256.0;
/* Factor by which the scale of a flat entry may always grow in one check, if its gradient moves it. */
enum { FLAT_GROWTH = 4 };
/* Assumed relative error of the Newton step. */
static const double STEP_ERROR = 1e-3;
/* A length within this multiple of the noise counts as 0. */
enum { NOISE_MARGIN = 4 };
/* If x and the decrement are within this multiple of the noise, the solution is 0. */
enum { ZERO_MARGIN = 16 };
/* Without a Hessian: a gradient within this multiple of the noise explains a stall. */
enum { SCALES_NOISE_MARGIN = 64 };
/* Multiple of the residual that damps the search for a negative curvature. */
enum { VALLEY_DAMPING = 100 };
/* A point that is better by this factor ends a stall. */
enum { STALL_GAIN = 10 };
/* The relative error of a measured Hessian is this power of the gradient precision (curvature_probes.c). */
static const double HESSIAN_ERROR_POWER = 0.25;
/* A curvature is resolved if it is this multiple of that error. */
enum { RESOLVED_MARGIN = 8 };
/* A change of the matrix that spans this ratio is near FLOAT_RESOLUTION, so the least curvature may be lower still. */
static const double UNRESOLVED_CHANGE = 1e-5;
/* A point beyond this fraction of the trust radius is considered to be stopped by it. */
static const double RADIUS_SHARE = 0.9;

/* The inputs and the memory of one estimate. The matrices have dim x dim entries. */
typedef struct {
    const p2pi_measurement *m;
    const p2pi_precond *last, *next;
    size_t dim;
    double *hessian;       /* A */
    double *a, *b, *c;     /* scratch matrices */
    double *values, *work; /* scratch of dim and of 4 dim entries */
    double *z, *step;      /* the Newton step, in the face and in x */
    p2pi_active_face face;
    p2pi_regulariser regulariser; /* of `next` */
    bool is_solved_by_zero;       /* x and the solution are both 0, within the noise */
} space;

double
p2pi_newton_goal(const p2p_problem *problem)
{
    return problem->type == P2P_F32 ? GOAL_OF_FLOATS : GOAL_OF_DOUBLES;
}

/* Rounding errors hide only negligible entries, but coarser noise can make any entry or gradient look like 0. */
static bool
has_noise(const p2pi_measurement *m)
{
    return (m->sums->head.flags & P2PI_HAS_NOISE) != 0;
}

static double
euclidean_norm(const double *v, size_t dim)
{
    return p2p_vec_norm2(view(dim, v));
}

static double
ratio(double a, double b)
{
    return a > 0 ? a / b : 0;
}

/* c = a b, where a is rows x dim and b is dim x columns after any transposition. c is stored contiguously. */
static void
multiply(const space *s, size_t rows, size_t columns, p2pi_dense_factor a, p2pi_dense_factor b, double *c)
{
    if (rows > 0 && columns > 0)
        p2pi_dense_multiply(P2P_F64, rows, columns, s->dim, a, b, (p2pi_dense_product){ c, columns, 0 });
}

static p2pi_dense_factor
plain(const double *data, size_t stride)
{
    return (p2pi_dense_factor){ data, stride, 0 };
}

static p2pi_dense_factor
transposed(const double *data, size_t stride)
{
    return (p2pi_dense_factor){ data, stride, 1 };
}

static void
unpack_factor(const p2pi_precond *precond, double *out)
{
    for (size_t i = 0; i < precond->dim; i++)
        for (size_t k = 0; k < precond->dim; k++)
            out[i * precond->dim + k] = k >= i ? p2pi_precond_factor(precond, i, k) : 0;
}

/*
 * Put the eigenvalues of `a`, which may be overwritten, into s->values and, if wanted, its eigenvectors into s->b.
 * LAPACK is used only where it saves much time, because its last bits depend on the processor.
 */
static void
eigendecompose(const space *s, size_t n, double *a, bool wants_vectors)
{
    if (n <= P2PI_SMALL_DIM_MAX || !p2pi_dense_spectrum(n, a, s->values, s->b, wants_vectors))
        p2pi_eigenvectors(n, a, s->values, s->b, s->work);
}

/* ---- the next matrix */

/*
 * Unpack the mean Hessian into s->hessian. Returns false if it is unknown because a probe left the domain of f, and
 * substitutes a large curvature, which shortens the next probes and steps. Test:
 * a_failed_hessian_shortens_the_next_steps.
 */
static bool
read_hessian(const space *s)
{
    const p2pi_curvature_sums *sums = s->m->sums;
    bool is_known = !(sums->head.flags & P2PI_NO_HESSIAN);

    for (size_t i = 0; i < p2pi_triangle(s->dim); i++)
        is_known = is_known && isfinite(sums->hessian[i]);
    for (size_t i = 0; i < s->dim; i++)
        for (size_t k = i; k < s->dim; k++) {
            const double measured = (double)sums->hessian[p2pi_triangle_at(s->dim, i, k)] / s->m->weight;
            const double entry = is_known ? measured : UNKNOWN_CURVATURE * (i == k);

            s->hessian[i * s->dim + k] = entry;
            s->hessian[k * s->dim + i] = entry;
        }
    return is_known;
}

/* Compute s->c with c'c = R'|A|R, raising the eigenvalues that single precision cannot resolve. */
static void
factor_hessian(const space *s)
{
    double largest;

    memcpy(s->a, s->hessian, s->dim * s->dim * sizeof *s->a);
    eigendecompose(s, s->dim, s->a, true);
    largest = fmax(fabs(s->values[0]), fabs(s->values[s->dim - 1]));
    for (size_t i = 0; i < s->dim; i++)
        p2p_vec_scale(vec(s->dim, s->b + i * s->dim), sqrt(fmax(fabs(s->values[i]), FLOAT_RESOLUTION * largest)));
    unpack_factor(s->last, s->a);
    multiply(s, s->dim, s->dim, plain(s->b, s->dim), plain(s->a, s->dim), s->c);
}

/*
 * A loss such as Huber's is linear far from its minimum. If the check has backtracked all the way to the
 * start of the cycle, the steps were too long to find it, and longer ones would only overshoot further.
 * Test: test_huber_finds_labels_far_from_zero.
 */
static bool
has_overshot(const space *s)
{
    return p2p_vec_distance(view(s->dim, s->m->x), view(s->dim, s->last->origin)) == 0;
}

/*
 * Returns H_kk^(-1/2), capped because an entry without curvature would have an infinite scale. A scale may grow only
 * while the gradient moves its entry, but then fast enough to keep up with an unbounded x_k. Test:
 * test_a_problem_without_a_solution_is_unbounded.
 */
static p2pi_scale
next_scale(const space *s, size_t k)
{
    double most = p2pi_scale_value(s->last->scales[k]);

    if (s->m->g[k] != 0 && !s->next->held[k])
        most = p2pi_fmax(FLAT_GROWTH * most, sqrt(fabs(s->m->x[k] / s->m->g[k])));
    for (size_t i = 0; i < s->dim; i++)
        s->work[i] = s->c[i * s->dim + k];
    const double by_curvature = 1 / euclidean_norm(s->work, s->dim);

    if (by_curvature > most && has_overshot(s))
        most = p2pi_scale_value(s->last->scales[k]) / FLAT_GROWTH;
    return p2pi_scale_of(p2pi_fmin(by_curvature, most));
}

/*
 * Returns the minimum curvature of a scaled variable. The gradient is summed over the raw columns, so a centred
 * variable loses as much precision as its scale gains.
 */
static double
curvature_floor(const space *s, size_t k)
{
    const double loss = p2pi_regulariser_scale(s->regulariser, k) / p2pi_scale_value(s->next->scales[k]);

    return FLOOR * s->m->sums->head.precision * loss;
}

/* Add the minimum curvature to R'R of the next preconditioner. */
static void
add_floor(const space *s)
{
    for (size_t k = 0; k < s->dim; k++) {
        p2pi_regulariser_row(s->regulariser, k, curvature_floor(s, k), s->work);
        p2pi_triangle_add_row(s->dim, s->next->factor, s->work);
    }
}

/* Compute the scales and the matrix of the next preconditioner by the formula at the top. */
static void
refine_matrix(const space *s)
{
    factor_hessian(s);
    for (size_t k = 0; k < s->dim; k++)
        s->next->scales[k] = next_scale(s, k);
    add_floor(s);
    if (s->dim > P2PI_SMALL_DIM_MAX) /* this saves two thirds of the rotations */
        p2pi_dense_triangulate(s->dim, s->c);
    for (size_t i = 0; i < s->dim; i++)
        p2pi_triangle_add_row(s->dim, s->next->factor, s->c + i * s->dim);
}

/* ---- the Newton step */

/*
 * Find the Newton step on the face. If the gradient of the quadratic model then pulls a held entry off its bound,
 * release it and repeat. Returns false if the last pass has still released entries.
 */
static bool
find_newton_step(space *s)
{
    const size_t dim = s->dim;
    double *gradient = s->values;

    unpack_factor(s->last, s->a);
    for (size_t pass = 0; pass < RELEASES_MAX; pass++) {
        /*
         * Without damping, the matrix is the identity in z, so a proximal gradient step of size 1 is the Newton step.
         */
        p2pi_active_face_build(&s->face, s->next, s->next->held, 0);
        p2pi_active_face_pull(&s->face, s->m->g, s->z);
        p2p_vec_scale(vec(dim, s->z), -1);
        p2pi_active_face_prox(&s->face, 1, s->z);
        p2pi_active_face_push(&s->face, s->z, s->step);
        /* The gradient of the model after the step is g + R'A R step. */
        multiply(s, dim, 1, plain(s->a, dim), plain(s->step, 1), s->work);
        multiply(s, dim, 1, plain(s->hessian, dim), plain(s->work, 1), s->work + dim);
        multiply(s, dim, 1, transposed(s->a, dim), plain(s->work + dim, 1), gradient);
        p2p_vec_axpy(vec(dim, gradient), 1, view(dim, s->m->g));
        if (!p2pi_limits_release(s->m->problem, s->m->x, gradient, s->next->held))
            return true;
    }
    return false;
}

/*
 * Returns false for an entry that a barrier may keep just short of a bound. The probe for the noise then measures the
 * steep curvature instead, and the entry could pass for 0 together with all the others.
 * Test: test_a_pole_in_single_precision_gives_no_false_success.
 */
static bool
may_be_zero(const space *s, size_t k)
{
    return !p2pi_is_next_to_bound(s->m->problem, k, s->m->x[k]);
}

/* Returns true if x and its Newton step are both 0, within the noise. */
static bool
is_solved_by_zero(const space *s, double size, double decrement, double noise)
{
    for (size_t k = 0; k < s->dim; k++)
        if (!may_be_zero(s, k))
            return false;
    return fmax(size, decrement) <= ZERO_MARGIN * noise && !has_noise(s->m);
}

/*
 * Returns the largest relative error of an entry (precond_builder.h). An entry that tends to 0 has no relative error.
 * It is skipped if it is within the noise of 0, and the Newton step leads to 0 within its own error.
 * Test: test_a_solution_at_zero_is_found.
 *
 * x + step has about twice as many correct digits as x, so it tells 0 from a small number much earlier. An entry that
 * it shows to be 0 is measured against the smallest other entry, in the variables x / t. If there is no other
 * entry, its error is unknown. Test: a_zero_entry_does_not_defeat_the_tolerance.
 */
static double
largest_relative_error(const space *s, double noise, double margin)
{
    const double error_of_step = NOISE_MARGIN * noise + STEP_ERROR * euclidean_norm(s->z, s->face.rank);
    double error = 0, of_zeros = 0, smallest = INFINITY;

    for (size_t k = 0; k < s->dim; k++) {
        const double blur = noise * s->face.reach[k];
        const double x_k = s->m->x[k], t_k = p2pi_scale_value(s->next->scales[k]);
        const double target = fabs(x_k + s->step[k]);
        const bool is_in_noise =
            fabs(x_k) <= margin * blur && target <= error_of_step * s->face.reach[k] && may_be_zero(s, k);

        if (is_in_noise && !has_noise(s->m))
            continue;
        if (is_in_noise || target <= p2pi_fmin(blur, STEP_ERROR * fabs(x_k))) {
            of_zeros = p2pi_fmax(of_zeros, (fabs(x_k) + blur) / t_k);
            continue;
        }
        smallest = p2pi_fmin(smallest, fabs(x_k) / t_k);
        error = p2pi_fmax(error, isfinite(s->step[k]) ? (fabs(s->step[k]) + blur) / fabs(x_k) : INFINITY);
    }
    if (of_zeros == 0)
        return error;
    return fmax(error, isinf(smallest) ? 1 : fmin(ratio(of_zeros, smallest), 1));
}

/*
 * Estimates f - f* as decrement^2 / 2, with allowances for the noise and for a curvature that is too high by the
 * factor AGREEMENT. A step that ends on a bound or kink can gain more, but at most its first-order decrease.
 */
static double
estimate_suboptimality(const space *s, double decrement, double noise)
{
    double decrease = 0;

    for (size_t k = 0; k < s->dim; k++) {
        const double x_k = s->m->x[k], l1 = p2pi_limits_of(s->m->problem, k).l1;

        decrease -= (s->m->g[k] + copysign(l1, x_k != 0 ? x_k : s->step[k])) * s->step[k];
    }
    return fmax(AGREEMENT * (decrement + noise) * (decrement + noise) / 2, decrease);
}

/*
 * Returns the distance |D p| to the minimum along the Newton step, or 0 if the probes have resolved no curvature there.
 * This uses the measured Hessian, because with the floor of the matrix even a ray would have a minimum.
 * Test: seed 596554 of transformed_problems.py.
 */
static double
distance_to_minimum(const space *s)
{
    const size_t dim = s->dim;
    const double resolution = RESOLVED_MARGIN * pow(s->m->sums->head.precision, HESSIAN_ERROR_POWER);
    double *step = s->work, *change = s->work + dim; /* in the variables R x */

    unpack_factor(s->last, s->a);
    multiply(s, dim, 1, plain(s->a, dim), plain(s->step, 1), step);
    multiply(s, dim, 1, plain(s->hessian, dim), plain(step, 1), change);
    const double bend = dot(dim, step, change);

    if (!(bend > resolution * dot(dim, step, step)))
        return 0;
    return dot(s->face.rank, s->z, s->z) / bend * p2pi_regulariser_norm(s->regulariser, s->step, s->work);
}

/* ---- curvature on the face, relative to the previous preconditioner */

typedef struct {
    double least, largest;
} range;

/*
 * Returns the extreme eigenvalues of W'BW, where W = R T combines the factor R of `precond` with the basis T of the
 * face. B is the identity if `b` is NULL. Leaves the results of eigendecompose in `s`.
 */
static range
eigenvalues_on_face(const space *s, const p2pi_precond *precond, const double *b, bool wants_vectors)
{
    const size_t rank = s->face.rank;

    if (rank == 0)
        return (range){ 1, 1 };
    unpack_factor(precond, s->a);
    multiply(s, s->dim, rank, plain(s->a, s->dim), plain(s->face.basis, s->dim), s->b);
    if (b != NULL)
        multiply(s, s->dim, rank, plain(b, s->dim), plain(s->b, rank), s->a);
    multiply(s, rank, rank, transposed(s->b, rank), plain(b != NULL ? s->a : s->b, rank), s->c);
    if (!isfinite(euclidean_norm(s->c, rank * rank)))
        return (range){ NAN, NAN };
    eigendecompose(s, rank, s->c, wants_vectors);
    return (range){ s->values[rank - 1], s->values[0] };
}

/*
 * Returns the least eigenvalue of A on the face. It is NaN if the new matrix and the last one differ there by more
 * than the factor AGREEMENT. Sets *is_unresolved as in p2pi_newton_result.
 */
static double
confirmed_curvature(space *s, bool *is_unresolved)
{
    range change;

    p2pi_active_face_build(&s->face, s->last, s->next->held, 0);
    change = eigenvalues_on_face(s, s->next, NULL, false);
    *is_unresolved = change.least < UNRESOLVED_CHANGE * change.largest;
    if (!(change.least >= 1 / AGREEMENT && change.largest <= AGREEMENT))
        return NAN;
    return eigenvalues_on_face(s, s->last, s->hessian, false).least;
}

/*
 * Returns an upper bound on the eigenvalues of the inverse matrix on the face, in the variables x / t.
 * Test: test_a_decaying_solution_succeeds.
 */
static double
largest_stretch(const space *s)
{
    double trace = 0;

    for (size_t k = 0; k < s->dim; k++)
        trace += pow(s->face.reach[k] / p2pi_scale_value(s->next->scales[k]), 2);
    return trace;
}

/* ---- saddles */

/*
 * After eigenvalues_on_face, set z to a move along the eigenvector of lowest curvature, projected onto the feasible
 * set. Returns true if the curvature along z is still negative. Without the projection, negative curvature that
 * points out of the set would push the iterate off a solution. Test:
 * test_a_run_stays_in_a_corner_if_f_bends_down_only_outside.
 */
static bool
has_negative_curvature(const space *s, double length)
{
    const size_t rank = s->face.rank;
    double bend = 0;

    for (size_t i = 0; i < rank; i++)
        s->z[i] = length * s->b[(rank - 1) * rank + i];
    p2pi_active_face_prox(&s->face, 0, s->z);
    for (size_t i = 0; i < rank; i++)
        bend += s->values[i] * pow(dot(rank, s->b + i * rank, s->z) / length, 2);
    return bend < NEGATIVE;
}

/*
 * Returns true at a saddle point, and sets s->step to a short descent step. The damping masks curvature that is
 * negative only through rounding, or because x lies slightly off a curved valley of solutions.
 */
static bool
find_saddle_escape(space *s, double size, double residual)
{
    const double length = sqrt(p2pi_newton_goal(s->m->problem)) * (size > 0 ? size : 1);

    p2pi_active_face_build(&s->face, s->last, s->next->held,
                           sqrt(s->m->sums->head.precision) + VALLEY_DAMPING * residual);
    /* The face has the previous preconditioner's origin, but the move must be feasible from x. */
    memcpy(s->face.origin, s->m->x, s->dim * sizeof *s->m->x);
    if (!(eigenvalues_on_face(s, s->last, s->hessian, true).least < NEGATIVE))
        return false;
    if (!has_negative_curvature(s, length) && !has_negative_curvature(s, -length))
        return false;
    p2pi_active_face_push(&s->face, s->z, s->step);
    return true;
}

/*
 * The method would stay at a saddle point, because the gradient vanishes there. The next preconditioner therefore
 * carries the perturbed gradient g - R'R step, which pushes the iterate downhill for one cycle. Test:
 * test_a_run_leaves_a_saddle.
 */
static void
perturb_along_step(const space *s)
{
    const size_t dim = s->dim;

    unpack_factor(s->last, s->a);
    multiply(s, dim, 1, plain(s->a, dim), plain(s->step, 1), s->work);
    multiply(s, dim, 1, transposed(s->a, dim), plain(s->work, 1), s->values);
    p2p_vec_axpy(vec(dim, s->next->gradient), -1, view(dim, s->values));
}

/* ---- the verdict */

/*
 * Returns the multiple of the noise below which a length is indistinguishable from it. A method without restart
 * cycles accumulates rounding errors of its own, and may stall a third of its digits short of the noise level. Test:
 * a_stall_widens_the_margin_of_the_noise.
 */
static double
noise_margin(const p2pi_measurement *m, p2pi_demand demand)
{
    const double precision = has_noise(m) ? m->sums->head.precision : p2p_dtype_epsilon(m->problem->type);

    return demand.has_stalled ? 1 / cbrt(precision) : NOISE_MARGIN;
}

/* A stall relaxes the verdict, but is disregarded if this point is much better than those at which it occurred. */
static bool
still_stalls(p2pi_demand demand, const p2pi_newton_result *r)
{
    return demand.has_stalled && r->progress >= demand.stalled_at / STALL_GAIN;
}

static double
residual_tolerance(const p2pi_measurement *m, p2pi_demand demand)
{
    return isnan(demand.tolerance) ? p2pi_residual_goal(m->problem) : demand.tolerance;
}

/*
 * Classify a point for which there is no error estimate. If rounding keeps the residual above the tolerance,
 * continuing is pointless and the run ends as imprecise. Test:
 * test_rounding_without_an_estimate_names_a_tolerance_that_works.
 */
static p2pi_solution_kind
classify_by_residual(const p2pi_measurement *m, p2pi_demand demand, const p2pi_newton_result *r)
{
    if (r->residual <= residual_tolerance(m, demand))
        return P2PI_IS_STATIONARY;
    const bool is_explained = has_noise(m) || r->residual <= sqrt(p2pi_residual_goal(m->problem));

    if (demand.has_stalled && r->is_at_noise && is_explained)
        return P2PI_IS_IMPRECISE;
    return P2PI_UNSOLVED;
}

/* Returns true if the gradients lack digits, and both this check and an earlier one were down to their noise. */
static bool
is_at_floor(const p2pi_measurement *m, p2pi_demand demand, double progress, double noise)
{
    const bool lacks_digits = has_noise(m) || m->sums->head.precision > p2p_dtype_epsilon(m->problem->type);

    return lacks_digits && demand.stalled_at > 0 && fmax(progress, demand.stalled_at) <= NOISE_MARGIN * noise;
}

/*
 * Classify a point using the Hessian. It is a minimum if the curvature is confirmed and positive, the noise is small
 * relative to x, and the error meets the goal. Once the gradient is down to the noise level, the automatic tolerance
 * settles for half as many digits. A tolerance for f - f* must be met in addition to the automatic goal, and replaces
 * it at the noise level.
 *
 * If the curvature is nearly 0 in some direction, as with collinear features, the error is unknown and the point is
 * at best stationary. The same applies to a stalled run whose gradient and step have vanished. Tests:
 * test_floats_are_solved_as_far_as_they_allow, test_a_solution_at_zero_is_found, test_a_run_leaves_a_saddle,
 * tests/cli/cases/run-newton-ends, seed 1232 of tests/campaigns/scaled_problems.py.
 */
static void
classify_by_step(space *s, p2pi_demand demand, double size, p2pi_newton_result *out)
{
    const p2pi_measurement *m = s->m;
    const bool is_automatic = isnan(demand.tolerance) || demand.excess > 0;
    const double goal = is_automatic ? p2pi_newton_goal(m->problem) : demand.tolerance;
    const double noise = m->sums->head.noise / m->weight;
    const bool has_face = find_newton_step(s);
    const double decrement = euclidean_norm(s->z, s->face.rank);
    double curvature;

    s->is_solved_by_zero = is_solved_by_zero(s, size, decrement, noise);
    out->progress = fmax(ratio(decrement, size), p2p_dtype_epsilon(m->problem->type));
    demand.has_stalled = still_stalls(demand, out);
    out->error = largest_relative_error(s, noise, noise_margin(m, demand));
    out->excess = estimate_suboptimality(s, decrement, noise);
    out->is_at_noise = decrement <= noise_margin(m, demand) * noise;
    if (s->is_solved_by_zero)
        out->residual = 0;
    const double distance = distance_to_minimum(s);

    curvature = confirmed_curvature(s, &out->is_unresolved);
    out->is_confirmed = !isnan(curvature);
    out->distance = out->is_confirmed ? distance : 0;
    /* Entries at the level of rounding also make a point stationary, so the verdict alone does not tell. */
    out->is_flat = !(curvature > 1 / AGREEMENT) || largest_stretch(s) > P2PI_HIDING_STRETCH;
    if (demand.has_stalled && out->residual <= fmin(goal, p2pi_residual_goal(m->problem)) && out->progress <= goal)
        out->kind = P2PI_IS_STATIONARY;
    if (!has_face || !out->is_confirmed)
        return;
    const double at_noise = demand.excess > 0 ? INFINITY : sqrt(goal);
    const double allowed = is_automatic && out->is_at_noise ? at_noise : goal;

    if (curvature <= 1 / AGREEMENT) {
        if (out->is_at_noise || out->progress <= goal)
            out->kind = classify_by_residual(m, demand, out);
    } else if (demand.excess > 0 && !(out->excess <= demand.excess))
        out->kind = P2PI_UNSOLVED;
    else if ((noise <= sqrt(goal) * size || s->is_solved_by_zero) && out->error <= allowed)
        out->kind = P2PI_IS_MINIMUM;
    else if (is_automatic && out->is_at_noise && out->residual <= sqrt(goal) && !has_noise(m))
        out->kind = P2PI_IS_STATIONARY;
    else if (out->kind == P2PI_UNSOLVED && is_at_floor(m, demand, out->progress, noise / size))
        out->kind = P2PI_IS_AT_FLOOR;
}

/*
 * Returns true if an offset leaves too few digits for a verdict. Either rounding hides even the curvature of a centred
 * column, or the Newton step and the noise leave fewer than half of the required digits in the centred variables.
 * Test: test_single_precision_cannot_hold_a_huge_intercept.
 */
static bool
offset_hides_error(const space *s, double size, const p2pi_newton_result *r)
{
    if (s->regulariser.centres == NULL)
        return false;
    for (size_t k = 0; k < s->dim; k++)
        if (curvature_floor(s, k) > 1)
            return true;
    const double noise = s->m->sums->head.noise / s->m->weight;

    return size > 0 && r->progress + noise / size > sqrt(p2pi_newton_goal(s->m->problem));
}

/* Compute the scaled residual, which measures the progress until a Newton step is known. */
static void
find_residual(const space *s, p2pi_scaled_residual *r, p2pi_newton_result *out)
{
    *r = p2pi_scaled_residual_of(s->m, s->next, s->work);
    out->residual = ratio(r->slope, r->size);
    out->progress = out->residual;
}

typedef struct {
    space *s;
    p2pi_demand demand;
    p2pi_newton_result *out;
} matrix_job;

/* Choose the active face, build the next matrix and classify the point. A stationary point may be a saddle. */
static void
estimate_with_matrix(void *context)
{
    const matrix_job *job = context;
    space *s = job->s;
    p2pi_newton_result *out = job->out;
    const bool is_measured = read_hessian(s);
    p2pi_scaled_residual r;

    /* Hold exactly the entries that lie on a bound or kink and that the gradient keeps there. */
    memset(s->next->held, 1, s->dim);
    p2pi_limits_release(s->m->problem, s->m->x, s->m->g, s->next->held);
    refine_matrix(s);
    find_residual(s, &r, out);
    const double size = p2pi_regulariser_norm(s->regulariser, s->m->x, s->work);

    s->next->head->size = size + r.slope;
    if (is_measured)
        classify_by_step(s, job->demand, size, out);
    /* Nearly collinear columns put the minimum so far away that a radius relative to x would take many cycles. */
    if (out->kind == P2PI_UNSOLVED && out->is_at_radius)
        s->next->head->size = fmax(s->next->head->size, out->distance);
    s->next->head->damping = DAMPING * ratio(r.slope, s->next->head->size);
    if (offset_hides_error(s, size, out))
        out->kind = P2PI_UNSOLVED;
    const bool lacks_estimate = out->kind == P2PI_IS_STATIONARY || out->kind == P2PI_IS_IMPRECISE;

    out->is_flat &= lacks_estimate;
    if (lacks_estimate && find_saddle_escape(s, size, out->residual)) {
        perturb_along_step(s);
        out->kind = P2PI_IS_SADDLE;
    }
}

/*
 * Classify the point by its scaled residual alone. Each node measured the noise in its local scales, which can
 * greatly overestimate it, so the noise only serves to explain a stall. The exception is x = 0, which has no relative
 * residual and is accepted if its gradient is within the noise. Test: test_a_large_problem_finds_a_solution_at_0.
 */
static void
estimate_with_scales(space *s, p2pi_demand demand, p2pi_newton_result *out)
{
    const p2pi_measurement *m = s->m;
    const double noise = SCALES_NOISE_MARGIN * m->sums->head.noise / m->weight;
    p2pi_scaled_residual r;

    for (size_t k = 0; k < s->dim; k++)
        s->next->scales[k] = p2pi_curvature_scale(m->sums, k);
    find_residual(s, &r, out);
    s->next->head->size = r.size + r.slope;
    out->is_at_noise = still_stalls(demand, out) && r.slope <= noise;
    /*
     * A node without curvature has huge scales, in which its rounding errors would excuse any gradient. The unscaled
     * residual shows whether the nodes' gradients really cancel. Test: test_a_linear_term_does_not_end_a_run_at_0.
     */
    const bool may_cancel = has_noise(m) || !(demand.residual > 1);

    s->is_solved_by_zero = r.size == 0 && r.slope <= noise && may_cancel;
    if (s->is_solved_by_zero)
        out->residual = 0;
    out->kind = classify_by_residual(m, demand, out);
}

/*
 * Returns true if the verdict rests on untrustworthy scales. Scales that are far too small make any gradient look
 * small. With bounds, rounding can even absorb the step, so that the residual is exactly 0. The unscaled residual
 * must therefore also reach the square root of the tolerance, except at a solution of 0, which has no relative
 * residual. A scale at the end of its range suggests that x_k is diverging.
 * Tests: tiny_scales_do_not_hide_a_large_gradient, a_step_that_rounding_absorbs_does_not_hide_a_large_gradient,
 * a_scale_at_the_end_of_its_range_gives_no_success.
 */
static bool
is_refuted(const space *s, p2pi_demand demand, const p2pi_newton_result *r)
{
    const double largest = sqrt(fmax(p2pi_residual_goal(s->m->problem), demand.tolerance));

    for (size_t k = 0; k < s->dim; k++)
        if (abs(s->next->scales[k]) == P2PI_SCALE_MAX)
            return true;
    return (r->kind == P2PI_IS_STATIONARY || r->kind == P2PI_IS_IMPRECISE) && !s->is_solved_by_zero &&
           demand.residual > largest;
}

/* Returns true if the trust region (coordinates.h) stopped the iterate. The root then starts a new cycle. */
static bool
is_at_radius(const space *s)
{
    const double radius = s->last->head->step_limit * s->last->head->size;

    for (size_t k = 0; k < s->dim; k++)
        s->work[k] = s->m->x[k] - s->last->origin[k];
    p2pi_scales_centre(p2pi_precond_centres(s->last->head, s->m->problem), vec(s->dim, s->work));
    const double distance =
        p2pi_regulariser_norm(p2pi_regulariser_of(s->m->problem, s->last), s->work, s->work + s->dim);

    return radius > 0 && distance > RADIUS_SHARE * radius;
}

p2p_status
p2pi_precond_build(const p2pi_measurement *m, const p2pi_precond *last, p2pi_demand demand, const p2pi_precond *next,
                   p2pi_newton_result *out)
{
    const size_t dim = m->problem->dim;
    const bool has_matrix = p2pi_curvature_has_hessian(m->sums);
    const size_t count = 4 * dim + (has_matrix ? 3 * dim + 4 * dim * dim + p2pi_active_face_doubles(dim) : 0);
    space s = { .m = m, .last = last, .next = next, .dim = dim };
    p2pi_arena *workspace;

    *out = (p2pi_newton_result){ .error = NAN };
    P2P_TRY(p2pi_arena_new(&workspace));
    if ((s.work = p2pi_arena_try(workspace, count * sizeof(double))) == NULL) {
        p2pi_arena_destroy(&workspace);
        return P2P_ENOMEM;
    }
    out->is_at_radius = is_at_radius(&s);
    memset(next->head, 0, p2pi_precond_bytes(dim, has_matrix));
    memcpy(next->origin, m->x, dim * sizeof *m->x);
    memcpy(next->gradient, m->g, dim * sizeof *m->g);
    next->head->has_matrix = has_matrix;
    next->head->asks_hessian = has_matrix;
    if (has_matrix) {
        s.values = s.work + 4 * dim;
        s.z = s.values + dim;
        s.step = s.z + dim;
        s.hessian = s.step + dim;
        s.a = s.hessian + dim * dim;
        s.b = s.a + dim * dim;
        s.c = s.b + dim * dim;
        s.regulariser = p2pi_regulariser_of(m->problem, next);
        s.face = p2pi_active_face_in(s.c + dim * dim, m->problem);
        p2pi_keep_alive_during(estimate_with_matrix, &(matrix_job){ &s, demand, out }, dim);
    } else
        estimate_with_scales(&s, demand, out);
    if (is_refuted(&s, demand, out))
        out->kind = P2PI_UNSOLVED;
    p2pi_arena_destroy(&workspace);
    return P2P_OK;
}
