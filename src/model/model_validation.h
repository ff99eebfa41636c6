/* The members of model.json for a validation across sites. */
#ifndef P2PI_MODEL_VALIDATION_H
#define P2PI_MODEL_VALIDATION_H

#include <jansson.h>
#include <p2popt/unstable/validation.h>

/** Add the parts that exist. validation may be NULL. Returns 0 without memory. */
int p2pi_model_add_validation(json_t *document, const p2p_validation *validation);

#endif
