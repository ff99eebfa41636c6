/*
 * A score test of whether the loss still falls steeply at the final model (slope_test.h). Each site "draws"
 * P2PI_SLOPE_DRAWS minibatch gradients g there. With means over all draws of all sites, which contain `rows` rows,
 *
 *     steepness = sum_k ((mean g_k)^2 / (mean square of g_k for single rows) - 1 / rows) / correlation
 *
 * `correlation` is the factor by which dependence between the entries inflates the variance along the slope.
 */
#include "core/judge/numerics/slope_test.h"

#include <math.h>
#include <string.h>

enum {
    MORE_DRAWS = 256,            /* replaces P2PI_SLOPE_DRAWS if the scales differ widely */
    HALF = P2PI_SLOPE_DRAWS / 2, /* the first draws give a direction, and the others measure the noise along it */
    USUAL_BATCH = 16             /* minibatch size assumed if the application declares none */
};

/* At this steepness, a better model would remove about a tenth of the loss. */
static const double STEEP = 0.1;
/* A slope counts only if it exceeds this many standard deviations of what sampling noise alone would give. */
static const double SIGNIFICANT = 3;

/*
 * The following constants were chosen empirically. One entry has a slope if its steepness exceeds SLIGHT and is
 * significant. The draws need more standard errors, because in the rounds the steps cancel most of the noise.
 */
static const double SLIGHT = 2e-4, DRAWS_SIGNIFICANT = 4;
/* Entries differ in scale if the sizes of their gradients differ by this factor. */
static const double WIDE_SPREAD = 30;
/* Saturated units give a healthy neural network a far wider spread, but with a slope in only a few of its entries. */
static const double NETWORK_SPREAD = 1000, NETWORK_SHARE = 0.05;

/* The gradients at the final model, and those of the last rounds. */
enum { DRAWS, LATE, SAMPLES };

/* The sum over the sites of their means, and the 2-norm of their root mean squares for single rows. */
typedef struct {
    float mean, size;
} entry_moments;

typedef struct {
    double sites, correlations;
    double variances[SAMPLES];   /* the sum of 1 / rows; infinite if a site has none */
    entry_moments of[][SAMPLES]; /* by entry. The LATE size is NaN if most minibatches of some site lack the entry */
} site_sums;

typedef struct {
    double sum, squares;
} draw_sums;

typedef struct {
    draw_sums g, late;
    double direction;
    double last, repeated; /* the previous draw, and the last value that two draws in a row had */
    unsigned repeats;
} own_entry;

struct p2pi_slope_test {
    size_t dim;
    double batch;
    double rows; /* in the draws of all sites */
    double late; /* number of this site's gradients from the last rounds */
    site_sums *sums;
    draw_sums along; /* of the slopes of this site along its direction */
    own_entry own[];
};

static void
add_to(draw_sums *self, double value)
{
    self->sum += value;
    self->squares += value * value;
}

/* Returns the unbiased sample variance, clamped at 0. */
static double
variance_of(draw_sums self, double count)
{
    return fmax(0, self.squares - self.sum * self.sum / count) / (count - 1);
}

/* A single row has the variance of a minibatch times its rows. */
static double
row_square(const p2pi_slope_test *self, draw_sums g, double count)
{
    return g.squares / count + (self->batch - 1) * variance_of(g, count);
}

static void
add_moments(entry_moments *self, double mean, double size)
{
    *self = (entry_moments){ (float)(self->mean + mean), (float)hypot(self->size, size) };
}

/* Returns the squared mean over the mean square. */
static double
ratio_of(const p2pi_slope_test *self, entry_moments m)
{
    return m.size != 0 ? pow((double)m.mean / m.size, 2) / self->sums->sites : 0;
}

size_t
p2pi_slope_test_bytes(size_t dim)
{
    return sizeof(site_sums) + dim * SAMPLES * sizeof(entry_moments);
}

p2pi_slope_test *
p2pi_slope_test_new(p2pi_arena *arena, size_t dim, size_t batch, size_t sites)
{
    p2pi_slope_test *self = p2pi_arena_take(arena, sizeof *self + dim * sizeof *self->own);

    if (self == NULL || (self->sums = p2pi_arena_take(arena, p2pi_slope_test_bytes(dim))) == NULL)
        return NULL;
    self->dim = dim;
    self->batch = batch > 0 ? (double)batch : USUAL_BATCH;
    self->rows = (double)sites * P2PI_SLOPE_DRAWS * self->batch;
    return self;
}

