/*
 * The change of variables x = c + T z (coordinates.h) for a low-rank preconditioner (sketch_sums.h). With the
 * diagonal scaling D, the Hessian is approximately D^-1 (V V' + level I) D^-1, which is transformed into the identity
 * by
 *
 *     T = diag(d) (I + W W')^(-1/2) (I + U U')^(1/2),   d = D / sqrt(level),   W = V / sqrt(level)
 *
 * where the last factor additionally stretches the flat directions U (flat_directions.h). The columns of W are
 * orthogonal, so applying any power of I + W W' costs 4 rank dim operations, and likewise for U.
 */
#ifndef P2PI_SKETCH_MAP_H
#define P2PI_SKETCH_MAP_H

#include "core/preconditioner/sketch/sketch_sums.h"

typedef struct {
    const p2p_problem *problem;
    p2pi_hessian_sketch w; /* `values` has the squared norms of the columns */
    p2pi_hessian_sketch u; /* the same for U */
    size_t rank;           /* columns of W */
    size_t steep_bytes;    /* encoded size of the sketch without U; 0 for P2PI_ONLY_FLAT */
    double *d;
    double stretch; /* bound such that |(x - c) / t| <= stretch |z| */
} p2pi_sketch_map;

/** Borrows the problem. Returns NULL if out of memory. */
p2pi_sketch_map *p2pi_sketch_map_new(const p2p_problem *problem, p2pi_arena *arena);
/** Decode the preconditioner's sketch. Returns false if it is invalid; all nodes then fall back on the scales. */
bool p2pi_sketch_map_build(p2pi_sketch_map *self, const p2pi_precond *precond);

/** v = (I + W W')^(-1/2) v, which is (x - c) / d for z. */
void p2pi_sketch_map_shrink(const p2pi_sketch_map *self, p2p_vec v);
/** v = (I + W W')^(1/2) v, the inverse. A node needs it to find z for a given x, such as the model of a neighbour. */
void p2pi_sketch_map_expand(const p2pi_sketch_map *self, p2p_vec v);

/** v = (I + U U')^(1/2) v. */
void p2pi_sketch_map_stretch(const p2pi_sketch_map *self, p2p_vec v);
/** The inverse. */
void p2pi_sketch_map_unstretch(const p2pi_sketch_map *self, p2p_vec v);

#endif
