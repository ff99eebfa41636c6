/*
 * Polyak-Ruppert averaging for a variational inequality with a stochastic operator. The iterates keep circling the
 * solution at a distance that the noise sets, whereas the error of their average falls with the rounds. The average
 * leaves out the first rounds, which are still far away, and replaces the iterate in the last round.
 *
 * Its weights rise linearly, so that it depends little on where in its circle the iterate was when it began.
 */
#ifndef P2PI_TAIL_AVERAGE_H
#define P2PI_TAIL_AVERAGE_H

#include <p2popt/unstable/method.h>

typedef struct {
    p2p_vec x;    /* no data if the operator is exact or the run has no last round */
    double count; /* iterates in x */
} p2pi_tail_average;

p2p_status p2pi_tail_average_start(p2pi_tail_average *self, p2p_method_context *m);
/** Call this when m->x is the new iterate. */
void p2pi_tail_average_end_round(p2pi_tail_average *self, p2p_method_context *m);

#endif
