/*
 * Gives exact zeros to a built-in model with a 1-norm after SGD. The noise of the minibatches keeps every coefficient
 * away from 0, so the final check (kind_final.c) takes a few proximal gradient steps from the model before it
 * scores the result. For each of these auxiliary points, the sites sum their loss and their gradient over all rows.
 *
 * The steps are taken in the scaled and centred variables. Their length comes from the curvature along the previous
 * one (Barzilai-Borwein), and a step that raises the objective is rejected.
 *
 * Source: Wright, Nowak, Figueiredo, "Sparse reconstruction by separable approximation", IEEE TSP 57, 2009.
 */
#ifndef P2PI_PROXIMAL_FINISH_H
#define P2PI_PROXIMAL_FINISH_H

#include "core/judge/state/judge_state.h"

typedef struct p2pi_proximal_finish p2pi_proximal_finish;

/** Returns NULL if the problem needs none. The arena reports a lack of memory. */
p2pi_proximal_finish *p2pi_proximal_finish_new(const p2pi_judge *self);
/** Root only. Make the model in self->sum the first auxiliary point, if self->finish exists. */
void p2pi_proximal_finish_begin(p2pi_judge *self);
/** Begin the sums at an auxiliary point, with this site's terms if it `has_data`. Returns errors of the problem. */
p2p_status p2pi_proximal_finish_evaluate(p2pi_judge *self, bool has_data);
/** Root only. Turn the complete sums into the next point. The last one is not auxiliary. */
void p2pi_proximal_finish_conclude(p2pi_judge *self, p2pi_judgement *j);

#endif
