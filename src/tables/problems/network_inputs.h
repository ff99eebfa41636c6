/*
 * Standardisation of the inputs of a neural network. Its initial weights, its penalty and the step sizes of all methods
 * assume inputs of order 1, so a network on other columns subtracts their means and divides them by their spreads
 * before its first layer. The rows themselves are never modified, and a model reports weights for their own units.
 *
 * Columns that already suit a network are left alone. Standardising pixels or word frequencies one by one would
 * magnify the rare ones, which are mostly noise.
 *
 * Source: LeCun, Bottou, Orr, Mueller, "Efficient BackProp", 1998, section 4.3.
 */
#ifndef P2PI_NETWORK_INPUTS_H
#define P2PI_NETWORK_INPUTS_H

#include "tables/problems/built_in.h"

/** Returns true if columns of these sizes are too large, too small or too unequal for a network. */
bool p2pi_inputs_are_raw(const p2pi_column_sizes *sizes);

/**
 * Call this from `open` once self->dim is known, with the number of outputs of the first layer. If all nodes know the
 * sizes of the columns, it sets self->inputs for raw ones, and otherwise self->centred if they need it. P2P_ENOMEM.
 */
p2p_status p2pi_inputs_choose(p2p_problem *self, size_t outputs);

#endif
