#include "statistics/line_search.h"

#include "statistics/site_share.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* Long steps help where f falls like an exponential: with rare events, and towards a separation. */
static const double lengths[] = { 1, 2, 4, 8, 1. / 2, 1. / 4, 1. / 16, 1. / 64 };
enum { LENGTHS = sizeof lengths / sizeof *lengths, SHORTENING_BITS = 10 };
_Static_assert(LENGTHS + 1 == P2PI_SEARCH_COUNT, "the weight follows the values");

/* Nearly collinear columns make the rounding error of f this much larger. */
static const double noise_margin = 1e4;

double
p2pi_line_search_noise(const p2pi_fitter *self)
{
    return 256 * DBL_EPSILON * (fabs(self->excess) + fabs(self->totals.saturated) / self->totals.samples);
}

/* The quadratic model must not promise more than the saturated model gives. */
static double
unit_of(const p2pi_fitter *self)
{
    return ldexp(fmin(1, 2 * fabs(self->excess) / self->decrement),
                 -SHORTENING_BITS * (int)self->progress->shortenings);
}

static void
move(const p2pi_fitter *self, double length, double *x)
{
    for (size_t k = 0; k < self->terms; k++)
        x[self->entries[k]] += length * self->step[k];
}

void
p2pi_line_search_begin(p2pi_fitter *self)
{
    const int is_fast = self->decrement <= self->progress->decrement / 10 && unit_of(self) == 1;

    if (self->is_proved || self->family->concordance == 0 ||
        (is_fast && self->decrement <= noise_margin * p2pi_line_search_noise(self)))
        move(self, 1, self->x);
    else
        self->search = is_fast ? P2PI_FULL_STEP_ONLY : P2PI_ALL_LENGTHS;
}

static size_t
count_of(const p2pi_fitter *self)
{
    return self->search == P2PI_ALL_LENGTHS ? LENGTHS : 1;
}

/* A value that rules its length out is sent on a logarithmic scale, so that the sum cannot overflow. */
static double
limited(const p2pi_fitter *self, double excess)
{
    const double limit = 1024 * self->totals.weight * (fabs(self->excess) + 1);

    return excess < limit ? excess : limit * (1 + log(fmin(excess, DBL_MAX)) - log(limit));
}

p2p_status
p2pi_line_search_fill(p2pi_fitter *self, double *share)
{
    p2p_status st = P2P_OK;

    memset(share, 0, LENGTHS * sizeof *share);
    share[LENGTHS] = self->problem->weight;
    for (size_t i = 0; i < count_of(self) && st == P2P_OK; i++) {
        memcpy(self->point, self->x, self->problem->dim * sizeof *self->point);
        move(self, unit_of(self) * lengths[i], self->point);
        st = p2pi_site_excess(self, self->point, &share[i]);
        share[i] = limited(self, share[i]);
    }
    return st;
}

/* The values are of no use if a site has failed since the derivatives. */
void
p2pi_line_search_use(p2pi_fitter *self, const double *sums)
{
    const double weight = self->totals.weight, noise = weight * p2pi_line_search_noise(self);
    const int same_sites = fabs(sums[LENGTHS] - weight) <= 1e-12 * weight;
    size_t best = 0;

    for (size_t i = 1; i < count_of(self); i++)
        if (sums[i] < sums[best] - noise)
            best = i;
    if (same_sites && sums[best] <= self->totals.excess + noise_margin * noise) {
        move(self, unit_of(self) * lengths[best], self->x);
        self->progress->shortenings = 0;
    } else if (same_sites && self->search == P2PI_ALL_LENGTHS)
        self->progress->shortenings++;
    self->search = P2PI_NO_SEARCH;
}
