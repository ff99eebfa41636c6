/* The "factors" member of model.json, which describes how a study's model derives its features from raw rows. */
#ifndef P2PI_MODEL_FACTORS_H
#define P2PI_MODEL_FACTORS_H

#include "tables/model/model_state.h"

/** Read rows with the columns of the schema, and compute the features. The model must have factors. */
p2p_status p2pi_factors_read(p2p_data **out, const p2p_model *model, const char *spec, p2p_schema schema);

#endif
