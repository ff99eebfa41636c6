/*
 * The best constant prediction (the null model), in which only the output intercepts are nonzero. It is the initial
 * point of the default SGD and the baseline for the final check. It follows from the labels of all nodes, so it
 * requires no extra communication.
 *
 * Call these functions at the end of `open`, after choosing the scales. They set self->for_sgd if all nodes know
 * those labels, and can fail only with P2P_ENOMEM.
 */
#ifndef P2PI_BEST_CONSTANT_H
#define P2PI_BEST_CONSTANT_H

#include "tables/problems/built_in.h"

/** For a model with one output. An intercept that is not finite counts as unknown. */
p2p_status p2pi_best_constant_set(p2p_problem *self, double intercept);
/** For the logits of this number of classes. Classes with unknown shares count as equally frequent. */
p2p_status p2pi_best_constant_of_classes(p2p_problem *self, size_t classes);

#endif
