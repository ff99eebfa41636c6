/*
 * Ridge regression of one-hot labels Y on the rows h_j, with the penalty lambda d_k on column k (ridge.h). If the
 * matrix with the columns h_j / sqrt(d) has the singular value decomposition U diag(s) V', the weights are
 *
 *     W' = diag(d)^(-1/2) U diag(s / (s^2 + lambda)) V'Y
 *
 * One decomposition thus serves all values of lambda, which cross-validation chooses among the powers of 2.
 */
#include "tables/problems/ridge.h"

#include "core/base/dense/dense.h"
#include "core/base/fail.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { FOLDS = 4, NO_FOLD = FOLDS, LEAST = -10, LAMBDAS = 16 };

/* The decomposition U diag(s) V' defined above, and t = V'Y. */
typedef struct {
    size_t rank;
    double *u, *s, *t; /* cols x rank by columns, rank, rank x classes */
    double *v, *a;     /* rank x rows by columns, and space for the rows */
    double *work;
    int *iwork, lwork;
} factors;

static void
free_factors(factors *f)
{
    free(f->u);
    free(f->s);
    free(f->t);
    free(f->v);
    free(f->a);
    free(f->work);
    free(f->iwork);
}

static p2p_status
allocate_factors(const p2pi_ridge *r, size_t rows, factors *f)
{
    enum { IWORK_PER_SINGULAR_VALUE = 8 };
    const p2p_status st = p2pi_dense_svd_work(rows, r->cols, &f->lwork);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "ridge");
    f->rank = rows < r->cols ? rows : r->cols;
    f->a = calloc(rows * r->cols, sizeof *f->a);
    f->u = calloc(r->cols * f->rank, sizeof *f->u);
    f->s = calloc(f->rank, sizeof *f->s);
    f->v = calloc(f->rank * rows, sizeof *f->v);
    f->t = calloc(f->rank * r->classes, sizeof *f->t);
    f->iwork = calloc(IWORK_PER_SINGULAR_VALUE * f->rank, sizeof *f->iwork);
    const bool has_factors = f->u && f->s && f->v;
    if (f->a && has_factors && f->t && f->iwork)
        f->work = calloc((size_t)f->lwork, sizeof *f->work);
    return f->work != NULL ? P2P_OK : p2pi_fail_memory("ridge", rows * r->cols * sizeof(double));
}

/* Decomposes all rows outside `fold`, where row j is in fold j mod FOLDS. Call free_factors() even after an error. */
static p2p_status
decompose(const p2pi_ridge *r, size_t fold, factors *f)
{
    size_t rows = 0, at = 0;

    memset(f, 0, sizeof *f);
    for (size_t j = 0; j < r->rows; j++)
        rows += j % FOLDS != fold;
    P2P_TRY(allocate_factors(r, rows, f));
    for (size_t j = 0; j < r->rows; j++) {
        for (size_t k = 0; k < r->cols && j % FOLDS != fold; k++)
            f->a[at * r->cols + k] = r->h[j * r->cols + k] / sqrt(r->decay[k]);
        at += j % FOLDS != fold;
    }
    if (!p2pi_dense_svd(rows, r->cols, f->a,
                        (p2pi_dense_svd_space){ .left = f->v,
                                                .values = f->s,
                                                .right = f->u,
                                                .work = f->work,
                                                .count = f->lwork,
                                                .indices = f->iwork }))
        return p2p_fail(P2P_ENOTSUP, "ridge: the singular values of a %zu x %zu matrix could not be computed", rows,
                        r->cols);
    at = 0;
    for (size_t j = 0; j < r->rows; j++) {
        for (size_t i = 0; i < f->rank && j % FOLDS != fold; i++)
            f->t[i * r->classes + r->labels[j]] += f->v[at * f->rank + i];
        at += j % FOLDS != fold;
    }
    return P2P_OK;
}

static double
damped_inverse(double s, double lambda)
{
    return s / (s * s + lambda);
}

p2p_status
p2pi_ridge_solve(const p2pi_ridge *r, double lambda, double *w)
{
    factors f;
    p2p_status st = decompose(r, NO_FOLD, &f);

    memset(w, 0, r->classes * r->cols * sizeof *w);
    for (size_t i = 0; i < f.rank && st == P2P_OK; i++)
        for (size_t c = 0; c < r->classes; c++) {
            const double by = damped_inverse(f.s[i], lambda) * f.t[i * r->classes + c];

            for (size_t k = 0; k < r->cols; k++)
                w[c * r->cols + k] += by * f.u[i * r->cols + k] / sqrt(r->decay[k]);
        }
    free_factors(&f);
    return st;
}

/* Returns |W h_j - e_label|^2 for a held-out row, given its projection p = U' diag(d)^(-1/2) h_j. */
static double
validation_error(const p2pi_ridge *r, const factors *f, const double *p, double lambda, uint32_t label)
{
    double sum = 0;

    for (size_t c = 0; c < r->classes; c++) {
        double score = -(double)(c == label);

        for (size_t i = 0; i < f->rank; i++)
            score += p[i] * damped_inverse(f->s[i], lambda) * f->t[i * r->classes + c];
        sum += score * score;
    }
    return sum;
}

/* Adds the error on the rows of `fold` for every lambda. The projection p = U' diag(d)^(-1/2) h_j serves them all. */
static void
add_validation_errors(const p2pi_ridge *r, size_t fold, factors *f, double *errors)
{
    double *p = f->v; /* V is no longer needed, and serves as scratch */

    for (size_t j = fold; j < r->rows; j += FOLDS) {
        for (size_t i = 0; i < f->rank; i++) {
            p[i] = 0;
            for (size_t k = 0; k < r->cols; k++)
                p[i] += f->u[i * r->cols + k] * r->h[j * r->cols + k] / sqrt(r->decay[k]);
        }
        for (int l = 0; l < LAMBDAS; l++)
            errors[l] += validation_error(r, f, p, ldexp(1, LEAST + l), r->labels[j]);
    }
}

/* Chooses the power of 2 with the smallest cross-validation error, or 1 if there are too few rows for the folds. */
p2p_status
p2pi_ridge_choose(const p2pi_ridge *r, double *lambda)
{
    double errors[LAMBDAS] = { 0 };
    int best = -LEAST;
    p2p_status st = P2P_OK;

    for (size_t fold = 0; fold < FOLDS && r->rows > FOLDS && st == P2P_OK; fold++) {
        factors f;

        st = decompose(r, fold, &f);
        if (st == P2P_OK)
            add_validation_errors(r, fold, &f, errors);
        free_factors(&f);
    }
    for (int l = 0; l < LAMBDAS; l++)
        if (errors[l] < errors[best])
            best = l;
    *lambda = ldexp(1, LEAST + best);
    return st;
}
