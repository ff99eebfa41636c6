#include "core/swarm/demands.h"

#include "core/compress/compressor_traits.h"
#include "core/swarm/tolerate.h"

#include <p2popt/compressor.h>
#include <p2popt/unstable/topology_details.h>

enum { USUAL_DIM = 1000 }; /* entries. The handshake compares the method before the dimension may be known */

static unsigned
demands_of_graph(const p2p_topology *graph)
{
    const size_t others = p2p_topology_size(graph) - 1;
    const unsigned traits = p2p_topology_traits(graph);

    if (traits != 0)
        return P2PI_ON_CHANGING | (traits & P2P_TOPOLOGY_PUSH ? P2PI_ON_PUSH : 0);
    if (p2pi_graph_is_complete(graph))
        return P2PI_ON_COMPLETE | P2PI_ON_ROOT;
    return p2p_topology_edges(graph) == others && p2p_topology_at(graph, 0).degree == others ? P2PI_ON_ROOT : 0;
}

/* acold would rotate a biased compressor, which mixes the layers that this one is meant to keep apart. */
static bool
needs_its_layers(const p2p_compressor *compressor)
{
    const unsigned traits = p2p_compressor_constants_of(compressor)->traits;

    return (p2pi_compressor_traits(compressor) & P2PI_HAS_LAYERWISE) &&
           (traits & (P2P_CONTRACTIVE | P2P_UNBIASED)) == P2P_CONTRACTIVE;
}

/* The nodes report a compressor that does not fit their dimension. */
static unsigned
demands_of_compressor(const p2p_spec *spec)
{
    unsigned demands = P2PI_ON_LOSSY;
    const p2p_compressor_constants *c;
    p2p_compressor *compressor;

    if (!(spec->traits & P2P_SPEC_COMPRESSES))
        return 0;
    if (p2p_compressor_new(&compressor, spec->s, &(p2p_shape){ USUAL_DIM, P2P_F64, 1 }) != P2P_OK)
        return P2PI_ON_LOSSY | P2PI_ON_NO_MOMENTUM;
    c = p2p_compressor_constants_of(compressor);
    if (c->traits & P2P_UNBIASED)
        demands |= P2PI_ON_UNBIASED;
    if ((c->traits & (P2P_ABSOLUTE | P2P_UNBIASED | P2P_CONTRACTIVE)) == P2P_ABSOLUTE)
        demands |= P2PI_ON_RANGE;
    if (needs_its_layers(compressor))
        demands |= P2PI_ON_NO_MOMENTUM;
    p2p_compressor_destroy(&compressor);
    return demands;
}

unsigned
p2pi_demands_of(const p2p_swarm *swarm, const p2p_topology *graph)
{
    const p2pi_description *v = &swarm->values;
    unsigned demands = 0;

    if (graph != NULL)
        demands = demands_of_graph(graph);
    else if (v->topology.traits & P2P_SPEC_COMPLETE)
        demands = P2PI_ON_COMPLETE | P2PI_ON_ROOT;
    if (v->mixing.traits & P2P_SPEC_SETS_WEIGHTS) /* a method with a root would refuse the weights */
        demands &= ~(unsigned)P2PI_ON_ROOT;
    if (v->channel.traits & P2P_SPEC_NOISY)
        demands |= P2PI_ON_CHANNEL;
    if (v->layer.s[0] != '\0') /* each layer may have its own compressor */
        demands |= P2PI_ON_NO_MOMENTUM;
    if (swarm->given[P2PI_KEY_compressor])
        demands |= demands_of_compressor(&v->compressor);
    return demands;
}
