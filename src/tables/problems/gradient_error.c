/*
 * Bounds the rounding error of the gradient A's / rows + lambda w of a linear model, to first order
 * (gradient_error.h). The "slope" s_j is the derivative of the loss at the score of row j. The error has two parts:
 * that of the slopes, and that of their sum, which is proportional to the magnitudes of its terms.
 */
#include "tables/problems/gradient_error.h"

#include "core/base/numeric/fused.h"
#include "tables/problems/built_in.h"

#include <math.h>
#include <sys/param.h>

static const double UNIT_ROUNDOFF = DBL_EPSILON / 2;
/* After the inner product: adding the intercept, adding the offset, and the caller's shift by the error itself. */
enum { FINAL_ROUNDINGS = 3 };
/* p2pi_rows_times has at least LANES accumulators. Folding them, or the remainder of a row, takes a few roundings. */
enum { LANES = 8, LANE_ROUNDINGS = 8 };

/* Returns a bound on the error of the score a'w + intercept + offset. `constants` is |intercept| + |offset|. */
double
p2pi_score_error(const p2pi_rows *a, size_t row, const double *w, double constants)
{
    const size_t begin = a->columns != NULL ? a->starts[row] : row * a->cols;
    const size_t count = a->columns != NULL ? a->starts[row + 1] - begin : a->cols;
    const size_t roundings = MIN(count, count / LANES + LANE_ROUNDINGS);
    double terms = 0;

    if (a->columns == NULL)
        terms = p2pi_absolute_products(count, a->values + begin, w);
    for (size_t i = begin; a->columns != NULL && i < begin + count; i++)
        terms += fabs(a->values[i] * w[a->columns[i]]);
    return UNIT_ROUNDOFF * ((double)roundings * terms + FINAL_ROUNDINGS * (terms + constants));
}

/*
 * Add slope * (entry - mean) for each centred column of the row. Both the entries of a sparse row and the centres are
 * ascending.
 */
static void
add_centred(const p2pi_error_sums *self, size_t row, double slope)
{
    const p2pi_rows *a = self->a;
    size_t i = a->columns != NULL ? a->starts[row] : 0;

    for (size_t k = 0; k < self->centres->centre_count; k++) {
        const p2pi_centre c = self->centres->centres[k];
        double entry = a->columns == NULL ? a->values[row * a->cols + c.feature] : 0;

        for (; a->columns != NULL && i < a->starts[row + 1] && a->columns[i] <= c.feature; i++)
            entry = a->columns[i] == c.feature ? a->values[i] : 0;
        self->centred[k] += slope * (entry - c.mean);
    }
}

/*
 * A row's slope and its error enter the whole gradient multiplied by the row's length, and the intercepts unscaled.
 */
void
p2pi_error_sums_add(p2pi_error_sums *self, size_t row, double slope, double error)
{
    const double length = p2pi_row_length(self->a, row, self->centres);

    self->of_slopes.whole += error * length;
    self->of_slopes.intercepts += error;
    self->magnitudes.whole += fabs(slope) * length;
    self->magnitudes.intercepts += fabs(slope);
    if (self->centred != NULL)
        add_centred(self, row, slope);
}

/* Returns the distance between g, centred afterwards, and the gradient that was summed over centred columns. */
double
p2pi_error_of_means(const p2pi_error_sums *self, const double *g, double lambda, const double *w)
{
    double error = 0;

    for (size_t k = 0; k < self->centres->centre_count; k++) {
        const p2pi_centre c = self->centres->centres[k];
        const double shift = c.mean * g[self->a->cols];
        const double reference = self->centred[k] / (double)self->a->rows + lambda * w[c.feature];

        error = hypot(error, fabs(g[c.feature] - shift - reference) + DBL_EPSILON * fabs(shift));
    }
    return error;
}

/*
 * The means count twice: the sum is taken over the uncentred rows, and centring it then adds the error of the
 * intercept times the means.
 */
p2pi_gradient_error
p2pi_error_sums_total(const p2pi_error_sums *self, double penalty)
{
    const double rows = (double)self->a->rows, of_sum = rows * UNIT_ROUNDOFF + P2PI_FORMULA_ERROR;
    double means = 0;

    for (size_t k = 0; self->centres != NULL && self->centred == NULL && k < self->centres->centre_count; k++)
        means = hypot(means, self->centres->centres[k].mean);
    const double terms = self->magnitudes.whole + 2 * means * self->magnitudes.intercepts;

    return (p2pi_gradient_error){
        .whole = (self->of_slopes.whole + of_sum * terms) / rows + P2PI_FORMULA_ERROR * penalty,
        .intercepts = (self->of_slopes.intercepts + of_sum * self->magnitudes.intercepts) / rows,
    };
}
