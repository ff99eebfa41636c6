/*
 * Applies the swarm's aggregator R to the vectors of a node and its neighbours (the *members*), which is called
 * screening. If too few vectors remain, the result is the node's own.
 *
 * The members of a group are numbered: 0 to degree - 1 are the neighbours, and `degree` is this node itself.
 */
#include "core/collective/screening.h"

#include "core/aggregate/aggregator_family.h"
#include "core/aggregate/columns.h"
#include "core/aggregate/shares.h"
#include "core/base/fail.h"

#include <math.h>

static p2p_status
open_rule(p2pi_screening *self, const char *spec, size_t count, p2p_view shape)
{
    const p2p_status st = p2p_aggregator_new(&self->rule, spec, count, shape.dim, shape.type);

    return st == P2P_EINVAL ? p2pi_fail_context(st, "node %u", (unsigned)self->group->rank) : st;
}

bool
p2pi_screening_has_memory(const p2pi_screening *self)
{
    return p2pi_aggregator_memory(self->rule).data != NULL;
}

static p2p_status
take_memory(p2pi_screening *self, p2pi_states *states)
{
    const size_t count = self->group->degree + 1;
    const p2p_vec memory = p2pi_aggregator_memory(self->rule);

    self->vectors = p2pi_arena_array(states->arena, count, sizeof *self->vectors);
    self->weights = p2pi_arena_array(states->arena, count, sizeof *self->weights);
    self->members = p2pi_arena_array(states->arena, count, sizeof *self->members);
    self->tally = p2pi_share_tally_new(self->group, states->arena);
    if (self->vectors == NULL || self->weights == NULL || self->members == NULL || self->tally == NULL)
        return P2P_ENOMEM;
    return memory.data != NULL ? p2pi_state_add(states, "aggregator", P2PI_STATE_OWN, memory, NULL) : P2P_OK;
}

/* Open the aggregator. A worker opens it only briefly, so that it refuses the same specs as the root. */
p2p_status
p2pi_screening_init(p2pi_screening *self, p2pi_group *group, const char *spec, p2p_view shape, p2pi_states *states)
{
    const bool root = p2pi_group_is_root(group);
    p2p_spec parsed = { 0 };
    p2p_status st = spec != NULL ? p2pi_aggregator_parse(spec, &parsed) : P2P_OK;

    *self = (p2pi_screening){ .group = group, .spec = "mean" };
    if (st != P2P_OK || !(parsed.traits & P2P_SPEC_ROBUST))
        return st;
    P2P_TRY(open_rule(self, spec, root ? group->degree : group->nodes - 1, shape));
    if ((self->spec = p2pi_arena_text(states->arena, parsed.s)) == NULL)
        return P2P_ENOMEM;
    self->robust = true;
    if (root)
        return take_memory(self, states);
    p2p_aggregator_destroy(&self->rule);
    return P2P_OK;
}

p2p_status
p2pi_screening_for_gossip(p2pi_screening *self, p2p_view shape, p2pi_states *states)
{
    if (self->robust && p2pi_aggregator_is_for_gradients(self->spec))
        return p2p_fail(P2P_ENOTSUP,
                        "aggregator \"%s\" compares the lengths of gradients, but a gossip method mixes models; use "
                        "aggregator trimmed-mean",
                        self->spec);
    self->gossip = self->robust;
    if (!self->robust || self->rule != NULL)
        return P2P_OK;
    P2P_TRY(open_rule(self, self->spec, self->group->degree, shape));
    return take_memory(self, states);
}

static bool
is_present(const p2pi_state *vectors, const p2pi_group_member *member)
{
    return vectors->kind == P2PI_STATE_REFERENCES ? member->alive : member->heard;
}

/*
 * Aggregate the collected vectors into z. With too few vectors, fall back on this node's, because any other may come
 * from an attacker. Test: with_too_few_vectors_a_server_ignores_node_0.
 */
