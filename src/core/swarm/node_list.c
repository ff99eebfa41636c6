/* The endpoints and keys of the nodes of a description. */
#include "core/base/host.h"
#include "core/swarm/description.h"

#include <p2popt/unstable/swarm_details.h>
#include <string.h>

const char *
p2p_swarm_endpoint(const p2p_swarm *self, size_t rank)
{
    return self != NULL && rank < self->count ? self->members[rank].endpoint : NULL;
}

const char *
p2p_swarm_public_key(const p2p_swarm *self, size_t rank)
{
    return self != NULL && rank < self->count && self->members[rank].public_key[0] ? self->members[rank].public_key
                                                                                   : NULL;
}

const char *
p2p_swarm_signing_key(const p2p_swarm *self, size_t rank)
{
    return self != NULL && rank < self->count && self->members[rank].signing_key[0] ? self->members[rank].signing_key
                                                                                    : NULL;
}

p2p_status
p2p_swarm_rank_of(const p2p_swarm *self, const char *key, size_t *rank)
{
    if (self == NULL || key == NULL || rank == NULL)
        return p2pi_fail_null(__func__);
    for (size_t i = 0; i < self->count && key[0] != '\0'; i++)
        if (strcmp(self->members[i].public_key, key) == 0) {
            *rank = i;
            return P2P_OK;
        }
    return p2p_fail(P2P_EREFUSED, "key %.40s: no node of the swarm description has it", key);
}
