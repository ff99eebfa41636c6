/* Encodes a model as a model.json document. */
#ifndef P2PI_MODEL_ENCODE_H
#define P2PI_MODEL_ENCODE_H

#include "tables/data/differences.h"
#include "tables/model/model_state.h"

#include <p2popt/internal/model_details.h>

/**
 * The member "layers" is null if the arrays need a .npz file. Returns NULL without memory.
 *
 * @param schema      of the data of the problem; NULL only for the kind P2P_MODEL_NONE.
 * @param differences between the sites; may be NULL.
 */
json_t *p2pi_model_encode(const p2pi_predictor *predictor, const p2p_schema *schema,
                          const p2pi_differences *differences, const p2p_training *training);

/**
 * Record the categories of this site that have no feature, with a warning for each column. Returns false without
 * memory.
 */
bool p2pi_model_add_dropped(json_t *document, const p2p_column *columns, size_t count);

#endif
