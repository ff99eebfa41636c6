/* Compares one site's column statistics with those of the other sites, to detect different units, spellings or codes
 * (site_comparison.h). A "level" is a category of a text column, and a "code" is an integer that probably stands for
 * a category. Its "tally" counts the `rows` that have it, `among` all values at the sites that have it. Some
 * heterogeneity is normal: one site has older patients, and another lacks a rare level. Each test therefore requires
 * both a difference that is implausible between real populations and enough rows to rule out chance. */
#include "tables/data/site_comparison.h"

#include "core/base/crc32.h"
#include "tables/data/contradictions.h"
#include "tables/data/profile_sum.h"

#include <math.h>
#include <p2popt/internal/suggestion.h>
#include <stdlib.h>
#include <string.h>

/*
 * A ratio of standard deviations that indicates another unit by itself, and one that does if the means reach it too.
 */
static const double DECISIVE_RATIO = 10, LARGE_RATIO = 5;
/* The least ratio of means that counts, and the standard errors by which its logarithm must exceed 0. */
static const double MEAN_RATIO_MIN = 1.8, RATIO_ERRORS = 4;
/* The other sites agree if their total or within-site spread is at most this multiple of their mean spread. */
static const double TOTAL_SPREAD_MAX = 1.25, WITHIN_SPREAD_MAX = 1.04;

/* A value is absent by chance with a probability of about exp(-rows), if this number of rows is expected. */
enum { ROWS_LIKELY = 3, ROWS_SURE = 5, ROWS_CERTAIN = 8 };
enum { SPREAD_ROWS = 10 };              /* rows needed for a usable standard deviation */
static const double common_share = 0.1; /* of the rows */
/* Chance gives a site another share of a class with a probability below 2 exp(-12) = 1e-5. This limit is a choice. */
enum { CHANCE_EXPONENT = 12 };
static const double class_gap = 1.0 / 3; /* of the rows. Populations may differ by less. This limit is a choice */

typedef struct {
    const p2pi_column_profile *own, *all; /* `all` includes `own` */
    double own_rows, other_rows;          /* with and without a value */
    double own_values, other_values;
    p2pi_moments here, others;
} comparison;

static const p2pi_tally *
tally_of(const p2pi_column_profile *c, const char *word)
{
    if (c->tally_count == 0)
        return NULL;
    if (c->level_count > 0) {
        const size_t k = p2pi_word_index_find(&c->by_level, word);

        return k != P2PI_NO_WORD ? &c->tallies[k] : NULL;
    }
    return bsearch(&(p2pi_tally){ .word = word }, c->tallies, c->tally_count, sizeof *c->tallies, p2pi_tally_order);
}

static double
count_values(const p2pi_column_profile *c)
{
    double values = (double)c->count;

    for (size_t k = 0; k < c->level_count; k++)
        values += (double)c->tallies[k].rows;
    return values;
}

/* ---- levels and codes */

