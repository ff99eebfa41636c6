/*
 * A robust run has no bound on its error, so its result can be useless. This module compares a result with the models
 * that need no run: the start of the problem, and the best constant prediction of a linear model.
 */
#ifndef P2PI_BASELINE_H
#define P2PI_BASELINE_H

#include <p2popt/problem.h>
#include <stdbool.h>

/** The mean of the problems of one or more nodes. The first one provides the start and the regulariser. */
typedef struct {
    p2p_problem *const *parts;
    size_t count;
    double weight; /* sum of the weights that the parts include. The mean divides by it */
} p2pi_baseline;

/**
 * Returns no_better of the verdict for a point of a minimisation with this value, or 0 if that is unknown.
 * @param tries_constant false: only the start counts.
 */
int p2pi_baseline_no_better(const p2pi_baseline *self, double value, bool tries_constant);

#endif
