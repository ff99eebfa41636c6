/* The topology registry, and the construction of a topology from a spec. */
#include "core/base/spec_reader.h"
#include "core/topology/files/graph_files.h"
#include "core/topology/generator.h"
#include "core/topology/graph.h"
#include "core/topology/schedule.h"
#include "core/topology/site_names.h"

#include "core/base/fail.h"
#include "core/base/text.h"

#include <p2popt/internal/topology_details.h>
#include <stdio.h>
#include <stdlib.h>

#define P2P_TOPOLOGY(name) extern const p2pi_generator p2pi_topology_##name;
#include "core/topology/topologies.def"
#undef P2P_TOPOLOGY

static const p2pi_generator *const generators[] = {
#define P2P_TOPOLOGY(name) &p2pi_topology_##name,
#include "core/topology/topologies.def"
#undef P2P_TOPOLOGY
};

/* Draws of a random graph before giving up on a connected one. */
enum { DRAWS = 100 };

const p2p_component_info *
p2pi_topology_entry(size_t i)
{
    return i < sizeof generators / sizeof *generators ? &generators[i]->entry : NULL;
}

/* Build the edges; a random graph is drawn again, with the next round of the stream, until it is connected. */
static p2p_status
draw_edges(const p2pi_generator *g, const void *param, size_t nodes, uint64_t seed, p2pi_edges *edges)
{
    const p2pi_wanted_weights wanted = edges->wanted;
    const char *const *sites = edges->sites;

    if (nodes == 0 && !(g->traits & P2PI_OWN_SIZE))
        return p2p_fail(P2P_EINVAL, "topology \"%s\": the number of nodes is missing; expected at least 1",
                        g->entry.name);
    for (uint32_t attempt = 0; attempt < DRAWS; attempt++) {
        p2p_random draw = p2p_random_open(seed, P2P_NODE_SHARED, attempt, P2P_STREAM_TOPOLOGY);
        p2pi_draws draws = p2pi_draws_of(&draw);
        const p2pi_graph_request request = { param, nodes, &draws };
        bool connected = false;

        p2pi_edges_clear(edges);
        edges->wanted = wanted;
        edges->sites = sites;
        edges->arcs = (g->traits & P2PI_ARCS) != 0;
        if (!(g->traits & P2PI_OWN_SIZE))
            P2P_TRY(p2pi_edges_set_nodes(edges, nodes));
        P2P_TRY(g->build(&request, edges));
        if (!(g->traits & P2PI_RANDOM))
            return P2P_OK;
        P2P_TRY(p2pi_edges_connected(edges, &connected));
        if (connected)
            return P2P_OK;
    }
    return p2p_fail(P2P_EINVAL, "topology \"%s\": none of %d draws of %zu nodes was connected; expected more edges",
                    g->entry.name, DRAWS, edges->nodes);
}

/* A time-varying or directed graph takes its weights from its schedule, so a mixing rule would have no effect. */
static p2p_status
check_mixing(const p2p_topology *self, const char *mixing)
{
    if (self->schedule == NULL || p2pi_mixing_wants(mixing) == P2PI_MIXING_WEIGHTS)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "topology \"%s\": its edge weights are determined by the round: mixing \"%.80s\" has no effect; "
                    "expected auto",
                    self->spec, mixing);
}

/* Adds the spec, the mixing matrix and the diameter. param and seed are passed to the generator's schedule. */
static p2p_status
finish(p2p_topology *self, const char *spec, const char *mixing, const p2pi_generator *g, const void *param,
       uint64_t seed)
{
    p2pi_text_append(self->spec, sizeof self->spec, "%s", spec);
    for (char *c = self->spec; *c != '\0'; c++)
        *c = (unsigned char)*c < ' ' ? '?' : *c;
    self->spec_traits = g != NULL ? g->spec_traits : 0;
    self->transitive = g != NULL && (g->traits & P2PI_TRANSITIVE);
    if (g != NULL && g->laplacian != NULL && self->nodes > 1)
        g->laplacian(self->nodes, &self->low, &self->high);
    if (g != NULL && g->schedule != NULL)
        P2P_TRY(g->schedule(param, seed, self));
    P2P_TRY(check_mixing(self, mixing));
    P2P_TRY(p2pi_topology_mix(self, mixing));
    if (self->schedule != NULL)
        snprintf(self->mixing, sizeof self->mixing, "%s",
                 self->schedule->traits & P2P_TOPOLOGY_PUSH ? "push" : "by round");
    return p2pi_topology_find_diameter(self);
}