static char
folded(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

static bool
is_inner_hyphen(const char *word, const char *at)
{
    return *at == '-' && at > word && at[1] != '\0';
}

/* A hyphen at an end is a sign, as in the blood group A-. */
static const char *
skip_separators(const char *word, const char *at)
{
    while (*at == ' ' || *at == '_' || is_inner_hyphen(word, at))
        at++;
    return at;
}

/* Returns true if two words differ only in case and separators. A separator before a digit is significant, because
 * the range 1-2 is not the number 12. */
static bool
are_twins(const char *a, const char *b)
{
    for (const char *s = a, *t = b;; s++, t++) {
        const char *next_s = skip_separators(a, s), *next_t = skip_separators(b, t);

        if (folded(*next_s) != folded(*next_t) || (*next_s >= '0' && *next_s <= '9' && (next_s > s) != (next_t > t)))
            return false;
        if (*next_s == '\0')
            return true;
        s = next_s;
        t = next_t;
    }
}

/* Returns true if a level of this site has another spelling that is at least as frequent, so that only the sites with
 * the rarer spelling report it. */
static bool
has_twin(const comparison *c)
{
    for (size_t i = 0; i < c->own->level_count; i++) {
        const p2pi_tally *own = tally_of(c->all, c->own->levels[i]);

        for (const p2pi_tally *t = c->all->tallies; t < c->all->tallies + c->all->tally_count; t++)
            if (own != NULL && t != own && t->rows >= own->rows && are_twins(own->word, t->word))
                return true;
    }
    return false;
}

/* One word is the initial of the other one, or a misspelling. */
static bool
are_similar(const char *a, const char *b)
{
    if (a[0] != '\0' && b[0] != '\0' && (a[1] == '\0' || b[1] == '\0'))
        return folded(a[0]) == folded(b[0]);
    return p2p_suggest(&(p2p_suggestion){ 0 }, a, strlen(a), b)[0] != '\0';
}

/*
 * Returns true if the sites with one level lack the other one, and chance explains neither absence. The sites with
 * fewer rows report it. A column with one level at each site only names the sites.
 */
static bool
replaces(const comparison *c, const p2pi_tally *own, const p2pi_tally *other)
{
    const double own_share = (double)own->rows / (double)own->among;
    const double other_share = (double)other->rows / (double)other->among;
    const double expected = fmin(own_share * (double)other->among, other_share * (double)own->among);
    const bool is_text = c->all->level_count > 0, is_common = fmin(own_share, other_share) >= common_share;

    if (own->among > other->among || (double)(own->among + other->among) > c->own_values + c->other_values ||
        (own->rows == own->among && other->rows == other->among))
        return false;
    if (!is_text) /* with 1 and 2 for 0 and 1, a rare code can take the place of the usual one */
        return (is_common || fmax(own_share, other_share) >= 0.5) && expected >= ROWS_CERTAIN;
    return (is_common && expected >= ROWS_SURE) || (expected >= ROWS_LIKELY && are_similar(own->word, other->word));
}

static bool
has_replacement(const comparison *c)
{
    for (const p2pi_tally *other = c->all->tallies; other < c->all->tallies + c->all->tally_count; other++) {
        if (tally_of(c->own, other->word) != NULL)
            continue;
        for (size_t i = 0; i < c->own->tally_count; i++) {
            const p2pi_tally *own = tally_of(c->all, c->own->tallies[i].word);

            if (own != NULL && replaces(c, own, other))
                return true;
        }
    }
    return false;
}

static bool
shares_no_level(const comparison *c)
{
    for (size_t i = 0; i < c->own->level_count; i++) {
        const p2pi_tally *all = tally_of(c->all, c->own->levels[i]);

        if (all != NULL && all->rows > c->own->tallies[i].rows)
            return false;
    }
    return c->own->level_count > 1 && c->other_values >= c->own_values;
}

/* ---- one value, or none */

static bool
is_empty(const comparison *c)
{
    const double own_share = c->own_values / c->own_rows, other_share = c->other_values / c->other_rows;

    return c->own_values == 0 ||
           (own_share < common_share * other_share && other_share * c->own_rows >= ROWS_CERTAIN);
}

static bool
varies_within_sites(const p2pi_column_profile *all)
{
    for (size_t k = 0; k < all->level_count; k++)
        if (all->tallies[k].rows < all->tallies[k].among)
            return true;
    return all->within > 0;
}

/* For a column that is constant at this site, estimates the fraction of the other sites' rows with a different value.
 * If the constant is 0, this is Cantelli's lower bound mean^2 / (mean^2 + variance). */
static double
share_of_other_values(const comparison *c)
{
    const p2pi_tally *t = c->own->tally_count > 0 ? tally_of(c->all, c->own->tallies[0].word) : NULL;

    if (c->own->count > 0 && c->own->mean == 0 && c->others.mean != 0)
        return 1 / (1 + pow(c->others.total / c->others.mean, 2));
    return t != NULL ? 1 - ((double)t->rows - c->own_values) / c->other_values : 1;
}

static bool
is_constant(const comparison *c)
{
    return (c->own->count > 0 ? c->own->squares == 0 : c->own->level_count == 1) && varies_within_sites(c->all) &&
           share_of_other_values(c) * c->own_values >= ROWS_CERTAIN;
}

/* ---- the frequencies of the classes */

/*
 * A share is more than twice that of the other sites, by a margin of two standard errors of their difference. An
 * ordinary site has no such share while at most half of the other rows have swapped codes, but it can have a large
 * odds ratio. The bound on chance is that of Hoeffding, JASA 58, 1963. See large_sites_show_swapped_codes.
 */
static bool
is_far_above(const comparison *c, double here, double elsewhere)
{
    const double apart = here - elsewhere, rows = c->own_values * c->other_values / (c->own_values + c->other_values);

    return here > 2 * elsewhere + 1 / sqrt(rows) && apart >= class_gap && 2 * rows * apart * apart >= CHANCE_EXPONENT;
}

/* The rows of the other sites that are in no tally, because a site keeps its rare codes to itself. */
static double
count_hidden_rows(const comparison *c)
{
    double hidden = c->other_values;

    for (size_t k = 0; k < c->all->tally_count; k++)
        hidden -= (double)c->all->tallies[k].rows;
    for (size_t k = 0; k < c->own->tally_count; k++)
        hidden += (double)c->own->tallies[k].rows;
    return hidden;
}

/* Detects swapped class codes from the class frequencies. A swap leaves the set of classes unchanged, so only classes
 * that other sites also have are tested, allowing for any hidden row to be in the class. If every site has a single
 * class, the data are merely sorted by label. Tests: differences_of_sites, small_sites_show_no_swapped_codes. */
static bool
has_other_frequencies(const comparison *c)
{
    const double hidden = count_hidden_rows(c);

    for (size_t k = 0; k < c->own->tally_count; k++) {
        const p2pi_tally *own = &c->own->tallies[k], *all = tally_of(c->all, own->word);
        const double share = (double)own->rows / c->own_values;
        const double elsewhere = all != NULL ? (double)all->rows - (double)own->rows : 0;

        if (elsewhere > 0 && (is_far_above(c, share, (elsewhere + hidden) / c->other_values) ||
                              is_far_above(c, 1 - share, 1 - elsewhere / c->other_values)))
            return varies_within_sites(c->all);
    }
    return false;
}

/* ---- units */

static double
distance(const p2pi_moments *a, const p2pi_moments *b)
{
    return fabs(a->mean - b->mean) / fmax(a->within, b->within);
}

/*
 * Another unit multiplies the mean and the standard deviation by one factor. A population can also do this, so a
 * small factor, such as that of pounds and kilograms, counts only if the means are far apart. The closer
 * they are, the better the two factors must match.
 */
static bool
is_multiple(const p2pi_moments *large, const p2pi_moments *small)
{
    const double of_means = large->mean / small->mean, of_spreads = large->within / small->within;
    const double error =
        hypot(large->within / large->mean / sqrt(large->count), small->within / small->mean / sqrt(small->count));

    if (of_spreads >= DECISIVE_RATIO && fmin(large->count, small->count) >= SPREAD_ROWS && small->within > 0)
        return true;
    if (!(of_means >= MEAN_RATIO_MIN) || log(of_means) < RATIO_ERRORS * error)
        return false;
    return (of_means >= LARGE_RATIO && of_spreads >= LARGE_RATIO) ||
           (distance(large, small) >= 1 && fabs(log(of_spreads / of_means)) < fmin(distance(large, small) / 4, 0.5));
}

/* Returns true if this site's values reach at most one standard deviation past 0 on one side. The result is false if
 * the range is unknown (low = high), as it usually is in statistics received from another site. */
static bool
is_one_sided(const comparison *c)
{
    return c->own->low < c->own->high && fmin(-c->own->low, c->own->high) <= c->here.within;
}

/*
 * For values centred on 0, such as changes, a different unit shows only in the standard deviation, whose logarithm
 * has the standard error sqrt((kurtosis - 1) / (4 rows)). The test assumes a kurtosis of 5 and requires three
 * standard errors. A column with one long tail has a larger kurtosis.
 */
static bool
has_other_spread(const comparison *c)
{
    const p2pi_moments *a = &c->here, *b = &c->others;

    if (c->own->tally_count > 0 || fmin(a->count, b->count) < SPREAD_ROWS || is_one_sided(c))
        return false;
    if (fabs(a->mean) >= a->within / 2 || fabs(b->mean) >= b->within / 2)
        return false;
    return fabs(log(a->within / b->within)) >= fmax(log(2), 3 * sqrt(1 / a->count + 1 / b->count));
}

/* Columns of codes skip the ratio test, because their mean and spread only reflect the frequencies of the codes. */
static bool
has_other_units(const comparison *c)
{
    const p2pi_moments *a = &c->here, *b = &c->others;

    if (fmin(a->count, b->count) < ROWS_LIKELY || a->count + b->count < SPREAD_ROWS || c->all->within == 0)
        return false;
    if (distance(a, b) >= 4)
        return true;
    return c->own->tally_count == 0 && a->within > 0 && (is_multiple(a, b) || is_multiple(b, a));
}

/* Blames this site (UNITS) only if the other sites agree with each other. Otherwise one of them may be the cause, and
 * the finding names no site (GROUPS). */
static p2pi_difference_kind
compare_units(const comparison *c)
{
    if (has_other_units(c))
        return c->others.total <= TOTAL_SPREAD_MAX * c->others.spread ? P2PI_DIFFERS_UNITS : P2PI_DIFFERS_GROUPS;
    if (has_other_spread(c))
        return c->others.within <= WITHIN_SPREAD_MAX * c->others.spread ? P2PI_DIFFERS_UNITS : P2PI_DIFFERS_GROUPS;
    return P2PI_DIFFERS_NOT;
}

/* ---- all rules */

static p2pi_difference_kind
compare_column(comparison *c, bool is_label)
{
    c->own_values = count_values(c->own);
    c->other_values = count_values(c->all) - c->own_values;
    p2pi_profile_split_moments(c->own, c->all, &c->here, &c->others);
    if (has_twin(c))
        return P2PI_DIFFERS_CASE;
    if (c->other_values <= 0 || c->other_rows <= 0)
        return P2PI_DIFFERS_NOT;
    if (is_empty(c))
        return P2PI_DIFFERS_EMPTY;
    if (shares_no_level(c) || has_replacement(c))
        return P2PI_DIFFERS_LEVELS;
    if (is_constant(c))
        return P2PI_DIFFERS_CONSTANT;
    if (c->own->fit.is_confirmed || c->all->fit.is_confirmed)
        return P2PI_DIFFERS_NOT;
    return is_label && has_other_frequencies(c) ? P2PI_DIFFERS_CLASSES : compare_units(c);
}

static void
compare_columns(p2pi_differences *out, const p2pi_profile *site, uint32_t rank, const p2pi_profile *sum)
{
    for (size_t i = 0; i < site->count; i++) {
        const size_t k = i > 0 ? p2pi_profile_find(sum, site->columns[i].name, i) : 0;
        comparison c = { .own = &site->columns[i],
                         .all = &sum->columns[k],
                         .own_rows = (double)site->rows,
                         .other_rows = (double)sum->rows - (double)site->rows };
        const p2pi_difference_kind kind = compare_column(&c, i == 0);

        if (kind != P2PI_DIFFERS_NOT)
            p2pi_differences_add(out, (p2pi_difference){ (uint32_t)k, kind, kind == P2PI_DIFFERS_GROUPS ? 0 : rank });
    }
    p2pi_contradictions_find(out, site, rank, sum);
}

p2p_status
p2pi_site_compare(p2pi_differences *out, const p2pi_profile *site, uint32_t rank, const p2pi_profile *sum,
                  bool contained)
{
    p2pi_profile all = *sum;
    p2pi_arena *arena;
    p2p_status st = P2P_OK;

    P2P_TRY(p2pi_arena_new(&arena));
    if ((all.columns = p2pi_arena_array(arena, sum->count, sizeof *all.columns)) == NULL)
        st = P2P_ENOMEM;
    else
        memcpy(all.columns, sum->columns, sum->count * sizeof *all.columns);
    if (st == P2P_OK && !contained)
        st = p2pi_profile_sum(&all, "the swarm", site, "this node", arena);
    if (st == P2P_OK)
        compare_columns(out, site, rank, &all);
    p2pi_arena_destroy(&arena);
    return st;
}

/* Returns a checksum that reveals two sites reading the same file. The column checksums are added, so their order is
 * irrelevant. Statistics of the labels alone are often equal by design, and give 0. */
uint32_t
p2pi_site_digest(const p2pi_profile *site)
{
    uint32_t sum = 0;

    for (size_t i = 0; i < site->count; i++) {
        const p2pi_column_profile *c = &site->columns[i];
        const double numbers[] = { (double)site->rows, (double)c->count, c->mean, c->squares };
        uint32_t crc = p2pi_crc32(0, numbers, sizeof numbers);

        for (const p2pi_tally *t = c->tallies; c->level_count > 0 && t < c->tallies + c->tally_count; t++)
            crc = p2pi_crc32(p2pi_crc32(crc, t->word, strlen(t->word)), &t->rows, sizeof t->rows);
        sum += crc;
    }
    return site->count > 1 ? sum : 0;
}
