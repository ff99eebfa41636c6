/*
 * Curtis-Reid scaling of a program (program_scales.h). With s = log t, and e for the logarithm of the common size of
 * the scaled data, it minimises a weighted sum of Cauchy losses of
 *
 *     log |J_ik| + s_i + s_k,   log |F_k(x_0)| + s_k - e,   log (upper_k - lower_k) - s_k - e
 *
 * by iteratively reweighted least squares, with Jacobi-preconditioned conjugate gradients.
 */
#include "core/preconditioner/vi/program_scales.h"

#include "core/base/keep_alive.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/inline_math.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

enum { RUIZ_PASSES = 8, REWEIGHTINGS = 8, CG_STEPS_MAX = 256 };
/* The conjugate gradients end when the squared residual, in the norm of their preconditioner, is below this. */
static const double CG_TOLERANCE = 1e-8;
/*
 * The importance of the terms, of which a coefficient usually has two. Bounds are often huge and curvature is often tiny, so these
 * count for less than the costs and the right-hand sides.
 */
static const double OF_COEFFICIENT = 0.5, OF_OPERATOR = 0.1, OF_OTHER_DATA = 0.02;
/* The importance of a pair of bounds that are known to matter. */
static const double OF_TRUSTED_BOUNDS = 1;
/* The scale of the Cauchy loss. A datum that misses by much more than a factor of exp(4) is an outlier. */
static const double USUAL_MISFIT = 4;
/* Scales are far apart if the geometric RMS of their ratios exceeds this. The restarts soon correct a smaller error. */
static const double FAR_APART = 10;

/* The residual of a term is value + sign s_i + s_k. The unknown with the index dim is -e. */
typedef struct {
    uint32_t i, k;
    double sign, value;
    double importance, weight;
} fit_term;

typedef struct {
    size_t n;
    fit_term *terms, *end;
    double *s, *residual, *diagonal, *direction, *product;
} log_fit;

static double
scaled_size(p2pi_nonzero e, double weight, const double *t)
{
    return fabs(t[e.row] * e.value * t[e.column] / weight);
}

static void
row_norms(const p2pi_jacobian_sums *sums, double weight, p2pi_row_norm norm, const double *t, double *out)
{
    memset(out, 0, sums->dim * sizeof *out);
    for (const p2pi_nonzero *e = sums->entries; e < sums->entries + sums->count; e++) {
        const double size = scaled_size(*e, weight, t);

        out[e->row] = norm == P2PI_ROW_SUMS ? out[e->row] + size : p2pi_fmax(out[e->row], size);
    }
}

void
p2pi_equilibrate(const p2pi_jacobian_sums *sums, double weight, p2pi_row_norm norm, double *t, double *work)
{
    for (int pass = 0; pass < RUIZ_PASSES; pass++) {
        row_norms(sums, weight, norm, t, work);
        for (size_t i = 0; i < sums->dim; i++)
            if (isnormal(work[i]))
                t[i] /= sqrt(work[i]);
    }
}

/* ---- the terms */

static int
compare_positions(const void *left, const void *right)
{
    const p2pi_nonzero *a = left, *b = right;

    return a->column != b->column ? (a->column > b->column) - (a->column < b->column)
                                  : (a->row > b->row) - (a->row < b->row);
}

/*
 * Returns true if the entry stands for a coefficient of a constraint. That appears twice with opposite signs, unless
 * poor scales t have let the other row vanish in the rounding errors of F. An entry far below the `largest` of its row
 * may be such an error. Tests: seeds 13 and 5000880 of tests/campaigns/transformed_problems.py.
 */
static bool
is_coefficient(const p2pi_program *p, p2pi_nonzero e, const double *t, const double *largest)
{
    const p2pi_nonzero key = { .column = e.row, .row = e.column };
    const p2pi_nonzero *mirror = bsearch(&key, p->sums->entries, p->sums->count, sizeof key, compare_positions);
    const double precision = fmax(p2pi_gradient_precision(p->problem), p->sums->resolution);

    if (scaled_size(e, p->weight, t) < sqrt(precision) * largest[e.row])
        return false;
    return mirror != NULL ? fabs(e.value + mirror->value) < fabs(e.value) / 2 : largest[e.column] == 0;
}

static void
add_term(log_fit *fit, size_t i, double sign, size_t k, double datum, double importance)
{
    if (isnormal(datum))
        *fit->end++ = (fit_term){ (uint32_t)i, (uint32_t)k, sign, log(fabs(datum)), importance, importance };
}

/*
 * Returns false if there is no constraint matrix. F_k is no datum if x_0 has a guess for that entry, because a good
 * guess makes it arbitrarily small.
 */
static bool
collect_terms(log_fit *fit, const p2pi_program *p, const double *t)
{
    const size_t dim = p->sums->dim;
    bool has_constraints = false;

    row_norms(p->sums, p->weight, P2PI_ROW_MAXIMA, t, fit->product);
    for (const p2pi_nonzero *e = p->sums->entries; e < p->sums->entries + p->sums->count; e++)
        if (e->row == e->column)
            add_term(fit, e->row, 1, e->row, e->value / p->weight, OF_OTHER_DATA);
        else if (is_coefficient(p, *e, t, fit->product)) {
            add_term(fit, e->row, 1, e->column, e->value / p->weight, OF_COEFFICIENT);
            has_constraints = true;
        }
    for (size_t k = 0; k < dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(p->problem, k);

        if (p->x_0[k] == 0 || p2pi_is_at_limit(limits, p->x_0[k]))
            add_term(fit, k, 1, dim, p->f_0[k], OF_OPERATOR);
        add_term(fit, k, -1, dim, limits.upper - limits.lower, p->trusts_bounds ? OF_TRUSTED_BOUNDS : OF_OTHER_DATA);
    }
    return has_constraints;
}

