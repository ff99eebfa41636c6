/*
 * The root's part of tree-lbfgs: step acceptance, the trust radius, the quantisation grids and when to request a
 * sketch. The equations and the communication are in tree_lbfgs.c.
 */
#ifndef P2PI_TREE_ROOT_H
#define P2PI_TREE_ROOT_H

#include "core/method/tree/inverse_hessian.h"

#include <p2popt/random.h>

/** The rounding errors of a vector, relative to the step that follows from it. */
#define P2PI_TREE_NOISE (1.0 / 16)

/** The sums collected in one round trip over the tree, at the trial point x. */
typedef struct {
    double rise;                      /* infinite: the step was far too long, and the other sums are missing */
    double error;                     /* bound on the norm of the error of the gradient */
    double size;                      /* sum of the norms of the gradients of the nodes */
    double plain_bytes, sketch_bytes; /* the longest parts in the messages of the children */
} p2pi_trip_sums;

typedef struct {
    uint64_t trips, sketched; /* round trips since the restart: in total, and up to the last sketch */
    double radius, gains[3];  /* the newest gain first */
    uint64_t nodes;           /* of the tree at the restart */
    double least_norm;        /* of the gradient at the last progress */
    double unamortised_bytes; /* bytes of the last sketch, minus those of the plain messages since then */
} p2pi_root_head;

typedef struct {
    p2pi_root_head *head;
    p2pi_inverse_hessian inverse;
    p2p_vec gradient; /* at the best point b */
} p2pi_tree_root;

typedef struct {
    double gradient, step;
} p2pi_spacings;

/** P2P_ENOMEM. */
p2p_status p2pi_root_init(p2pi_tree_root *self, p2p_method_context *m, size_t columns, size_t pairs);
/** Reset the root. The next round trip must carry a sketch and a finite rise. `point` is |b|. */
void p2pi_root_restart(p2pi_tree_root *self, size_t nodes, double point);
/**
 * Update H and the radius from a round trip. Returns true if x becomes the best point.
 *
 * @param sketch NULL if the round trip carried none.
 * @param s, g   x - b, and the gradient at x. Both are overwritten.
 */
bool p2pi_root_assess_step(p2pi_tree_root *self, const p2pi_trip_sums *sums, p2pi_hessian_sketch *sketch, p2p_vec s,
                           p2p_vec g);
/** Choose the step p from b, and the grids of the next messages. work: scratch. */
p2pi_spacings p2pi_root_step(p2pi_tree_root *self, size_t nodes, p2p_random random, p2p_vec p, p2p_vec work);
/** Returns true if the next round trip should carry a sketch. `bytes` is the size of the step message. */
bool p2pi_root_wants_sketch(p2pi_tree_root *self, size_t bytes);

#endif
