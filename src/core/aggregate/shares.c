/*
 * Reports how much each input vector ("row") has contributed to an aggregator's result, and whether it was clipped or
 * rejected (shares.h). Coordinate-wise aggregators estimate these shares from a sample of the coordinates.
 */
#include "core/aggregate/shares.h"

#include "core/aggregate/columns.h"
#include "core/base/numeric/ordering.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <stdio.h>

/* ---- aggregators that give each row one coefficient */

static void
set_shares(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch)
{
    for (size_t j = 0; j < rows->count; j++) {
        scratch->share[j].share = c[j];
        scratch->share[j].rejected = c[j] == 0 && rows->weight[j] > 0;
    }
}

void
p2pi_shares_blend(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch, p2p_vec z)
{
    set_shares(rows, c, scratch);
    p2pi_columns_blend(rows, c, z);
}

/* Record the shares in row_0 + sum_j c_j (row_j - row_0). */
void
p2pi_shares_of_pull(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch)
{
    double rest = 1;

    set_shares(rows, c, scratch);
    for (size_t j = 1; j < rows->count; j++)
        rest -= c[j];
    scratch->share[0] = (p2p_share){ .share = fmax(rest, 0) };
}

void
p2pi_shares_pull(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch, p2p_vec z)
{
    p2pi_shares_of_pull(rows, c, scratch);
    p2pi_columns_pull(rows, c, z);
}

double
p2pi_shares_clip(p2pi_scratch *scratch, size_t j, double factor)
{
    scratch->share[j].clipped = factor > 0 && factor < 1;
    return factor;
}

/* ---- coordinate-wise aggregators. For speed, their kernels sort the values without tracking their rows. */

enum { SAMPLE = 16 };

static size_t
sample_size(const p2pi_rule_input *rows)
{
    return rows->dim < SAMPLE ? rows->dim : SAMPLE;
}

/*
 * Read sampled coordinate k of the rows from `first` on. The coordinates are evenly spaced, and move by one in each
 * round.
 */
static void
load_column(const p2pi_rule_input *rows, size_t first, size_t k, double *value)
{
    const size_t at = (size_t)(((uint64_t)k * rows->dim / sample_size(rows) + rows->round) % rows->dim);

    for (size_t j = first; j < rows->count; j++)
        value[j - first] =
            rows->type == P2P_F32 ? (double)((const float *)rows->row[j])[at] : ((const double *)rows->row[j])[at];
}

/* Sorts the rows by key, and adds 1 to the share of those at positions low to high - 1. Ties split the credit. */
static void
count_places(size_t count, const double *key, size_t *index, size_t low, size_t high, p2p_share *share)
{
    p2pi_order(count, key, index);
    for (size_t begin = 0, end = 0; begin < count; begin = end) {
        size_t kept = 0;

        for (; end < count && (end == begin || key[index[end]] == key[index[begin]]); end++)
            kept += end >= low && end < high;
        for (size_t i = begin; i < end && kept > 0; i++)
            share[index[i]].share += kept == end - begin ? 1 : (double)kept / (double)(end - begin);
    }
}

static void
counts_to_fractions(const p2pi_rule_input *rows, p2p_share *share)
{
    for (size_t j = 0; j < rows->count; j++) {
        share[j].share /= (double)sample_size(rows);
        share[j].rejected = 1 - share[j].share;
    }
}

void
p2pi_shares_trimmed(const p2pi_rule_input *rows, size_t first, size_t cut, p2pi_scratch *s)
{
    const size_t count = rows->count - first;

    for (size_t k = 0; k < sample_size(rows); k++) {
        load_column(rows, first, k, s->number);
        count_places(count, s->number, s->index, cut, count - cut, s->share + first);
    }
    for (size_t j = 0; j < first; j++)
        s->share[j].share = (double)sample_size(rows);
    counts_to_fractions(rows, s->share);
}

/*
 * A vector's share reflects how often, in the sampled coordinates, it is not among the `cut` farthest from the
 * median.
 */
void
p2pi_shares_near_median(const p2pi_rule_input *rows, size_t cut, p2pi_scratch *s)
{
    const size_t count = rows->count;

    for (size_t k = 0; k < sample_size(rows); k++) {
        double median;

        load_column(rows, 0, k, s->number);
        p2pi_order(count, s->number, s->index);
        median = (s->number[s->index[(count - 1) / 2]] + s->number[s->index[count / 2]]) / 2;
        for (size_t j = 0; j < count; j++)
            s->number[j] = fabs(s->number[j] - median);
        count_places(count, s->number, s->index, 0, count - cut, s->share);
    }
    counts_to_fractions(rows, s->share);
}

/* ---- chains */

/*
 * Trace the shares of a pre-aggregator's outputs back to its inputs, given outputs = matrix inputs. An input is
 * rejected only if all of its outputs are. If they lose different coordinates, this is a lower bound.
 */
void
p2pi_shares_unmix(const double *matrix, size_t outputs, const p2p_share *out, size_t inputs, p2p_share *in)
{
    for (size_t j = 0; j < inputs; j++) {
        double share = 0, clipped = 0, kept = 0;

        for (size_t i = 0; i < outputs; i++) {
            const double part = matrix[i * inputs + j];

            if (part == 0)
                continue;
            share += part * out[i].share;
            clipped += part * out[i].share * out[i].clipped;
            kept += 1 - out[i].rejected;
        }
        in[j].share = share;
        in[j].rejected = kept >= 1 ? 0 : 1 - kept;
        if (in[j].clipped == 0 && share != 0)
            in[j].clipped = clipped / share;
    }
}

void
p2pi_shares_keep(size_t count, const p2p_share *out, p2p_share *in)
{
    for (size_t j = 0; j < count; j++) {
        in[j].share = out[j].share;
        in[j].clipped = fmax(in[j].clipped, out[j].clipped);
        in[j].rejected = out[j].rejected;
    }
}

/* ---- the warning */

/*
 * A small share alone is no reason to warn, because a short gradient or a distant vector in a geometric median has
 * one without being excluded. The site must also have been rejected more than half of the time.
 */
int
p2p_share_warning(const p2p_site_share *site, char *text, size_t cap)
{
    const p2p_share *s = &site->use;

    if (!(s->share < s->weight / 10 && s->rejected > 0.5))
        return 0;
    snprintf(text, cap,
             "the aggregator almost entirely excluded site %u: its share is %ld %% of its weight. The cause may "
             "simply be heterogeneous (non-IID) data",
             (unsigned)site->rank, lround(100 * s->share / s->weight));
    return 1;
}
