/* The summaries of a validation across sites (src/validation). */
#ifndef P2PI_VALIDATING_H
#define P2PI_VALIDATING_H

#include "node/protocol/components.h"
#include "node/protocol/summary.h"

/** Before the rounds: choose lambda, and replace the problem. */
extern const p2pi_summary p2pi_summary_of_folds;
/** After the rounds: measure the model on the held-out rows. */
extern const p2pi_summary p2pi_summary_of_held_out_rows;

#endif
