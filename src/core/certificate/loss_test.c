/*
 * Computes the fallback certificate (loss_test.h), which needs no derivatives. With up to f Byzantine sites, it is
 *
 *     max over S of (loss of the model x on S) / (loss of a constant prediction on S)
 *
 * where S ranges over the sets obtained by removing up to f of the covered sites.
 *
 * Each site reports its label means, which are class frequencies in classification, and their total weight, the
 * "mass". Pooling averages the means by mass, with a cap on each mass, and the result defines the constant
 * prediction.
 */
#include "core/certificate/loss_test.h"

#include "core/base/arena.h"
#include "core/base/numeric/ascending.h"
#include "core/certificate/constant_loss.h"

#include <math.h>
#include <stdlib.h>

/*
 * largest_ratio tests a value that exceeds the current ratio by this margin. Otherwise a site with huge forged losses
 * in exactly that ratio would stay in the set, and the honest losses would vanish in its rounding error. Test:
 * huge_stats_do_not_hide_the_honest_losses.
 */
static const double MARGIN = 1e-9;

typedef struct {
    size_t site;
    double loss, of_constant; /* losses of x and of the constant */
    double excess;            /* loss - ratio * of_constant, set by sort_by_excess */
} compared_site;

typedef struct {
    const p2pi_all_stats *all;
    const double **all_stats; /* by site; NULL: not covered */
    size_t count;             /* number of covered sites */
    size_t worst;             /* the site to omit next */
    compared_site *sites;
    double *common, *values; /* pooled label means, which define the constant; scratch for sorting */
} loss_comparison;

/* ---- the constant */

/* Returns one statistic of all covered sites in ascending order, using self->values. */
static const double *
sorted_statistic(const loss_comparison *self, size_t entry)
{
    size_t count = 0;

    for (size_t site = 0; site < self->all->sites; site++)
        if (self->all_stats[site] != NULL)
            self->values[count++] = self->all_stats[site][entry];
    qsort(self->values, count, sizeof *self->values, p2pi_ascending);
    return self->values;
}

/*
 * Clamp each pooled mean to the sites' range without the f lowest and f highest, then renormalise class frequencies.
 */
static void
limit_to_honest_range(const loss_comparison *self)
{
    const size_t count = self->all->shape->means, f = self->all->f;
    double sum = 0;

    for (size_t k = 0; k < count; k++) {
        const double *means = sorted_statistic(self, P2PI_STATS_MEANS + k);

        self->common[k] = fmin(fmax(self->common[k], means[f]), means[self->count - 1 - f]);
        sum += self->common[k];
    }
    /* A single mean is that of a regression label or a count, rather than a frequency. */
    for (size_t k = 0; k < count && count > 1 && sum > 0; k++)
        self->common[k] /= sum;
}

/*
 * Fill self->sites with the losses of x and of the current constant. A user-defined loss can be negative at x_0. Both
 * losses are then shifted so that the baseline becomes |F_0|, which preserves their difference.
 */
static void
compare_with_constant(const loss_comparison *self)
{
    compared_site *next = self->sites;

    for (size_t site = 0; site < self->all->sites; site++) {
        const double *stats = self->all_stats[site];

        if (stats == NULL)
            continue;
        const double of_constant = p2pi_constant_loss(self->all->shape, stats, self->common);

        *next++ = (compared_site){ .site = site,
                                   .loss = stats[P2PI_STATS_LOSS] + (fabs(of_constant) - of_constant),
                                   .of_constant = fabs(of_constant),
                                   .excess = 0 };
    }
}

/* ---- the worst set */

/* The order is total, so that all nodes add the same numbers in the same order. */
static int
worst_first(const void *first, const void *second)
{
    const compared_site *a = first, *b = second;

    if (a->excess != b->excess)
        return a->excess > b->excess ? -1 : 1;
    return a->site < b->site ? -1 : 1;
}

/* Sort the sites in descending order of their excess loss over the given ratio. */
static void
sort_by_excess(const loss_comparison *self, double error_bound)
{
    for (compared_site *s = self->sites; s < self->sites + self->count; s++) {
        s->excess = s->loss - error_bound * s->of_constant;
        s->excess = isnan(s->excess) ? INFINITY : s->excess;
    }
    qsort(self->sites, self->count, sizeof *self->sites, worst_first);
}

