/* The communicator (`comm`), which holds what all collectives of one method share on a node, as in MPI. */
#include "core/collective/communicator.h"

#include <stdio.h>

p2p_status
p2pi_comm_init(p2pi_comm *self, p2p_vec x, const char *aggregator, const char *channel)
{
    const size_t members = self->group.degree + 1;

    self->states.arena = self->arena;
    self->hop.group = &self->group;
    self->shape = (p2p_view){ NULL, x.dim, x.type };
    if ((self->source = p2pi_arena_array(self->arena, 2 * members, sizeof *self->source)) == NULL ||
        (self->weight = p2pi_arena_array(self->arena, members, sizeof *self->weight)) == NULL)
        return P2P_ENOMEM;
    self->target = self->source + members;
    P2P_TRY(p2pi_pool_reserve(self->pool, p2pi_bytes_of(x)));
    if (channel != NULL)
        P2P_TRY(p2pi_radio_open(&self->radio, channel, self->group.seed, self->arena));
    P2P_TRY(p2pi_screening_init(&self->screening, &self->group, aggregator, self->shape, &self->states));
    return p2pi_state_add(&self->states, "x", P2PI_STATE_OWN, x, &self->x);
}

p2p_status
p2pi_comm_compressor(const p2pi_comm *self, const char *spec, size_t dim, p2p_compressor **out)
{
    const p2p_vector_shape shape = { dim > 0 ? dim : self->shape.dim, self->shape.type, self->group.nodes };
    p2pi_layers layers = { 0 };

    if (shape.dim == self->shape.dim)
        p2p_problem_layers(self->problem, &layers.count, &layers.at);
    return p2pi_pool_compressor(self->pool, spec, layers, &shape, out);
}

p2p_status
p2pi_comm_vector(const p2pi_comm *self, size_t dim, p2p_vec *out)
{
    *out = (p2p_vec){ NULL, dim > 0 ? dim : self->shape.dim, self->shape.type };
    out->data = p2pi_arena_array(self->arena, out->dim, p2p_dtype_size(out->type));
    return out->data != NULL ? P2P_OK : P2P_ENOMEM;
}

p2p_status
p2pi_comm_share_states(p2pi_comm *self, p2pi_transfer *t, unsigned which)
{
    char name[P2P_TEXT_MAX];
    const char *part;
    p2p_vec value;

    t->listed = which;
    for (size_t i = 0; p2p_compressor_state(t->compressor, i, &part, &value); i++)
        if (which >> i & 1) {
            snprintf(name, sizeof name, "slot%u.%s", (unsigned)t->id, part);
            P2P_TRY(p2pi_state_add(&self->states, name, P2PI_STATE_COMMON, value, NULL));
        }
    return P2P_OK;
}

static p2p_status
visit_transfer(p2pi_transfer *t, p2pi_memory_fn *visit, void *user)
{
    char name[P2P_TEXT_MAX];
    const char *part;
    p2p_vec value;

    for (size_t i = 0; t->compressor && p2p_compressor_state(t->compressor, i, &part, &value); i++) {
        snprintf(name, sizeof name, "slot%u.%s", (unsigned)t->id, part);
        if (!(t->listed >> i & 1))
            P2P_TRY(visit(user, name, value.data, p2pi_bytes_of(value)));
    }
    return P2P_OK;
}

/* Visit every block of memory that belongs in a checkpoint. */
p2p_status
p2pi_comm_memory(p2pi_comm *self, p2pi_memory_fn *visit, void *user)
{
    p2pi_counts *c = &self->hop.counts;

    for (const p2pi_state *s = self->states.first; s != NULL; s = s->next)
        P2P_TRY(visit(user, s->name, s->first.data, s->count * s->stride));
    for (p2pi_transfer *t = self->hop.opened; t != NULL; t = t->next)
        P2P_TRY(visit_transfer(t, visit, user));
    if (self->group.cycles != NULL)
        P2P_TRY(visit(user, "epochs", self->group.cycles, (self->group.degree + 1) * sizeof *self->group.cycles));
    if (self->screening.tally != NULL)
        P2P_TRY(p2pi_share_tally_memory(self->screening.tally, visit, user));
    P2P_TRY(visit(user, "bits", &c->bits, sizeof c->bits));
    P2P_TRY(visit(user, "bits.nominal", &c->bits_nominal, sizeof c->bits_nominal));
    P2P_TRY(visit(user, "vectors", &c->vectors, sizeof c->vectors));
    return visit(user, "overloads", &c->overloads, sizeof c->overloads);
}
