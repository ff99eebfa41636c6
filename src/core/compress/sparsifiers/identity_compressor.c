/*
 * identity: sends every entry as a real. It is the uncompressed baseline and, with a narrower wire format, the
 * simplest lossy compressor.
 */
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    int64_t vt;
} identity_param;

static p2p_status
identity_open(p2pi_sparsifier *self)
{
    self->least = self->most = self->shape.dim;
    self->everything = true;
    self->constants.traits = P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_LOSSLESS;
    self->constants.omega = 0;
    p2pi_contractive(&self->constants, 1);
    return P2P_OK;
}

static const p2pi_sparsifier_vt identity_sparsifier = { .open = identity_open };

static const p2p_option identity_options[] = { P2PI_OPTION_VT(identity_param, vt), P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_identity = {
    .entry = { .name = "identity",
               .help = "send every entry",
               .source = "-",
               .options = identity_options,
               .param_size = sizeof(identity_param) },
    .family = 1,
    .sparsifier = &identity_sparsifier,
    .traits = P2PI_IDENTITY,
};