void
p2pi_slope_test_note(p2pi_slope_test *self, p2p_view g)
{
    for (size_t k = 0; k < self->dim; k++)
        add_to(&self->own[k].late, p2p_vec_get(g, k));
    self->late++;
}

void
p2pi_slope_test_begin(p2pi_slope_test *self)
{
    memset(self->sums, 0, p2pi_slope_test_bytes(self->dim));
    for (size_t k = 0; k < self->dim; k++)
        self->own[k] = (own_entry){ .late = self->own[k].late };
    self->along = (draw_sums){ 0 };
}

/*
 * Add this site's means, mean squares and correlation to the sums.
 *
 * If most draws of an entry have the same value c, then c is the gradient of a penalty, and the feature is rare or
 * absent. At the optimum its few rows cancel c, but the sample has too few of them to measure their noise. The mean
 * square therefore gets the term of one more row, which would cancel c by itself. An entry without any noise then has
 * exactly the ratio that the steepness subtracts. Test: test_rare_features_under_a_penalty_are_not_steep.
 */
static void
add_own_terms(p2pi_slope_test *self, double draws)
{
    double uncorrelated = 0; /* the variance along the direction, if the entries were independent */
    const bool has_late = self->late >= P2PI_SLOPE_DRAWS;

    for (size_t k = 0; k < self->dim; k++) {
        const own_entry *own = &self->own[k];
        const bool is_rare = own->repeats >= HALF;
        const double cancelling =
            is_rare ? (self->rows * draws / P2PI_SLOPE_DRAWS - 1) * own->repeated * own->repeated : 0;
        entry_moments *sums = self->sums->of[k];

        add_moments(&sums[DRAWS], own->g.sum / draws, sqrt(row_square(self, own->g, draws) + cancelling));
        if (is_rare)
            sums[LATE].size = NAN;
        else if (has_late)
            add_moments(&sums[LATE], own->late.sum / self->late, sqrt(row_square(self, own->late, self->late)));
        uncorrelated += own->direction * own->direction * variance_of(own->g, draws);
    }
    self->sums->sites++;
    self->sums->variances[DRAWS] += 1 / (draws * self->batch);
    self->sums->variances[LATE] += has_late ? 1 / (self->late * self->batch) : INFINITY;
    self->sums->correlations += uncorrelated > 0 ? variance_of(self->along, HALF) / uncorrelated : 1;
}

static bool
has_wide_spread(const p2pi_slope_test *self)
{
    double least = INFINITY, largest = 0;

    for (const own_entry *own = self->own; own < self->own + self->dim; own++) {
        largest = fmax(largest, own->g.squares);
        if (own->repeats < HALF)
            least = fmin(least, own->g.squares);
    }
    return largest > WIDE_SPREAD * WIDE_SPREAD * least;
}

/*
 * The first half of the usual draws fixes a direction, and the second half samples the slope along it. An entry with
 * large gradients oscillates, so the last rounds do not show its final error, and only more draws can measure it.
 */
bool
p2pi_slope_test_take(p2pi_slope_test *self, unsigned draw, p2p_view g, bool may_draw_more)
{
    double slope = 0;

    for (size_t k = 0; k < self->dim; k++) {
        draw_sums *own = &self->own[k].g;

        if (draw > 0 && draw < P2PI_SLOPE_DRAWS && p2p_vec_get(g, k) == self->own[k].last) {
            self->own[k].repeated = self->own[k].last;
            self->own[k].repeats++;
        }
        self->own[k].last = p2p_vec_get(g, k);
        add_to(own, p2p_vec_get(g, k));
        slope += self->own[k].direction * p2p_vec_get(g, k);
        /* Weight each entry as the steepness does: its mean over its mean square. */
        if (draw + 1 == HALF && own->squares > 0)
            self->own[k].direction = own->sum / own->squares;
    }
    if (draw >= HALF && draw < P2PI_SLOPE_DRAWS)
        add_to(&self->along, slope);
    const bool is_last =
        draw + 1 == MORE_DRAWS || (draw + 1 == P2PI_SLOPE_DRAWS && (!may_draw_more || !has_wide_spread(self)));

    if (is_last)
        add_own_terms(self, draw + 1);
    return !is_last;
}

const void *
p2pi_slope_test_sums(const p2pi_slope_test *self)
{
    return self->sums;
}

