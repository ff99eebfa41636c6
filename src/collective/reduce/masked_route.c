#include "collective/reduce/masked_route.h"

#include "compress/compressor_traits.h"

static p2p_status
masked_fits(p2pi_comm *comm, const p2p_collective_config *config)
{
    unsigned traits;
    const p2p_status st = p2pi_compressor_traits_of(config->compressor, &traits);

    if (st != P2P_OK)
        return st;
    if (config->route == P2P_ALL_REDUCE && (traits & P2PI_IDENTITY) && config->others == NULL &&
        config->basis == NULL && !(config->flags & (P2P_SILENT | P2P_OPTIONAL)))
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP,
                    "method \"%s\": masks need P2P_ALL_REDUCE with compressor identity, to which every node sends",
                    comm->method);
}

/* c->own is the offset of the vector in the share of this stage. */
static p2p_status
masked_open(p2p_collective *c, const p2p_collective_config *config)
{
    p2pi_share *share = &c->comm->share;

    (void)config;
    c->comm->x->kind = P2PI_STATE_COMMON;
    share->capacity += c->shape.dim;
    share->values = p2pi_arena_array(c->comm->arena, share->capacity, sizeof *share->values);
    if (share->values == NULL || (c->own = p2pi_arena_take(c->comm->arena, sizeof(size_t))) == NULL)
        return P2P_ENOMEM;
    return c->flags & P2P_SUM_ONLY ? P2P_OK : p2pi_comm_vector(c->comm, c->shape.dim, &c->sent);
}

/* An entry that is not finite is no error of this node alone. It makes the sum invalid at all nodes. */
static p2p_status
masked_send(p2p_collective *c, p2p_view x, int change)
{
    p2pi_share *share = &c->comm->share;
    p2pi_counts *counts = &c->comm->hop.counts;

    (void)change;
    if (x.data == NULL)
        return p2p_fail(P2P_EINVAL, "method \"%s\": p2p_send: a masked sum needs a vector of every node",
                        c->comm->method);
    *(size_t *)c->own = share->count;
    p2p_vec_convert((p2p_vec){ share->values + share->count, x.dim, P2P_F64 }, x);
    share->count += x.dim;
    if (c->sent.data != NULL)
        p2p_vec_copy(c->sent, x);
    counts->vectors++;
    counts->bits += (uint64_t)x.dim * share->entry_bits;
    counts->bits_nominal += (double)x.dim * (double)share->entry_bits;
    return P2P_OK;
}

static p2p_status
masked_receive(p2p_collective *c, p2p_vec z)
{
    const double *sums = c->comm->share.values + *(const size_t *)c->own;

    for (size_t i = 0; i < z.dim; i++)
        p2p_vec_set(z, i, sums[i] / (double)c->comm->group.nodes);
    return P2P_OK;
}

const p2pi_route p2pi_route_masked = {
    .fits = masked_fits,
    .open = masked_open,
    .send = masked_send,
    .receive = masked_receive,
};