static p2p_status
apply(p2pi_screening *self, const p2pi_state *vectors, size_t count, p2p_vec z)
{
    p2p_status st;

    self->weights[0] = fmin(self->weights[0], 1); /* a sum of all weights may round to more */
    p2p_aggregator_round(self->rule, self->group->seed, self->group->round);
    st = p2p_aggregator_apply(self->rule, self->vectors[0], count - 1, self->vectors + 1, self->weights, z);
    if (st == P2P_OK)
        p2pi_share_tally_add(self->tally, count, self->members, p2pi_aggregator_shares(self->rule));
    if (st == P2P_EINVAL && p2pi_columns_unsound(self->vectors[0]) < z.dim)
        return P2P_EDIVERGED; /* the message names the entry that is out of range */
    if (st != P2P_ENOTSUP)
        return st;
    p2p_vec_copy(z, p2p_view_of(p2pi_state_of(vectors, self->group->degree)));
    return P2P_OK;
}

p2p_status
p2pi_screen_neighbours(p2pi_screening *self, const p2pi_state *vectors, p2p_vec z)
{
    const p2pi_group *g = self->group;
    const size_t *refused;
    size_t count = 1;
    p2p_status st;

    self->vectors[0] = p2p_view_of(p2pi_state_of(vectors, g->degree));
    self->members[0] = g->degree;
    self->weights[0] = g->weight[g->degree];
    for (size_t j = 0; j < g->degree; j++)
        if (is_present(vectors, &g->member[j])) {
            self->members[count] = j;
            self->vectors[count] = p2p_view_of(p2pi_state_of(vectors, j));
            self->weights[count++] = g->weight[j];
        } else {
            self->weights[0] += g->weight[j];
        }
    st = apply(self, vectors, count, z);
    for (size_t i = p2p_aggregator_refused(self->rule, &refused); i-- > 0;)
        g->member[self->members[1 + refused[i]]].refused = 1;
    return st;
}

/*
 * Fail if an entry is non-zero at too few nodes (its owners) for the aggregator to verify it. A node judges only the
 * entries that it has itself, so a Byzantine node cannot invent one that ends the run.
 */
static p2p_status
check_owners(const p2pi_screening *self, p2p_view own, size_t count)
{
    for (size_t k = 0; k < own.dim && count > self->few_owners; k++) {
        size_t owners = 0;

        for (size_t i = 0; i < count; i++)
            owners += p2p_vec_get(self->vectors[i], k) != 0;
        if (owners <= self->few_owners && p2p_vec_get(own, k) != 0)
            return p2p_fail(P2P_ENOTSUP,
                            "`max-byzantine` cannot protect this variational inequality: only %zu of %zu operators "
                            "%s entry %zu, so the other nodes cannot verify it; remove `max-byzantine`, or set "
                            "`allow-unprotected-variables` to yes to accept the risk",
                            owners, count, owners > 1 ? "have" : "has", k);
    }
    return P2P_OK;
}

/*
 * z = R(all members), with the weights of the sites. The first vector takes the place of the aggregator's own one,
 * which the aggregator cannot refuse.
 */
p2p_status
p2pi_screen_all(p2pi_screening *self, const p2pi_state *vectors, p2p_vec z)
{
    const p2pi_group *g = self->group;
    size_t count = 0;
    double total = 0;

    for (size_t i = 0; i <= g->degree; i++) {
        const size_t j = p2pi_group_ordered(g, i);
        const p2p_view v = p2p_view_of(p2pi_state_of(vectors, j));

        if (!is_present(vectors, &g->member[j]))
            continue;
        self->members[count] = j;
        if (count > 0 || p2pi_columns_unsound(v) == v.dim) {
            total += self->weights[count] = self->sites != NULL ? self->sites[g->member[j].node] : 1;
            self->vectors[count++] = v;
        } else
            g->member[j].refused = 1;
    }
    for (size_t i = 0; i < count; i++)
        self->weights[i] /= total;
    if (g->round == 0 && self->few_owners > 0 &&
        check_owners(self, p2p_view_of(p2pi_state_of(vectors, g->degree)), count) != P2P_OK)
        return P2P_ENOTSUP;
    p2pi_aggregator_use_precond(self->rule, self->precond);
    return count > 0 ? apply(self, vectors, count, z) : P2P_OK;
}
