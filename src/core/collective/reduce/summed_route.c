/*
 * The all-reduce for compressors whose messages can be summed. Each layer has its own all-reduce, and all of them
 * share the same hops.
 */
#include "core/collective/reduce/summed_route.h"

#include "core/base/spec.h"
#include "core/collective/encoding.h"
#include "core/collective/filtering.h"
#include "core/collective/reduce/all_reduce.h"
#include "core/compress/compressor_traits.h"

#include <stdio.h>
#include <string.h>

static p2p_status
summed_fits(p2pi_comm *comm, const p2p_collective_config *config)
{
    unsigned traits;

    P2P_TRY(p2pi_compressor_traits_of(config->compressor, &traits));
    p2pi_group_find_ring(&comm->group);
    if (comm->group.graph == P2PI_ANY_GRAPH)
        return p2p_fail(P2P_ENOTSUP, "an all-reduce needs a static ring, star or complete topology");
    if (traits & P2PI_HAS_LAYERWISE)
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\": its all-reduce uses one compressor for all layers, and layers=yes applies it "
                        "to each layer separately: remove layer, granularity and layers(..)",
                        comm->method);
    if (config->dim == 0 || (config->flags & P2P_COLLECTIVE_ONE_MODEL))
        comm->x->kind = P2PI_STATE_COMMON;
    return P2P_OK;
}

static p2p_status
open_layer(p2p_collective *c, const char *spec, unsigned traits, size_t stream, const p2p_layer *layer)
{
    char text[P2PI_SPEC_MAX];
    p2pi_transfer *t;

    snprintf(text, sizeof text, "%s%crows=%zu", spec, strchr(spec, ':') ? ',' : ':', layer->rows);
    P2P_TRY(
        p2pi_all_reduce_open(c->comm, traits & P2PI_NEEDS_ROWS ? text : spec, stream, layer->rows * layer->cols, &t));
    if (c->transfers == NULL)
        c->transfers = t;
    if (p2pi_all_reduce_hops(t) > c->hops)
        c->hops = p2pi_all_reduce_hops(t);
    return P2P_OK;
}

/*
 * Open an all-reduce per layer if requested. Uncompressed layers are merged into one, unless a radio channel has to
 * divide its power among them.
 */
static p2p_status
summed_open(p2p_collective *c, const p2p_collective_config *config)
{
    const p2p_layer whole = { .name = "x", .rows = c->shape.dim, .cols = 1, .offset = 0, .flags = 0 },
                    *layer = &whole;
    p2pi_comm *comm = c->comm;
    size_t layers = 1;
    unsigned traits;

    P2P_TRY(p2pi_compressor_traits_of(config->compressor, &traits));
    if (comm->radio != NULL && config->power != NULL)
        p2pi_radio_split(comm->radio, *config->power);
    if ((c->flags & P2P_COLLECTIVE_BY_LAYERS) && config->dim == 0 &&
        (!(traits & P2PI_IDENTITY) || comm->radio != NULL))
        p2p_problem_layers(comm->problem, &layers, &layer);
    for (size_t l = 0; l < layers; l++)
        P2P_TRY(
            open_layer(c, config->compressor, traits, (config->stream > 0 ? config->stream - 1 : 0) + l, &layer[l]));
    P2P_TRY(p2pi_comm_vector(comm, c->shape.dim, &c->sent));
    P2P_TRY(p2pi_comm_vector(comm, c->shape.dim, &c->result));
    return p2pi_encoding_open_memory(c, config);
}

/* Send this hop's message for each layer. Only hop 0 gets x. */
static p2p_status
send_layers(p2p_collective *c, size_t hop, p2p_view x)
{
    p2pi_transfer *t = c->transfers;

    for (size_t at = 0; at < c->shape.dim; at += t->shape.dim, t = t->next)
        P2P_TRY(p2pi_all_reduce_send(t, hop, hop == 0 ? p2pi_subview(x, at, t->shape.dim) : t->shape));
    return P2P_OK;
}

static p2p_status
summed_next_hop(p2p_collective *c, size_t hop)
{
    return send_layers(c, hop, c->shape);
}

