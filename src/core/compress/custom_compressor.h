/* The scheme that adapts an application's custom compressor to the internal interface. */
#ifndef P2PI_CUSTOM_COMPRESSOR_H
#define P2PI_CUSTOM_COMPRESSOR_H

#include "core/compress/compressor_table.h"

#include <p2popt/plugin.h>

typedef struct {
    p2pi_compressor_vt member; /* must be first, so that a codec can cast its member to this struct */
    p2p_compressor_definition table;
} p2pi_custom_compressor;

/** Validate and copy the application's vtable. P2P_EINVAL, P2P_ENOTSUP. */
p2p_status p2pi_custom_compressor_of(const p2p_compressor_definition *given, p2pi_custom_compressor *out);

#endif
