/* The scheme that runs a compressor of a program. */
#ifndef P2PI_CUSTOM_COMPRESSOR_H
#define P2PI_CUSTOM_COMPRESSOR_H

#include "core/compress/compressor_table.h"

#include <p2popt/plugin.h>

typedef struct {
    p2pi_compressor_vt member; /* first, so that a codec finds the table from its member */
    p2p_compressor_vt table;
} p2pi_custom_compressor;

/** Check and copy the table of a program. P2P_EINVAL, P2P_ENOTSUP. */
p2p_status p2pi_custom_compressor_of(const p2p_compressor_vt *given, p2pi_custom_compressor *out);

#endif
