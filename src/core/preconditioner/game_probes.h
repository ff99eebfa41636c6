/*
 * The scales of a game and its backward error need the size of each row of the Jacobian, but a program gives only F.
 *
 * A node measures how its operator changes if each entry of x moves by about X_k. The tree adds up the squares:
 *
 *     G_k^2 = sum_i mean_s (F_ik(P(x + X s)) - F_ik(x))^2
 *
 * The 8 random directions s come in opposite pairs, so each entry leaves its bound. On a simplex, a change loses its
 * constant part. A change counts at least as much as the rounding error of F_ik.
 */
#ifndef P2PI_GAME_PROBES_H
#define P2PI_GAME_PROBES_H

#include "core/problem/limits.h"

#include <p2popt/random.h>

/** The sums of a subtree, as they travel. */
typedef struct {
    uint32_t cycle;    /* of the metric that has given X; 0: none */
    uint32_t is_mixed; /* the nodes had different metrics, so the sums are useless */
    double of[];       /* G */
} p2pi_game_changes;

/** The owner provides the memory. Each array has one double for each entry. */
typedef struct {
    p2p_problem *problem;
    p2pi_game_changes *sums;
    double *reach;     /* X */
    double *steps, *y; /* scratch within one call */
    double least;      /* the least change that counts, as a share of |F_ik| */
    p2p_random draw;   /* gives the directions */
    unsigned done;     /* probes so far */
} p2pi_game_probes;

/** Set the sums to 0. The caller sets `reach`. */
void p2pi_game_probes_begin(p2pi_game_probes *self, uint32_t cycle, p2p_random draw);
/** Set the sums to 0, and begin the probes in which each entry moves by a share of its size. `reach` has the sizes. */
void p2pi_game_probes_begin_sizes(p2pi_game_probes *self, p2p_random draw);
/** Returns the S_k of core/problem/backward_error.h from their sums, in scratch memory. weight: of the nodes. */
const double *p2pi_game_probes_sizes(const p2pi_game_probes *self, double weight);

/** Get the point of the next probe. Errors of the prox. */
p2p_status p2pi_game_probes_point(const p2pi_game_probes *self, p2p_view x, p2p_vec out);
/** Take the operator there, which need not be finite. Returns true if another probe follows. */
bool p2pi_game_probes_take(p2pi_game_probes *self, p2p_view at_x, p2p_view at_probe);
/** Set `out` to the point of the set that is nearest to y in the variables x / X. Errors of the prox. */
p2p_status p2pi_game_probes_project(const p2pi_game_probes *self, p2p_vec out);

size_t p2pi_game_changes_bytes(size_t dim);
/** Test sums from a message. */
bool p2pi_game_changes_are_valid(const uint8_t *bytes, size_t dim);
/** Add valid sums. Returns false if they belong to another metric. */
bool p2pi_game_changes_add(p2pi_game_changes *self, const uint8_t *bytes, size_t dim);

#endif