/* Builds a topology from an edge list. *out is NULL on failure. g is NULL if no generator made the edges. */
static p2p_status
make(p2p_topology **out, p2pi_edges *edges, const char *spec, const char *mixing, const p2pi_generator *g,
     const void *param, uint64_t seed)
{
    p2p_status st = p2pi_topology_assemble(out, edges);

    /* A generator may repeat an edge, so drop the notice about duplicates. */
    if (st == P2P_OK && g != NULL && edges->source[0] == '\0')
        snprintf((*out)->notice, sizeof(*out)->notice, "%s", edges->notice);
    if (st == P2P_OK && (*out)->weighted && edges->source[0] != '\0')
        st = p2pi_topology_note_weights(*out);
    if (st == P2P_OK && edges->arcs)
        st = p2pi_topology_direct(*out, edges);
    if (st == P2P_OK) {
        (*out)->sites = edges->sites;
        st = finish(*out, spec, mixing, g, param, seed);
        (*out)->sites = NULL;
    }
    if (st != P2P_OK)
        p2p_topology_destroy(out);
    return st;
}

/* The caller frees *param, also after an error. */
static p2p_status
parse(const char *spec, const p2pi_generator **g, void **param, char canonical[P2PI_SPEC_MAX])
{
    p2pi_span name, options;
    size_t index;

    *param = NULL;
    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    P2P_TRY(p2pi_spec_find("topology", name, p2pi_topology_entry, &index));
    *g = generators[index];
    if ((*param = malloc((*g)->entry.param_size + 1)) == NULL)
        return p2pi_fail_memory("topology", (*g)->entry.param_size);
    P2P_TRY(p2pi_topology_parse("topology", &(*g)->entry, (*g)->traits & P2PI_BARE, options, *param));
    p2pi_topology_format(&(*g)->entry, (*g)->traits & P2PI_BARE, *param, canonical, P2PI_SPEC_MAX);
    return P2P_OK;
}

p2p_status
p2pi_topology_spec(const char *text, p2p_spec *out)
{
    const p2pi_generator *g = NULL;
    char canonical[P2PI_SPEC_MAX];
    void *param;
    const p2p_status st = parse(text, &g, &param, canonical);

    free(param);
    P2P_TRY(st);
    return p2pi_spec_fill(out, canonical, &g->entry, g->spec_traits);
}

p2p_status
p2p_topology_new(p2p_topology **out, const char *spec, const char *mixing, size_t nodes, uint64_t seed)
{
    return p2pi_topology_of_sites(out, spec, mixing, nodes, seed, NULL);
}

p2p_status
p2pi_topology_of_sites(p2p_topology **out, const char *spec, const char *mixing, size_t nodes, uint64_t seed,
                       const char *const *sites)
{
    const p2pi_generator *g = NULL;
    p2pi_edges edges = { .wanted = p2pi_mixing_wants(mixing), .sites = sites };
    char canonical[P2PI_SPEC_MAX];
    void *param;
    p2p_status st = parse(spec, &g, &param, canonical);

    *out = NULL;
    if (st == P2P_OK)
        st = draw_edges(g, param, nodes, seed, &edges);
    if (st == P2P_OK)
        st = make(out, &edges, canonical, mixing, g, param, seed);
    p2pi_edges_clear(&edges);
    free(param);
    return st;
}

p2p_status
p2p_topology_read(p2p_topology **out, const char *path, const char *mixing, int largest)
{
    p2pi_edges edges = { .wanted = p2pi_mixing_wants(mixing) };
    char spec[512] = "";
    p2p_status st;

    *out = NULL;
    p2pi_text_append(spec, sizeof spec, "file:%s%s", path, largest ? ",component=largest" : "");
    st = p2pi_graph_read(&edges, path, largest);
    if (st == P2P_OK)
        st = make(out, &edges, spec, mixing, NULL, NULL, 0);
    p2pi_edges_clear(&edges);
    return st;
}

/* Validates and adds edge number e of the application's list. */
static p2p_status
add_given(p2pi_edges *edges, size_t e, uint32_t u, uint32_t v, const double *weight)
{
    if (u >= edges->nodes || v >= edges->nodes || u == v)
        return p2p_fail(P2P_EINVAL, "edge %zu (%u %u): expected two different nodes from 0 to %zu", e, u, v,
                        edges->nodes - 1);
    return p2pi_edges_add_given(edges, u, v, weight, 0);
}

static p2p_status
from_list(p2p_topology **out, size_t nodes, size_t count, const uint32_t *ends, const double *weights, bool arcs)
{
    p2pi_edges edges = { .arcs = arcs };
    p2p_status st;

    *out = NULL;
    st = p2pi_edges_set_nodes(&edges, nodes);
    for (size_t e = 0; st == P2P_OK && e < count; e++)
        st = add_given(&edges, e, ends[2 * e], ends[2 * e + 1], weights ? &weights[e] : NULL);
    if (st == P2P_OK)
        st = make(out, &edges, arcs ? "arcs" : "edges", NULL, NULL, NULL, 0);
    p2pi_edges_clear(&edges);
    return st;
}

p2p_status
p2p_topology_from_edges(p2p_topology **out, size_t nodes, size_t count, const uint32_t *ends, const double *weights)
{
    return from_list(out, nodes, count, ends, weights, false);
}

p2p_status
p2p_topology_from_arcs(p2p_topology **out, size_t nodes, size_t count, const uint32_t *arcs)
{
    return from_list(out, nodes, count, arcs, NULL, true);
}
