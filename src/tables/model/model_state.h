/* The private definition of p2p_model, and the keywords used in its file. */
#ifndef P2PI_MODEL_STATE_H
#define P2PI_MODEL_STATE_H

#include "core/base/arena.h"
#include "tables/problems/predictor.h"

#include <jansson.h>
#include <p2popt/internal/statistics.h>

#define P2PI_MODEL_FORMAT "p2popt model 2"
/* Written up to release 0.10. It describes the run with other fields, but the model itself in the same way. */
#define P2PI_MODEL_FORMAT_1 "p2popt model 1"
/* The words for p2p_model_kind, p2p_scale, p2p_missing and p2pi_response, and for p2p_end from P2P_END_ROUNDS on. */
#define P2PI_MODEL_KINDS "none", "linear", "relu", "tanh", "rvfl", "factors"
#define P2PI_MODEL_SCALES "none", "standard", "range"
#define P2PI_MODEL_MISSING "error", "mean", "drop"
#define P2PI_MODEL_RESPONSES "score", "count", "probability"
#define P2PI_MODEL_ENDS "rounds", "tolerance", "stopped", "failed", "left"

/*
 * Even a new model is decoded from its JSON document, so that it predicts exactly as it will after saving and
 * loading.
 */
struct p2p_model {
    json_t *document;  /* model.json. It owns all texts */
    p2pi_arena *arena; /* holds the lists of the schema and of the info */
    p2pi_predictor predictor;
    p2p_schema schema;
    p2p_model_info info;
    const p2p_coefficient_table *statistics; /* NULL: none */
    const char *data_spec;                   /* of the training; NULL: unknown */
};

#endif
