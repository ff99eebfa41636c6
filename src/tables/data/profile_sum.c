/*
 * Compares and adds the sites' column statistics, or "profiles" (profile_sum.h). `us` and `them` name their owners in
 * messages. `squares` is the sum of squared deviations from the pooled mean, `within` that from each site's own mean,
 * and `spreads` the sum of count * standard deviation over the sites. A "tally" counts the rows with one category.
 */
#include "tables/data/profile_sum.h"

#include "core/base/delimited/spelled_number.h"
#include "tables/data/table/levels.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Tolerances in comparing a site with the sum: a relative error of the mean, and a factor of the squares. */
static const double MEAN_TOLERANCE = 1e-12, SQUARES_SLACK = 1.001;

/* The number of features in a LIBSVM file determines a node's memory use, so another site may raise it to at most
 * WIDTH_FACTOR * width + WIDTH_MORE. */
enum { WIDTH_FACTOR = 16, WIDTH_MORE = 1 << 20 };

/* The column of b that corresponds to column i of a. */
static const p2pi_column_profile *
partner(const p2pi_profile *a, size_t i, const p2pi_profile *b)
{
    const size_t k = i > 0 ? p2pi_profile_find(b, a->columns[i].name, i) : 0;

    return i == 0 || k > 0 ? &b->columns[k] : NULL;
}

/* ---- comparing */

static const char *
form_of(const p2pi_profile *p)
{
    if (p->count == 1)
        return "LIBSVM text";
    return p->columns[0].name != NULL ? "a file with a header" : "a file without a header";
}

static p2p_status
compare_forms(const p2pi_profile *a, const char *us, const p2pi_profile *b, const char *them)
{
    const char *label = a->columns[0].name;

    if (strcmp(form_of(a), form_of(b)) != 0)
        return p2p_fail(P2P_EREFUSED, "%s has %s, %s has %s: expected the same form at all sites", them, form_of(b),
                        us, form_of(a));
    if (a->scale != b->scale || a->missing != b->missing)
        return p2p_fail(P2P_EREFUSED, "%s and %s differ in the data option %s: expected the same value at all sites",
                        them, us, a->scale != b->scale ? "scale" : "missing");
    if (a->options != b->options)
        return p2p_fail(P2P_EREFUSED,
                        "%s and %s differ in the data option weight, offset, exposure, trials or reference: "
                        "expected the same value at all sites",
                        them, us);
    if (label != NULL && !p2pi_words_match(label, b->columns[0].name))
        return p2p_fail(P2P_EREFUSED,
                        "%s has its labels in column \"%.64s\", %s in column \"%.64s\": expected the same column; "
                        "csv:label=NAME:FILE selects it",
                        them, b->columns[0].name, us, label);
    return P2P_OK;
}

static const char *
unit_of(const p2pi_column_profile *c)
{
    return c->unit != NULL ? c->unit : "";
}

/* Returns an error if b lacks something that a has. */
static p2p_status
find_columns(const p2pi_profile *a, const char *us, const p2pi_profile *b, const char *them)
{
    if (a->width > WIDTH_FACTOR * (uint64_t)b->width + WIDTH_MORE)
        return p2p_fail(P2P_EREFUSED,
                        "%s has %zu features, %s only %zu: expected shard=own:features=N for such a difference", us,
                        a->width, them, b->width);
    for (size_t i = 0; i < a->count; i++) {
        const p2pi_column_profile *c = partner(a, i, b);

        if (c == NULL || partner(b, (size_t)(c - b->columns), a) != &a->columns[i])
            return p2p_fail(P2P_EREFUSED, "%s has no %s, which %s has: expected the same columns at all sites", them,
                            p2pi_profile_mention(a, i).s, us);
        if (a->columns[i].level_count > 0 && c->count > 0)
            return p2p_fail(P2P_EREFUSED,
                            "%s has text such as \"%.40s\" in %s, %s has numbers: expected the same type; "
                            "text=COLUMN reads numbers as categories",
                            us, a->columns[i].levels[0], p2pi_profile_mention(a, i).s, them);
        if (a->columns[i].unit != NULL && c->count > 0 && !p2pi_units_agree(a->columns[i].unit, unit_of(c)))
            return p2p_fail(P2P_EREFUSED,
                            "%s has numbers with \"%.24s\" in %s, %s with \"%.24s\": expected the same unit", us,
                            a->columns[i].unit, p2pi_profile_mention(a, i).s, them, unit_of(c));
    }
    return P2P_OK;
}

p2p_status
p2pi_profile_compare(const p2pi_profile *a, const char *us, const p2pi_profile *b, const char *them)
{
    P2P_TRY(compare_forms(a, us, b, them));
    P2P_TRY(find_columns(a, us, b, them));
    P2P_TRY(find_columns(b, them, a, us));
    return a->count == b->count ? P2P_OK : p2p_fail(P2P_EREFUSED, "%s or %s has a duplicate column", us, them);
}

