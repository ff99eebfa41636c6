/*
 * Pools the sites' column statistics ("profiles") so that f Byzantine sites cannot control the result
 * (confirmed_profile.h). Means and variances are trimmed by f values at each end. An extreme, level or class is
 * "confirmed" if f + 1 sites reach or have it. The "usual" profile is one whose columns match those of the most
 * sites.
 */
#include "tables/data/confirmed_profile.h"

#include "core/base/numeric/ascending.h"
#include "tables/data/profile_sum.h"
#include "tables/data/site_comparison.h"
#include "tables/data/table/levels.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* The rows and the width of a site count up to these multiples of the value that f + 1 sites reach. */
enum { ROWS_FACTOR = 4, WIDTH_FACTOR = 2 };

typedef struct {
    const p2pi_profile **site; /* only the sites that have a profile */
    size_t count, f;
    const p2pi_profile *usual;
    double *values; /* scratch: one for each site */
    p2pi_arena *arena;
} profile_list;

const p2pi_profile *
p2pi_profiles_usual(const p2pi_site_profiles *sites)
{
    const p2pi_profile *best = NULL;
    size_t most = 0;

    for (size_t i = 0; i < sites->nodes && most < sites->nodes; i++) {
        size_t count = 0;

        for (size_t j = 0; j < sites->nodes && sites->of[i] != NULL; j++)
            count += sites->of[j] != NULL && p2pi_profile_compare(sites->of[i], "", sites->of[j], "") == P2P_OK;
        if (count > most) {
            most = count;
            best = sites->of[i];
        }
    }
    return best;
}

/* ---- order statistics of e->values */

static double
largest_confirmed(const profile_list *e, size_t count)
{
    qsort(e->values, count, sizeof *e->values, p2pi_ascending);
    return e->values[count - 1 - e->f];
}

/* Averages the distances from the largest kept value, so that equal values cause no rounding error and a constant
 * column keeps variance 0. */
static double
trimmed_mean(const profile_list *e, size_t count)
{
    const double top = largest_confirmed(e, count);
    double below = 0;

    for (size_t k = e->f; k < count - e->f; k++)
        below += (top - e->values[k]) / (double)(count - 2 * e->f);
    return top - below;
}

/* ---- one column */

static const p2pi_column_profile *
column_of(const profile_list *e, size_t site, size_t i)
{
    return &e->site[site]->columns[i > 0 ? p2pi_profile_find(e->site[site], e->usual->columns[i].name, i) : 0];
}

typedef enum { MEAN, VARIANCE, NEGATIVE_LOW, HIGH } statistic;

/* Set e->values for the sites with numbers in column i, and return their count. */
static size_t
collect(const profile_list *e, size_t i, statistic which, double centre)
{
    size_t count = 0;

    for (size_t site = 0; site < e->count; site++) {
        const p2pi_column_profile *c = column_of(e, site, i);
        const double squares = c->squares + (double)c->count * (c->mean - centre) * (c->mean - centre);
        const double all[] = { c->mean, squares / (double)e->site[site]->rows, -c->low, c->high };

        if (c->count > 0)
            e->values[count++] = all[which];
    }
    return count;
}

/* Sets the trimmed moments and the confirmed range of numeric column i. Trimming requires more than 2 f sites. */
static p2p_status
confirm_numbers(const profile_list *e, size_t i, p2pi_profile *out)
{
    p2pi_column_profile *c = &out->columns[i];
    const size_t count = collect(e, i, MEAN, 0);

    if (count <= 2 * e->f)
        return p2p_fail(P2P_EREFUSED,
                        "%s is numeric at %zu sites and has no level that %zu sites share: a robust swarm needs such "
                        "a level, or numbers at %zu sites; skip=COLUMN leaves the column out",
                        p2pi_profile_mention(out, i).s, count, e->f + 1, 2 * e->f + 1);
    c->count = out->rows;
    c->mean = trimmed_mean(e, count);
    if (i > 0 && out->scale == P2P_SCALE_STANDARD)
        c->squares = (double)out->rows * trimmed_mean(e, collect(e, i, VARIANCE, c->mean));
    c->low = -largest_confirmed(e, collect(e, i, NEGATIVE_LOW, 0));
    c->high = largest_confirmed(e, collect(e, i, HIGH, 0));
    if (!isfinite(c->mean) || !isfinite(c->squares))
        return p2p_fail(P2P_EREFUSED, "%s: the values of the sites are too far apart",
                        p2pi_profile_mention(out, i).s);
    return P2P_OK;
}

