/*
 * Each component has private state, but a report, the health record and a checkpoint describe the whole node. This
 * module collects the figures and the state from all components, and restores them from a checkpoint.
 */
#ifndef P2PI_RECORDING_H
#define P2PI_RECORDING_H

#include "core/node/protocol/components.h"

void p2pi_recording_report(p2pi_machine *self);
void p2pi_recording_health(p2pi_machine *self);
/** Write a checkpoint if one is due. */
void p2pi_recording_save(p2pi_machine *self);
/** Continue from the checkpoint of a round. */
p2p_status p2pi_recording_load(p2pi_machine *self, uint32_t round);
/** Returns the iterate, or the checked mean if the run was ended by a check. */
p2p_view p2pi_recording_point(const p2pi_machine *self);
/** Pass a new result of a check to the program of a service. */
void p2pi_recording_check(p2pi_machine *self);
/** Returns true if the newest checkpoint is from a program with random gradients. */
bool p2pi_recording_has_noise(const p2pi_machine *self);
/** Log the new warning of the method, if it has one. */
void p2pi_recording_warning(p2pi_machine *self, int level);
/** A clock that stands still during gradients. It is only read for a health record. */
double p2pi_recording_stopwatch(const p2pi_machine *self);
/** The engine has worked on received vectors since this time of the stopwatch. */
void p2pi_recording_decoded(p2pi_machine *self, double begun);
/** Before a hop closes: measure the distance to the neighbours, if this is due. */
void p2pi_recording_consensus(p2pi_machine *self);

#endif
