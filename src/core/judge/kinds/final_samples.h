/*
 * Carries the finish of SGD (core/judge/numerics/sgd_finish.h) over the waves of the final check. The
 * first moments travel with the scores of the mean model, so a run that needs no step pays no further wave. All other
 * sums belong to auxiliary points, after which the result is scored.
 *
 * The finish is not checkpointed. If a fault restarts the check, the same root continues from its best point.
 */
#ifndef P2PI_FINAL_SAMPLES_H
#define P2PI_FINAL_SAMPLES_H

#include "core/judge/state/judge_state.h"

/** Create the sums, if the problem can use them. The arena reports a lack of memory. */
void p2pi_samples_init(p2pi_judge *self);
/** Returns the number of rows in a draw, or 0 if the application has declared none. */
size_t p2pi_samples_batch(const p2pi_judge *self);
/** Root only. Order the first moments at the mean model in self->sum (p2pi_finish_setting). P2P_ENOMEM. */
p2p_status p2pi_samples_order_first(p2pi_judge *self, bool may_be_network, p2p_view warm_start);
/** Begin the sums that the request orders. Returns true if this site, which `draws` or not, needs a gradient. */
bool p2pi_samples_begin(p2pi_judge *self, bool draws);
/** Returns the point of that gradient. */
p2p_view p2pi_samples_point(const p2pi_judge *self);
/** Take it. Returns false if it was the last one. */
bool p2pi_samples_take(p2pi_judge *self, p2p_view g);
/** Root only. Take the complete sums. Returns true if self->sum has become the next point. */
bool p2pi_samples_conclude(p2pi_judge *self);

#endif
