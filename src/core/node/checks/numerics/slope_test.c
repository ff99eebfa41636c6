/*
 * A score test of whether the loss still falls steeply at the final model (slope_test.h). Each site "draws"
 * P2PI_SLOPE_DRAWS minibatch gradients g there. With means over all draws of all sites, which contain `rows` rows,
 *
 *     steepness = sum_k ((mean g_k)^2 / (mean square of g_k for single rows) - 1 / rows) / correlation
 *
 * `correlation` is the factor by which dependence between the entries inflates the variance along the slope.
 */
#include "core/node/checks/numerics/slope_test.h"

#include <math.h>
#include <string.h>

enum {
    HALF = P2PI_SLOPE_DRAWS / 2, /* the first draws give a direction, and the others measure the noise along it */
    USUAL_BATCH = 16             /* minibatch size assumed if the application declares none */
};

/* At this steepness, a better model would remove about a tenth of the loss. */
static const double STEEP = 0.1;
/* A slope counts only if it exceeds this many standard deviations of what sampling noise alone would give. */
static const double SIGNIFICANT = 3;

/* Indices into `sums`. From ENTRIES on, each entry has two numbers: its mean, and its mean square for single rows. */
enum { SITES, CORRELATIONS, ENTRIES };

typedef struct {
    double sum, squares;
} draw_sums;

struct p2pi_slope_test {
    size_t dim;
    double batch;
    double rows;     /* in the draws of all sites */
    double *sums;    /* over the sites */
    draw_sums along; /* of the slopes of this site along its direction */
    struct {
        draw_sums g;
        double direction;
        double last, repeated; /* the previous draw, and the last value that two draws in a row had */
        unsigned repeats;
    } own[];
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

/* Returns the size of the sums in a packet: ENTRIES leading numbers, and two for each entry of the gradient. */
size_t
p2pi_slope_test_bytes(size_t dim)
{
    return (ENTRIES + 2 * dim) * sizeof(double);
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
p2pi_slope_test_begin(p2pi_slope_test *self)
{
    memset(self->sums, 0, p2pi_slope_test_bytes(self->dim));
    memset(self->own, 0, self->dim * sizeof *self->own);
    self->along = (draw_sums){ 0 };
}

/*
 * Add this site's means, mean squares and correlation to the sums. A single row has the variance of a minibatch times
 * its rows.
 *
 * If most draws of an entry have the same value c, then c is the gradient of a penalty, and the feature is rare or
 * absent. At the optimum its few rows cancel c, but the sample has too few of them to measure their noise. The mean
 * square therefore gets the term of one more row, which would cancel c by itself. An entry without any noise then has
 * exactly the ratio that the steepness subtracts. Test: test_rare_features_under_a_penalty_are_not_steep.
 */
static void
add_own_terms(p2pi_slope_test *self)
{
    double uncorrelated = 0; /* the variance along the direction, if the entries were independent */

    for (size_t k = 0; k < self->dim; k++) {
        const draw_sums g = self->own[k].g;
        const double variance = variance_of(g, P2PI_SLOPE_DRAWS);

        self->sums[ENTRIES + 2 * k] += g.sum / P2PI_SLOPE_DRAWS;
        self->sums[ENTRIES + 2 * k + 1] += g.squares / P2PI_SLOPE_DRAWS + (self->batch - 1) * variance;
        if (self->own[k].repeats >= HALF)
            self->sums[ENTRIES + 2 * k + 1] += (self->rows - 1) * self->own[k].repeated * self->own[k].repeated;
        uncorrelated += self->own[k].direction * self->own[k].direction * variance;
    }
    self->sums[SITES]++;
    self->sums[CORRELATIONS] += uncorrelated > 0 ? variance_of(self->along, HALF) / uncorrelated : 1;
}

/* The first half of the draws fixes a direction, and the second half samples the slope along it. */
void
p2pi_slope_test_take(p2pi_slope_test *self, unsigned draw, p2p_view g)
{
    double slope = 0;

    for (size_t k = 0; k < self->dim; k++) {
        draw_sums *own = &self->own[k].g;

        if (draw > 0 && p2p_vec_get(g, k) == self->own[k].last) {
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
    if (draw >= HALF)
        add_to(&self->along, slope);
    if (draw + 1 == P2PI_SLOPE_DRAWS)
        add_own_terms(self);
}

const void *
p2pi_slope_test_sums(const p2pi_slope_test *self)
{
    return self->sums;
}

void
p2pi_slope_test_add(p2pi_slope_test *self, const uint8_t *sums)
{
    for (size_t k = 0; k < ENTRIES + 2 * self->dim; k++) {
        double term;

        memcpy(&term, sums + k * sizeof term, sizeof term);
        self->sums[k] += term;
    }
}

/*
 * Sampling noise alone contributes a chi-squared variable divided by the rows of all draws, with one degree of freedom
 * per entry. Its mean is subtracted, but with thousands of entries its spread would still exceed STEEP.
 */
double
p2pi_slope_test_steepness(const p2pi_slope_test *self, size_t sites)
{
    const double n = self->sums[SITES], rows = n * P2PI_SLOPE_DRAWS * self->batch;
    double total = 0, entries = 0;

    if (sites == 0 || n != (double)sites)
        return NAN;
    for (size_t k = 0; k < self->dim; k++) {
        const double mean = self->sums[ENTRIES + 2 * k] / n, square = self->sums[ENTRIES + 2 * k + 1] / n;

        if (square != 0)
            total += mean * mean / square - 1 / rows;
        entries += square != 0;
    }
    if (total < SIGNIFICANT * sqrt(2 * entries) / rows)
        return 0;
    return total / fmax(1, self->sums[CORRELATIONS] / n);
}

bool
p2pi_is_steep(double steepness)
{
    return steepness > STEEP;
}
