/*
 * The chi-squared-type statistic of one round of the goodness-of-fit test. The *images*, or symbols after domain
 * compression, are split into *parts*, and each user reports on one part. See gof_statistic.h.
 */
#include "gof/gof_statistic.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

p2p_status
gof_statistic_open(gof_statistic *out, const double *q, size_t images, unsigned bits)
{
    const size_t part = ((size_t)1 << bits) - 1;
    double sum = 0;

    *out = (gof_statistic){ .q = q, .images = images, .part = part, .parts = (images + part - 1) / part };
    out->cumulated = calloc(2 * images + out->parts, sizeof *out->cumulated);
    if (out->cumulated == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for counts of %zu symbols", images);
    out->counts = out->cumulated + images;
    out->users = out->counts + images;
    for (size_t x = 0; x < images; x++)
        out->cumulated[x] = sum += q[x];
    return P2P_OK;
}

void
gof_statistic_clear(gof_statistic *self)
{
    free(self->cumulated);
    self->cumulated = NULL;
}

uint32_t
gof_answer(const gof_statistic *self, size_t user, size_t image)
{
    const size_t first = user % self->parts * self->part;

    return image >= first && image < first + self->part ? (uint32_t)(image - first + 1) : 0;
}

/* ---- Z */

static void
clear(gof_statistic *self)
{
    memset(self->counts, 0, (self->images + self->parts) * sizeof *self->counts);
}

static void
count(gof_statistic *self, size_t user, uint32_t answer)
{
    const size_t b = user % self->parts, x = b * self->part + answer - 1;

    self->users[b]++;
    if (answer > 0 && x < self->images)
        self->counts[x]++;
}

static double
weight(const gof_statistic *self, size_t x)
{
    return fmax(self->q[x], 0.5 / (double)self->images);
}

static size_t
end_of(const gof_statistic *self, size_t b)
{
    return b + 1 < self->parts ? (b + 1) * self->part : self->images;
}

static double
z_of_part(const gof_statistic *self, size_t b)
{
    const double m = self->users[b];
    double sum = 0;

    for (size_t x = b * self->part; x < end_of(self, b); x++) {
        const double n = self->counts[x], q = self->q[x];

        sum += (n * (n - 1) * m / (m - 1) - 2 * m * q * n + m * m * q * q) / weight(self, x);
    }
    return sum / (m * m);
}

static double
z_of_counts(const gof_statistic *self)
{
    double z = 0;

    for (size_t b = 0; b < self->parts; b++)
        z += z_of_part(self, b);
    return z;
}

double
gof_measure(gof_statistic *self, size_t n, const uint32_t *answers, size_t *least)
{
    clear(self);
    for (size_t u = 0; u < n; u++)
        if (answers[u] != GOF_SILENT)
            count(self, u, answers[u]);
    *least = n;
    for (size_t b = 0; b < self->parts; b++)
        *least = self->users[b] < (double)*least ? (size_t)self->users[b] : *least;
    return *least < 2 ? NAN : z_of_counts(self);
}

/* ---- under q */

/* E h^2 of a pair of users of the part, h the term of Z that the pair gives. */
static double
spread_of_part(const gof_statistic *self, size_t b)
{
    double own = 0, all = 0;

    for (size_t x = b * self->part; x < end_of(self, b); x++) {
        const double q = self->q[x], w = weight(self, x);

        own += (q * q * (1 - q) * (1 - q) - q * q * q * q) / (w * w);
        all += q * q / w;
    }
    return own + all * all;
}

double
gof_deviation(const gof_statistic *self)
{
    double variance = 0;

    for (size_t b = 0; b < self->parts; b++)
        variance += 2 * spread_of_part(self, b) / (self->users[b] * (self->users[b] - 1));
    return sqrt(variance);
}

size_t
gof_symbol_at(const gof_statistic *self, double u)
{
    size_t low = 0, high = self->images - 1;

    while (low < high) {
        const size_t middle = (low + high) / 2;

        if (self->cumulated[middle] > u)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

static double
draw(gof_statistic *self, size_t n, const uint32_t *answers, p2p_random r)
{
    double u[64];

    clear(self);
    for (size_t i = 0; i < n; i++) {
        if (i % 64 == 0)
            p2p_random_uniform(&r, n - i < 64 ? n - i : 64, u);
        if (answers[i] != GOF_SILENT)
            count(self, i, gof_answer(self, i, gof_symbol_at(self, u[i % 64])));
    }
    return z_of_counts(self);
}

double
gof_simulated_p(gof_statistic *self, size_t n, const uint32_t *answers, double z, unsigned draws, uint64_t seed,
                uint32_t round)
{
    unsigned hits = 1;

    for (uint32_t b = 0; b < draws; b++)
        hits += draw(self, n, answers, p2p_random_open(seed, 0, (round << 16) + b + 1, P2P_STREAM_DATA)) >= z;
    return (double)hits / (double)(draws + 1);
}

double
gof_users_needed(const gof_statistic *self, double eps)
{
    const double deviations = 3.3; /* standard deviations of Z between the two hypotheses */
    double spread = 0, weights = 0;

    for (size_t b = 0; b < self->parts; b++)
        spread += spread_of_part(self, b);
    for (size_t x = 0; x < self->images; x++)
        weights += weight(self, x);
    return ceil((double)self->parts * deviations * sqrt(2 * spread) / (4 * eps * eps / weights));
}