static bool
needs_own_message(const p2p_collective *c)
{
    return c->memory == P2P_MEMORY_ERROR_FEEDBACK || !(c->flags & P2P_COLLECTIVE_SUM_ONLY);
}

/*
 * Begin the all-reduce of x, plus the stored error if there is error feedback. Until the last hop, c->sent is the
 * vector before compression.
 */
static p2p_status
summed_send(p2p_collective *c, p2p_view x, bool change)
{
    const p2pi_group *g = &c->comm->group;

    if (x.data == NULL || change || g->chosen != NULL)
        return p2p_fail(P2P_EINVAL, "p2p_collective_send: P2P_COLLECTIVE_SUMMED needs a vector from every node");
    if (needs_own_message(c)) {
        p2p_vec_copy(c->sent, x);
        x = p2p_view_of(c->sent);
    }
    if (c->memory == P2P_MEMORY_ERROR_FEEDBACK)
        p2p_vec_axpy(c->sent, 1, p2p_view_of(c->stored));
    p2pi_filter_note(c, x, NULL);
    if (!p2pi_is_single_entry(c))
        c->comm->hop.counts.vectors += g->graph == P2PI_RING ? 2 * (double)(g->nodes - 1) / (double)g->nodes : 1;
    return send_layers(c, 0, x);
}

/*
 * Decode the mean of one layer, and its compression error if that is wanted. If the all-reduce is lost, a common
 * model gets no update, and a node with its own model uses its own vector.
 */
static p2p_status
finish_layer(p2p_collective *c, p2pi_transfer *t, p2p_vec mean, size_t at, p2p_vec errors)
{
    const p2p_vec error = errors.data != NULL ? p2pi_subvector(errors, at, t->shape.dim) : errors;

    if (!p2pi_all_reduce_is_lost(t))
        return p2pi_all_reduce_finish(t, mean, error);
    p2p_vec_zero(mean);
    if (error.data != NULL) {
        p2p_vec_zero(error);
        p2p_vec_copy(c->comm->x->kind == P2PI_STATE_COMMON ? error : mean,
                     p2p_view_of(p2pi_subvector(c->sent, at, t->shape.dim)));
    }
    return P2P_OK;
}

static p2p_status
finish_layers(p2p_collective *c, p2p_vec means, p2p_vec errors)
{
    p2pi_transfer *t = c->transfers;

    for (size_t at = 0; at < c->shape.dim; at += t->shape.dim, t = t->next)
        P2P_TRY(finish_layer(c, t, p2pi_subvector(means, at, t->shape.dim), at, errors));
    return P2P_OK;
}

static p2p_status
summed_end_hop(p2p_collective *c, size_t hop)
{
    const p2p_vec error = p2pi_comm_scratch(c->comm, c->shape);
    p2pi_transfer *t = c->transfers;

    for (size_t at = 0; at < c->shape.dim; at += t->shape.dim, t = t->next)
        P2P_TRY(p2pi_all_reduce_receive(t));
    if (hop + 1 < c->hops || !needs_own_message(c))
        return P2P_OK;
    P2P_TRY(finish_layers(c, c->result, error));
    if (c->memory == P2P_MEMORY_ERROR_FEEDBACK)
        p2p_vec_copy(c->stored, p2p_view_of(c->sent));
    p2p_vec_axpy(c->sent, -1, p2p_view_of(error));
    if (c->memory == P2P_MEMORY_ERROR_FEEDBACK)
        p2p_vec_axpy(c->stored, -1, p2p_view_of(c->sent));
    return P2P_OK;
}

/* Store the mean in z. If only the mean is needed, it is decoded directly into z. This saves a vector and a pass. */
static p2p_status
summed_receive(p2p_collective *c, p2p_vec z)
{
    if (!needs_own_message(c))
        return finish_layers(c, z, (p2p_vec){ 0 });
    p2p_vec_copy(z, p2p_view_of(c->result));
    return P2P_OK;
}

const p2pi_route p2pi_route_summed = {
    .fits = summed_fits,
    .open = summed_open,
    .send = summed_send,
    .next_hop = summed_next_hop,
    .end_hop = summed_end_hop,
    .receive = summed_receive,
};
