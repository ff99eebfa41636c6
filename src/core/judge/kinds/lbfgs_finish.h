/*
 * Tests and corrects a convex built-in model after SGD if the covariance matrix of sgd_finish.h is too large or
 * forbidden. SGD hardly moves along the differences of strongly correlated columns, and neither the size of the
 * gradient nor its variances reveal that. The root therefore takes L-BFGS steps from the scored model, for each of which
 * the sites sum their loss and gradient over all rows, as for proximal_finish.h.
 *
 * The steps replace the model only if they gain much, because a small gain on the training rows is often overfitting.
 * With a 1-norm, they also do so if they change which entries are 0, and they go on until that selection has settled.
 * With bounds or a 1-norm, a step stays in one orthant and leaves out the entries that a limit holds.
 *
 * Source: Andrew, Gao, "Scalable training of L1-regularized log-linear models", ICML 2007.
 */
#ifndef P2PI_LBFGS_FINISH_H
#define P2PI_LBFGS_FINISH_H

#include "core/judge/state/judge_state.h"

/** A classifier fits its rows below this share of the loss of a constant prediction. Chosen empirically. */
static const double P2PI_FITTED_CLASSES = 0.1;

typedef struct p2pi_lbfgs_finish p2pi_lbfgs_finish;

/** Call after p2pi_samples_init. Returns NULL if the problem needs none. The arena reports a lack of memory. */
p2pi_lbfgs_finish *p2pi_lbfgs_finish_new(const p2pi_judge *self);
/**
 * Root only. Make self->sum the first auxiliary point: self->point, which has these scores, or else the best point of
 * an attempt that a fault has interrupted. P2P_ENOMEM.
 */
p2p_status p2pi_lbfgs_finish_begin(p2pi_judge *self, const p2pi_scores *scores);
/** Root only. Turn the complete sums into the next point. The last one is not auxiliary. */
void p2pi_lbfgs_finish_conclude(p2pi_judge *self, p2pi_judgement *j);
/** Returns true if the loss was still falling steeply at the last of the allowed steps. */
bool p2pi_lbfgs_finish_is_untrained(const p2pi_lbfgs_finish *self);

#endif
