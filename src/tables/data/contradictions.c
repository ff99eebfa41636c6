/*
 * Tells wrong units or codes from a real difference between populations (contradictions.h). A site whose values
 * really are larger has the same slopes as the others, and labels that are larger to match. A site with other units
 * has neither, until its column is converted.
 *
 * The column statistics suggest *conversions*. Each is judged by the *misfit* between the site's regression and that
 * of the others, which is the chi-square statistic of a meta-analysis (Cochran, Biometrics 10, 1954). A conversion is
 * accepted if it removes most of a significant misfit. The converted site must thus resemble the others, and that
 * shows in a least-squares fit whatever the true model is, so the test serves all problems. Index 0 is the label.
 *
 * A site sees only the sum of the others, which is no reference if it contains a second mistake. A *common* conversion
 * therefore brings all sites to one unit, and compares their standardised slopes. It blames the sites that are
 * furthest from the majority.
 *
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
/* The misfit that remains by chance, in one slope and the level. */
static const double CHANCE = 2;
/* The square of 3 standard errors, from which a slope or a difference between misfits counts. */
static const double SIGNIFICANT = 9;
/* Another unit changes the magnitude by at least this factor, and the spread by the same within FACTOR_SLACK. */
static const double FACTOR_MIN = 1.6, FACTOR_SLACK = 2;
/* A factor within this many standard deviations of the sites' real differences in their slopes is no evidence. */
static const double VARIATION_ERRORS = 5;
/* Neither such differences nor the shape of a label excuse this factor. */
static const double FACTOR_CERTAIN = 8;
/* The standard errors that are added to the effect of a site's features on its mean label. */
static const double GAP_ERRORS = 2;
/* Fewer rows than this are outliers rather than a unit. */
enum { ROWS_MIN = 3 };
/* Beyond these ratios of the labels' spreads and of mean counts, the site differs in more than a feature's unit. */
static const double LABEL_SPREAD_MAX = 1.5, COUNT_RATIO_MAX = 1.6;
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
    estimate common_slope;          /* of the others, after a common conversion to their mean spreads */
    double scatter, common_scatter; /* the chi-square of their slopes beyond chance, before and after it */
    bool is_disputed;               /* the others disagree among themselves */
    double unit; /* the site's apparent unit relative to that of the others; 0: the same unit and origin */
} column_pair;

typedef struct {
    const p2pi_profile_fit *own, *all;
    double noise_here, noise_elsewhere; /* residual variances */
    double freedom;                     /* of a scatter */
    bool has_own_level;
    size_t count;
    column_pair of[1 + P2PI_FIT_FEATURES_MAX];
} site_pair;

/* A column with a factor other than 0 is divided by it, and moved to the others' mean. -1 swaps two codes. */
typedef struct {
    double factors[1 + P2PI_FIT_FEATURES_MAX];
    bool is_common;
} site_conversion;

