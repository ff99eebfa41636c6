/*
 * Cox models are stratified by site, so each site has its own baseline hazard. A row with score u has the risk
 * r = exp(u). At a time with d events, let R be the sum of r over the rows still at risk, and D the sum over the
 * events. With Efron's approximation for ties,
 *
 *     loss = sum over event times of ( sum_{k<d} log(R - (k/d) D) - sum over the events of u )
 *
 * Sources: Cox, JRSS B 34, 1972; Efron, JASA 72, 1977.
 */
#include "tables/study/design.h"

#include "core/base/numeric/double_vectors.h"
#include "tables/statistics/triangular.h"

#include <math.h>
#include <string.h>

static const double *
row_of(const p2pi_design *self, size_t j)
{
    return self->z + j * self->terms;
}

static void
add_multiple(size_t n, double *sum, double factor, const double *v)
{
    p2p_vec_axpy((p2p_vec){ sum, n, P2P_F64 }, factor, (p2p_view){ v, n, P2P_F64 });
}

static void
add_square(size_t n, double *packed, double factor, const double *v)
{
    for (size_t k = 0; k < n; k++)
        add_multiple(k + 1, packed + p2pi_triangle(k), factor * v[k], v);
}

void
p2pi_design_scores(const p2pi_design *self, const double *x, double *scores)
{
    for (size_t j = 0; j < self->rows; j++)
        scores[j] = dot(self->terms, row_of(self, j), x) + self->offsets[j];
}

/* ---- the Cox model */

/* The rows first .. end - 1 have the same time. */
typedef struct {
    size_t first, end, events;
    double top;              /* the largest score. Risks are relative to it, so that they cannot overflow */
    double at_risk, failing; /* sums of the risks */
} tied_rows;

static tied_rows
before_first_time(const p2pi_design *self, const double *scores)
{
    tied_rows t = { .top = -INFINITY };

    for (size_t j = 0; j < self->rows; j++)
        t.top = fmax(t.top, scores[j]);
    return t;
}

/* Go to the next earlier time. Returns false at the end. */
static bool
next_time(const p2pi_design *self, const double *scores, tied_rows *t)
{
    *t = (tied_rows){ .first = t->end, .end = t->end, .top = t->top, .at_risk = t->at_risk };
    for (; t->end < self->rows && self->times[t->end] == self->times[t->first]; t->end++) {
        const double risk = exp(scores[t->end] - t->top);

        t->at_risk += risk;
        t->events += self->y[t->end] > 0;
        t->failing += self->y[t->end] * risk;
    }
    return t->end > t->first;
}

/* The first pass leaves the hazard of each time with its last row. The second one adds the hazards up. */
static double
cox_loss(const p2pi_design *self, const double *scores, double *residuals, double *weights)
{
    tied_rows t = before_first_time(self, scores);
    double loss = 0, cumulative = 0;

    while (next_time(self, scores, &t)) {
        double hazard = 0, relief = 0;

        for (size_t k = 0; k < t.events; k++) {
            const double gone = (double)k / (double)t.events, left = t.at_risk - gone * t.failing;

            loss += left > 0 ? log(left) : INFINITY;
            hazard += 1 / left;
            relief += gone / left;
        }
        for (size_t j = t.first; j < t.end; j++) {
            loss -= self->y[j] * (scores[j] - t.top);
            weights[j] = -self->y[j] * relief;
            residuals[j] = j + 1 == t.end ? hazard : 0;
        }
    }
    for (size_t j = self->rows; j-- > 0;) {
        cumulative += residuals[j];
        weights[j] = exp(scores[j] - t.top) * (cumulative + weights[j]);
        residuals[j] = weights[j] - self->y[j];
    }
    return loss;
}

/* A Cox model does not depend on the origin. With a row as the origin, a constant term gives exact zeros. */
static const double *
moved_row(const p2pi_design *self, size_t j, double *work)
{
    if (self->family != P2PI_COX)
        return row_of(self, j);
    for (size_t k = 0; k < self->terms; k++)
        work[k] = row_of(self, j)[k] - self->z[k];
    return work;
}

static void
subtract_means(const p2pi_design *self, const double *scores, double *work, double *hessian)
{
    const size_t n = self->terms;
    double *at_risk = work + n, *failing = at_risk + n;

    memset(at_risk, 0, n * sizeof *at_risk);
    for (tied_rows t = before_first_time(self, scores); next_time(self, scores, &t);) {
        memset(failing, 0, n * sizeof *failing);
        for (size_t j = t.first; j < t.end; j++) {
            const double *row = moved_row(self, j, work), risk = exp(scores[j] - t.top);

            add_multiple(n, at_risk, risk, row);
            add_multiple(n, failing, self->y[j] * risk, row);
        }
        for (size_t k = 0; k < t.events; k++) {
            const double gone = (double)k / (double)t.events;

            for (size_t i = 0; i < n; i++)
                work[i] = (at_risk[i] - gone * failing[i]) / (t.at_risk - gone * t.failing);
            add_square(n, hessian, -1, work);
        }
    }
}

/* ---- all families */

static double
row_loss(p2pi_regression_family family, double score, double y, double *residual, double *weight)
{
    if (family == P2PI_LOGISTIC) {
        const double margin = y > 0 ? score : -score, odds = exp(-fabs(score));
        const double error = (margin > 0 ? odds : 1) / (1 + odds);

        *residual = y > 0 ? -error : error;
        *weight = odds / ((1 + odds) * (1 + odds));
        return log1p(odds) + fmax(-margin, 0);
    }
    if (family == P2PI_POISSON) {
        *weight = exp(score);
        *residual = *weight - y;
        return *residual + (y > 0 ? y * (log(y) - score) : 0);
    }
    *weight = 1;
    *residual = score - y;
    return *residual * *residual / 2;
}

double
p2pi_design_loss(const p2pi_design *self, const double *scores, double *residuals, double *weights)
{
    double loss = 0;

    if (self->family == P2PI_COX)
        return cox_loss(self, scores, residuals, weights);
    for (size_t j = 0; j < self->rows; j++)
        loss += row_loss(self->family, scores[j], self->y[j], &residuals[j], &weights[j]);
    return loss;
}

void
p2pi_design_share(const p2pi_design *self, const double *x, double *work, double *share)
{
    double *scores = work, *residuals = scores + self->rows, *weights = residuals + self->rows;
    double *gradient = share + 1, *hessian = gradient + self->terms, *rest = weights + self->rows;

    memset(share, 0, p2pi_share_count(self->terms) * sizeof *share);
    p2pi_design_scores(self, x, scores);
    share[0] = p2pi_design_loss(self, scores, residuals, weights);
    for (size_t j = 0; j < self->rows; j++) {
        const double *row = moved_row(self, j, rest);

        add_multiple(self->terms, gradient, residuals[j], row);
        add_square(self->terms, hessian, weights[j], row);
    }
    if (self->family == P2PI_COX)
        subtract_means(self, scores, rest, hessian);
}

void
p2pi_design_variances(const p2pi_design *self, const double *x, const double *inverse, double *work,
                      double *variances)
{
    double *scores = work, *residuals = scores + self->rows, *weights = residuals + self->rows;

    p2pi_design_scores(self, x, scores);
    p2pi_design_loss(self, scores, residuals, weights);
    memset(variances, 0, self->terms * sizeof *variances);
    for (size_t j = 0; j < self->rows; j++)
        for (size_t k = 0; k < self->terms; k++) {
            const double influence = residuals[j] * dot(self->terms, inverse + k * self->terms, row_of(self, j));

            variances[k] += influence * influence;
        }
}
