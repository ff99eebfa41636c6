/* Reads a p2p_node_config. Its member `data` and the p2p_node_details may be NULL, and then read as zeros. */
#ifndef P2PI_NODE_CONFIG_H
#define P2PI_NODE_CONFIG_H

#include "core/base/sized.h"

#include <p2popt/internal/node_details.h>

/** Copy the caller's config, whose size may differ, and initialise libsodium. P2P_EINVAL, P2P_ENOTSUP, P2P_EIO. */
p2p_status p2pi_config_take(p2p_node_config *out, const p2p_node_config *config);

/** Copy config->data. Errors of p2pi_sized_read, after which `out` has zeros. */
static inline p2p_status
p2pi_table_config_read(const p2p_node_config *config, p2p_data_config *out)
{
    *out = (p2p_data_config){ .size = sizeof *out };
    if (config->data == NULL)
        return P2P_OK;
    return p2pi_sized_read("p2p_data_config", config->data, P2PI_SIZE_WITH(p2p_data_config, initial_model), out,
                           sizeof *out);
}

/** Returns a copy of config->data, which p2pi_config_take has tested. */
static inline p2p_data_config
p2pi_table_of(const p2p_node_config *config)
{
    p2p_data_config table;

    p2pi_table_config_read(config, &table);
    return table;
}

static inline p2p_node_details
p2pi_details_of(const p2p_node_details *details)
{
    return details != NULL ? *details : (p2p_node_details){ 0 };
}

#endif
