/* Exports a successfully fitted model of a study in the format of p2popt-model(5). */
#ifndef P2PI_STUDY_MODEL_H
#define P2PI_STUDY_MODEL_H

#include "tables/study/study_run.h"

#include <jansson.h>

/** P2P_ENOMEM. */
p2p_status p2pi_study_model_json(const p2p_study *study, size_t model, json_t **out);

#endif
