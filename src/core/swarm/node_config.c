/* Copies and validates the p2p_node_config that an application passes to the library (node_config.h). */
#include "core/swarm/node_config.h"

#include "core/base/host.h"

#include <sodium.h>
#include <stddef.h>

/* Copy and validate the caller's config, whose struct may have another size, and initialise libsodium. */
p2p_status
p2pi_config_take(p2p_node_config *out, const p2p_node_config *config)
{
    if (config == NULL)
        return p2pi_fail_null("node");
    P2P_TRY(p2pi_sized_read("p2p_node_config", config, P2PI_SIZE_WITH(p2p_node_config, user), out, sizeof *out));
    P2P_TRY(p2pi_table_config_read(out, &(p2p_data_config){ 0 }));
    if (sodium_init() < 0)
        return p2p_fail(P2P_EIO, "libsodium cannot be initialised");
    return out->swarm != NULL ? P2P_OK : p2p_fail(P2P_EINVAL, "node: config.swarm is NULL");
}
