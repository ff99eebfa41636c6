/*
 * Restores the exact zeros of a sparse solution. The checked point is a mean of iterates that the rounds still perturb,
 * so it can meet its goal while entries that are 0 at the optimum are merely tiny. The root then sets to 0 each entry
 * that a proximal gradient step would, and the same check evaluates that point too. The reported optimality therefore
 * holds for the returned point. If the new point misses the goal, the rounds continue.
 *
 * Source: Nutini, Schmidt, Hare, "Active-set complexity" of proximal gradient, arXiv:1712.03577.
 */
#ifndef P2PI_EXACT_ZEROS_H
#define P2PI_EXACT_ZEROS_H

#include "core/judge/stopping/criteria.h"

/**
 * Root only. Call with the assessment of a point, and its mean gradient in self->sum. Sets j->has_next_point if a
 * sparser point must be evaluated instead. Returns errors of the prox.
 */
p2p_status p2pi_zeros_restore(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j);

#endif
