/* Validates and pools the sites' sums of minibatch gradients (site_samples.h). Tests: check_site_samples.c. */
#include "core/certificate/site_samples.h"

#include "core/base/cursor.h"
#include "core/base/numeric/ascending.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/triangle.h"
#include "core/judge/numerics/hotelling_test.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* The largest magnitude of a number, which keeps sums of squares finite. As a rise, it stands for an unknown one. */
static const double LARGEST = 1e100;
/* The negative eigenvalue that rounding errors can give a correlation matrix. */
static const double ROUNDING = 1e-12;
/* A site's rise counts with so many standard errors added. For three similar sites, that makes 3.5 of their sum. */
enum { ERRORS = 2 };

/* A site can differ from another by the squared distance of its mean gradient, or by the ratio of their variances. */
enum { BY_MEAN, BY_NOISE, WAYS };
/* An outlier exceeds the (f + 1)-th most unusual site by this factor. Chosen empirically. */
enum { OUTLIER_FACTOR = 5 };

typedef struct {
    double weight;
    p2pi_gradient_moments *moments;
    p2pi_profile_sums profile; /* from the base to each knot */
    double *differences[WAYS]; /* as each site sees them */
} sampled_site;

struct p2pi_site_samples {
    size_t sites, f, dim;
    size_t count; /* of valid inputs, which come first in `of` */
    p2pi_hotelling_test test;
    size_t *witnesses;             /* by entry: the sites at which it has noise of its own */
    double *values, *sorted;       /* scratch, by site */
    double *newton, *gap, *solved; /* scratch, by entry */
    sampled_site of[];
};

