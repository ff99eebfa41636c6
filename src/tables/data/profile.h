/*
 * A profile holds the column statistics from which a data set's schema is derived. The profiles of several sites can
 * be merged into the profile of their combined rows.
 */
#ifndef P2PI_PROFILE_H
#define P2PI_PROFILE_H

#include "core/base/word_index.h"
#include "tables/data/classes.h"
#include "tables/data/column_sizes.h"

#include <p2popt/schema.h>
#include <stdint.h>

/** A level or a code with fewer rows can identify a person. DataSHIELD and vantage6 have the same limit. */
enum { P2PI_LEVEL_ROWS_MIN = 3 };

/** How frequent a level or a code (codes.h) is. */
typedef struct {
    const char *word;
    uint64_t rows;
    uint64_t among; /* values of the column at the sites that have this word */
} p2pi_tally;

/** For qsort and bsearch: by strcmp of the words. */
int p2pi_tally_order(const void *a, const void *b);

/** Sums of weight, weight * value and weight * value^2, from which a weighted mean and the scatter around it follow. */
typedef struct {
    double weight, values, squares;
} p2pi_weighted_sums;

static inline p2pi_weighted_sums
p2pi_weighted_sums_of(double value, double weight)
{
    return (p2pi_weighted_sums){ weight, weight * value, weight * value * value };
}

/** A column's part in the regressions of the sites (site_fit.h). The numbers are sums over the sites. */
typedef struct {
    bool is_confirmed;        /* a site has named it in the data option differs */
    double magnitudes;        /* count * (mean of sqrt |number|)^2, a measure of size that resists outliers */
    p2pi_weighted_sums sizes; /* the logarithm of each site's magnitude, with the weight 1 */
    /* weighted by the squares of the column that the other columns do not explain; 0: there is no slope */
    p2pi_weighted_sums slopes;
    /* |slope| for the standardised column and label, which no unit or code changes; weighted by its precision */
    p2pi_weighted_sums strengths;
} p2pi_column_fit;

/** The rest of these regressions. The numbers are sums over the sites that have slopes. */
typedef struct {
    bool is_known;           /* false: all members are 0, also in the columns */
    bool has_measured_label; /* the labels are neither counts nor classes */
    bool has_own_level;      /* site effects, offsets, trials or weights make the mean labels incomparable */
    double sites;
    double freedom, residuals; /* residual degrees of freedom and sum of squares */
    double label_squares;      /* around the mean of each site, also of one without slopes */
} p2pi_profile_fit;

/** A column without any value has no type. */
typedef struct {
    const char *name; /* NULL if the file has no header */
    const char *unit; /* of its numbers, such as "%" or "kg"; NULL: none */
    size_t level_count;
    const char **levels; /* ascending by strcmp */
    p2pi_word_index by_level;
    uint64_t count;       /* numbers; 0 in a column of text */
    double mean, squares; /* squares: sum of (number - mean)^2 */
    double within;        /* squares around the mean of each site */
    double spreads;       /* sum of count * standard deviation over the sites */
    double low, high;
    size_t tally_count;
    p2pi_tally *tallies; /* ascending. In a column of text, tally k belongs to level k */
    p2pi_column_fit fit;
} p2pi_column_profile;

typedef struct {
    uint64_t rows;
    uint64_t incomplete;          /* further rows, which are left out for a missing value */
    size_t width;                 /* number of features for non-tabular data, otherwise 0 */
    size_t count;                 /* number of columns including the label; 1 for non-tabular data */
    p2pi_column_profile *columns; /* the label first */
    p2pi_word_index by_name;      /* of the features, so column i has the number i - 1 */
    p2pi_column_sizes sizes;      /* feature magnitudes of non-tabular data */
    p2pi_class_list classes;      /* of labels that are numbers */
    p2p_scale scale;
    p2p_missing missing;
    uint32_t options; /* p2pi_auxiliary_digest */
    p2pi_profile_fit fit;
} p2pi_profile;

/** Add a number (Welford, Technometrics 4, 1962). */
static inline void
p2pi_profile_add(p2pi_column_profile *c, double value)
{
    const double from = value - c->mean;

    c->low = c->count == 0 || value < c->low ? value : c->low;
    c->high = c->count == 0 || value > c->high ? value : c->high;
    c->mean += from / (double)++c->count;
    c->squares += from * (value - c->mean);
}

/**
 * Call after the last number of a single site. Sets its terms of `within` and `spreads`, whose sums over the sites
 * let site_comparison.c compare the variation within sites with the differences between them.
 */
void p2pi_profile_set_within_site_spread(p2pi_column_profile *c);

/** Make the words of the tallies the levels of a column of text. P2P_ENOMEM. */
p2p_status p2pi_profile_set_levels(p2pi_column_profile *c, p2pi_arena *arena);

/**
 * Returns the level of `c` that corresponds to level k of another column, or P2PI_NO_WORD. Their spellings may differ
 * (words.h), unless one of the columns has both.
 */
size_t p2pi_profile_find_level(const p2pi_column_profile *c, const p2pi_column_profile *other, size_t k);

/** Set `by_name` once all columns have their names. P2P_ENOMEM. */
p2p_status p2pi_profile_index_names(p2pi_profile *self, p2pi_arena *arena);
/** Index of the feature column that matches this name, or 0. `place` is tried first. It is the result for a name NULL. */
size_t p2pi_profile_find(const p2pi_profile *self, const char *name, size_t place);

/** Remove the classes and the codes of labels that are numbers. */
void p2pi_profile_forget_classes(p2pi_profile *self);
/** Remove the regression. */
void p2pi_profile_forget_fit(p2pi_profile *self);
/** Remove the codes of the columns of numbers that have fewer than `least` rows. */
void p2pi_profile_forget_rare_codes(p2pi_profile *self, size_t least);

/** Number of features of all columns. */
size_t p2pi_profile_features(const p2pi_profile *self);

/**
 * Derive the schema, without its sites. It points into the profile and the arena.
 *
 * @return P2P_OK; P2P_EINVAL: a column has no value, or its numbers overflow; P2P_ENOMEM.
 */
p2p_status p2pi_profile_schema(const p2pi_profile *self, p2pi_arena *arena, p2p_schema *out);

/** Get the sizes of the features of that schema, in the arena. P2P_ENOMEM. */
p2p_status p2pi_profile_sizes(const p2pi_profile *self, const p2p_schema *schema, p2pi_arena *arena,
                              p2pi_column_sizes *out);

/** Column i in a message: `column "age"`, `feature 3` or `the label`. */
typedef struct {
    char s[80];
} p2pi_mention;
p2pi_mention p2pi_profile_mention(const p2pi_profile *self, size_t i);

#endif
