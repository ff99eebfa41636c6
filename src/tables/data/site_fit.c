/*
 * A site's least-squares fit (site_fit.h). The centred cross products are updated row by row (Welford, Technometrics
 * 4, 1962), and solved with the sweep operator (Goodnight, The American Statistician 33, 1979). Index 0 is the label.
 * Text counts as 0 and 1 if it has two levels. Other text takes no part, because the sites have not yet agreed on its levels.
 */
#include "tables/data/site_fit.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* A site with fewer residual degrees of freedom has no usable standard errors, and sends no slopes. */
enum { FREEDOM_MIN = 10 };
/* Whole numbers that never fall below this are taken for measurements, such as grams, rather than counts. */
enum { MEASUREMENT_MIN = 100 };
/* A magnitude is sent with this many bits, too few to recover a row by comparing it with the other sums. */
enum { MAGNITUDE_BITS = 5 };
/* Fractions of a column's variance: the ridge that keeps the pivots positive, and the least that gives it a slope. */
static const double RIDGE = 1e-10, OWN_VARIANCE_MIN = 1e-6;
/* Of the label's variance. Without it, a label that follows an exact formula would make rounding errors significant. */
static const double RESIDUAL_MIN = 1e-4;

typedef struct {
    double values, mean;
    double roots; /* sum of sqrt |value| */
    double scale; /* root of the sum of squares */
} running_column;

struct p2pi_site_fit {
    const p2pi_table *table;
    size_t count;
    double rows;
    double least_label;
    uint64_t label_divisor; /* the greatest common one; 0: all labels are 0 */
    bool has_broken_label;  /* some label is not a whole number */
    running_column *columns;
    double *deviations;
    double *products; /* count x count; only the lower triangle until the last row */
};

p2p_status
p2pi_site_fit_new(p2pi_site_fit **out, const p2pi_table *table, p2pi_arena *arena)
{
    const size_t count = table->roles.count;

    *out = NULL;
    if (count < 2 || count > 1 + P2PI_FIT_FEATURES_MAX)
        return P2P_OK;
    if ((*out = p2pi_arena_take(arena, sizeof **out)) == NULL)
        return P2P_ENOMEM;
    **out = (p2pi_site_fit){ .table = table,
                             .count = count,
                             .columns = p2pi_arena_array(arena, count, sizeof(running_column)),
                             .deviations = p2pi_arena_array(arena, count, sizeof(double)),
                             .products = p2pi_arena_array(arena, count * count, sizeof(double)) };
    return p2pi_arena_status(arena);
}

static const p2pi_levels *
levels_of(const p2pi_site_fit *self, size_t i)
{
    return &self->table->levels[self->table->roles.used[i]];
}

/* Returns the deviation from the mean of the earlier rows. A missing value counts as that mean. */
static double
add_number(running_column *c, double value, double share)
{
    double deviation;

    if (isnan(value))
        return 0;
    if (c->values++ == 0)
        c->mean = value;
    deviation = value - c->mean;
    c->mean += share * deviation;
    c->roots += sqrt(fabs(value));
    return deviation;
}

static void
note_label(p2pi_site_fit *self, double label)
{
    self->least_label = self->rows == 1 ? label : fmin(self->least_label, label);
    self->has_broken_label |= !(label >= 0 && label <= UINT32_MAX) || label != floor(label);
    for (uint64_t rest = self->has_broken_label ? 0 : (uint64_t)label; rest != 0 && self->label_divisor != 1;) {
        const uint64_t next = self->label_divisor % rest;

        self->label_divisor = rest;
        rest = next;
    }
}

void
p2pi_site_fit_add(p2pi_site_fit *self, const p2pi_record *row)
{
    if (self == NULL)
        return;
    const double share = 1 / ++self->rows;
    double *restrict deviations = self->deviations;

    note_label(self, row->label);
    deviations[0] = add_number(&self->columns[0], row->label, share);
    for (size_t i = 1; i < self->count; i++)
        deviations[i] = levels_of(self, i)->count > 2 ? 0 : add_number(&self->columns[i], row->values[i - 1], share);
    for (size_t i = 0; i < self->count; i++) {
        const double factor = (1 - share) * deviations[i];
        double *restrict products = self->products + i * self->count;

        for (size_t j = 0; j <= i; j++)
            products[j] += factor * deviations[j];
    }
}

/* ---- after the last row */

bool
p2pi_site_fit_is_event(const char *label, const char *other)
{
    char key[P2PI_WORD_KEY], other_key[P2PI_WORD_KEY];

    p2pi_word_key(key, label);
    p2pi_word_key(other_key, other);
    return strcmp(key, other_key) > 0;
}