/* Keeps the levels that more than f sites have. Each site counts once, whatever its rows. The row counts of the levels
 * are not confirmed, and are set to 1. */
static p2p_status
confirm_levels(const profile_list *e, size_t i, p2pi_column_profile *out)
{
    size_t total = 0, count = 0;
    p2pi_word_index seen;

    for (size_t site = 0; site < e->count; site++)
        total += column_of(e, site, i)->level_count;
    if ((out->tallies = p2pi_arena_array(e->arena, total + 1, sizeof *out->tallies)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_word_index_reserve(&seen, total, e->arena));
    for (size_t site = 0; site < e->count; site++)
        for (size_t k = 0; k < column_of(e, site, i)->level_count; k++) {
            const p2pi_column_profile *c = column_of(e, site, i);
            size_t at = p2pi_word_index_find(&seen, c->levels[k]);

            if (at == P2PI_NO_WORD || p2pi_word_index_find(&c->by_level, out->tallies[at].word) != k) {
                P2P_TRY(p2pi_word_index_add(&seen, c->levels[k]));
                out->tallies[at = count++].word = c->levels[k];
            }
            out->tallies[at].rows++;
        }
    qsort(out->tallies, count, sizeof *out->tallies, p2pi_tally_order);
    for (size_t k = 0; k < count && out->tally_count < P2PI_LEVELS_MAX; k++)
        if (out->tallies[k].rows > e->f)
            out->tallies[out->tally_count++] = (p2pi_tally){ out->tallies[k].word, 1, 1 };
    return p2pi_profile_set_levels(out, e->arena);
}

/* Returns the unit of column i that more than f sites state, or NULL. */
static const char *
confirmed_unit(const profile_list *e, size_t i)
{
    for (size_t site = 0; site < e->count; site++) {
        const char *unit = column_of(e, site, i)->unit;
        size_t sites = 0;

        for (size_t other = site; unit != NULL && other < e->count; other++)
            sites += column_of(e, other, i)->unit != NULL && strcmp(column_of(e, other, i)->unit, unit) == 0;
        if (sites > e->f)
            return unit;
    }
    return NULL;
}

/* ---- all columns */

static void
confirm_classes(const profile_list *e, p2pi_class_list *out)
{
    for (size_t site = 0; site < e->count; site++)
        for (size_t k = 0; k < e->site[site]->classes.count && out->count < P2PI_CLASSES_MAX; k++) {
            const double *label = &e->site[site]->classes.values[k];
            size_t sites = 0;

            for (size_t other = site; other < e->count && sites <= e->f; other++)
                sites += (size_t)p2pi_class_list_has(&e->site[other]->classes, *label);
            if (sites > e->f)
                p2pi_class_list_add(out, label, 1);
        }
}

/*
 * Sums the row counts and takes the largest width. So that f sites cannot inflate them, a count above a multiple of
 * the largest confirmed one is capped, and such a width is ignored.
 */
static void
confirm_sizes(const profile_list *e, p2pi_profile *out)
{
    double limit;

    for (size_t site = 0; site < e->count; site++)
        e->values[site] = (double)e->site[site]->rows;
    limit = ROWS_FACTOR * largest_confirmed(e, e->count);
    for (size_t site = 0; site < e->count; site++) {
        const p2pi_profile *p = e->site[site];
        const double rows = fmin((double)p->rows, limit);

        out->incomplete += (uint64_t)fmin((double)p->incomplete, limit);
        out->rows += (uint64_t)rows;
        e->values[site] = (double)p->width;
    }
    limit = WIDTH_FACTOR * largest_confirmed(e, e->count);
    for (size_t k = 0; k < e->count && e->values[k] <= limit; k++)
        out->width = (size_t)e->values[k];
}

p2p_status
p2pi_profiles_confirm(p2pi_profile *out, const p2pi_site_profiles *sites, const p2pi_profile *usual,
                      p2pi_arena *arena)
{
    profile_list e = { .site = p2pi_arena_array(arena, sites->nodes, sizeof *e.site),
                       .f = sites->f,
                       .usual = usual,
                       .values = p2pi_arena_array(arena, sites->nodes, sizeof *e.values),
                       .arena = arena };

    if (e.site == NULL || e.values == NULL)
        return P2P_ENOMEM;
    for (size_t rank = 0; rank < sites->nodes; rank++)
        if (sites->of[rank] != NULL)
            e.site[e.count++] = sites->of[rank];
    if (e.count <= 2 * e.f)
        return p2p_fail(P2P_EREFUSED, "%zu sites have data sets with the same columns: a robust swarm needs %zu",
                        e.count, 2 * e.f + 1);
    *out = (p2pi_profile){
        .count = usual->count, .scale = usual->scale, .missing = usual->missing, .options = usual->options
    };
    if ((out->columns = p2pi_arena_array(arena, out->count, sizeof *out->columns)) == NULL)
        return P2P_ENOMEM;
    confirm_sizes(&e, out);
    confirm_classes(&e, &out->classes);
    for (size_t i = 0; i < out->count; i++) {
        out->columns[i].name = usual->columns[i].name;
        P2P_TRY(confirm_levels(&e, i, &out->columns[i]));
        if (out->columns[i].level_count == 0) {
            out->columns[i].unit = confirmed_unit(&e, i);
            P2P_TRY(confirm_numbers(&e, i, out));
        }
    }
    return p2pi_profile_index_names(out, arena);
}

p2p_status
p2pi_profiles_confirm_scaling(p2pi_profile *whole, const p2pi_site_profiles *sites, p2pi_arena *arena)
{
    const profile_list e = { .site = sites->of,
                             .count = sites->nodes,
                             .f = sites->f,
                             .usual = whole,
                             .values = p2pi_arena_array(arena, sites->nodes, sizeof *e.values),
                             .arena = arena };

    if (e.values == NULL)
        return P2P_ENOMEM;
    for (size_t i = 1; i < whole->count; i++) {
        p2pi_column_profile *c = &whole->columns[i];
        const p2pi_column_profile pooled = *c;

        if (c->level_count > 0 || confirm_numbers(&e, i, whole) != P2P_OK || c->squares == 0 || c->low == c->high)
            *c = pooled;
        c->count = pooled.count;
    }
    return P2P_OK;
}

/* ---- columns that no aggregator can protect */

/* Column i of `whole` at a site. NULL: the site has no value in it. */
static const p2pi_column_profile *
values_at(const p2pi_site_profiles *sites, size_t rank, const p2pi_profile *whole, size_t i)
{
    const p2pi_profile *site = sites->of[rank];
    const p2pi_column_profile *c;

    if (site == NULL)
        return NULL;
    c = &site->columns[p2pi_profile_find(site, whole->columns[i].name, i)];
    return c->count > 0 || c->level_count > 0 ? c : NULL;
}

/* Returns true if the site has this level or, if level is NULL, any number other than `usual`. */
static bool
has_own_values(const p2pi_column_profile *c, const char *level, double usual)
{
    if (c == NULL)
        return false;
    if (level != NULL)
        return p2pi_word_index_find(&c->by_level, level) != P2PI_NO_WORD;
    return c->squares != 0 || c->mean != usual;
}

static void
add_if_few(p2pi_differences *out, const p2pi_site_profiles *sites, const p2pi_profile *whole, size_t i,
           const char *level, double usual)
{
    size_t count = 0;

    for (size_t rank = 0; rank < sites->nodes; rank++)
        count += has_own_values(values_at(sites, rank, whole, i), level, usual);
    for (uint32_t rank = 0; rank < sites->nodes && count <= sites->f; rank++)
        if (has_own_values(values_at(sites, rank, whole, i), level, usual))
            p2pi_differences_add(out, (p2pi_difference){ (uint32_t)i, P2PI_DIFFERS_ALONE, rank });
}

/*
 * List the columns in which at most f sites have some level, or differ from a common constant. One of the first f + 1
 * sites with values has the common one, if there is any.
 */
void
p2pi_profiles_find_unprotected(p2pi_differences *out, const p2pi_site_profiles *sites, const p2pi_profile *whole)
{
    for (size_t i = 1; i < whole->count; i++) {
        for (size_t k = 0; k < whole->columns[i].level_count; k++)
            add_if_few(out, sites, whole, i, whole->columns[i].levels[k], 0);
        for (size_t rank = 0, tried = 0; rank < sites->nodes && tried <= sites->f; rank++) {
            const p2pi_column_profile *c = values_at(sites, rank, whole, i);

            if (c != NULL && whole->columns[i].level_count == 0) {
                add_if_few(out, sites, whole, i, NULL, c->mean);
                tried++;
            }
        }
    }
}

/* ---- the result and the sites */

static void
find_copies(p2pi_differences *out, const p2pi_site_profiles *sites, p2pi_arena *arena)
{
    uint32_t *digests = p2pi_arena_array(arena, sites->nodes, sizeof *digests);

    for (uint32_t rank = 0; digests != NULL && rank < sites->nodes; rank++) {
        digests[rank] = sites->of[rank] != NULL ? p2pi_site_digest(sites->of[rank]) : 0;
        for (size_t other = 0; other < rank && digests[rank] != 0; other++)
            if (digests[other] == digests[rank])
                p2pi_differences_add(out, (p2pi_difference){ 0, P2PI_DIFFERS_COPY, rank });
    }
}

/* Sets *out to a copy of the profile to which others can be added. Returns false without memory. */
static bool
begin_sum(p2pi_profile *out, const p2pi_profile *first, p2pi_arena *arena)
{
    *out = *first;
    if ((out->columns = p2pi_arena_array(arena, out->count, sizeof *out->columns)) == NULL)
        return false;
    memcpy(out->columns, first->columns, out->count * sizeof *out->columns);
    return true;
}

/* The result has no fit, so that only p2pi_profiles_find_contradiction can blame a site. */
void
p2pi_profiles_compare(p2pi_differences *out, const p2pi_site_profiles *sites, const p2pi_profile *usual,
                      p2pi_arena *arena)
{
    p2pi_profile sum;

    find_copies(out, sites, arena);
    if (!begin_sum(&sum, usual, arena))
        return;
    for (size_t rank = 0; rank < sites->nodes; rank++)
        if (sites->of[rank] != NULL && sites->of[rank] != usual &&
            p2pi_profile_sum(&sum, "", sites->of[rank], "", arena) != P2P_OK)
            return;
    sum.fit = (p2pi_profile_fit){ 0 };
    for (uint32_t rank = 0; rank < sites->nodes; rank++)
        if (sites->of[rank] != NULL && p2pi_site_compare(out, sites->of[rank], rank, &sum, true) != P2P_OK)
            return;
}

/* Compares a site with every (f + 1)th of the others. The findings refer to the site's own order of columns. */
static p2p_status
compare_with_group(p2pi_differences *out, const p2pi_site_profiles *sites, uint32_t rank, size_t group,
                   p2pi_arena *arena)
{
    p2pi_profile sum;
    size_t others = 0;

    out->count = 0;
    if (!begin_sum(&sum, sites->of[rank], arena))
        return P2P_ENOMEM;
    for (size_t other = 0; other < sites->nodes; other++)
        if (other != rank && sites->of[other] != NULL && others++ % (sites->f + 1) == group)
            P2P_TRY(p2pi_profile_sum(&sum, "", sites->of[other], "", arena));
    return p2pi_site_compare(out, sites->of[rank], rank, &sum, true);
}

/* One of f + 1 disjoint groups has only honest sites. Test: a_forged_fit_cannot_exclude_an_honest_site. */
p2p_status
p2pi_profiles_find_contradiction(p2pi_difference *out, const p2pi_site_profiles *sites, uint32_t rank)
{
    p2pi_differences found;
    p2pi_arena *arena;
    p2p_status st = P2P_OK;
    bool contradicts = sites->of[rank] != NULL;

    P2P_TRY(p2pi_arena_new(&arena));
    for (size_t group = 0; group <= sites->f && contradicts; group++) {
        st = compare_with_group(&found, sites, rank, group, arena);
        contradicts = st == P2P_OK && p2pi_differences_contradiction(&found) != NULL;
    }
    *out = contradicts ? found.of[0] : (p2pi_difference){ 0, P2PI_DIFFERS_NOT, rank };
    p2pi_arena_destroy(&arena);
    return st == P2P_ENOMEM ? st : P2P_OK;
}

p2p_status
p2pi_profile_admits(const p2pi_profile *confirmed, size_t f, const p2pi_profile *site, const char *name)
{
    const char *level = p2pi_profile_new_level(&confirmed->columns[0], &site->columns[0]);

    P2P_TRY(p2pi_profile_compare(confirmed, "the swarm", site, name));
    if (level != NULL)
        return p2p_fail(P2P_EREFUSED, "%s has the class \"%.40s\": a robust swarm needs each class at %zu sites",
                        name, level, f + 1);
    if (confirmed->classes.count > 0 && site->classes.count == 0)
        return p2p_fail(P2P_EREFUSED, "%s has labels that are not classes: expected the classes of the swarm", name);
    for (size_t i = 0; i < site->classes.count; i++)
        if (!p2pi_class_list_has(&confirmed->classes, site->classes.values[i]))
            return p2p_fail(P2P_EREFUSED, "%s has the class %g: a robust swarm needs each class at %zu sites", name,
                            site->classes.values[i], f + 1);
    if (site->width > confirmed->width)
        return p2p_fail(P2P_EREFUSED, "%s has %zu features, the swarm has %zu: expected shard=own:features=N", name,
                        site->width, confirmed->width);
    return P2P_OK;
}
