/*
 * A game without a solution, such as an infeasible or unbounded linear program, would run until its limit. But its
 * iterates move along a ray, and this ray is a certificate. Let d be the move between two origins c and x of the epochs
 * (game_cycle.h), and D = F(x) - F(c). If the set contains the ray, F is affine, and d'D = 0, each solution z has
 *
 *     (x - z)'D >= -F(x)'d                    for a linear program, this is the lemma of Farkas
 *
 * An epoch passes if no z of the set within one move of x satisfies this. Lengths are in the variables x / t. Compression
 * disturbs each move, so one epoch cannot show much more. But on a ray the scales grow, and the move about doubles in each
 * epoch. A ray counts when all epochs have passed while the gain -F(x)'d has grown by 1 / tolerance, with the tolerance
 * auto. On that way, the scales also amplify a weak coupling with a distant limit, until it fails the test.
 * The result is no proof.
 *
 * Source: Applegate, Diaz, Lu, Lubin, "Infeasibility detection with primal-dual hybrid gradient for large-scale linear
 * programming", arXiv:2102.04592.
 */
#ifndef P2PI_GAME_RAY_H
#define P2PI_GAME_RAY_H

#include "core/preconditioner/precond.h"
#include "core/problem/limits.h"

/** The state at the root. It is 0 at first, and has no pointers. */
typedef struct {
    double first_gain; /* of the epochs that have passed in a row; 0: the last one has failed */
    uint64_t is_shown; /* 1: the game seems to have no solution */
} p2pi_game_ray;

/** Before the metric is renewed: test the move to the next origin x, with f = F(x). */
void p2pi_game_ray_follow(p2pi_game_ray *self, const p2p_problem *problem, const p2pi_precond *precond, p2p_view x,
                          p2p_view f);
/** Get at most `most` entries that grow from the origin of the metric, the fastest first. Returns their number. */
uint32_t p2pi_game_ray_entries(const p2p_problem *problem, const p2pi_precond *precond, uint32_t *out, uint32_t most);

#endif
