/* The conditions for masks. The handshake compares all their inputs. */
#include <p2popt/unstable/masks.h>

#include "swarm/catalogue.h"
#include "swarm/tolerate.h"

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
may_lack_sites(const p2p_swarm *swarm)
{
    return swarm->values.min_nodes > 0 && (size_t)swarm->values.min_nodes < swarm->count;
}

static const char *
obstacle(const p2p_swarm *swarm, size_t least_sites)
{
    const p2pi_description *v;

    if (swarm == NULL || !(swarm->values.shard.traits & P2P_SPEC_OWN_TABLES))
        return "the nodes have no tables of their own";
    v = &swarm->values;
    if (swarm->count < least_sites)
        return swarm->count == 2 ? "there are only two sites" : "there is only one site";
    if (v->tolerate > 0 || (v->aggregator.traits & P2P_SPEC_ROBUST))
        return "a robust aggregator needs the vector of each site";
    if (!is_complete(swarm))
        return "the graph is not complete";
    if ((v->compressor.traits & P2P_SPEC_COMPRESSES) || v->layer.s[0] != '\0')
        return "the vectors are compressed";
    if (may_lack_sites(swarm))
        return "the run may begin without some sites";
    if (v->channel.traits & P2P_SPEC_NOISY)
        return "a channel needs the vector of each site";
    return p2pi_method_row(&v->method)->traits & P2P_METHOD_SUMS ? NULL
                                                                 : "the method needs more than sums over all sites";
}

const char *
p2p_swarm_unmasked(const p2p_swarm *swarm)
{
    return obstacle(swarm, 3);
}

p2p_status
p2pi_swarm_check_study(const p2p_swarm *self)
{
    const char *why = obstacle(self, 2);

    return why == NULL ? P2P_OK : p2p_fail(P2P_EINVAL, "a study needs masked sums, but %s", why);
}
