/* The error of a compressor as acold will use it, for decisions that are made before any node has started. */
#include "core/swarm/gossip_error.h"

#include "core/base/spec.h"
#include "core/compress/collective.h"
#include "core/compress/measured_error.h"
#include "core/method/gossip/error_gains.h"

#include <stdio.h>

static p2p_status
measure_spec(const char *spec, const p2p_vector_shape *shape, unsigned *traits, double *error)
{
    p2p_compressor *compressor;
    p2p_status st;

    P2P_TRY(p2p_compressor_new(&compressor, spec, shape));
    *traits = p2p_compressor_constants_of(compressor)->traits;
    st = p2pi_measured_error(p2pi_compressor_codec(compressor), error);
    p2p_compressor_destroy(&compressor);
    return st;
}

double
p2pi_gossip_excess_error(const char *spec, const p2p_vector_shape *shape)
{
    char rotated[P2PI_SPEC_MAX + sizeof "rotated()"];
    unsigned traits = 0;
    double error = 0;
    p2p_status st = measure_spec(spec, shape, &traits, &error);

    snprintf(rotated, sizeof rotated, "rotated(%s)", spec);
    if (st == P2P_OK && p2pi_rotation_pays(spec, traits, error))
        st = measure_spec(rotated, shape, &traits, &error);
    if (st != P2P_OK)
        return 0;
    return p2pi_excess_error(error);
}
