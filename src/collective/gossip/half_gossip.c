#include "collective/gossip/half_gossip.h"

#include "collective/encoding.h"
#include "compress/kernels/compress_kernels.h"

typedef struct {
    p2pi_state *references;
    p2pi_state *duals; /* one for each neighbour; NULL: none */
} halves;

/* v = the entries from `at` on of the vector of a member. */
static void
load(const p2pi_state *state, size_t member, size_t at, p2p_vec v)
{
    p2pi_reals_load(state->half, (uint8_t *)p2pi_state_of(state, member).data + 2 * at, v);
}

static p2p_status
store(const p2pi_state *state, size_t member, size_t at, p2p_view v)
{
    const size_t bad = p2pi_reals_store(state->half, v, (uint8_t *)p2pi_state_of(state, member).data + 2 * at);

    if (bad == v.dim)
        return P2P_OK;
    return p2p_fail(P2P_EDIVERGED, "entry %g of \"%s\" is too large for state %s", p2p_vec_get(v, bad), state->name,
                    p2pi_real_name(state->half));
}

/* ---- opening */

static p2p_status
open_array(const p2p_collective *c, const char *name, p2pi_state_kind kind, size_t count, p2pi_state **out)
{
    const p2p_view pairs = { NULL, (c->shape.dim + 1) / 2, P2P_F32 };
    const p2p_status st = p2pi_state_array(&c->comm->states, name, kind, pairs, count, out);

    if (st == P2P_OK)
        (*out)->half = c->comm->storage == P2PI_STORE_F16 ? P2PI_REAL_F16 : P2PI_REAL_BF16;
    return st;
}

static p2p_status
half_open(p2p_collective *c, const p2p_collective_config *config)
{
    halves *self = c->own = p2pi_arena_take(c->comm->arena, sizeof *self);
    const p2p_status st = self != NULL ? p2pi_encoding_open_compact(c, config) : P2P_ENOMEM;

    if (st != P2P_OK)
        return st;
    return open_array(c, config->name, P2PI_STATE_REFERENCES, c->comm->group.degree + 1, &self->references);
}

static p2p_status
half_open_duals(p2p_collective *c)
{
    halves *self = c->own;

    return open_array(c, "edge-duals", P2PI_STATE_DUALS, c->comm->group.degree, &self->duals);
}

/* ---- references */

static p2p_status
half_send(p2p_collective *c, p2p_view x, int change)
{
    const halves *self = c->own;
    const p2p_vec v = p2pi_comm_scratch(c->comm, c->shape);

    if (x.data != NULL && !change) {
        load(self->references, c->comm->group.degree, 0, v);
        p2p_vec_sub(v, x, p2p_view_of(v));
        x = p2p_view_of(v);
    }
    return p2pi_encoding_send(c, P2PI_TO_ALL, x, 1);
}

static p2p_status
half_end_hop(p2p_collective *c, size_t hop)
{
    const halves *self = c->own;
    const p2p_vec v = p2pi_comm_scratch(c->comm, c->shape);
    p2p_status st = P2P_OK;

    (void)hop;
    for (size_t j = 0; j <= c->comm->group.degree && st == P2P_OK; j++) {
        if (!c->comm->group.member[j].heard)
            continue;
        load(self->references, j, 0, v);
        if ((st = p2pi_transfer_add(c->used, j, 1, v)) == P2P_OK)
            st = store(self->references, j, 0, p2p_view_of(v));
    }
    return st;
}

/* ---- Laplacians */

static void
sum_duals(const p2p_collective *c)
{
    const halves *self = c->own;
    p2pi_chunk memory;

    for (size_t at = 0; at < c->shape.dim; at += P2PI_CHUNK) {
        const p2p_vec sum = p2pi_slice(c->dual, at, p2pi_chunk_length(c->shape.dim, at));
        const p2p_vec d = p2pi_chunk_vec(&memory, sum.dim, sum.type);

        p2p_vec_zero(sum);
        for (size_t j = 0; j < c->comm->group.degree; j++) {
            load(self->duals, j, at, d);
            p2p_vec_axpy(sum, 1, p2p_view_of(d));
        }
    }
}

/* For one chunk: s += w_ij (e_i - e_j), and d_ij += gain w_ij (e_i - e_j). */
static p2p_status
add_edge(const p2p_collective *c, size_t j, size_t at, double gain, p2p_vec s)
{
    const halves *self = c->own;
    const p2pi_group *g = &c->comm->group;
    const size_t n = p2pi_chunk_length(c->shape.dim, at);
    p2pi_chunk memory[2];
    const p2p_vec difference = { &memory[0], n, c->shape.type }, v = { &memory[1], n, c->shape.type };

    load(self->references, g->degree, at, difference);
    load(self->references, j, at, v);
    p2p_vec_axpy(difference, -1, p2p_view_of(v));
    p2p_vec_axpy(p2pi_slice(s, at, n), g->weight[j], p2p_view_of(difference));
    if (gain == 0)
        return P2P_OK;
    load(self->duals, j, at, v);
    p2p_vec_axpy(v, gain * g->weight[j], p2p_view_of(difference));
    return store(self->duals, j, at, p2p_view_of(v));
}

static p2p_status
half_laplacian(p2p_collective *c, double gain, const p2pi_state *duals, p2pi_gossip_result out)
{
    const p2p_vec s = p2pi_comm_scratch(c->comm, c->shape);
    const p2pi_group *g = &c->comm->group;
    p2p_status st = P2P_OK;

    p2p_vec_zero(s);
    for (size_t at = 0; at < c->shape.dim; at += P2PI_CHUNK)
        for (size_t j = 0; j < g->degree && st == P2P_OK; j++)
            if (g->member[j].heard)
                st = add_edge(c, j, at, duals != NULL ? gain : 0, s);
    if (duals != NULL)
        sum_duals(c);
    p2pi_gossip_use(p2p_view_of(s), out);
    return st;
}

static void
half_edge_changed(p2p_collective *c)
{
    const halves *self = c->own;

    if (self->duals != NULL)
        sum_duals(c);
}

const p2pi_route p2pi_route_half_gossip = {
    .open = half_open,
    .send = half_send,
    .end_hop = half_end_hop,
    .laplacian = half_laplacian,
    .open_duals = half_open_duals,
    .edge_changed = half_edge_changed,
};