/* ---- adding */

/* Pools the moments by the formula of Chan, Golub, LeVeque, The American Statistician 37, 1983, which avoids
 * cancellation when the mean is large. */
static void
add_numbers(p2pi_column_profile *a, const p2pi_column_profile *b)
{
    const double apart = b->mean - a->mean, share = (double)b->count / (double)(a->count + b->count);

    a->low = a->count > 0 ? fmin(a->low, b->low) : b->low;
    a->high = a->count > 0 ? fmax(a->high, b->high) : b->high;
    a->squares += b->squares + (double)a->count * share * apart * apart;
    a->within += b->within;
    a->spreads += b->spreads;
    a->mean += share * apart;
    a->count += b->count;
    a->unit = a->unit != NULL ? a->unit : b->unit;
}

/* Returns the tally of a that corresponds to tally k of b, or P2PI_NO_WORD. */
static size_t
find_tally(const p2pi_column_profile *a, const p2pi_column_profile *b, size_t k)
{
    const p2pi_tally *found = NULL;

    if (k < b->level_count)
        return p2pi_profile_find_level(a, b, k);
    if (a->tally_count > 0)
        found = bsearch(&b->tallies[k], a->tallies, a->tally_count, sizeof *a->tallies, p2pi_tally_order);
    return found != NULL ? (size_t)(found - a->tallies) : P2PI_NO_WORD;
}

/*
 * Merges two sorted lists of tallies. Of two spellings, the later one in byte order stays, so that the order of the
 * sites does not matter. The tallies of a numeric column are used only to compare sites, so they are truncated at
 * P2PI_LEVELS_MAX.
 */
static p2p_status
add_tallies(p2pi_column_profile *a, const p2pi_column_profile *b, p2pi_arena *arena)
{
    const bool is_text = a->level_count + b->level_count > 0;
    p2pi_tally *both = p2pi_arena_array(arena, a->tally_count + b->tally_count, sizeof *both);
    size_t count = a->tally_count;

    if (both == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < count; i++)
        both[i] = a->tallies[i];
    for (size_t k = 0; k < b->tally_count; k++) {
        const size_t i = find_tally(a, b, k);

        if (i == P2PI_NO_WORD) {
            both[count++] = b->tallies[k];
            continue;
        }
        both[i].word = p2pi_tally_order(&both[i], &b->tallies[k]) < 0 ? b->tallies[k].word : both[i].word;
        both[i].rows += b->tallies[k].rows;
        both[i].among += b->tallies[k].among;
    }
    qsort(both, count, sizeof *both, p2pi_tally_order);
    a->tallies = both;
    a->tally_count = is_text || count < P2PI_LEVELS_MAX ? count : P2PI_LEVELS_MAX;
    return is_text ? p2pi_profile_set_levels(a, arena) : P2P_OK;
}

static void
add_weighted(p2pi_weighted_sums *a, const p2pi_weighted_sums *b)
{
    a->weight += b->weight;
    a->values += b->values;
    a->squares += b->squares;
}

static void
add_column_fit(p2pi_column_fit *a, const p2pi_column_fit *b)
{
    a->is_confirmed |= b->is_confirmed;
    a->magnitudes += b->magnitudes;
    add_weighted(&a->sizes, &b->sizes);
    add_weighted(&a->slopes, &b->slopes);
    add_weighted(&a->strengths, &b->strengths);
}

static void
add_fit(p2pi_profile_fit *a, const p2pi_profile_fit *b)
{
    a->is_known |= b->is_known;
    a->has_measured_label |= b->has_measured_label;
    a->has_own_level |= b->has_own_level;
    a->sites += b->sites;
    a->freedom += b->freedom;
    a->residuals += b->residuals;
    a->label_squares += b->label_squares;
}

static p2p_status
add_column(p2pi_profile *self, size_t i, const p2pi_column_profile *other, p2pi_arena *arena)
{
    p2pi_column_profile *c = &self->columns[i];

    if (other->count > 0)
        add_numbers(c, other);
    add_column_fit(&c->fit, &other->fit);
    P2P_TRY(add_tallies(c, other, arena));
    if (c->level_count > P2PI_LEVELS_MAX)
        return p2p_fail(P2P_EREFUSED, "%s has %zu levels across all sites: expected at most %d",
                        p2pi_profile_mention(self, i).s, c->level_count, P2PI_LEVELS_MAX);
    if (!isfinite(c->mean) || (self->scale == P2P_SCALE_STANDARD && i > 0 && !isfinite(c->squares)))
        return p2p_fail(P2P_EREFUSED, "%s: the values of the sites are too far apart to be added",
                        p2pi_profile_mention(self, i).s);
    return P2P_OK;
}

