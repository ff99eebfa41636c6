/*
 * Confirms the small residual of a variational inequality whose Jacobian the root does not have (newton_attempts.h),
 * because it has a ball or a user-defined prox, or is large. A flat direction could hide a large error, so the verdict
 * waits until the residual is nearly a rounding error, or until Newton steps have shown that it is noise.
 *
 * If the rounds would take longer, a check begins with a *Krylov attempt* (newton_krylov.h). Its POINTs and GRADIENTS
 * have the flag P2PI_IS_NEWTON, and a `budget` or `jacobian_bytes` of 0. They reveal the Jacobian to the root, so nodes
 * refuse them if `second-order` is no. A better point becomes the first one of an ordinary check, as after a Newton
 * attempt. Otherwise the root starts a new check. An attempt takes at most three times as long as the run before it, or
 * twelve usual steps, and the next one waits until the run has doubled in length.
 *
 * An attempt does not touch the iterates. Nothing here is checkpointed, or inherited by a new root.
 */
#ifndef P2PI_KRYLOV_ATTEMPTS_H
#define P2PI_KRYLOV_ATTEMPTS_H

#include "core/judge/kinds/newton_attempts.h"

typedef struct p2pi_krylov_attempts p2pi_krylov_attempts;

p2pi_krylov_attempts *p2pi_krylov_attempts_new(p2pi_arena *arena);
/** Abandon the attempt, if there is one. */
void p2pi_krylov_release(p2pi_judge *self);
/** Forget what earlier checks have seen, perhaps with other data. */
void p2pi_krylov_start_over(p2pi_judge *self);
/** Root only. Call at the first point of a check, after p2pi_attempt_begin_if_due. */
void p2pi_krylov_begin_if_due(p2pi_judge *self);
/** Root only. If the point belongs to a Krylov attempt, take its sums and return true. */
bool p2pi_krylov_conclude(p2pi_judge *self, p2pi_judgement *j);
/** Root only. Call when a restart cycle can begin at the point, which may be the result of an attempt. */
void p2pi_krylov_note_restart(p2pi_judge *self);
/** Root only. Like p2pi_attempt_schedule_verdict. */
p2pi_verdict_wait p2pi_krylov_schedule_verdict(p2pi_judge *self, const p2pi_assessment *a);

#endif
