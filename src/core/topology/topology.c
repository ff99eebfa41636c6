/* Accessors of a constructed topology, such as its size and neighbourhoods, and its hash and destructor. */
#include "core/base/fnv.h"
#include "core/topology/graph.h"
#include "core/topology/schedule.h"

#include <p2popt/internal/topology_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdlib.h>
#include <string.h>

void
p2p_topology_destroy(p2p_topology **self)
{
    p2p_topology *t = *self;

    if (t == NULL)
        return;
    for (size_t i = 0; t->names != NULL && i < t->nodes; i++)
        free(t->names[i]);
    free(t->names);
    free(t->schedule);
    free(t->self);
    free(t->weights);
    free(t->peers);
    free(t->start);
    free(t);
    *self = NULL;
}

size_t
p2p_topology_size(const p2p_topology *self)
{
    return self->nodes;
}

size_t
p2p_topology_edges(const p2p_topology *self)
{
    return self->edges;
}

p2p_neighbourhood
p2p_topology_at(const p2p_topology *self, size_t node)
{
    size_t first = self->start[node];
    p2p_neighbourhood here = { .degree = self->start[node + 1] - first,
                               .peers = self->peers + first,
                               .weights = self->weights + first,
                               .self_weight = self->self[node] };

    return here;
}

const char *
p2p_topology_node_name(const p2p_topology *self, size_t node)
{
    return self->names ? self->names[node] : NULL;
}

const char *
p2p_topology_spec(const p2p_topology *self)
{
    return self->spec;
}

const char *
p2p_topology_mixing(const p2p_topology *self)
{
    return self->mixing;
}

const char *
p2p_topology_notice(const p2p_topology *self)
{
    return self->notice;
}

size_t
p2p_topology_diameter(const p2p_topology *self)
{
    return self->diameter;
}

/* FNV-1a over the eight bytes of v, lowest first. */
static uint64_t
mix_in(uint64_t hash, uint64_t v)
{
    for (int shift = 0; shift < 64; shift += 8)
        hash = p2pi_fnv64_step(hash, v >> shift & 0xff);
    return hash;
}

static uint64_t
bits_of(double x)
{
    uint64_t bits;

    memcpy(&bits, &x, sizeof bits);
    return bits;
}

/*
 * Hashes a schedule, which gives each round's weights in a time-varying or directed graph. A periodic schedule is
 * identified by its table of weights, and a random one by its seed and edge probability.
 */
static uint64_t
mix_in_schedule(uint64_t hash, const struct p2pi_schedule *s, size_t edges)
{
    hash = mix_in(mix_in(mix_in(hash, s->traits), s->seed), bits_of(s->p));
    for (size_t k = 0; k < s->period * 2 * edges; k++)
        hash = mix_in(hash, bits_of(s->table[k]));
    return hash;
}

uint64_t
p2p_topology_hash(const p2p_topology *self)
{
    uint64_t hash = mix_in(P2PI_FNV64_START, self->nodes);

    for (size_t i = 0; i < self->nodes; i++) {
        hash = mix_in(hash, bits_of(self->self[i]));
        for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
            if (self->peers[k] > i) {
                hash = mix_in(hash, (uint64_t)i << 32 | self->peers[k]);
                hash = mix_in(hash, bits_of(self->weights[k]));
            }
    }
    return self->schedule ? mix_in_schedule(hash, self->schedule, self->edges) : hash;
}
