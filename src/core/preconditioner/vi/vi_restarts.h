/*
 * Restarts and diagonal scaling for variational inequalities (VIs). A VI such as a linear program mixes primal and
 * dual variables of arbitrary magnitude, and its iterates may circle the solution, so that a single step size
 * diverges or is very slow. Test: test_a_random_program_is_solved_in_raw_units.
 *
 * The preconditioner of a VI (precond.h) has an origin c and scales t, but no matrix. At a restart, each node
 * proposes the better of its last iterate and its average over the cycle, and the mean x of the proposals becomes the
 * next origin. The scales adapt to how far each entry has moved:
 *
 *     m   = (x - c) / t
 *     X_k = 0.01 t_k hypot(m_k, 0.3 rms(m))
 *     t_k <- t_k^0.65 sqrt(X_k / G_k)^0.35             G is the change of F for the moves X (row_norm_probes.h)
 *
 * This equilibrates the Jacobian and balances primal and dual variables without knowing which are which. Before the
 * first move, a few undamped passes with X proportional to t initialise the scales. The entries of a ball share one
 * scale, as do all entries under a user-defined prox.
 *
 * The scales of a linear program change only slowly in this way, so initial ones that still reflect extreme units are
 * replaced as soon as the root knows the Jacobian (program_scales.h). The run then starts over from x_0.
 *
 * An individual F_i need not be monotone, in which case the measured step size may be too large. The step limit is
 * therefore halved whenever a cycle lengthens the projected step by more than a factor of 1.5.
 *
 * Source of the restarts and the balancing: Applegate et al., "Practical large-scale linear programming using
 * primal-dual hybrid gradient", NeurIPS 2021, arXiv:2106.04756. The per-entry update is a heuristic.
 */
#ifndef P2PI_VI_RESTARTS_H
#define P2PI_VI_RESTARTS_H

#include "core/preconditioner/jacobian/jacobian_sums.h"
#include "core/preconditioner/precond.h"
#include "core/preconditioner/vi/row_norm_probes.h"

/** Checkpointed state, free of pointers. The arrays of p2pi_vi_restarts follow it in memory. */
typedef struct {
    uint32_t cycle, rounds; /* the cycle that `total` belongs to, and the number of iterates in it */
    uint32_t passes;        /* at the root: initial scaling passes still to be made at x_0 */
    uint32_t has_stopped;   /* set by p2pi_vi_restarts_choose: the steps had died out by the end of the cycle */
    uint32_t fits;          /* at the root: how many more Jacobians may replace the initial scales */
    uint32_t starts_over;   /* at the root: one has done so, and the next cycle takes the new ones */
    double last_step;       /* length of this node's most recent step */
} p2pi_vi_progress;

typedef struct {
    const p2pi_precond *precond;
    p2pi_row_norm_probes probes;
    p2pi_vi_progress *s;
    double *total;   /* sum of x - c over this node's iterates in the cycle */
    double *last;    /* x - c for the latest iterate */
    double *largest; /* maximum of |c_k| over all cycles */
    double move;     /* at the root: rms(m) of the last cycle, in the new scales */
    struct {
        double *x, *f, *t;
    } first; /* at the root: x_0, F(x_0) and the initial scales */
} p2pi_vi_restarts;

/** Returns the magnitude beyond which an entry must not be accelerated, because it could overflow. */
double p2pi_huge_entry(p2p_dtype type);

/** Returns the size of the checkpointed state, a multiple of 8. */
size_t p2pi_vi_restarts_bytes(size_t dim);
/** Borrows all arguments. `state` must be zeroed. Returns NULL if out of memory. */
p2pi_vi_restarts *p2pi_vi_restarts_new(p2p_problem *problem, const p2pi_precond *precond, void *state,
                                       p2pi_arena *arena);

/** Add the iterate of a round to the running average. */
void p2pi_vi_restarts_note(const p2pi_vi_restarts *self, p2p_view x);
/** Replace the last iterate x by the cycle's average if that has the smaller residual. Also sets `has_stopped`. */
void p2pi_vi_restarts_choose(const p2pi_vi_restarts *self, p2p_vec x);
/** Returns the distance of x from the origin c of the current cycle, as the typical size of (x - c) / t. */
double p2pi_vi_restarts_distance(const p2pi_vi_restarts *self, p2p_view x);
/** Returns the typical size of x / t, or of a step if x is at its bounds or at 0. */
double p2pi_vi_restarts_size(const p2pi_vi_restarts *self, p2p_view x);
/** Give each entry of x at or near 0 the `reach` at which rounding errors cause a backward error of `goal`. */
void p2pi_vi_restarts_reach_zeros(const p2pi_vi_restarts *self, p2p_view x, p2p_view start, double goal);
/** Begin the probes for the scales at the next origin. */
void p2pi_vi_restarts_probe(p2pi_vi_restarts *self, p2p_view x, p2p_random draw);

/**
 * At the root, once the probe sums are complete: overwrite the preconditioner with the next one, whose origin is x
 * with f = F(x). The caller seals it. Fails if the prox fails.
 */
p2p_status p2pi_vi_restarts_renew(p2pi_vi_restarts *self, p2p_view x, p2p_view f, p2p_vec work);
/**
 * At the root: test the initial scales against the Jacobian `sums` / `weight`. If it returns true, they have been
 * replaced, and the next origin should be `first.x`. `failed_at` is NULL, or the end of a failed Newton attempt.
 */
bool p2pi_vi_restarts_refit(const p2pi_vi_restarts *self, const p2pi_jacobian_sums *sums, double weight,
                            const double *failed_at);
/**
 * After renewing, compute the point on which the verdict is based: the origin, with entries close to 0 or to a bound
 * snapped to that value. `start` is x_0, or empty for 0. Fails if the prox fails.
 */
p2p_status p2pi_vi_restarts_snap(const p2pi_vi_restarts *self, p2p_view start, p2p_vec out);

#endif