void
p2pi_slope_test_add(p2pi_slope_test *self, const uint8_t *sums)
{
    site_sums head;

    memcpy(&head, sums, sizeof head);
    self->sums->sites += head.sites;
    self->sums->correlations += head.correlations;
    self->sums->variances[DRAWS] += head.variances[DRAWS];
    self->sums->variances[LATE] += head.variances[LATE];
    for (size_t i = 0; i < SAMPLES * self->dim; i++) {
        entry_moments term;

        memcpy(&term, sums + sizeof head + i * sizeof term, sizeof term);
        add_moments(&self->sums->of[i / SAMPLES][i % SAMPLES], term.mean, term.size);
    }
}

/*
 * Sampling noise alone contributes a chi-squared variable divided by the rows of all draws, with one degree of freedom
 * per entry. Its mean is subtracted, but with thousands of entries its spread would still exceed STEEP.
 */
double
p2pi_slope_test_steepness(const p2pi_slope_test *self, size_t sites)
{
    const double n = self->sums->sites, rows = n * n / self->sums->variances[DRAWS];
    double total = 0, entries = 0;

    if (sites == 0 || n != (double)sites)
        return NAN;
    for (size_t k = 0; k < self->dim; k++) {
        const entry_moments m = self->sums->of[k][DRAWS];

        if (m.size != 0)
            total += ratio_of(self, m) - 1 / rows;
        entries += m.size != 0;
    }
    if (total < SIGNIFICANT * sqrt(2 * entries) / rows)
        return 0;
    return total / fmax(1, self->sums->correlations / n);
}

/* Returns the steepness of entry k, or 0 if it is slight or could be sampling noise. */
static double
entry_steepness(const p2pi_slope_test *self, size_t k)
{
    const double n = self->sums->sites;
    const double errors[SAMPLES] = { DRAWS_SIGNIFICANT, SIGNIFICANT };
    double largest = 0;

    for (size_t sample = 0; sample < SAMPLES; sample++) {
        const double ratio = ratio_of(self, self->sums->of[k][sample]);

        if (ratio > fmax(SLIGHT, pow(errors[sample] / n, 2) * self->sums->variances[sample]))
            largest = fmax(largest, ratio);
    }
    return largest;
}

/* Insert entry k by its steepness. If the list is full, its last entry drops out. */
static void
insert_missed(const p2pi_slope_test *self, size_t k, p2pi_missed_entries *list)
{
    uint32_t i = list->count;

    for (; i > 0 && entry_steepness(self, list->at[i - 1]) < entry_steepness(self, k); i--)
        if (i < P2PI_NAMED_ENTRIES)
            list->at[i] = list->at[i - 1];
    if (i < P2PI_NAMED_ENTRIES)
        list->at[i] = (uint32_t)k;
    list->count += list->count < P2PI_NAMED_ENTRIES;
}

/*
 * With widely spread scales, an entry with small gradients moves too slowly, and one with large gradients oscillates.
 * In a possible neural network only the former counts, because a slope in the others merely shows that the run was
 * short. Nor does a steep slope towards 0, which is how weight decay acts on weights that the network does not use.
 * Rare features have small gradients in any unit, and are ignored.
 */
p2pi_missed_entries
p2pi_slope_test_missed(const p2pi_slope_test *self, size_t sites, bool may_be_neural_network, p2p_view x)
{
    p2pi_missed_entries missed = { 0 };
    double least = INFINITY, largest = 0, count = 0;

    if (self->sums->sites != (double)sites)
        return missed;
    for (size_t k = 0; k < self->dim; k++) {
        largest = fmax(largest, self->sums->of[k][DRAWS].size);
        if (!isnan(self->sums->of[k][LATE].size))
            least = fmin(least, self->sums->of[k][DRAWS].size);
    }
    for (size_t k = 0; k < self->dim; k++) {
        const entry_moments *m = self->sums->of[k];
        const bool is_decay = m[DRAWS].mean * p2p_vec_get(x, k) > 0 && p2pi_is_steep(ratio_of(self, m[DRAWS]));
        const bool is_stuck = largest > NETWORK_SPREAD * m[DRAWS].size && !is_decay;

        if (isnan(m[LATE].size) || !(may_be_neural_network ? is_stuck : largest > WIDE_SPREAD * least) ||
            entry_steepness(self, k) == 0)
            continue;
        insert_missed(self, k, &missed);
        count++;
    }
    return may_be_neural_network && count < NETWORK_SHARE * (double)self->dim ? (p2pi_missed_entries){ 0 } : missed;
}

bool
p2pi_is_steep(double steepness)
{
    return steepness > STEEP;
}