/* ---- the fit */

/* Set `out` to the gradient of the weighted sum of squares at v, or without the values to its Hessian times v. */
static void
multiply(const log_fit *fit, const double *v, bool with_values, double *out)
{
    memset(out, 0, fit->n * sizeof *out);
    for (const fit_term *a = fit->terms; a < fit->end; a++) {
        const double force = a->weight * (with_values * a->value + a->sign * v[a->i] + v[a->k]);

        out[a->i] += a->sign * force;
        out[a->k] += force;
    }
}

/* What the terms leave undetermined keeps its initial value. */
static void
solve_least_squares(const log_fit *fit)
{
    double last = INFINITY;

    memset(fit->diagonal, 0, fit->n * sizeof *fit->diagonal);
    for (const fit_term *a = fit->terms; a < fit->end; a++) {
        fit->diagonal[a->i] += a->weight;
        fit->diagonal[a->k] += a->weight;
    }
    multiply(fit, fit->s, true, fit->residual);
    for (int step = 0; step < CG_STEPS_MAX; step++) {
        for (size_t k = 0; k < fit->n; k++)
            fit->product[k] = fit->diagonal[k] > 0 ? fit->residual[k] / fit->diagonal[k] : 0;
        const double squared = dot(fit->n, fit->residual, fit->product);

        if (!(squared > CG_TOLERANCE))
            return;
        for (size_t k = 0; k < fit->n; k++)
            fit->direction[k] = squared / last * fit->direction[k] - fit->product[k];
        multiply(fit, fit->direction, false, fit->product);
        const double length = squared / dot(fit->n, fit->direction, fit->product);

        p2p_vec_axpy(vec(fit->n, fit->s), length, view(fit->n, fit->direction));
        p2p_vec_axpy(vec(fit->n, fit->residual), length, view(fit->n, fit->product));
        last = squared;
        p2pi_keep_alive();
    }
}

static double
misfit(const log_fit *fit, const fit_term *a)
{
    return a->value + a->sign * fit->s[a->i] + fit->s[a->k];
}

static void
reweight(const log_fit *fit)
{
    for (fit_term *a = fit->terms; a < fit->end; a++) {
        const double ratio = misfit(fit, a) / USUAL_MISFIT;

        a->weight = a->importance / (1 + ratio * ratio);
    }
}

/* Least squares for e alone. */
static void
fit_common_size(const log_fit *fit)
{
    double sum = 0, total = DBL_MIN;

    for (const fit_term *a = fit->terms; a < fit->end; a++)
        if (a->k == fit->n - 1) {
            sum += a->weight * misfit(fit, a);
            total += a->weight;
        }
    fit->s[fit->n - 1] -= sum / total;
}

/*
 * The loss is not convex, and the fit begins at the scales t. These decide if the data form two distant groups, which
 * may be real data and rounding noise, or real data and limits that stand for infinity. With trusted bounds, it begins
 * with plain least squares instead.
 * Test: test_rounding_noise_in_the_right_hand_sides_is_no_unit.
 */
static void
fit_from(const log_fit *fit, const double *t, bool trusts_bounds)
{
    for (size_t k = 0; k + 1 < fit->n; k++)
        fit->s[k] = log(t[k]);
    for (int pass = 0; pass < REWEIGHTINGS && !trusts_bounds; pass++) {
        fit_common_size(fit);
        reweight(fit);
    }
    for (int pass = 0; pass < REWEIGHTINGS; pass++) {
        solve_least_squares(fit);
        reweight(fit);
    }
}

/*
 * Both sets of scales are equilibrated before they are compared, so that only what this cannot correct counts. The row
 * sums of a rectangular constraint matrix cannot all be 1, and trying that would shift the primal weight.
 */
static bool
replace_if_far(const log_fit *fit, const p2pi_program *p, double *t)
{
    const size_t dim = p->sums->dim;
    double *fitted = fit->s, *old = fit->residual, squares = 0;

    fit_from(fit, t, p->trusts_bounds);
    for (size_t k = 0; k < dim; k++) {
        fitted[k] = exp(fit->s[k]);
        old[k] = t[k];
    }
    p2pi_equilibrate(p->sums, p->weight, P2PI_ROW_MAXIMA, fitted, fit->product);
    p2pi_equilibrate(p->sums, p->weight, P2PI_ROW_MAXIMA, old, fit->product);
    for (size_t k = 0; k < dim; k++)
        squares += pow(log(fitted[k] / old[k]), 2);
    if (!isfinite(squares) || sqrt(squares / (double)dim) <= log(FAR_APART))
        return false;
    memcpy(t, fitted, dim * sizeof *t);
    return true;
}

bool
p2pi_program_rescale(const p2pi_program *program, double *t)
{
    enum { VECTORS = 5 };
    const size_t n = program->sums->dim + 1;
    double *v = calloc(VECTORS * n, sizeof *v);
    fit_term *terms = calloc(program->sums->count + 2 * n, sizeof *terms);
    bool is_replaced = false;

    if (v != NULL && terms != NULL) {
        log_fit fit = { n, terms, terms, v, v + n, v + 2 * n, v + 3 * n, v + 4 * n };

        is_replaced = collect_terms(&fit, program, t) && replace_if_far(&fit, program, t);
    }
    free(v);
    free(terms);
    return is_replaced;
}
