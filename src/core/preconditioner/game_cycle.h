/*
 * A game such as a linear program mixes quantities and prices of any size, and its iterates may circle the solution.
 * One step size then fails or is very slow. Scales and restarts solve both problems. Test:
 * test_a_random_program_is_solved_in_raw_units.
 *
 * The epochs of a game. Its metric (precond.h) has an origin c and scales t, and no matrix. Each node offers the better of
 * its last iterate and its mean in the epoch. The next origin x is the mean of the offers. The scales follow the move of
 * each entry:
 *
 *     m   = (x - c) / t
 *     X_k = 0.01 t_k hypot(m_k, 0.3 rms(m))
 *     t_k <- t_k^0.65 sqrt(X_k / G_k)^0.35             G is the change of F for the moves X (game_probes.h)
 *
 * This equilibrates the Jacobian, and balances quantities and prices without knowing which entries are prices. Before the
 * first move, a few passes with X proportional to t go the whole way. The entries of a ball share one scale, and so do all
 * entries with the prox of a program.
 *
 * A single F_i need not be monotone, and the method may then need shorter steps than it measures. So an epoch that makes
 * the projected step 1.5 times as long halves the step limit.
 *
 * Source of the restarts and of the balance: Applegate et al., "Practical large-scale linear programming using
 * primal-dual hybrid gradient", NeurIPS 2021, arXiv:2106.04756. The rule for single entries has no proof.
 */
#ifndef P2PI_GAME_CYCLE_H
#define P2PI_GAME_CYCLE_H

#include "core/preconditioner/game_probes.h"
#include "core/preconditioner/precond.h"

/** This part has no pointers. Its arrays follow it. */
typedef struct {
    uint32_t cycle, rounds; /* of the sum of the iterates */
    uint64_t passes;        /* at the root: measurements at x_0 that the first scales still need */
    uint64_t has_stopped;   /* at the end of the last epoch, the steps had died out */
    double last_step;       /* length of the move of this node in its last round */
} p2pi_game_progress;

typedef struct {
    const p2pi_precond *precond;
    p2pi_game_probes probes;
    p2pi_game_progress *s;
    double *total;   /* sum of the iterates of this node, minus c */
    double *last;    /* its last iterate, minus c */
    double *largest; /* |c_k| of all epochs */
    double move;     /* at the root: rms(m) of the last epoch, in the new scales */
} p2pi_game_cycle;

/** Returns the length of the state, which a checkpoint saves. It is a multiple of 8. */
size_t p2pi_game_cycle_bytes(size_t dim);
/** All arguments are borrowed. state: zeroed. Returns NULL without memory. */
p2pi_game_cycle *p2pi_game_cycle_new(p2p_problem *problem, const p2pi_precond *precond, void *state,
                                     p2pi_arena *arena);

/** Take the iterate of a round. */
void p2pi_game_cycle_note(const p2pi_game_cycle *self, p2p_view x);
/** Replace that iterate by the mean of the epoch, if that has the smaller residual. It sets `has_stopped`. */
void p2pi_game_cycle_choose(const p2pi_game_cycle *self, p2p_vec x);
/** Begin the probes for the scales at the next origin. */
void p2pi_game_cycle_probe(p2pi_game_cycle *self, p2p_view x, p2p_random draw);

/** At the root, with their sums and f = F(x): write the next metric, without its seal. Errors of the prox. */
p2p_status p2pi_game_cycle_renew(p2pi_game_cycle *self, p2p_view x, p2p_view f, p2p_vec work);
/** Then get the point for the verdict: the origin, with the entries near 0 or a bound at that value. Errors of the prox. */
p2p_status p2pi_game_cycle_snap(const p2pi_game_cycle *self, p2p_vec out);

#endif
