/*
 * Tells wrong units or codes from a real difference between populations (contradictions.h). A site whose values
 * really are larger has the same slopes as the others, and labels that are larger to match. A site with other units
 * has neither, until its column is converted.
 *
 * The column statistics suggest *conversions*. Each is judged by the *misfit* between the site's regression and that
 * of the others, which is the chi-square statistic of a meta-analysis (Cochran, Biometrics 10, 1954). A conversion is
 * accepted if it removes most of a significant misfit. The converted site must thus resemble the others, and that
 * shows in a least-squares fit whatever the true model is, so the test serves all problems. Index 0 is the label.
 * bench/problems/site_units.py measures the error rates.
 */
#include "tables/data/contradictions.h"

#include "tables/data/profile_sum.h"
#include "tables/data/site_fit.h"

#include <math.h>

/* The limits were chosen with that benchmark, to refuse as few honest sites as possible. */

/* The misfit that a conversion must remove. An honest site exceeds it by chance as rarely as 5 standard deviations. */
static const double GAIN_MIN = 25;
/* It must also divide the misfit by this factor, because in large tables every difference is significant. */
static const double REDUCTION_MIN = 10;
/* The square of 3 standard errors, from which a slope or a difference between misfits counts. */
static const double SIGNIFICANT = 9;
/* Another unit changes the magnitude by at least this factor, and the spread by the same within FACTOR_SLACK. */
static const double FACTOR_MIN = 1.6, FACTOR_SLACK = 2;
/* Sites often differ in their labels by a factor, as cities do in their prices, so a label needs a larger one. */
static const double LABEL_FACTOR_MIN = 8;
/* Beyond this ratio of the labels' spreads, the site differs in more than a feature's unit, as at another Poisson rate. */
static const double LABEL_SPREAD_MAX = 1.5;
/*
 * A few sites estimate the variance of the site effects poorly, so a converted site is allowed only this share of it.
 * Its mean label may also fit worse than before by at most LEVEL_LOSS_MAX. Without these two limits, a logarithmic law,
 * which halves the slope where the values double, fails 3 % of the benchmark's honest linear swarms.
 */
static const double SITE_EFFECT_SHARE = 0.25, LEVEL_LOSS_MAX = 4;
/* The share of the rows by which the frequency of a code may differ between sites after a swap. */
static const double SHARE_SLACK = 0.2;
/* Another origin, as of degrees Fahrenheit, moves the mean by this many standard deviations. */
static const double SHIFT_MIN = 4;
/* Sites also cover other years or places, so a shift without a factor counts only if it is that of kelvin. */
static const double KELVIN = 273.15;
/* The other sites agree if their total and within-site spreads are at most these multiples of their mean spread. */
static const double TOTAL_SPREAD_MAX = 1.5, WITHIN_SPREAD_MAX = 1.2;
/* The others' part of a sum is lost in rounding errors below this fraction. */
static const double REMAINDER_MIN = 1e-13;

typedef struct {
    double value, variance; /* the variance is infinite if there is no estimate */
} estimate;

typedef struct {
    const p2pi_column_profile *own, *all;
    p2pi_moments here, others;
    estimate slope_here, slope_elsewhere;
    double unit; /* the site's apparent unit relative to that of the others; 0: the same unit and origin */
} column_pair;

typedef struct {
    const p2pi_profile_fit *own, *all;
    double noise_here, noise_elsewhere; /* residual variances */
    bool has_own_level;
    size_t count;
    column_pair of[1 + P2PI_FIT_FEATURES_MAX];
} site_pair;

/* A column with a factor other than 0 is divided by it, and moved to the others' mean. -1 swaps two codes. */
typedef struct {
    double factors[1 + P2PI_FIT_FEATURES_MAX];
} site_conversion;

typedef struct {
    double slopes, level;
    double strict_level; /* with SITE_EFFECT_SHARE */
} misfit;

static double
square(double x)
{
    return x * x;
}

/* Returns the larger of a ratio and its reciprocal. */
static double
fold(double ratio)
{
    return fmax(ratio, 1 / ratio);
}

/* ---- the two regressions */

