/* Computes a model's raw scores for rows of data. */
#ifndef P2PI_MODEL_SCORES_H
#define P2PI_MODEL_SCORES_H

#include "tables/problems/predictor.h"

/** P2P_EPARSE: the arrays of a file are not finite, or do not fit each other, the features or the classes. */
p2p_status p2pi_predictor_check(const p2pi_predictor *self, size_t features);

/**
 * Compute the scores of all rows of a data set that is not scaled, and has the features of the model.
 *
 * @param scores set to a matrix of doubles with a row for each row of the data. Clear it also after an error.
 * @return P2P_OK; P2P_ENOMEM.
 */
p2p_status p2pi_predictor_scores(const p2pi_predictor *self, const p2p_data *data, p2p_array *scores);

#endif
