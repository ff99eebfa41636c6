/* Decodes and validates a model.json document, which is untrusted input. Errors: P2P_EPARSE, P2P_ENOMEM. */
#ifndef P2PI_MODEL_DECODE_H
#define P2PI_MODEL_DECODE_H

#include "tables/model/model_state.h"

/** Set everything except the arrays. P2P_ENOTSUP: the kind is P2P_MODEL_NONE. */
p2p_status p2pi_model_decode(p2p_model *self);

/** Then set the arrays, from the coefficients or from the .npz file beside the document at `path`. P2P_EIO. */
p2p_status p2pi_model_decode_arrays(p2p_model *self, const char *path);

#endif