/* If the others' slopes scatter beyond chance, the site's may too, so its variance grows by their overdispersion. */
static void
find_slopes(const site_pair *s, column_pair *c)
{
    const p2pi_column_fit *own = &c->own->fit, *all = &c->all->fit;
    const double weight = all->weight - own->weight, slopes = all->slopes - own->slopes;
    const double freedom = s->all->sites - 2;

    c->slope_here = c->slope_elsewhere = (estimate){ 0, INFINITY };
    if (own->weight > 0)
        c->slope_here = (estimate){ own->slopes / own->weight, s->noise_here / own->weight };
    if (!(weight > REMAINDER_MIN * all->weight))
        return;
    const double scatter = (all->squares - own->squares - slopes / weight * slopes) / s->noise_elsewhere;

    c->slope_elsewhere = (estimate){ slopes / weight, s->noise_elsewhere / weight };
    if (freedom > 0)
        c->slope_here.variance *= 1 + fmax(scatter - 2 * freedom - 4, 0) / freedom;
}

static const p2pi_tally *
event_of(const p2pi_column_profile *c)
{
    return &c->tallies[p2pi_site_fit_is_event(c->levels[1], c->levels[0])];
}

/* The moments of a label with two levels, as 0 and 1. */
static void
find_event_shares(const site_pair *s, column_pair *c)
{
    const double n = (double)(c->own->tallies[0].rows + c->own->tallies[1].rows);
    const double m = (double)(c->all->tallies[0].rows + c->all->tallies[1].rows) - n;
    const double events = (double)event_of(c->own)->rows, share = ((double)event_of(c->all)->rows - events) / m;

    c->here = (p2pi_moments){ .count = n, .mean = events / n, .within = sqrt(s->own->label_squares / n) };
    c->others = (p2pi_moments){ .count = m,
                                .mean = share,
                                .within = sqrt((s->all->label_squares - s->own->label_squares) / m),
                                .total = sqrt(share * (1 - share)) };
}

/* Returns false if the site or the others have no fit. */
static bool
pair_up(site_pair *s, const p2pi_profile *site, const p2pi_profile *sum)
{
    const size_t classes = sum->columns[0].level_count;

    if (site->fit.sites != 1 || sum->fit.sites < 2 || sum->count > 1 + P2PI_FIT_FEATURES_MAX)
        return false;
    if (site->count != sum->count || site->columns[0].level_count != classes || (classes != 0 && classes != 2))
        return false;
    s->own = &site->fit;
    s->all = &sum->fit;
    s->count = sum->count;
    s->noise_here = s->own->residuals / s->own->freedom;
    s->noise_elsewhere = (s->all->residuals - s->own->residuals) / (s->all->freedom - s->own->freedom);
    for (size_t k = 0; k < s->count; k++) {
        column_pair *c = &s->of[k];

        *c = (column_pair){ .own = &site->columns[k > 0 ? p2pi_profile_find(site, sum->columns[k].name, k) : 0],
                            .all = &sum->columns[k] };
        p2pi_profile_split_moments(c->own, c->all, &c->here, &c->others);
        find_slopes(s, c);
    }
    if (classes == 2)
        find_event_shares(s, &s->of[0]);
    return s->noise_here > 0 && s->noise_elsewhere > 0;
}

/* ---- the conversions that the column statistics suggest */

static bool
is_confirmed(const column_pair *c)
{
    return c->own->fit.is_confirmed || c->all->fit.is_confirmed;
}

/* A real opposite effect is no swap if the swap would give the site implausible frequencies. */
static bool
may_be_swapped(const column_pair *c)
{
    if (c->own->tally_count != 2 || c->all->tally_count != 2 || is_confirmed(c))
        return false;
    const p2pi_tally *own = c->own->tallies, *all = c->all->tallies;
    const size_t same = c->own->level_count > 0 ? p2pi_profile_find_level(c->all, c->own, 0) : 0;

    if (same == P2PI_NO_WORD)
        return false;
    const double here = (double)own[0].rows / c->here.count;
    const double elsewhere = ((double)all[same].rows - (double)own[0].rows) / c->others.count;

    return fabs(1 - here - elsewhere) <= fmax(SHARE_SLACK, fabs(here - elsewhere) / 2);
}

/* If they do not, one of them may be the site with the wrong units. */
static bool
others_agree(const column_pair *c)
{
    return c->others.total <= TOTAL_SPREAD_MAX * c->others.spread &&
           c->others.within <= WITHIN_SPREAD_MAX * c->others.spread;
}

/*
 * An outlier changes the spread but not the magnitude, and a shift does the opposite. The magnitude of a long-tailed
 * column is uncertain, and its root mean square bounds the error. Other frequencies of the same codes are no unit.
 */