typedef struct {
    double slopes, level;
    double strict_level; /* with SITE_EFFECT_SHARE */
    double gap_max;      /* an upper confidence limit of the unexplained difference between the mean labels */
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

/* Returns the sums of the other sites, which are 0 if rounding has destroyed them. */
static p2pi_weighted_sums
without(p2pi_weighted_sums all, p2pi_weighted_sums own)
{
    if (!(all.weight - own.weight > REMAINDER_MIN * all.weight))
        return (p2pi_weighted_sums){ 0 };
    return (p2pi_weighted_sums){ all.weight - own.weight, all.values - own.values, all.squares - own.squares };
}

static estimate
mean_of(p2pi_weighted_sums sums, double noise)
{
    return sums.weight > 0 ? (estimate){ sums.values / sums.weight, noise / sums.weight } : (estimate){ 0, INFINITY };
}

static double
scatter_of(p2pi_weighted_sums sums)
{
    return sums.weight > 0 ? sums.squares - sums.values / sums.weight * sums.values : 0;
}

static double
beyond_chance(const site_pair *s, double chi_square)
{
    return s->freedom > 0 ? fmax(chi_square - 2 * s->freedom - 4, 0) : 0;
}

static void
find_slopes(const site_pair *s, column_pair *c)
{
    const p2pi_weighted_sums slopes = without(c->all->fit.slopes, c->own->fit.slopes);
    const p2pi_weighted_sums strengths = without(c->all->fit.strengths, c->own->fit.strengths);
    const estimate strength = mean_of(strengths, 1);
    const double scale = s->of[0].others.spread / c->others.spread;

    if (c->all->level_count > 2) { /* the sites' slopes compare different levels */
        c->slope_here = c->slope_elsewhere = c->common_slope = (estimate){ 0, INFINITY };
        return;
    }
    c->slope_here = mean_of(c->own->fit.slopes, s->noise_here);
    c->common_slope = c->slope_elsewhere = mean_of(slopes, s->noise_elsewhere);
    c->scatter = beyond_chance(s, scatter_of(slopes) / s->noise_elsewhere);
    c->common_scatter = fmin(beyond_chance(s, scatter_of(strengths)), c->scatter);
    if (isnormal(scale))
        c->common_slope =
            (estimate){ copysign(scale * strength.value, slopes.values), square(scale) * strength.variance };
}

static double
count_levels(const p2pi_column_profile *c)
{
    return (double)(c->tallies[0].rows + (c->level_count > 1 ? c->tallies[1].rows : 0));
}

/* The moments of a column with two levels, as 0 and 1. Only for the label is the spread within the sites known. */
static void
find_event_shares(const site_pair *s, column_pair *c)
{
    const size_t event = p2pi_site_fit_is_event(c->all->levels[1], c->all->levels[0]);
    const size_t own = p2pi_profile_find_level(c->own, c->all, event);
    const double n = count_levels(c->own), m = count_levels(c->all) - n;
    const double events = own != P2PI_NO_WORD ? (double)c->own->tallies[own].rows : 0;
    const double share = ((double)c->all->tallies[event].rows - events) / m, total = sqrt(share * (1 - share));
    const double here = sqrt(events * (n - events)) / n;
    const double within = c == s->of ? sqrt((s->all->label_squares - s->own->label_squares) / m) : total;

    if (!(m > 0))
        return;
    c->here = (p2pi_moments){ .count = n, .mean = events / n, .within = here, .spread = here };
    c->others = (p2pi_moments){ .count = m, .mean = share, .within = within, .total = total, .spread = within };
}

/* Returns false if the others have no fit. A site that is too small for one is judged by its mean label alone. */
static bool
pair_up(site_pair *s, const p2pi_profile *site, const p2pi_profile *sum)
{
    const size_t classes = sum->columns[0].level_count;

    if (!site->fit.is_known || site->rows < ROWS_MIN || site->fit.sites > 1 || sum->fit.sites < site->fit.sites + 1)
        return false;
    if (sum->count > 1 + P2PI_FIT_FEATURES_MAX)
        return false;
    if (site->count != sum->count || site->columns[0].level_count != classes || (classes != 0 && classes != 2))
        return false;
    s->own = &site->fit;
    s->all = &sum->fit;
    s->count = sum->count;
    s->freedom = s->all->sites - s->own->sites - 1;
    s->noise_elsewhere = (s->all->residuals - s->own->residuals) / (s->all->freedom - s->own->freedom);
    s->noise_here = s->own->sites > 0 ? s->own->residuals / s->own->freedom : s->noise_elsewhere;
    for (size_t k = 0; k < s->count; k++) {
        column_pair *c = &s->of[k];

        *c = (column_pair){ .own = &site->columns[k > 0 ? p2pi_profile_find(site, sum->columns[k].name, k) : 0],
                            .all = &sum->columns[k] };
        p2pi_profile_split_moments(c->own, c->all, &c->here, &c->others);
        if (c->all->level_count == 2 && c->own->level_count > 0)
            find_event_shares(s, c);
        c->is_disputed = c->others.total > TOTAL_SPREAD_MAX * c->others.spread ||
                         c->others.within > WITHIN_SPREAD_MAX * c->others.spread;
        find_slopes(s, c);
    }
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

/* Other codes may also have the opposite order, as if 1 and 2 stand for yes and no in place of 1 and 0. */
static bool
has_two_other_codes(const column_pair *c)
{
    return c->unit == 1 && c->own->tally_count == 2;
}

/* Returns true if the site's magnitude is at least as far from the mean as that of an average site. A minority's is. */
static bool
is_outermost(const column_pair *c)
{
    const p2pi_weighted_sums all = c->all->fit.sizes;

    return c->own->fit.sizes.weight > 0 &&
           square(c->own->fit.sizes.values - mean_of(all, 1).value) >= scatter_of(all) / all.weight;
}

/* Returns true if any mistake in the column is that of another site. */
static bool
lies_elsewhere(const column_pair *c)
{
    return c->is_disputed && !is_outermost(c);
}

/* Returns true if the site's slopes have the less usual signs, in column k or, for the label, on the whole. */
static bool
is_minority(const site_pair *s, size_t k)
{
    double agreement = 0;

    for (size_t j = 1; j < s->count; j++)
        if (k == 0 || j == k)
            agreement += s->of[j].slope_here.value * s->of[j].all->fit.slopes.values;
    return agreement < 0;
}

/* The factor by which chance may change a site's spread: three standard errors. That of two codes tells their shares. */
static double
spread_slack(const column_pair *c)
{
    if (c->all->tally_count == 2)
        return 1;
    return exp(sqrt(SIGNIFICANT / (2 * (c->here.count - 1))));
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
           fold(c->here.spread / c->others.spread / factor) <=
               fmax(fmin(FACTOR_SLACK, sqrt(fold(factor))), spread_slack(c));
}

/* A site that does not measure a column may fill it with 0 or -999. Another year has the same magnitude, and is none. */
static bool
is_placeholder(const column_pair *c)
{
    return fabs(c->here.mean - c->others.mean) >= SHIFT_MIN * c->others.total &&
           fold(fabs(c->here.mean / c->others.mean)) >= FACTOR_MIN;
}

/*
 * Counts have no unit, although a site with ten times the rate looks as if they had, and another origin of the label
 * is a site effect. The mean of a label near 0 cannot confirm a small factor: the table "fair" of the benchmark would
 * be refused. `has_other_codes` is a finding of site_comparison.h, as for 1 and 2 in place of 0 and 1.
 */
static double
apparent_unit(const site_pair *s, size_t k, bool has_other_codes)
{
    const column_pair *c = &s->of[k];

    if (is_confirmed(c) || c->own->count == 0 || !(c->others.spread > 0) || lies_elsewhere(c))
        return 0;
    if (c->here.spread == 0)
        return k > 0 && is_placeholder(c);
    const double ratio = c->here.spread / c->others.spread;
    const double shift = fabs(c->here.mean - c->others.mean), spread = fmax(c->here.spread, c->others.spread);
    /* Other sites with the same origin as this one reduce the shift, and add the rest to the others' variance. */
    const double origin = shift + (square(c->others.total) - square(c->others.within)) / shift;
    const bool has_factor = fold(ratio) >= fmax(FACTOR_MIN, spread_slack(c));
    const bool is_shifted = shift >= SHIFT_MIN * spread && (has_factor || fabs(origin - KELVIN) < SHIFT_MIN * spread);
    const bool is_near_zero = fabs(c->others.mean) < c->others.spread;

    if (k == 0 && (!s->all->has_measured_label || (is_near_zero && fold(ratio) < FACTOR_CERTAIN)))
        return 0;
    if (is_rescaled(c))
        return ratio;
    if (k == 0 || !(is_shifted || (has_other_codes && c->all->tally_count == c->own->tally_count + 1)))
        return 0;
    return has_factor ? ratio : 1;
}

/*
 * Estimates how much a slope really varies between sites, relative to its size (DerSimonian and Laird, 1986). A few
 * sites say little about one column, so this pools the scatter of the others in all columns, and this site's deviation
 * in those that need no conversion.
 */
static double
slope_variation(const site_pair *s)
{
    double excess = 0, signal = 0;

    for (size_t k = 1; k < s->count; k++) {
        const column_pair *c = &s->of[k], *label = &s->of[0];
        const p2pi_weighted_sums slopes = without(c->all->fit.slopes, c->own->fit.slopes);
        const p2pi_weighted_sums strengths = without(c->all->fit.strengths, c->own->fit.strengths);
        const double here = fabs(c->slope_here.value), elsewhere = fabs(c->slope_elsewhere.value);
        const double converted = here * c->here.spread / c->others.spread * label->others.spread / label->here.spread;
        const double variance = c->slope_here.variance + c->slope_elsewhere.variance;

        if (!isfinite(c->slope_elsewhere.variance))
            continue;
        excess += fmin(scatter_of(slopes) / s->noise_elsewhere, scatter_of(strengths)) - s->freedom;
        signal += strengths.squares * s->freedom / (s->freedom + 1);
        if (!isfinite(variance) || c->unit != 0 || label->unit != 0 || c->is_disputed)
            continue;
        excess += fmin(square(here - elsewhere), square(converted - fabs(c->common_slope.value))) / variance - 1;
        signal += (square(here) + square(elsewhere)) / variance;
    }
    return excess > 0 && signal > 0 ? sqrt(excess / signal) : 0;
}

static void
find_units(site_pair *s, const p2pi_differences *known, uint32_t rank)
{
    for (uint32_t k = 0; k < s->count; k++)
        s->of[k].unit =
            apparent_unit(s, k, p2pi_differences_has(known, (p2pi_difference){ k, P2PI_DIFFERS_LEVELS, rank }));
    const double factor_min = fmin(exp(VARIATION_ERRORS * slope_variation(s)), FACTOR_CERTAIN);

    for (column_pair *c = s->of; c < s->of + s->count; c++)
        if (c->unit != 1 && fold(c->unit) < factor_min)
            c->unit = 0;
}

/* ---- the misfit */

/* If the others' slopes scatter beyond chance, the site's may too, so its variance grows by their overdispersion. */
static double
overdispersion(const site_pair *s, const site_conversion *how, size_t k)
{
    return 1 + (how->is_common ? s->of[k].common_scatter : s->of[k].scatter) / fmax(s->freedom, 1);
}

/* A ratio of spreads has a relative variance of 1 / rows on each side, if the kurtosis is 5. */
static estimate
converted_slope(const site_pair *s, const site_conversion *how, size_t k)
{
    const column_pair *c = &s->of[k], *converted = how->factors[0] != 0 ? &s->of[0] : c;
    double factor = how->factors[k] != 0 ? how->factors[k] : 1;

    if (how->factors[0] != 0)
        factor /= how->factors[0];
    estimate slope = { factor * c->slope_here.value,
                       square(factor) * c->slope_here.variance * overdispersion(s, how, k) };

    if (fabs(factor) != 1)
        slope.variance += square(slope.value) * (1 / converted->here.count + 1 / converted->others.count);
    return slope;
}

/* A conversion of the label changes all slopes, but those that are mere noise would hide the evidence of the rest. */
static bool
is_evidence(const site_pair *s, const site_conversion *tested, size_t k)
{
    const estimate elsewhere = tested->is_common ? s->of[k].common_slope : s->of[k].slope_elsewhere;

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
 * The site may deviate as much as the others do among themselves. A column in which another site stands out is left
 * out, because that site may be wrong too. A common conversion of a feature claims that the sites are alike, so it is
 * allowed no site effects.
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
    const double share = how->is_common && factor == 0 ? 0 : SITE_EFFECT_SHARE;

    for (size_t k = 1; k < s->count; k++) {
        const estimate here = converted_slope(s, how, k), elsewhere = s->of[k].slope_elsewhere;
        const double precision = 1 / here.variance + 1 / elsewhere.variance;
        const double apart = s->of[k].here.mean - s->of[k].others.mean;

        if (how->factors[k] != 0 || !(precision > 0) || (factor == 0 && lies_elsewhere(&s->of[k])))
            continue;
        gap -= apart * (here.value / here.variance + elsewhere.value / elsewhere.variance) / precision;
        variance += square(apart) / precision;
    }
    return (misfit){ .level = square(gap) / (variance + between),
                     .strict_level = square(gap) / (variance + share * between),
                     .gap_max = fabs(gap) + GAP_ERRORS * sqrt(variance) };
}

/* The misfit after the conversion `how`, in the terms that bear on the conversion `tested`. */
static misfit
misfit_after(const site_pair *s, const site_conversion *how, const site_conversion *tested)
{
    misfit m = s->has_own_level ? (misfit){ 0 } : level_misfit(s, how);

    for (size_t k = 1; k < s->count; k++) {
        const column_pair *c = &s->of[k];
        const bool is_converted = how->factors[0] != 0 || how->factors[k] != 0;
        const estimate here = converted_slope(s, how, k);
        const estimate elsewhere = how->is_common && is_converted ? c->common_slope : c->slope_elsewhere;

        if (!is_evidence(s, tested, k))
            continue;
        m.slopes += square(here.value - elsewhere.value) / (here.variance + elsewhere.variance);
        if (how->is_common && !is_converted)
            m.slopes += (c->scatter - c->common_scatter) / overdispersion(s, how, k);
    }
    return m;
}

/* Where effects multiply, as with prices and rates, other features scale the label and all its slopes, like a unit. */
static bool
features_explain_factor(const site_pair *s, const site_conversion *how)
{
    const p2pi_moments *label = &s->of[0].others;
    const double relative_gap = level_misfit(s, how).gap_max / hypot(label->mean, label->spread);

    return relative_gap >= fmin(log(fold(how->factors[0])) / 2, 1);
}

/* The least-squares slopes of counts are proportional to their rate, which changes their mean and their spread. */
static bool
has_other_rate(const site_pair *s)
{
    const column_pair *c = &s->of[0];
    const bool are_counts = !s->all->has_measured_label && c->all->tally_count != 2;

    return fold(c->here.within / c->others.within) > fmax(LABEL_SPREAD_MAX, spread_slack(c)) ||
           (are_counts && fold(c->here.mean / c->others.mean) > COUNT_RATIO_MAX);
}

/* If sites differ in a feature and in the label alike, they are different populations, whose standardised slopes agree. */
static bool
is_disputed_on_both_sides(const site_pair *s)
{
    for (size_t k = 1; k < s->count; k++)
        if (s->of[k].is_disputed)
            return s->of[0].is_disputed;
    return false;
}

static double
gain_between(misfit before, misfit after)
{
    const double was = before.slopes + before.level, remains = after.slopes + after.strict_level;

    return was - remains >= GAIN_MIN && was >= REDUCTION_MIN * (remains - CHANCE) ? was - remains : 0;
}

/*
 * Returns the misfit that a conversion removes, or 0 if it is not accepted. An unusual mean label is no evidence
 * against the label's unit or for swapped codes, because populations differ in just that way.
 */
static double
gain_of(const site_pair *s, const site_conversion *how, bool is_swap)
{
    const site_conversion none = { .is_common = how->is_common };
    misfit before = misfit_after(s, &none, how), after = misfit_after(s, how, how);

    if (after.slopes > before.slopes + SIGNIFICANT)
        return 0;
    if (how->is_common && is_disputed_on_both_sides(s))
        return 0;
    if (!is_swap && how->factors[0] != 0 && features_explain_factor(s, how))
        return 0;
    if (is_swap)
        before.level = after.strict_level = 0;
    else if (how->factors[0] != 0)
        before.level = 0;
    else if (after.level > before.level + LEVEL_LOSS_MAX || has_other_rate(s))
        return 0;
    return gain_between(before, after);
}

/* ---- the best conversion */

typedef struct {
    site_conversion how;
    double gain;
} scored_conversion;

static void
consider(scored_conversion *best, const site_pair *s, size_t k, double factor, bool is_common)
{
    site_conversion how = { .is_common = is_common };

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
        all.how.factors[k] = s->of[k].is_disputed ? 0 : s->of[k].unit;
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

/* Returns true if the site's values in column c are far from those of the others, but typical of their column `other`. */
static bool
belongs_in(const column_pair *c, const column_pair *other)
{
    return !is_confirmed(c) && fabs(c->here.mean - other->others.mean) < other->others.spread &&
           fabs(c->here.mean - c->others.mean) >= SHIFT_MIN * fmax(c->here.spread, c->others.spread);
}

static void
exchange(column_pair *a, column_pair *b)
{
    const column_pair first = *a;

    a->here = b->here;
    a->slope_here = b->slope_here;
    b->here = first.here;
    b->slope_here = first.slope_here;
}

/* Two columns under each other's names need no factor, and are told from a shift by their exchanged means. */
static void
consider_exchange(scored_conversion *best, site_pair *s, size_t j, size_t k)
{
    if (!belongs_in(&s->of[j], &s->of[k]) || !belongs_in(&s->of[k], &s->of[j]))
        return;
    const site_conversion none = { .is_common = false };
    scored_conversion both = { 0 };

    both.how.factors[j] = both.how.factors[k] = 1;
    const misfit before = misfit_after(s, &none, &both.how);

    exchange(&s->of[j], &s->of[k]);
    both.gain = gain_between(before, misfit_after(s, &none, &both.how));
    exchange(&s->of[j], &s->of[k]);
    if (both.gain > best->gain)
        *best = both;
}

void
p2pi_contradictions_find(p2pi_differences *out, const p2pi_profile *site, uint32_t rank, const p2pi_profile *sum)
{
    scored_conversion best = { 0 };
    site_pair s;

    if (!pair_up(&s, site, sum))
        return;
    s.has_own_level = has_own_level(&s);
    find_units(&s, out, rank);
    for (size_t k = 0; k < s.count; k++) {
        if (s.of[k].unit > 0)
            consider(&best, &s, k, s.of[k].unit, s.of[k].is_disputed);
        if (may_be_swapped(&s.of[k]) || has_two_other_codes(&s.of[k]))
            consider(&best, &s, k, -1, false);
        if (may_be_swapped(&s.of[k]) && is_minority(&s, k))
            consider(&best, &s, k, -1, true);
    }
    consider_all_features(&best, &s);
    for (size_t k = 2; k < s.count; k++)
        for (size_t j = 1; j < k; j++)
            consider_exchange(&best, &s, j, k);
    for (uint32_t k = 0; k < s.count; k++)
        if (best.how.factors[k] != 0)
            p2pi_differences_add(
                out, (p2pi_difference){ k, best.how.factors[k] < 0 ? P2PI_CONTRADICTS_CODES : P2PI_CONTRADICTS_UNITS,
                                        rank });
}
