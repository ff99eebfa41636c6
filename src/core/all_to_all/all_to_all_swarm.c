#include "core/all_to_all/all_to_all_swarm.h"

#include "core/all_to_all/all_to_all_method.h"
#include "core/base/spec.h"
#include "core/swarm/description.h"

#include <stdio.h>

/* Simulated nodes have no endpoints, and thus no peer records. */
p2p_status
p2pi_all_to_all_swarm_copy_nodes(p2p_swarm *self, const p2p_swarm *from)
{
    for (size_t r = 0; r < from->count; r++) {
        char *endpoint;

        P2P_TRY(p2p_swarm_add(self, from->members[r].endpoint, NULL));
        endpoint = self->members[r].endpoint;
        self->members[r] = from->members[r];
        self->members[r].endpoint = endpoint;
    }
    self->is_launched = from->is_launched;
    return P2P_OK;
}

p2p_status
p2pi_all_to_all_swarm_describe(p2p_swarm *self, const char *purpose, size_t longest)
{
    char method[P2PI_SPEC_MAX];
    /* The node has one entry of 4 bytes for each page, and never ends by itself. */
    const char *const keys[][2] = {
        { "method", method }, { "topology", "complete" }, { "compressor", "identity" }, { "granularity", "model" },
        { "layer", "" },      { "dtype", "f32" },         { "chunk-size", "4" },        { "rounds", "4000000000" },
        { "tolerance", "0" }, { "search", "no" }
    };

    P2P_TRY(p2pi_all_to_all_method_register());
    snprintf(method, sizeof method, P2PI_ALL_TO_ALL_METHOD ":purpose=(%s),longest=%zu", purpose, longest);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        P2P_TRY(p2p_swarm_set(self, keys[i][0], keys[i][1]));
    if (self->values.threads == P2P_AUTO_INT)
        P2P_TRY(p2p_swarm_set(self, "threads", "1"));
    return P2P_OK;
}