static bool
is_rescaled(const column_pair *c)
{
    const double elsewhere = (c->all->fit.magnitudes - c->own->fit.magnitudes) / c->others.count;
    const double factor = c->own->fit.magnitudes / c->here.count / elsewhere;
    const double variation = sqrt(square(c->others.mean) + square(c->others.total)) / elsewhere - 1;
    const double root_error = sqrt(fmax(variation, 0) * (1 / c->here.count + 1 / c->others.count));

    if (!(factor > 0) || (c->own->tally_count > 0 && c->own->tally_count == c->all->tally_count))
        return false;
    return fold(factor) >= fmax(FACTOR_MIN, square(1 + sqrt(SIGNIFICANT) * root_error)) &&
           fold(c->here.within / c->others.within / factor) <= fmin(FACTOR_SLACK, sqrt(fold(factor)));
}

/*
 * Counts have no unit, although a site with ten times the rate looks as if they had, and another origin of the label
 * is a site effect. `has_other_codes` is a finding of site_comparison.h, as for 1 and 2 in place of 0 and 1.
 */
static double
apparent_unit(const site_pair *s, size_t k, bool has_other_codes)
{
    const column_pair *c = &s->of[k];

    if (is_confirmed(c) || !(c->here.within > 0 && c->others.within > 0) || !others_agree(c))
        return 0;
    const double ratio = c->here.within / c->others.within;
    const double shift = fabs(c->here.mean - c->others.mean), spread = fmax(c->here.within, c->others.within);
    const bool has_origin = fold(ratio) >= FACTOR_MIN || fabs(shift - KELVIN) < SHIFT_MIN * spread;
    const bool is_shifted = shift >= SHIFT_MIN * spread && has_origin;

    if (k == 0 && (!s->all->has_measured_label || fold(ratio) < LABEL_FACTOR_MIN))
        return 0;
    if (is_rescaled(c))
        return ratio;
    if (k == 0 || !(is_shifted || (has_other_codes && c->all->tally_count == c->own->tally_count + 1)))
        return 0;
    return fold(ratio) >= FACTOR_MIN ? ratio : 1;
}

/* ---- the misfit */

/* A ratio of spreads has a relative variance of 1 / rows on each side, if the kurtosis is 5. */
static estimate
converted_slope(const site_pair *s, const site_conversion *how, size_t k)
{
    const column_pair *c = &s->of[k], *converted = how->factors[0] != 0 ? &s->of[0] : c;
    double factor = how->factors[k] != 0 ? how->factors[k] : 1;

    if (how->factors[0] != 0)
        factor /= how->factors[0];
    estimate slope = { factor * c->slope_here.value, square(factor) * c->slope_here.variance };

    if (fabs(factor) != 1)
        slope.variance += square(slope.value) * (1 / converted->here.count + 1 / converted->others.count);
    return slope;
}

/* A conversion of the label changes all slopes, but those that are mere noise would hide the evidence of the rest. */
static bool
is_evidence(const site_pair *s, const site_conversion *tested, size_t k)
{
    const estimate elsewhere = s->of[k].slope_elsewhere;

    if (tested->factors[0] != 0)
        return square(elsewhere.value) >= SIGNIFICANT * elsewhere.variance;
    return tested->factors[k] != 0;
}

/* Returns true if the site differs in a feature that has no slope, because it is text or constant within the sites. */
static bool
has_unfitted_difference(const column_pair *c)
{
    if (isfinite(c->slope_here.variance) || isfinite(c->slope_elsewhere.variance))
        return false;
    if (c->own->level_count == 0)
        return fabs(c->here.mean - c->others.mean) > SHARE_SLACK * c->others.total;
    for (size_t j = 0; j < c->own->level_count && j < c->own->tally_count; j++) {
        const size_t same = p2pi_profile_find_level(c->all, c->own, j);
        const double rows = (double)c->own->tallies[j].rows;

        if (same >= c->all->tally_count)
            return true;
        if (rows / c->here.count - ((double)c->all->tallies[same].rows - rows) / c->others.count > SHARE_SLACK)
            return true;
    }
    return false;
}

/* The mean label is no evidence if the model has a term that can explain it. */
static bool
has_own_level(const site_pair *s)
{
    for (size_t k = 1; k < s->count; k++)
        if (has_unfitted_difference(&s->of[k]))
            return true;
    return s->all->has_own_level;
}

/*
 * Compares the difference between the mean labels with what the common slopes predict from the means of the columns.
 * The site may deviate as much as the others do among themselves.
 */
