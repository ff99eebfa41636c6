/*
 * Compressed Hessians. H_i is the estimate of the Hessian X_i of worker i, and the root stores H = mean H_i. The
 * matrices are packed (p2p_symmetric_pack), so compressors have the same constants as for vectors.
 */
#ifndef P2PI_HESSIANS_H
#define P2PI_HESSIANS_H

#include "core/method/parallel/compose.h"

/** The update rule for H_i, stored as the variant of the method's p2pi_row. See newton.c for the equations. */
enum { P2PI_NEWTON_EF21, P2PI_NEWTON_FEDNL, P2PI_NEWTON_LAZY, P2PI_NEWTON_COIN, P2PI_NEWTON_COIN_COMPRESSED };

/** The instance of a Newton method begins with this struct. */
typedef struct {
    p2pi_compose base; /* up sends gradients */
    int64_t option, from_zero;
    int64_t part; /* workers that send in a round; 0: all */
    double mu, a, zeta, p;
    p2p_collective *change, *first; /* for Hessians: compressed, and in round 0 */
    p2p_collective *numbers;        /* for `l` */
    p2p_vec H, own, before;         /* H; H_i; X_i of the previous round */
    p2p_vec X, Q;                   /* scratch */
    p2p_vec l;                      /* scratch; its last entry is l_i = ||H_i - X_i||, or the mean l */
    double *work;                   /* two matrices and two vectors */
} p2pi_newton;

/** numbers: entries of `l`. P2P_ENOTSUP: the problem has no Hessian, or is too large. */
p2p_status p2pi_hessians_start(p2pi_newton *self, p2p_method_context *m, size_t numbers);
/** Compute X_i at the model, send the message of the map, and update H_i. *distance is l_i. */
p2p_status p2pi_hessians_send(p2pi_newton *self, p2p_method_context *m, double *distance);
/** As p2pi_hessians_send, and then send l_i. Option 1 sends no l_i, and computes no X_i if a coin makes it silent. */
p2p_status p2pi_hessians_send_with_distance(p2pi_newton *self, p2p_method_context *m);
/**
 * At the root: update the running mean of the references of c by the messages. If a node has failed or rejoined, the
 * mean differs from the references by more than rounding errors, and is computed again.
 */
p2p_status p2pi_hessians_track(const p2pi_newton *self, p2p_method_context *m, p2p_collective *c, p2p_vec mean,
                               p2p_vec scratch);
/** At the root: update H from the messages. */
p2p_status p2pi_hessians_follow(p2pi_newton *self, p2p_method_context *m);
/** At the root: base.out = (H + shift I)^-1 base.out, or [H]^-1 base.out if clips. */
p2p_status p2pi_hessians_solve(p2pi_newton *self, const p2p_method_context *m, bool clips, double shift);
/** As p2pi_hessians_solve, with the mean of the received l_i as shift. */
p2p_status p2pi_hessians_direction(p2pi_newton *self, p2p_method_context *m, bool clips);

/** Returns true if the Hessians of this round are sent uncompressed. */
static inline bool
p2pi_hessians_are_dense(const p2pi_newton *self, const p2p_method_context *m)
{
    return m->round == 0 && !self->from_zero;
}

#define P2PI_NEWTON_OPTIONS(value)                                                                                   \
    P2PI_INT("option", value, "1", "2",                                                                              \
             "1: raise the eigenvalues to at least mu; 2: add the mean approximation error to the diagonal",         \
             p2pi_newton, option),                                                                                   \
        P2PI_REAL("mu", "auto", "0", NULL, "minimum eigenvalue for option 1", p2pi_newton, mu)

#endif