/* Text was added as the numbers of its levels, which differ between sites. 0: they have no order. */
static double
sign_of(const p2pi_site_fit *self, size_t i)
{
    const p2pi_levels *levels = levels_of(self, i);

    if (levels->count != 2)
        return levels->count == 0;
    return p2pi_site_fit_is_event(p2pi_levels_at(levels, 1)->word, p2pi_levels_at(levels, 0)->word) ? 1 : -1;
}

/* Counts that someone has multiplied have a common divisor, which a few rows may also have by chance. */
static bool
has_measured_label(const p2pi_site_fit *self)
{
    if (levels_of(self, 0)->count > 0)
        return false;
    return self->has_broken_label || self->least_label >= MEASUREMENT_MIN ||
           (self->label_divisor > 1 && self->rows > 2 * FREEDOM_MIN);
}

static double
magnitude_of(const running_column *c)
{
    const double root = c->values > 0 ? c->roots / c->values : 0;
    int exponent;
    const double mantissa = frexp(root * root, &exponent);

    return ldexp(round(ldexp(mantissa, MAGNITUDE_BITS)), exponent - MAGNITUDE_BITS);
}

/* Turns the products into correlations, and returns the number of features that vary. */
static size_t
standardise(p2pi_site_fit *self)
{
    const size_t n = self->count;
    size_t varying = 0;

    for (size_t i = 0; i < n; i++) {
        const double squares = self->products[i * n + i];

        self->columns[i].scale = isnormal(squares) && (i == 0 || sign_of(self, i) != 0) ? sqrt(squares) : 0;
        varying += i > 0 && self->columns[i].scale > 0;
        for (size_t j = 0; j < i; j++) {
            const double both = self->columns[i].scale * self->columns[j].scale;

            self->products[j * n + i] = self->products[i * n + j] = both > 0 ? self->products[i * n + j] / both : 0;
        }
        self->products[i * n + i] = 1 + RIDGE;
    }
    return varying;
}

/* Once all features are swept, row 0 has the residual and the slopes, and the rest is minus the inverse. */
static void
sweep(double *a, size_t n, size_t k)
{
    const double pivot = fmax(a[k * n + k], RIDGE);

    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < n && i != k; j++)
            if (j != k)
                a[i * n + j] -= a[i * n + k] * a[k * n + j] / pivot;
    for (size_t i = 0; i < n; i++)
        a[k * n + i] = a[i * n + k] = a[i * n + k] / pivot;
    a[k * n + k] = -1 / pivot;
}

static void
store_slope(const p2pi_site_fit *self, size_t i, double sign, double unexplained, p2pi_column_fit *out)
{
    const double scale = self->columns[i].scale, own_variance = -1 / self->products[i * self->count + i];

    if (scale == 0 || !(own_variance >= OWN_VARIANCE_MIN))
        return;
    const double slope = sign * self->products[i] * self->columns[0].scale / scale;
    const double weight = own_variance * scale * scale;

    if (!isfinite(weight * slope * slope))
        return;
    out->slopes = p2pi_weighted_sums_of(slope, weight);
    out->strengths = p2pi_weighted_sums_of(fabs(self->products[i]), own_variance / unexplained);
}

void
p2pi_site_fit_finish(p2pi_site_fit *self, p2pi_profile *profile)
{
    if (self == NULL)
        return;
    const p2pi_roles *roles = &self->table->roles;
    const double sign = sign_of(self, 0), freedom = self->rows - 1 - (double)standardise(self);
    const double label_squares = self->columns[0].scale * self->columns[0].scale;
    const bool has_slopes = sign != 0 && label_squares > 0 && freedom >= fmax(FREEDOM_MIN, self->rows / 2);

    profile->fit = (p2pi_profile_fit){ .is_known = true,
                                       .has_measured_label = has_measured_label(self),
                                       .label_squares = label_squares,
                                       .has_own_level =
                                           roles->has_auxiliary || self->table->grid.input->param.site.s[0] != '\0' };
    for (size_t i = 0; i < self->count; i++) {
        p2pi_column_profile *c = &profile->columns[i];
        const double magnitude = magnitude_of(&self->columns[i]);

        c->fit = (p2pi_column_fit){ .is_confirmed = roles->differs[roles->used[i]],
                                    .magnitudes = (double)c->count * magnitude };
        if (c->count > 0)
            c->fit.sizes = p2pi_weighted_sums_of(log(fmax(magnitude, DBL_MIN)), 1);
    }
    if (!has_slopes)
        return;
    for (size_t k = 1; k < self->count; k++)
        sweep(self->products, self->count, k);
    const double residual = fmax(self->products[0], RESIDUAL_MIN);

    for (size_t i = 1; i < self->count; i++)
        store_slope(self, i, sign * sign_of(self, i), residual / freedom, &profile->columns[i].fit);
    profile->fit.sites = 1;
    profile->fit.freedom = freedom;
    profile->fit.residuals = residual * label_squares;
}
