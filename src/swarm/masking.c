/* The conditions for masks. The handshake compares all their inputs. */
#include <p2popt/unstable/masks.h>

#include "base/spec_name.h"
#include "swarm/catalogue.h"
#include "swarm/tolerate.h"

#include <string.h>

static int
is_complete(const p2p_swarm *swarm)
{
    const p2pi_description *v = &swarm->values;
    p2p_topology *graph = NULL;
    int complete;

    if (swarm->layout != NULL)
        return p2pi_graph_is_complete(swarm->layout->topology);
    complete = p2p_topology_new(&graph, v->topology.s, v->mixing.s, swarm->count, (uint64_t)v->seed) == P2P_OK &&
               p2pi_graph_is_complete(graph);
    p2p_topology_destroy(&graph);
    return complete;
}

static int
compresses(const p2pi_description *v)
{
    return (strcmp(v->compressor.s, "identity") != 0 && strcmp(v->compressor.s, P2P_COMPRESSOR_AUTO) != 0) ||
           v->layer.s[0] != '\0';
}

static int
may_lack_sites(const p2p_swarm *swarm)
{
    return swarm->values.min_nodes > 0 && (size_t)swarm->values.min_nodes < swarm->count;
}

static int
needs_only_sums(const char *spec)
{
    const p2p_method *method;

    return p2pi_catalogue_method(spec, &method) == P2P_OK && (method->traits & P2P_METHOD_SUMS);
}

const char *
p2p_swarm_unmasked(const p2p_swarm *swarm)
{
    const p2pi_description *v;

    if (swarm == NULL || !p2pi_spec_has_name(swarm->values.shard.s, "own"))
        return "the nodes have no tables of their own";
    v = &swarm->values;
    if (swarm->count < 3)
        return swarm->count == 2 ? "there are only two sites" : "there is only one site";
    if (v->tolerate > 0 || strcmp(v->aggregator.s, "mean") != 0)
        return "a robust aggregator needs the vector of each site";
    if (!is_complete(swarm))
        return "the graph is not complete";
    if (compresses(v))
        return "the vectors are compressed";
    if (may_lack_sites(swarm))
        return "the run may begin without some sites";
    if (strcmp(v->channel.s, "none") != 0 || v->digest_every > 0)
        return "a channel and signed digests need the vector of each site";
    return needs_only_sums(v->method.s) ? NULL : "the method needs more than sums over all sites";
}
