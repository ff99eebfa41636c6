/*
 * Finds the *requirements* of a configuration: the properties of its graph, channel and compressor that call for a
 * method outside the COLD family.
 */
#include "core/swarm/requirements.h"

#include "core/compress/compressor_traits.h"
#include "core/swarm/max_byzantine.h"

#include <p2popt/compressor.h>
#include <p2popt/internal/topology_details.h>

enum { USUAL_DIM = 1000 }; /* assumed, since the handshake may need the method before the dimension is known */

/* A fixed graph has a root (parameter server) if it is complete or a star around node 0. */
static unsigned
requirements_of_graph(const p2p_topology *graph)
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
           (traits & (P2P_COMPRESSOR_CONTRACTIVE | P2P_COMPRESSOR_UNBIASED)) == P2P_COMPRESSOR_CONTRACTIVE;
}

/* A compressor that cannot be built for USUAL_DIM is no error here, since the nodes test the real dimension. */
static unsigned
requirements_of_compressor(const p2p_spec *spec)
{
    unsigned requirements = P2PI_ON_LOSSY;
    const p2p_compressor_constants *c;
    p2p_compressor *compressor;

    if (!(spec->traits & P2P_SPEC_COMPRESSES))
        return 0;
    if (p2p_compressor_new(&compressor, spec->s, &(p2p_vector_shape){ USUAL_DIM, P2P_F64, 1 }) != P2P_OK)
        return P2PI_ON_LOSSY | P2PI_ON_NO_MOMENTUM;
    c = p2p_compressor_constants_of(compressor);
    if (c->traits & P2P_COMPRESSOR_UNBIASED)
        requirements |= P2PI_ON_UNBIASED;
    if ((c->traits & (P2P_COMPRESSOR_ABSOLUTE | P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE)) ==
        P2P_COMPRESSOR_ABSOLUTE)
        requirements |= P2PI_ON_RANGE;
    if (needs_its_layers(compressor))
        requirements |= P2PI_ON_NO_MOMENTUM;
    p2p_compressor_destroy(&compressor);
    return requirements;
}

unsigned
p2pi_requirements_of(const p2p_swarm *swarm, const p2p_topology *graph)
{
    const p2pi_configuration *v = &swarm->values;
    unsigned requirements = 0;

    if (graph != NULL)
        requirements = requirements_of_graph(graph);
    else if (v->topology.traits & P2P_SPEC_COMPLETE)
        requirements = P2PI_ON_COMPLETE | P2PI_ON_ROOT;
    if (v->mixing.traits & P2P_SPEC_SETS_WEIGHTS) /* a method with a root would refuse the weights */
        requirements &= ~(unsigned)P2PI_ON_ROOT;
    if (v->channel.traits & P2P_SPEC_NOISY)
        requirements |= P2PI_ON_CHANNEL;
    if (v->layer.s[0] != '\0') /* each layer may have its own compressor */
        requirements |= P2PI_ON_NO_MOMENTUM;
    if (swarm->given[P2PI_SETTING_compressor])
        requirements |= requirements_of_compressor(&v->compressor);
    return requirements;
}
