/*
 * The change of variables x = c + T z (coordinates.h) for a metric with a sketch (sketch_sums.h). With the units D, the
 * Hessian is about D^-1 (V V' + level I) D^-1. It becomes the identity with
 *
 *     T = diag(d) (I + W W')^(-1/2) (I + U U')^(1/2),   d = D / sqrt(level),   W = V / sqrt(level)
 *
 * U has the flat directions (flat_directions.h). The columns of W are orthogonal, so a power of I + W W' costs 4 rank dim
 * operations. The same holds for U.
 */
#ifndef P2PI_SKETCH_MAP_H
#define P2PI_SKETCH_MAP_H

#include "core/preconditioner/sketch_sums.h"

typedef struct {
    const p2p_problem *problem;
    p2pi_hessian_sketch w; /* `values` has the squared norms of the columns */
    p2pi_hessian_sketch u; /* the same for U */
    size_t rank;           /* columns of W */
    size_t steep_bytes;    /* of the sketch without U; 0: P2PI_ONLY_FLAT */
    double *d;
    double stretch; /* |(x - c) / t| is at most stretch |z|, with the scales t of the metric */
} p2pi_sketch_map;

/** The problem is borrowed. Returns NULL without memory. */
p2pi_sketch_map *p2pi_sketch_map_new(const p2p_problem *problem, p2pi_arena *arena);
/** Decode the sketch of the metric. Returns false if it is invalid. All nodes then keep the scales. */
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