p2pi_site_samples *
p2pi_site_samples_new(p2pi_arena *arena, const p2p_problem *plain, bool has_matrix, size_t sites, size_t f)
{
    const size_t dim = plain->dim;
    p2pi_site_samples *self = p2pi_arena_take(arena, sizeof *self + sites * sizeof *self->of);

    if (self == NULL)
        return NULL;
    *self = (p2pi_site_samples){ .sites = sites,
                                 .f = f,
                                 .dim = dim,
                                 .witnesses = p2pi_arena_array(arena, dim, sizeof(size_t)),
                                 .values = p2pi_arena_array(arena, sites, sizeof(double)),
                                 .sorted = p2pi_arena_array(arena, sites, sizeof(double)),
                                 .newton = p2pi_arena_array(arena, dim, sizeof(double)),
                                 .gap = p2pi_arena_array(arena, dim, sizeof(double)),
                                 .solved = p2pi_arena_array(arena, dim, sizeof(double)) };
    for (sampled_site *site = self->of; site < self->of + sites; site++) {
        site->moments = p2pi_moments_new(arena, dim, has_matrix);
        for (int way = 0; way < WAYS; way++)
            site->differences[way] = p2pi_arena_array(arena, sites, sizeof(double));
    }
    if (p2pi_arena_status(arena) == P2P_OK)
        p2pi_hotelling_init(&self->test, arena, plain, self->of[0].moments);
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

/* ---- the inputs */

static size_t
count_numbers(const p2pi_gradient_moments *moments)
{
    return (p2pi_moments_bytes(moments) - sizeof *moments->sums) / sizeof(double);
}

size_t
p2pi_site_samples_write_moments(const p2pi_gradient_moments *own, double weight, uint8_t *bytes)
{
    const size_t count = count_numbers(own), len = (1 + count) * sizeof(double);
    const double scale = own->sums->weight;
    p2pi_writer w = p2pi_writer_of(bytes, len);

    p2pi_write_double(&w, weight);
    for (size_t k = 0; k < count; k++)
        p2pi_write_double(&w, own->sums->numbers[k] / (k < own->dim ? scale : scale * scale));
    return len;
}

/* The input stays valid beyond the domain of the loss, or an attacker could silence a site by steering there. */
size_t
p2pi_site_samples_write_profile(const p2pi_profile_sums *own, double weight, uint8_t *bytes)
{
    const size_t len = (1 + 2 * P2PI_KNOTS) * sizeof(double);
    p2pi_writer w = p2pi_writer_of(bytes, len);

    p2pi_write_double(&w, weight);
    for (size_t knot = 0; knot < P2PI_KNOTS; knot++) {
        const double rise = own->rise[knot] / own->weight;
        const double variance = own->variance[knot] / (own->weight * own->weight);
        const bool is_known = fabs(rise) <= LARGEST && variance <= LARGEST;

        p2pi_write_double(&w, is_known ? rise : LARGEST);
        p2pi_write_double(&w, is_known ? variance : 0);
    }
    return len;
}

/*
 * An indefinite covariance could cancel the honest ones, and so hide a slope or stretch a step. The test is a Cholesky
 * factorisation of the correlation matrix.
 */
static bool
is_covariance(const p2pi_site_samples *self, const p2pi_gradient_moments *moments)
{
    double *deviation = self->gap;

    for (size_t i = 0; i < self->dim; i++) {
        if (p2pi_moments_covariance(moments, i, i) < 0)
            return false;
        deviation[i] = sqrt(p2pi_moments_covariance(moments, i, i));
    }
    for (size_t i = 0; i < self->dim && moments->has_matrix; i++) {
        double *row = self->test.factor + p2pi_triangle(i);

        for (size_t k = 0; k < i; k++) {
            const double *earlier = self->test.factor + p2pi_triangle(k);
            const double covariance = p2pi_moments_covariance(moments, i, k);
            const double correlation = covariance != 0 ? covariance / deviation[i] / deviation[k] : 0;

            row[k] = (correlation - dot(k, earlier, row)) / earlier[k];
        }
        const double pivot = 1 + ROUNDING - dot(i, row, row);

        if (!(pivot > 0))
            return false;
        row[i] = sqrt(pivot);
    }
    return true;
}

static bool
read_moments(const p2pi_site_samples *self, p2pi_reader *r, const p2pi_gradient_moments *moments)
{
    moments->sums->sites = moments->sums->weight = 1;
    for (size_t k = 0; k < count_numbers(moments); k++) {
        moments->sums->numbers[k] = p2pi_read_double(r);
        if (!(fabs(moments->sums->numbers[k]) <= LARGEST))
            return false;
    }
    return is_covariance(self, moments);
}

static bool
read_profile(p2pi_reader *r, p2pi_profile_sums *profile)
{
    for (size_t knot = 0; knot < P2PI_KNOTS; knot++) {
        const double rise = p2pi_read_double(r), variance = p2pi_read_double(r);

        if (!(fabs(rise) <= LARGEST && variance >= 0 && variance <= LARGEST))
            return false;
        profile->rise[knot] = rise + (knot > 0 ? profile->rise[knot - 1] : 0);
        profile->variance[knot] = variance + (knot > 0 ? profile->variance[knot - 1] : 0);
    }
    return true;
}

void
p2pi_site_samples_clear(p2pi_site_samples *self)
{
    self->count = 0;
}

void
p2pi_site_samples_read(p2pi_site_samples *self, bool is_profile, const uint8_t *bytes, size_t len)
{
    sampled_site *site = &self->of[self->count];
    const size_t count = is_profile ? 2 * (size_t)P2PI_KNOTS : count_numbers(site->moments);
    p2pi_reader r = p2pi_reader_of(bytes, len);

    if (len != (1 + count) * sizeof(double))
        return;
    site->weight = p2pi_read_double(&r);
    if (site->weight >= 1 / LARGEST && site->weight <= LARGEST)
        self->count += is_profile ? read_profile(&r, &site->profile) : read_moments(self, &r, site->moments);
}

bool
p2pi_site_samples_suffice(const p2pi_site_samples *self)
{
    return self->count + self->f >= self->sites;
}

/* ---- order statistics */

/* Returns the sites' values in ascending order. */
static const double *
sort(const p2pi_site_samples *self, const double *values)
{
    memcpy(self->sorted, values, self->count * sizeof *values);
    qsort(self->sorted, self->count, sizeof *values, p2pi_ascending);
    return self->sorted;
}

/* Returns the (f + 1)-th largest of the sites' values, which an honest site reaches. */
static double
confirmed_max(const p2pi_site_samples *self, const double *values)
{
    return sort(self, values)[self->count - 1 - self->f];
}

/* Cap the weights, so that no site can claim more than an honest one has, and scale the largest to 1. */
static void
cap_weights(p2pi_site_samples *self)
{
    for (size_t i = 0; i < self->count; i++)
        self->values[i] = self->of[i].weight;
    const double cap = confirmed_max(self, self->values);

    for (size_t i = 0; i < self->count; i++)
        self->of[i].weight = fmin(self->of[i].weight / cap, 1);
}

/* ---- the moments */

static double
ratio_along(const p2pi_gradient_moments *other, const p2pi_gradient_moments *own, p2p_view v)
{
    const double usual = p2pi_moments_deviation_along(own, v);
    const double ratio = usual > 0 ? p2pi_moments_deviation_along(other, v) / usual : 0;

    return ratio * ratio;
}

/*
 * Measure how a site differs from the one whose moments are in self->test. Forged noise does harm along that site's
 * Newton direction, where it hides the slope, along x, which gives the unit of the loss, and if it is so large that the
 * honest noise vanishes in its rounding errors.
 */
static void
compare(p2pi_site_samples *self, size_t observer, const sampled_site *site, p2p_view x)
{
    const p2pi_gradient_moments *own = self->test.moments, *other = site->moments;
    double ratio = fmax(ratio_along(other, own, x), ratio_along(other, own, view(self->dim, self->newton)));

    for (size_t k = 0; k < self->dim; k++) {
        self->solved[k] = self->gap[k] = p2pi_moments_mean(other, k) - p2pi_moments_mean(own, k);
        if (self->test.is_free[k] > 0)
            ratio = fmax(ratio, p2pi_moments_covariance(other, k, k) / p2pi_moments_covariance(own, k, k));
    }
    p2pi_hotelling_solve(&self->test, self->solved);
    const double distance = dot(self->dim, self->gap, self->solved);

    site->differences[BY_MEAN][observer] = isnan(distance) ? INFINITY : fabs(distance);
    site->differences[BY_NOISE][observer] = ratio;
}

static void
compare_all(p2pi_site_samples *self, p2p_view x)
{
    memset(self->witnesses, 0, self->dim * sizeof *self->witnesses);
    for (size_t observer = 0; observer < self->count; observer++) {
        self->test.moments = self->of[observer].moments;
        p2pi_hotelling_compute(&self->test, x, 0);
        for (size_t k = 0; k < self->dim; k++) {
            self->witnesses[k] += self->test.is_free[k] > 0;
            self->newton[k] = self->test.gradient[k];
        }
        p2pi_hotelling_solve(&self->test, self->newton);
        for (size_t i = 0; i < self->count; i++)
            compare(self, observer, &self->of[i], x);
    }
}

/* Give the outliers the weight 0. A site is judged by its (f + 1)-th largest difference, so f others cannot frame it. */
static void
drop_outliers(p2pi_site_samples *self)
{
    for (int way = 0; way < WAYS; way++) {
        for (size_t i = 0; i < self->count; i++)
            self->values[i] = confirmed_max(self, self->of[i].differences[way]);
        const double limit = OUTLIER_FACTOR * confirmed_max(self, self->values);

        for (size_t i = 0; i < self->count; i++)
            if (self->values[i] > limit)
                self->of[i].weight = 0;
    }
}

/*
 * An entry needs noise of its own at 2 f + 1 sites, or too few honest ones have examined it. An attacker could then
 * claim a slope with hardly any noise, and so cause a huge step along a direction in which the loss is flat.
 */
static void
add_moments(const p2pi_site_samples *self, const sampled_site *site, p2pi_moment_sums *sums)
{
    const p2pi_gradient_moments *moments = site->moments;
    double *covariance = sums->numbers + self->dim;

    sums->sites++;
    sums->weight += site->weight;
    for (size_t i = 0; i < self->dim; i++) {
        const bool counts = self->witnesses[i] > 2 * self->f;

        sums->numbers[i] += counts ? site->weight * p2pi_moments_mean(moments, i) : 0;
        for (size_t k = moments->has_matrix ? 0 : i; k <= i; k++, covariance++)
            if (counts && self->witnesses[k] > 2 * self->f)
                *covariance += site->weight * site->weight * p2pi_moments_covariance(moments, i, k);
    }
}

void
p2pi_site_samples_pool_moments(p2pi_site_samples *self, p2p_view x, p2pi_gradient_moments *out)
{
    cap_weights(self);
    compare_all(self, x);
    drop_outliers(self);
    memset(out->sums, 0, p2pi_moments_bytes(out));
    for (const sampled_site *site = self->of; site < self->of + self->count; site++)
        if (site->weight > 0)
            add_moments(self, site, out->sums);
}

/* ---- the profiles */

/* Returns the weighted sum of self->values, after clipping the f lowest and highest. power: 1 or 2, of the weights. */
static double
winsorised_sum(const p2pi_site_samples *self, int power)
{
    const double *sorted = sort(self, self->values);
    double sum = 0;

    for (size_t i = 0; i < self->count; i++) {
        const double weight = self->of[i].weight * (power == 2 ? self->of[i].weight : 1);

        sum += weight * p2pi_clip(self->values[i], sorted[self->f], sorted[self->count - 1 - self->f]);
    }
    return sum;
}

void
p2pi_site_samples_pool_profile(p2pi_site_samples *self, p2pi_loss_profile *out)
{
    p2pi_profile_sums *sums = &out->sums;

    cap_weights(self);
    *sums = (p2pi_profile_sums){ .sites = (double)self->count, .bases = (double)self->count * out->digest };
    for (size_t i = 0; i < self->count; i++)
        sums->weight += self->of[i].weight;
    for (size_t knot = 0; knot < P2PI_KNOTS; knot++) {
        for (size_t i = 0; i < self->count; i++)
            self->values[i] = self->of[i].profile.rise[knot];
        sums->rise[knot] = winsorised_sum(self, 1);
        for (size_t i = 0; i < self->count; i++)
            self->values[i] = self->of[i].profile.variance[knot];
        sums->variance[knot] = winsorised_sum(self, 2);
    }
    for (size_t knot = P2PI_KNOTS - 1; knot > 0; knot--) {
        sums->rise[knot] -= sums->rise[knot - 1];
        sums->variance[knot] -= sums->variance[knot - 1];
    }
}

/* The worst set lacks the sites that gain most. A false weight does not enter the sum of the honest ones. */
bool
p2pi_site_samples_fall_for_all(p2pi_site_samples *self, double penalty)
{
    double sum = 0;

    if (!isfinite(penalty))
        return false;
    for (size_t i = 0; i < self->count; i++) {
        const p2pi_profile_sums *profile = &self->of[i].profile;
        const double error = sqrt(profile->variance[P2PI_KNOTS - 1]);

        self->values[i] = self->of[i].weight * (profile->rise[P2PI_KNOTS - 1] + penalty + ERRORS * error);
    }
    const double *sorted = sort(self, self->values);

    for (size_t i = self->f; i < self->count; i++)
        sum += sorted[i];
    return sum < 0;
}
