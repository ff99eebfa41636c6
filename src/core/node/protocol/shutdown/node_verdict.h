/*
 * The last iterate alone does not tell the user whether the problem is solved. This module makes the components that
 * test the end of a run, as the plan says, and turns their evidence into the verdict (p2popt-verdict(7)). The
 * evidence comes from the optimality checks, from the bound of a method that guides them, from the last check, or
 * from the tests for a plateau and for drift.
 */
#ifndef P2PI_VERDICT_H
#define P2PI_VERDICT_H

#include "core/node/protocol/components.h"

/** The engine exists: make the plan of the run, and the components for its end. P2P_ENOMEM. */
p2p_status p2pi_verdict_prepare(p2pi_machine *self);
/** The rounds begin. */
void p2pi_verdict_start(p2pi_machine *self);
/** A round is complete. If the models of a robust run are on a plateau, lower the limit of the rounds. */
void p2pi_verdict_round(p2pi_machine *self);
/** The run ends, and self->end has the reason. */
void p2pi_verdict_finish(p2pi_machine *self);

/**
 * Between two rounds: returns true if the driver must first compute a gradient for a check, at self->run.point. It also
 * ends the checks of a program whose gradients are random. *status has the errors of the problem.
 */
bool p2pi_verdict_asks(p2pi_machine *self, p2p_status *status);
/** A layer of that gradient is final. SIZE_MAX: all layers. */
void p2pi_verdict_gradient(p2pi_machine *self, size_t layer);

/** Between two rounds. */
p2pi_verdict p2pi_verdict_of(const p2pi_machine *self);
/** The verdict of p2pi_optimality_interim. `missing` has space for all nodes, and gets the ranks that it lacks. */
p2p_verdict p2pi_verdict_of_check(const p2pi_machine *self, const p2pi_verdict *checked, uint32_t *missing);

#endif
