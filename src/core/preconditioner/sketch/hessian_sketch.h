/*
 * Low-rank approximation of a Hessian that is too large to send. The sketch V V' + c I keeps the steepest directions
 * in V and represents all others by one curvature c, the level. Sketches are added by concatenating their columns and
 * truncating to the leading singular vectors. The convergence checks and gossip-lbfgs both use them.
 */
#ifndef P2PI_HESSIAN_SKETCH_H
#define P2PI_HESSIAN_SKETCH_H

#include "core/base/arena.h"
#include "core/preconditioner/sketch/message_fields.h"

enum { P2PI_RANK_MAX = 128 }; /* maximum number of columns in a message */
/** To account for dropped columns, the level grows by the largest dropped eigenvalue divided by this. */
enum { P2PI_DROPPED_DIVISOR = 2 };

typedef struct {
    uint64_t count; /* columns of V */
    double level;   /* c */
} p2pi_sketch_head;

typedef struct {
    p2pi_sketch_head *head;
    p2p_vec columns;       /* the first column of V. The others follow it in memory */
    size_t rank, capacity; /* maximum number of columns in a message, and in V */
    double *matrix, *vectors,
        *values;  /* scratch: a symmetric matrix of up to `capacity` rows, and its eigenvectors */
    double *work; /* scratch */
} p2pi_hessian_sketch;

/** Returns the largest rank at which orthogonalising the columns is still cheap. */
size_t p2pi_sketch_affordable_rank(size_t dim);
/** Returns the number of doubles that p2pi_sketch_in needs as scratch. */
size_t p2pi_sketch_scratch(size_t capacity);
/** Lay out a sketch in borrowed memory. `columns` is the first of `capacity` consecutive vectors. */
p2pi_hessian_sketch p2pi_sketch_in(p2pi_sketch_head *head, p2p_vec columns, size_t rank, size_t capacity,
                                   double *scratch);
/** Like p2pi_sketch_in, but allocate from an arena. Fails with P2P_ENOMEM. */
p2p_status p2pi_sketch_init(p2pi_hessian_sketch *self, size_t dim, size_t rank, size_t capacity, p2pi_arena *arena);

/** Eigendecomposition of the n x n `matrix`: `values` in descending order, and `vectors` as rows. */
void p2pi_sketch_decompose(p2pi_hessian_sketch *self, size_t n);
/** Replace V by `count` linear combinations of the n columns from `first` on, one per row of `vectors`. */
void p2pi_sketch_combine(p2pi_hessian_sketch *self, size_t first, size_t n, size_t count);
/**
 * Keep at most `rank` leading columns, and make them orthogonal. `values` gets their squared norms. Returns the
 * largest eigenvalue that is dropped, or 0.
 */
double p2pi_sketch_reduce(p2pi_hessian_sketch *self, size_t rank);

/**
 * Encode up to `rank` leading columns, quantised, and return the end of the output. `is_last` means that the receiver
 * is the root, in which case the level is raised to account for the dropped columns.
 */
uint8_t *p2pi_sketch_put(p2pi_hessian_sketch *self, uint8_t *out, size_t rank, bool is_last);
/** Add a sketch whose columns take at most half of the capacity. */
void p2pi_sketch_add(p2pi_hessian_sketch *self, const p2pi_hessian_sketch *other);
/** Decode a sketch and add it. Invalid input sets in->has_failed. */
void p2pi_sketch_take(p2pi_hessian_sketch *self, p2pi_field_reader *in);

#endif
