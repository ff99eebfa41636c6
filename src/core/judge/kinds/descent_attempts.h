/*
 * Descent attempts: if the rounds are slow, the root of the convergence checks runs L-BFGS on the summed gradients
 * (core/preconditioner/newton/quasi_newton.h). Each step is a *trip*, a POINT and its GRADIENTS. The trips of one check
 * form a *leg*, whose best point is checked in the ordinary way and begins a restart cycle. The rounds *rest*
 * meanwhile: they exchange empty messages, and compute no gradients. PROTOCOL.md: "Descent attempts".
 *
 * An attempt gives no verdict and does not touch the iterates, so it can be abandoned at any time. It is not
 * checkpointed, a new root does not inherit it, and a lack of memory is no error.
 *
 * Schedule. An attempt begins if a check finds no progress, or if the last two predict more hops than 128 trips
 * take. For a built-in model, it begins only at a stall. A leg has as many trips as all earlier ones together, from
 * 32 to 256, and a Newton attempt that is due goes first. The attempt fails in the following cases, and the next one
 * then waits until the run has doubled in length:
 *
 *   - Three checks in a row find no progress, or one does after a leg that had no step left.
 *   - A leg has made x four times as large. A verdict must then resolve the mean slope of that leg, which may have
 *     followed a ray.
 *   - A leg has raised the objective. It is discarded without a check.
 *   - The gradient of the first trip differs by more than 1/16 from that of the check at the same point, because of
 *     noise or changing data.
 *
 * No attempt runs while there is evidence of a ray, and the point of a leg does not change that evidence.
 *
 * Resting. A POINT with the flag P2PI_RESTS (2048) lets the rounds rest until the next START. A resting node
 * computes no gradient, and sends a zero innovation with the gain 0. An edge uses the smaller gain of its ends, so
 * the duals stay consistent if only one end rests. Each node resumes on its own while a repair collects gradients or
 * the next point is overdue.
 *
 * Sums. The header of a trip's POINT ends with a double, the spacing of a grid, and that of its GRADIENTS with a
 * 32-bit `reference`. If this is 0, the vector is exact, and both ends of the edge keep it, multiplied by the scales
 * of the preconditioner, as their reference. Otherwise it is the digest of that reference, and the vector is the
 * change of the scaled sum in the code of p2p_grid_encode (trip_sums.c). A parent that holds another reference drops
 * the message, and tree repair collects exact terms, which lack the flag.
 *
 * A repair only delays a trip. A new root or tree, a checkpoint, or a node that returns with other data loses the
 * leg and the L-BFGS pairs.
 *
 * Result. From the first leg on, each node keeps the best origin of a preconditioner, and returns it if the run ends
 * unconverged after an L-BFGS restart (fallback_point.c). If the root gives up at a worse point, its END has no
 * measure, and the nodes return that origin too. They forget it when the graph or the outdated check in DATA_DIGESTS
 * changes. To announce a return within the grace period, a node whose edge is restored adds 1 to that timestamp
 * while it lies in round 0. Once it lies in a later round, the best origin is no longer used.
 */
#ifndef P2PI_DESCENT_ATTEMPTS_H
#define P2PI_DESCENT_ATTEMPTS_H

#include "core/judge/stopping/criteria.h"

struct p2pi_descent_attempt *p2pi_descent_attempt_new(p2pi_arena *arena);
/** As p2pi_descent_release, and forget when the next attempt is due. */
void p2pi_descent_start_over(p2pi_judge *self);
/** Returns true if the next check is a leg. */
bool p2pi_descent_is_planned(const p2pi_judge *self);
/** End the attempt, if there is one, and free its pairs. */
void p2pi_descent_release(p2pi_judge *self);
/** Root only. Call after a check, with its mean gradient in self->sum. Decides whether the next check is a leg. */
void p2pi_descent_plan(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j);
/** Root only. If a leg is planned, replace the mean in self->sum by the best point, and let the rounds rest. */
void p2pi_descent_replace_mean(p2pi_judge *self);
/** Root only. Begin the planned leg, unless the point is a trial or belongs to a Newton attempt. */
void p2pi_descent_begin_leg(p2pi_judge *self);
/** Root only. Pass the sums of a trip to the attempt, and choose the next point unless the leg is discarded. */
void p2pi_descent_conclude(p2pi_judge *self, p2pi_judgement *j);

#endif