p2p_status
p2pi_profile_sum(p2pi_profile *self, const char *us, const p2pi_profile *other, const char *them, p2pi_arena *arena)
{
    P2P_TRY(p2pi_profile_compare(self, us, other, them));
    for (size_t i = 0; i < self->count; i++)
        P2P_TRY(add_column(self, i, partner(self, i, other), arena));
    P2P_TRY(p2pi_column_sizes_join(&self->sizes, &other->sizes,
                                   (double)other->rows / (double)(self->rows + other->rows), arena));
    if (self->classes.count > 0 && other->classes.count > 0)
        p2pi_class_list_add(&self->classes, other->classes.values, other->classes.count);
    else
        self->classes.count = 0;
    add_fit(&self->fit, &other->fit);
    self->incomplete += other->incomplete;
    self->width = other->width > self->width ? other->width : self->width;
    self->rows += other->rows;
    return P2P_OK;
}

/* ---- a sum and one site */

/* Reverses add_numbers(). */
void
p2pi_profile_split_moments(const p2pi_column_profile *own, const p2pi_column_profile *all, p2pi_moments *here,
                           p2pi_moments *others)
{
    const double n = (double)own->count, m = (double)all->count - n;

    *here = *others = (p2pi_moments){ 0 };
    if (n <= 0 || m <= 0)
        return;
    const double spread = sqrt(own->squares / n), mean = all->mean + n / m * (all->mean - own->mean);
    const double between = n * m / (n + m) * pow(mean - own->mean, 2);

    *here = (p2pi_moments){ .count = n, .mean = own->mean, .within = spread, .total = spread, .spread = spread };
    *others = (p2pi_moments){ .count = m,
                              .mean = mean,
                              .within = sqrt(fmax(all->within - own->squares, 0) / m),
                              .total = sqrt(fmax(all->squares - own->squares - between, 0) / m),
                              .spread = (all->spreads - own->spreads) / m };
}

const char *
p2pi_profile_new_level(const p2pi_column_profile *sum, const p2pi_column_profile *site)
{
    for (size_t i = 0; i < site->level_count; i++)
        if (p2pi_profile_find_level(sum, site, i) == P2PI_NO_WORD)
            return site->levels[i];
    return NULL;
}

p2p_status
p2pi_profile_covers(const p2pi_profile *sum, const char *us, const p2pi_profile *site, const char *them)
{
    static const char advice[] = "the model cannot grow during a run, so start all sites together";
    const char *level;

    P2P_TRY(p2pi_profile_compare(sum, us, site, them));
    for (size_t i = 0; i < site->count; i++)
        if ((level = p2pi_profile_new_level(partner(site, i, sum), &site->columns[i])) != NULL)
            return p2p_fail(P2P_EREFUSED, "%s has the level \"%.40s\" in %s, which %s lacks: %s", them, level,
                            p2pi_profile_mention(site, i).s, us, advice);
    if (sum->classes.count > 0 && site->classes.count == 0)
        return p2p_fail(P2P_EREFUSED, "%s has labels that are not classes: expected the classes of %s", them, us);
    for (size_t i = 0; sum->classes.count > 0 && i < site->classes.count; i++)
        if (!p2pi_class_list_has(&sum->classes, site->classes.values[i]))
            return p2p_fail(P2P_EREFUSED, "%s has the class %g, which %s lacks: %s", them, site->classes.values[i],
                            us, advice);
    if (site->width > sum->width)
        return p2p_fail(P2P_EREFUSED, "%s has %zu features, %s has %zu: %s", them, site->width, us, sum->width,
                        advice);
    return P2P_OK;
}

/* Returns false if the site's counts, ranges or squares show that its rows cannot be among those of the sum. */
bool
p2pi_profile_may_contain(const p2pi_profile *sum, const p2pi_profile *site)
{
    for (size_t i = 1; i < site->count; i++) {
        const p2pi_column_profile *c = &site->columns[i], *all = partner(site, i, sum);
        const double apart = fmax(0, fabs(c->mean - all->mean) - MEAN_TOLERANCE * fabs(all->mean));
        const bool has_range = c->count > 0 && sum->scale == P2P_SCALE_RANGE;
        const bool exceeds_range = has_range && (c->low < all->low || c->high > all->high);
        const bool exceeds_squares = sum->scale == P2P_SCALE_STANDARD &&
                                     c->squares + (double)c->count * apart * apart > SQUARES_SLACK * all->squares;

        if (c->count > all->count || exceeds_range || exceeds_squares)
            return false;
    }
    return true;
}
