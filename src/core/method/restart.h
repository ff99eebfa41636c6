/*
 * Periodic restarts to the average, for variational inequalities. Without strong monotonicity the iterates circle the
 * solution, and constraints can keep the circles from shrinking. Their average lies near the centre, so after a fixed
 * number of rounds the method continues from the average of its iterates and dual variables.
 *
 * Source: Applegate, Hinder, Lu, Lubin, "Faster first-order primal-dual methods for linear programming using restarts
 * and sharpness", Math. Programming 201, 2023, arXiv:2105.12715.
 */
#ifndef P2PI_RESTART_H
#define P2PI_RESTART_H

#include "core/method/method_tables.h"

typedef struct {
    int64_t every; /* option restart, in rounds; 0: never */
    p2p_vec x;     /* mean since the last restart */
    p2p_duals *duals, *mean;
} p2pi_restart;

#define P2PI_OPTION_RESTART(type)                                                                                    \
    P2PI_INT("restart", "auto", "0", "1e9", "rounds between restarts from the mean iterate; 0: never", type,         \
             restart.every)

/** Choose `every` if it is automatic, and allocate the means. duals: the dual variables of the method, or NULL. */
p2p_status p2pi_restart_start(p2pi_restart *self, p2p_method_context *m, p2p_duals *duals);
/** Returns true in round 0 and after a restart. The method must then ignore the operators of earlier rounds. */
bool p2pi_restart_is_fresh(const p2pi_restart *self, const p2p_method_context *m);
/** Call this when m->x is the new iterate. */
void p2pi_restart_end_round(p2pi_restart *self, p2p_method_context *m);

#endif
