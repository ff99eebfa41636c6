/*
 * Decides when a convergence check begins with a Newton attempt (core/preconditioner/newton/josephy_newton.h), and
 * carries the attempt over the waves while the rounds continue. PROTOCOL.md: "Preconditioner updates".
 *
 * Gossip is the first resort. The root offers a *budget* of operator calls for a Jacobian, which grows with the hops
 * that the run has spent and is predicted to need. A node or a factorisation that would exceed it ends the attempt and
 * names a *price*, for which the next attempt waits.
 *
 * An attempt does not touch the iterates, so it can be abandoned at any time: it is not checkpointed, a new root does
 * not inherit it, and a lack of memory is no error. A minimisation that ends early still offers its last point.
 *
 * A check of a variational inequality, or of a user-defined minimisation above 128 parameters, may begin with the
 * POINTs of a Newton attempt. These and their GRADIENTS have the flag P2PI_IS_NEWTON (128), which excludes all
 * others except that for delta coding, and their header ends with one more varint:
 *
 *     POINT      budget          the operator calls allowed for a Jacobian, at most 2^24; 0: only the operator's value
 *     GRADIENTS  jacobian_bytes  the length of the summed Jacobian, which replaces everything after the sites; 0: none
 *
 * The Jacobian of a minimisation is its Hessian. No matrix travels down, and a node ignores a Jacobian that it does
 * not expect. If the Newton steps converge, a minimisation uses a few more such points to estimate their error
 * (return_test.h), and a variational inequality may use some to look for a hidden one (valley_test.h). The result
 * becomes the first point of an ordinary check, and a flag in START and END reports this. So does the last point of
 * an unfinished minimisation that has descended far enough. Otherwise the root starts a new check. Once any attempt
 * has taken a step, ITERATES has the flag P2PI_HAS_STEPPED (256), so that a new root also tests a large variational
 * inequality for hidden errors.
 *
 * The budget is three times the hops so far, or half of those that the last two checks predict to remain, whichever
 * is less. The root makes no attempt with a budget below 128. Up to 128 entries, the budget is always 2^24. So is
 * that of an attempt for which a verdict is waiting, up to 1,024 entries; above, it is three times the hops so far,
 * and at least 6,144.
 *
 * A node refuses once it predicts that its remaining probes, or sending their result, would exceed the budget, or
 * once it has spent three budgets. It then reports the *price* that it would need. The root gives up if all
 * Jacobians together, or the work of its factorisations, exceed 16 budgets. Once a minimisation has made progress,
 * its budget keeps up with three times the hops so far. Unless a verdict needs it, the next attempt waits until the
 * run has doubled in length and the budget covers the price. A minimisation that may broadcast a Hessian also gives
 * up if only rounding errors would make it measure a dense one again.
 */
#ifndef P2PI_NEWTON_ATTEMPTS_H
#define P2PI_NEWTON_ATTEMPTS_H

#include "core/judge/stopping/criteria.h"

typedef enum { P2PI_NO_WAIT, P2PI_WAITS_FOR_ROUNDS, P2PI_WAITS_FOR_ATTEMPT } p2pi_verdict_wait;

typedef struct p2pi_newton_attempts p2pi_newton_attempts;

p2pi_newton_attempts *p2pi_newton_attempts_new(p2pi_arena *arena);
/** Free the matrices of the current Newton attempt, if there is one. */
void p2pi_attempt_release(p2pi_judge *self);
/** Make the next verdict independent of earlier attempts, which may have seen other data. */
void p2pi_attempt_forget_outcome(p2pi_judge *self);
/** Root only. Returns true if the next check should begin at once, with the first attempt after a hand-over. */
bool p2pi_attempt_follows_hand_over(const p2pi_judge *self);
/** Root only. Call at the first point of a check, which may become the first point of an attempt. */
void p2pi_attempt_begin_if_due(p2pi_judge *self);
/** Prepare the local terms if the point belongs to an attempt. Call at every point, after p2pi_check_sums_begin. */
void p2pi_attempt_begin_terms(p2pi_judge *self);
/**
 * Root only. An attempt that ends with a useful point continues as an ordinary check of it. Otherwise a new one begins.
 */
void p2pi_attempt_conclude(p2pi_judge *self, p2pi_judgement *j);
/** Root only. Call when a restart cycle can begin at the point, which may be the result of an attempt. */
void p2pi_attempt_note_restart(p2pi_judge *self);
/** Returns true if the verdict of this variational inequality can rely on an attempt. Otherwise see krylov_attempts.h. */
bool p2pi_attempt_can_confirm(const p2pi_judge *self);
/** Root only, if it can. If `a` meets its goal but could hide a large error, schedule and return what must come first. */
p2pi_verdict_wait p2pi_attempt_schedule_verdict(p2pi_judge *self, const p2pi_assessment *a);

/* ---- for both kinds of attempt, at the root */

/** Returns true if the round limit leaves time for a further point. */
bool p2pi_attempt_has_time(const p2pi_judge *self);
/** Returns the measure of a variational inequality that is too small to need an attempt. */
double p2pi_attempt_trusted_error(const p2pi_judge *self, double goal);
/** Returns true if the rounds should reduce the measure by this factor in time, and in fewer hops than `price`. */
bool p2pi_attempt_rounds_are_cheaper(const p2pi_judge *self, double factor, double price);
/** Announce that a cycle begins at a result, whose error is this share of its move. `source` completes the log's line. */
void p2pi_attempt_report_restart(p2pi_judge *self, const char *source, double error);

#endif
