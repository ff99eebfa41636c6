/*
 * Pools column statistics in the presence of up to f > 0 Byzantine nodes, any of which could forge a partial sum
 * (robust_columns.h).
 */
#include "tables/provider/robust_columns.h"

#include "core/base/fail.h"
#include "core/node/byzantine/byzantine_agreement.h"
#include "tables/data/profile_bytes.h"
#include "tables/data/profile_sum.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

/* An input is a profile, followed by the checksum of the rows. */
enum { CHECKSUM_BYTES = 4 };

typedef struct {
    char s[16];
} node_name;

struct p2pi_robust_columns {
    const p2pi_node_state *node;
    size_t longest, f;
    p2pi_byzantine_agreement *inputs;
    p2pi_arena *arena;         /* of the profiles */
    uint8_t of[][P2PI_DIGEST]; /* of the last result of each neighbour */
};

static node_name
name_of(size_t rank)
{
    node_name name;

    snprintf(name.s, sizeof name.s, "node %u", (unsigned)rank);
    return name;
}

p2p_status
p2pi_robust_columns_new(p2pi_robust_columns **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                        const p2pi_bulletin_config *config)
{
    p2pi_robust_columns *self = *out = P2PI_COMPONENT(p2pi_robust_columns, node, .longest = config->longest);

    if (self == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_byzantine_agreement_new(&self->inputs, node, outbox, *config));
    self->f = p2pi_byzantine_agreement_tolerated(self->inputs);
    return p2pi_arena_new(&self->arena);
}

void
p2pi_robust_columns_close(p2pi_robust_columns *self)
{
    if (self == NULL)
        return;
    p2pi_byzantine_agreement_destroy(&self->inputs);
    p2pi_arena_destroy(&self->arena);
}

p2pi_bulletin *
p2pi_robust_columns_bulletin(p2pi_robust_columns *self)
{
    return self->inputs != NULL ? p2pi_byzantine_agreement_bulletin(self->inputs) : NULL;
}

/* ---- the agreement */

static p2p_status
begin(p2pi_robust_columns *self, const p2pi_profile *own, uint32_t checksum)
{
    uint8_t *bytes = malloc(self->longest);
    p2pi_writer w;
    p2p_status st;

    if (bytes == NULL)
        return p2pi_fail_memory("columns", self->longest);
    w = p2pi_writer_of(bytes, self->longest);
    p2pi_profile_write(&w, own);
    p2pi_write_uint(&w, checksum, CHECKSUM_BYTES);
    st = w.failed ? p2p_fail(P2P_ENOTSUP, "%zu columns: expected at most %zu bytes of names, levels and sums",
                             own->count, self->longest)
                  : p2pi_byzantine_agreement_begin(self->inputs, bytes, (size_t)(w.at - bytes));
    free(bytes);
    return st;
}

/* Excludes a site from the pooled statistics, and logs p2p_last_error() as the reason. */
static void
leave_out(const p2pi_robust_columns *self, p2pi_site_profiles *sites, size_t rank)
{
    p2pi_node_log(self->node, P2P_LOG_WARNING, "the data set of node %zu is excluded from the scaling: %s", rank,
                  p2p_last_error());
    sites->of[rank] = NULL;
}

static p2p_status
read_input(const p2pi_robust_columns *self, const p2pi_post *input, p2pi_profile *profile, uint32_t *checksum)
{
    if (input == NULL)
        return p2p_fail(P2P_EPROTO, "the nodes did not all receive the same version of its columns");
    const size_t len = input->len > CHECKSUM_BYTES ? input->len - CHECKSUM_BYTES : 0;
    p2pi_reader r = p2pi_reader_of(input->bytes + len, input->len - len);

    P2P_TRY(p2pi_profile_read(profile, input->bytes, len, self->arena));
    *checksum = (uint32_t)p2pi_read_uint(&r, CHECKSUM_BYTES);
    return P2P_OK;
}

static p2p_status
read_profiles(const p2pi_robust_columns *self, p2pi_site_profiles *sites, uint32_t *checksums)
{
    for (size_t rank = 0; rank < sites->nodes; rank++) {
        const p2pi_post *input = p2pi_byzantine_agreement_get(self->inputs, rank);
        p2pi_profile *profile = p2pi_arena_take(self->arena, sizeof *profile);
        p2p_status st = profile != NULL ? P2P_OK : P2P_ENOMEM;

        if (st == P2P_OK) {
            st = read_input(self, input, profile, &checksums[rank]);
            sites->of[rank] = profile;
        }
        if (st == P2P_ENOMEM)
            return st;
        if (st != P2P_OK)
            leave_out(self, sites, rank);
    }
    return P2P_OK;
}

/*
 * Counts the sites with contradictions as faults: they are left out, and each of them fails by itself. Their checksums
 * stay in the result, so that they cannot return with the same rows. If there are
 * more than f, it is unknown which side is right, and all nodes fail.
 */