static misfit
level_misfit(const site_pair *s, const site_conversion *how)
{
    const column_pair *label = &s->of[0];
    const double factor = how->factors[0];
    double gap = factor != 0 ? 0 : label->here.mean - label->others.mean;
    double variance = s->noise_here / square(factor != 0 ? factor : 1) / label->here.count +
                      s->noise_elsewhere / label->others.count;
    const double between = fmax(square(label->others.total) - square(label->others.within), 0);

    for (size_t k = 1; k < s->count; k++) {
        const estimate here = converted_slope(s, how, k), elsewhere = s->of[k].slope_elsewhere;
        const double precision = 1 / here.variance + 1 / elsewhere.variance;
        const double apart = s->of[k].here.mean - s->of[k].others.mean;

        if (how->factors[k] != 0 || !(precision > 0))
            continue;
        gap -= apart * (here.value / here.variance + elsewhere.value / elsewhere.variance) / precision;
        variance += square(apart) / precision;
    }
    return (misfit){ .level = square(gap) / (variance + between),
                     .strict_level = square(gap) / (variance + SITE_EFFECT_SHARE * between) };
}

/* The misfit after the conversion `how`, in the terms that bear on the conversion `tested`. */
static misfit
misfit_after(const site_pair *s, const site_conversion *how, const site_conversion *tested)
{
    misfit m = s->has_own_level ? (misfit){ 0 } : level_misfit(s, how);

    for (size_t k = 1; k < s->count; k++) {
        const estimate here = converted_slope(s, how, k), elsewhere = s->of[k].slope_elsewhere;

        if (is_evidence(s, tested, k))
            m.slopes += square(here.value - elsewhere.value) / (here.variance + elsewhere.variance);
    }
    return m;
}

/*
 * Returns the misfit that a conversion removes, or 0 if it is not accepted. An unusual mean label is no evidence
 * against the label's unit or for swapped codes, because populations differ in just that way.
 */
static double
gain_of(const site_pair *s, const site_conversion *how, bool is_swap)
{
    static const site_conversion none;
    misfit before = misfit_after(s, &none, how), after = misfit_after(s, how, how);

    if (after.slopes > before.slopes + SIGNIFICANT)
        return 0;
    if (is_swap)
        before.level = after.strict_level = 0;
    else if (how->factors[0] != 0)
        before.level = 0;
    else if (after.level > before.level + LEVEL_LOSS_MAX ||
             fold(s->of[0].here.within / s->of[0].others.within) > LABEL_SPREAD_MAX)
        return 0;
    const double was = before.slopes + before.level, remains = after.slopes + after.strict_level;

    return was - remains >= GAIN_MIN && was >= REDUCTION_MIN * remains ? was - remains : 0;
}

/* ---- the best conversion */

typedef struct {
    site_conversion how;
    double gain;
} scored_conversion;

static void
consider(scored_conversion *best, const site_pair *s, size_t k, double factor)
{
    site_conversion how = { 0 };

    how.factors[k] = factor;
    const double gain = gain_of(s, &how, factor < 0);

    if (gain > best->gain)
        *best = (scored_conversion){ how, gain };
}

/* A site that has pounds often has inches too, and either error would hide the other. Needless conversions are undone. */
static void
consider_all_features(scored_conversion *best, const site_pair *s)
{
    scored_conversion all = { 0 };

    for (size_t k = 1; k < s->count; k++)
        all.how.factors[k] = s->of[k].unit;
    all.gain = gain_of(s, &all.how, false);
    for (size_t k = 1; k < s->count; k++) {
        scored_conversion fewer = all;

        if (all.how.factors[k] == 0)
            continue;
        fewer.how.factors[k] = 0;
        fewer.gain = gain_of(s, &fewer.how, false);
        if (fewer.gain > all.gain)
            all = fewer;
    }
    if (all.gain > best->gain)
        *best = all;
}

void
p2pi_contradictions_find(p2pi_differences *out, const p2pi_profile *site, uint32_t rank, const p2pi_profile *sum)
{
    scored_conversion best = { 0 };
    site_pair s;

    if (!pair_up(&s, site, sum))
        return;
    s.has_own_level = has_own_level(&s);
    for (uint32_t k = 0; k < s.count; k++) {
        s.of[k].unit =
            apparent_unit(&s, k, p2pi_differences_has(out, (p2pi_difference){ k, P2PI_DIFFERS_LEVELS, rank }));
        if (s.of[k].unit > 0)
            consider(&best, &s, k, s.of[k].unit);
        if (may_be_swapped(&s.of[k]))
            consider(&best, &s, k, -1);
    }
    consider_all_features(&best, &s);
    for (uint32_t k = 0; k < s.count; k++)
        if (best.how.factors[k] != 0)
            p2pi_differences_add(
                out, (p2pi_difference){ k, best.how.factors[k] < 0 ? P2PI_CONTRADICTS_CODES : P2PI_CONTRADICTS_UNITS,
                                        rank });
}