/* Returns the loss ratio of the first `count` sites together. */
static double
loss_ratio(const loss_comparison *self, size_t count)
{
    double loss = 0, of_constant = 0;

    for (const compared_site *s = self->sites; s < self->sites + count; s++) {
        loss += s->loss;
        of_constant += s->of_constant;
    }
    return isnan(loss / of_constant) ? INFINITY : loss / of_constant;
}

/*
 * Maximise the ratio over all subsets by Dinkelbach's method (Management Science 13(7), 1967). A subset exceeds a
 * trial ratio if its total excess is positive. That total is largest when up to f sites with the most negative excess
 * are removed, and the ratio of the remaining sites becomes the next trial value.
 */
static double
largest_ratio(const loss_comparison *self)
{
    double error_bound, tested, next = 0;

    do {
        size_t kept = self->count;

        error_bound = next;
        tested = error_bound + MARGIN * (1 + error_bound);
        sort_by_excess(self, tested);
        while (kept + self->all->f > self->count && self->sites[kept - 1].excess < 0)
            kept--;
        next = loss_ratio(self, kept);
    } while (next > error_bound && isfinite(next));
    return fmax(tested, next);
}

/*
 * If the current constant gives the largest ratio so far, store it in *error_bound, and its worst site in
 * self->worst.
 */
static void
test_constant(loss_comparison *self, double *error_bound)
{
    compare_with_constant(self);
    const double ratio = largest_ratio(self);

    if (ratio < *error_bound)
        return;
    *error_bound = ratio;
    sort_by_excess(self, self->all->limit);
    self->worst = self->sites[0].site;
}

/*
 * Returns the largest ratio over three constants: from the statistics as reported, with the masses capped at the
 * (f + 1)-th largest, and with the means clamped as well. The third does not make the second redundant, because
 * clamping removes a class that only one honest site has.
 */
static double
largest_ratio_over_constants(loss_comparison *self)
{
    const p2pi_all_stats *all = self->all;
    const double honest_mass = sorted_statistic(self, P2PI_STATS_MASS)[self->count - 1 - all->f];
    double error_bound = 0;

    p2pi_pool_means(all->shape, self->all_stats, all->sites, INFINITY, self->common);
    test_constant(self, &error_bound);
    p2pi_pool_means(all->shape, self->all_stats, all->sites, honest_mass, self->common);
    test_constant(self, &error_bound);
    limit_to_honest_range(self);
    test_constant(self, &error_bound);
    return error_bound;
}

/* Omit the worst site up to `spare` times, until the tolerance is met, and report the best set encountered. */
static void
choose_sites(loss_comparison *self, size_t spare, double *error_bound, bool *is_covered)
{
    const p2pi_all_stats *all = self->all;

    for (size_t site = 0; site < all->sites; site++) {
        self->all_stats[site] = all->all_stats[site];
        self->count += all->all_stats[site] != NULL;
    }
    *error_bound = largest_ratio_over_constants(self);
    for (size_t omitted = 0; omitted < spare && !p2pi_error_bound_meets(all, *error_bound); omitted++) {
        self->all_stats[self->worst] = NULL;
        self->count--;
        const double next = largest_ratio_over_constants(self);

        for (size_t site = 0; site < all->sites && next < *error_bound; site++)
            is_covered[site] = self->all_stats[site] != NULL;
        *error_bound = fmin(*error_bound, next);
    }
}

p2p_status
p2pi_loss_test(const p2pi_all_stats *all, size_t spare, double *error_bound, bool *is_covered)
{
    loss_comparison self = { .all = all };
    p2pi_arena *arena;

    P2P_TRY(p2pi_arena_new(&arena));
    self.all_stats = p2pi_arena_array(arena, all->sites, sizeof *self.all_stats);
    self.sites = p2pi_arena_array(arena, all->sites, sizeof *self.sites);
    self.values = p2pi_arena_array(arena, all->sites, sizeof *self.values);
    self.common = p2pi_arena_array(arena, all->shape->means + 1, sizeof *self.common);
    const p2p_status st = p2pi_arena_status(arena);

    if (st == P2P_OK)
        choose_sites(&self, spare, error_bound, is_covered);
    p2pi_arena_destroy(&arena);
    return st;
}
