/*
 * The best constant prediction of a model: its last intercepts, while all other entries are 0. The default SGD begins
 * there, and the last check compares the result with it. It follows from the labels of all nodes, so it needs no message.
 *
 * The functions are for the end of `open`, after the scales. They set self->for_sgd, if all nodes know these labels.
 * Their only error is P2P_ENOMEM.
 */
#ifndef P2PI_BEST_CONSTANT_H
#define P2PI_BEST_CONSTANT_H

#include "tables/problems/built_in.h"

/** For a model with one output. An intercept that is not finite counts as unknown. */
p2p_status p2pi_best_constant_set(p2p_problem *self, double intercept);
/** For the logits of this number of classes. Classes with unknown shares count as equally frequent. */
p2p_status p2pi_best_constant_of_classes(p2p_problem *self, size_t classes);

#endif
