/*
 * Weight truncation. The error that Byzantine nodes can cause grows without bound as their total weight approaches
 * one half, so the largest weights are capped at a common limit.
 *
 * Source: Portnoy, Tirosh, Hendler, Applied Sciences 12(17), 2022, arXiv:2004.04986.
 */
#ifndef P2PI_WEIGHT_LIMIT_H
#define P2PI_WEIGHT_LIMIT_H

#include <stddef.h>

/**
 * Cut the weights to the largest limit at which any f of them hold at most a third, and scale them to the sum 1.
 * If no limit achieves this, they become equal.
 *
 * @param weight count numbers >= 0.
 * @param work   count numbers.
 */
void p2pi_weights_limit(size_t count, size_t f, double *weight, double *work);

#endif
