/*
 * Accumulates each group member's *share*, the coefficient that the aggregator gave to its vector. Round k counts
 * k + 1 times, because early rounds matter little for the final model.
 *
 * The members of a group are numbered: 0 to degree - 1 are the neighbours, and `degree` is this node itself.
 */
#include "core/collective/share_tally.h"

typedef struct {
    p2p_share sum;
    double vectors;
} member_sums;

struct p2pi_share_tally {
    const p2pi_group *group;
    member_sums *of;
    p2p_site_share *means;
};

p2pi_share_tally *
p2pi_share_tally_new(const p2pi_group *group, p2pi_arena *arena)
{
    p2pi_share_tally *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    self->group = group;
    self->of = p2pi_arena_array(arena, group->degree + 1, sizeof *self->of);
    self->means = p2pi_arena_array(arena, group->degree + 1, sizeof *self->means);
    return self->of != NULL && self->means != NULL ? self : NULL;
}

void
p2pi_share_tally_add(p2pi_share_tally *self, size_t count, const size_t *members, const p2p_share *shares)
{
    const double times = (double)self->group->round + 1;

    for (size_t i = 0; i < count; i++) {
        member_sums *m = &self->of[members[i]];

        m->sum.weight += times * shares[i].weight;
        m->sum.share += times * shares[i].share;
        m->sum.clipped += shares[i].clipped;
        m->sum.rejected += shares[i].rejected;
        m->vectors++;
    }
}

/*
 * Normalise the weights and shares by the total weight, and the clipping and rejection counts by each member's number
 * of vectors. Returns the number of members, or 0 before the first result.
 */
size_t
p2pi_share_tally_means(p2pi_share_tally *self, const p2p_site_share **means)
{
    const p2pi_group *g = self->group;
    double total = 0;

    for (size_t i = 0; i <= g->degree; i++)
        total += self->of[p2pi_group_ordered(g, i)].sum.weight;
    for (size_t i = 0; i <= g->degree && total > 0; i++) {
        const size_t j = p2pi_group_ordered(g, i);
        const p2p_share *sum = &self->of[j].sum;
        const double vectors = self->of[j].vectors > 0 ? self->of[j].vectors : 1;

        self->means[i].rank = g->member[j].node;
        self->means[i].use = (p2p_share){ .weight = sum->weight / total,
                                          .share = sum->share / total,
                                          .clipped = sum->clipped / vectors,
                                          .rejected = sum->rejected / vectors };
    }
    *means = self->means;
    return total > 0 ? g->degree + 1 : 0;
}

p2p_status
p2pi_share_tally_memory(p2pi_share_tally *self, p2pi_memory_fn *visit, void *user)
{
    return visit(user, "shares", self->of, (self->group->degree + 1) * sizeof *self->of);
}
