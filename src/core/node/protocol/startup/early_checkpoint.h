/*
 * Recovers the model from a checkpoint of 0.11.0 or before. These files have only the method's own variables, which
 * differ from the model under a preconditioner or with scaled columns.
 */
#ifndef P2PI_EARLY_CHECKPOINT_H
#define P2PI_EARLY_CHECKPOINT_H

#include "core/node/protocol/components.h"

enum { P2PI_EARLY_FORMAT_MAX = 6 };

/** P2P_EREFUSED says why the model cannot be recovered. */
p2p_status p2pi_early_checkpoint_model(const p2pi_machine *self, const p2pi_stored_checkpoint *file, p2p_vec x);

#endif