static p2p_status
exclude_contradictions(p2pi_robust_columns *self, p2pi_site_profiles *sites, const p2pi_profile *usual,
                       p2pi_differences *out)
{
    p2pi_difference *found = p2pi_arena_array(self->arena, sites->nodes, sizeof *found);
    size_t count = 0;

    if (found == NULL)
        return P2P_ENOMEM;
    for (uint32_t rank = 0; rank < sites->nodes; rank++)
        P2P_TRY(p2pi_profiles_find_contradiction(&found[rank], sites, rank));
    for (uint32_t rank = 0; rank < sites->nodes; rank++) {
        p2pi_difference d = found[rank];

        if (d.kind == P2PI_DIFFERS_NOT)
            continue;
        const char *name = sites->of[rank]->columns[d.column].name;

        if (++count > self->f)
            return p2pi_contradiction_refuse(&d, name, p2p_swarm_node_name(self->node->swarm, rank));
        d.column = d.column > 0 ? (uint32_t)p2pi_profile_find(usual, name, d.column) : 0;
        d.kind = rank == self->node->rank ? d.kind : P2PI_DIFFERS_EXCLUDED;
        p2pi_differences_add(out, d);
        sites->of[rank] = NULL;
    }
    return P2P_OK;
}

/* Leaves out the sites whose columns differ from the most common ones, and pools the others robustly. */
static p2p_status
pool_profiles(p2pi_robust_columns *self, p2pi_robust_result *out)
{
    const size_t nodes = p2p_swarm_size(self->node->swarm);
    p2pi_site_profiles sites = { p2pi_arena_array(self->arena, nodes, sizeof *sites.of), nodes, self->f };
    p2pi_profile *result = p2pi_arena_take(self->arena, sizeof *result);
    const p2pi_profile *usual;

    if (sites.of == NULL || result == NULL || read_profiles(self, &sites, out->checksums) != P2P_OK)
        return P2P_ENOMEM;
    usual = p2pi_profiles_usual(&sites);
    for (size_t rank = 0; rank < nodes; rank++) {
        if (sites.of[rank] != NULL &&
            p2pi_profile_compare(usual, "the swarm", sites.of[rank], name_of(rank).s) != P2P_OK)
            leave_out(self, &sites, rank);
        if (sites.of[rank] == NULL)
            out->checksums[rank] = 0;
    }
    P2P_TRY(exclude_contradictions(self, &sites, usual, out->differences));
    for (size_t rank = 0; rank < nodes; rank++) {
        out->rows[rank] = 0;
        if (sites.of[rank] != NULL)
            out->rows[rank] = sites.of[rank]->rows < UINT32_MAX ? (size_t)sites.of[rank]->rows : UINT32_MAX;
    }
    P2P_TRY(p2pi_profiles_confirm(result, &sites, usual, self->arena));
    p2pi_profiles_compare(out->differences, &sites, usual, self->arena);
    p2pi_profiles_find_unprotected(out->differences, &sites, result);
    out->profile = result;
    return P2P_OK;
}

p2p_status
p2pi_robust_columns_advance(p2pi_robust_columns *self, const p2pi_profile *own, p2pi_robust_result *out)
{
    bool done = false;

    out->profile = NULL;
    if (!p2pi_byzantine_agreement_has_begun(self->inputs))
        P2P_TRY(begin(self, own, out->checksums[self->node->rank]));
    P2P_TRY(p2pi_byzantine_agreement_advance(self->inputs, &done));
    if (!done)
        return P2P_OK;
    return pool_profiles(self, out);
}

/* ---- results */

/* Records the result sent by neighbour i, and returns true if more neighbours have sent it than can be faulty. A node
 * that is about to finish the agreement ignores it, because it lacks the differences between the sites. */
bool
p2pi_robust_columns_confirms(p2pi_robust_columns *self, size_t i, const uint8_t *bytes, size_t len)
{
    size_t count = 0;

    crypto_generichash(self->of[i], P2PI_DIGEST, bytes, len, NULL, 0);
    for (size_t k = 0; k < self->node->near.degree; k++)
        count += memcmp(self->of[k], self->of[i], P2PI_DIGEST) == 0;
    return count > p2pi_max_faulty(self->node) && !p2pi_byzantine_agreement_is_ending(self->inputs);
}

p2p_status
p2pi_robust_columns_accept(const p2pi_robust_columns *self, const p2pi_profile *result, const p2pi_profile *own)
{
    P2P_TRY(p2pi_profile_admits(result, self->f, own, name_of(self->node->rank).s));
    for (size_t i = 1; i < own->count; i++) {
        const p2pi_column_profile *all = &result->columns[p2pi_profile_find(result, own->columns[i].name, i)];
        const char *level = p2pi_profile_new_level(all, &own->columns[i]);

        if (level != NULL)
            p2pi_node_log(self->node, P2P_LOG_WARNING,
                          "%s has levels such as \"%.40s\" that fewer than %zu sites have: a robust swarm gives them "
                          "no feature",
                          p2pi_profile_mention(own, i).s, level, self->f + 1);
    }
    return P2P_OK;
}
