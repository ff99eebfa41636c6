/*
 * Combines the aggregator shares last reported by each node into the influence of each site on the whole swarm
 * (share_table.h).
 */
#include "tables/solve/share_table.h"

#include "core/base/fail.h"

#include <stdlib.h>
#include <string.h>

/* A sum of the shares of one site over some reports. */
typedef struct {
    p2p_share sum;
    size_t count;
} total;

typedef struct {
    p2p_site_share *reported;
    size_t count;
    total own, others;
    double weight; /* sum over the reports of all nodes that others have heard */
} share_row;

struct p2pi_share_table {
    size_t nodes;
    const unsigned char *ignored;
    p2p_site_share *joined;
    share_row row[];
};

p2pi_share_table *
p2pi_share_table_new(size_t nodes, const unsigned char *ignored)
{
    p2pi_share_table *self = calloc(1, sizeof *self + nodes * sizeof *self->row);

    if (self == NULL)
        return NULL;
    self->nodes = nodes;
    self->ignored = ignored;
    if ((self->joined = calloc(nodes, sizeof *self->joined)) == NULL)
        p2pi_share_table_destroy(&self);
    return self;
}

void
p2pi_share_table_destroy(p2pi_share_table **self)
{
    if (*self == NULL)
        return;
    for (size_t i = 0; i < (*self)->nodes; i++)
        free((*self)->row[i].reported);
    free((*self)->joined);
    free(*self);
    *self = NULL;
}

p2p_status
p2pi_share_table_take(p2pi_share_table *self, size_t rank, const p2p_report_details *report)
{
    share_row *row = &self->row[rank];
    const size_t bytes = report->share_count * sizeof *report->shares;
    p2p_site_share *copy = row->reported;

    if (report->share_count == 0)
        return P2P_OK;
    for (size_t k = 0; k < report->share_count; k++)
        if (report->shares[k].rank >= self->nodes)
            return p2p_fail(P2P_EINVAL, "monitor: share of site %u: expected 0 to %zu",
                            (unsigned)report->shares[k].rank, self->nodes - 1);
    if (report->share_count > row->count && (copy = realloc(copy, bytes)) == NULL)
        return p2pi_fail_memory("monitor", bytes);
    row->reported = memcpy(copy, report->shares, bytes);
    row->count = report->share_count;
    return P2P_OK;
}

static void
add_to_total(total *t, const p2p_share *use)
{
    t->sum.weight += use->weight;
    t->sum.share += use->share;
    t->sum.clipped += use->clipped;
    t->sum.rejected += use->rejected;
    t->count++;
}

/* Returns true if other nodes report on the site, and none of them has ever had its vector. */
static bool
is_unheard(const share_row *site)
{
    return site->others.count > 0 && site->others.sum.weight == 0;
}

static void
add_reports(p2pi_share_table *self)
{
    for (size_t i = 0; i < self->nodes; i++)
        self->row[i] = (share_row){ .reported = self->row[i].reported, .count = self->row[i].count };
    for (size_t i = 0; i < self->nodes; i++)
        for (size_t k = 0; k < self->row[i].count; k++) {
            const p2p_site_share *s = &self->row[i].reported[k];
            share_row *site = &self->row[s->rank];

            if (self->ignored == NULL || !self->ignored[i])
                add_to_total(s->rank == i ? &site->own : &site->others, &s->use);
        }
    for (size_t i = 0; i < self->nodes; i++)
        for (size_t k = 0; k < self->row[i].count && !is_unheard(&self->row[i]); k++)
            self->row[self->row[i].reported[k].rank].weight += self->row[i].reported[k].use.weight;
}

/*
 * A site's share is its weight times the ratio of reported share to reported weight, normalised to sum to 1. Its own
 * report is used only if no other node has reported on it.
 */
size_t
p2pi_share_table_join(p2pi_share_table *self, const p2p_site_share **shares)
{
    double weights = 0, sum = 0;
    size_t count = 0;

    add_reports(self);
    for (size_t i = 0; i < self->nodes; i++) {
        const share_row *site = &self->row[i];
        const total *t = site->others.count > 0 ? &site->others : &site->own;
        const double share = t->sum.weight > 0 ? site->weight * t->sum.share / t->sum.weight : 0;

        if (t->count == 0)
            continue;
        self->joined[count++] = (p2p_site_share){ (uint32_t)i,
                                                  { .weight = site->weight,
                                                    .share = share,
                                                    .clipped = t->sum.clipped / (double)t->count,
                                                    .rejected = t->sum.rejected / (double)t->count } };
        weights += site->weight;
        sum += share;
    }
    for (size_t k = 0; k < count; k++) {
        self->joined[k].use.weight /= weights != 0 ? weights : 1;
        self->joined[k].use.share /= sum != 0 ? sum : 1;
    }
    *shares = self->joined;
    return count;
}
