/*
 * Converts a trained model to a parameter vector that makes the same predictions, for a problem whose columns,
 * levels, classes and scaling may differ from the model's.
 */
#ifndef P2PI_MODEL_POINT_H
#define P2PI_MODEL_POINT_H

#include <p2popt/model.h>

/**
 * Columns, levels and classes are matched by name, and columns without names by position. A new feature gets the
 * weight 0. A column of numbers that the problem lacks counts as its mean.
 *
 * @param x       the dimension and type of the problem. It is projected onto the set of the problem.
 * @param matched set to the number of features of the problem that the model has.
 * @return P2P_OK; P2P_EINVAL: the kinds or the hidden layers differ, or no feature or class matches; P2P_ENOMEM.
 */
p2p_status p2pi_model_point(const p2p_model *model, p2p_problem *problem, p2p_vec x, size_t *matched);
/** The same for the point `saved` of another problem. Errors of p2pi_model_point. */
p2p_status p2pi_model_carry(const p2p_problem *old, const double *saved, p2p_problem *problem, p2p_vec x);

#endif
