/*
 * A large Hessian is too long for a message. Its sketch V V' + c I has the steepest directions, and one level for the rest.
 * Sketches add up: their columns are joined, and the leading ones are kept. The checks and tree-lbfgs use them.
 */
#ifndef P2PI_HESSIAN_SKETCH_H
#define P2PI_HESSIAN_SKETCH_H

#include "core/base/arena.h"
#include "core/preconditioner/message_fields.h"

enum { P2PI_RANK_MAX = 128 }; /* most columns of any sketch in a message */
/** The level also stands for the dropped columns. It grows by the largest dropped eigenvalue divided by this. */
enum { P2PI_DROPPED_DIVISOR = 2 };

typedef struct {
    uint64_t count; /* columns of V */
    double level;   /* c */
} p2pi_sketch_head;

typedef struct {
    p2pi_sketch_head *head;
    p2p_vec columns;       /* the first column of V. The others follow it in memory */
    size_t rank, capacity; /* most columns of a message, and of V */
    double *matrix, *vectors,
        *values;  /* scratch: a symmetric matrix of up to `capacity` rows, and its eigenvectors */
    double *work; /* scratch */
} p2pi_hessian_sketch;

/** Returns the largest rank whose arithmetic is cheap. */
size_t p2pi_sketch_affordable_rank(size_t dim);
/** Returns the number of doubles that p2pi_sketch_in needs as scratch. */
size_t p2pi_sketch_scratch(size_t capacity);
/** The memory is borrowed. columns: the first of `capacity` vectors. */
p2pi_hessian_sketch p2pi_sketch_in(p2pi_sketch_head *head, p2p_vec columns, size_t rank, size_t capacity,
                                   double *scratch);
/** Instead, take the memory from an arena. P2P_ENOMEM. */
p2p_status p2pi_sketch_init(p2pi_hessian_sketch *self, size_t dim, size_t rank, size_t capacity, p2pi_arena *arena);

/** Find `values` and `vectors` of the first n x n entries of `matrix`. */
void p2pi_sketch_decompose(p2pi_hessian_sketch *self, size_t n);
/** V becomes `count` columns. Column j combines the n columns from `first` on, with row j of `vectors`. */
void p2pi_sketch_combine(p2pi_hessian_sketch *self, size_t first, size_t n, size_t count);
/**
 * Keep at most `rank` leading columns, and make them orthogonal. `values` gets their squared norms. Returns the largest
 * eigenvalue that is dropped, or 0.
 */
double p2pi_sketch_reduce(p2pi_hessian_sketch *self, size_t rank);

/** Write the leading columns, rounded. is_last: the root is the receiver, so c must stand for the dropped columns, too. */
uint8_t *p2pi_sketch_put(p2pi_hessian_sketch *self, uint8_t *out, size_t rank, int is_last);
/** Add a sketch whose columns take at most half of the capacity. */
void p2pi_sketch_add(p2pi_hessian_sketch *self, const p2pi_hessian_sketch *other);
/** Add the sketch in a message. */
void p2pi_sketch_take(p2pi_hessian_sketch *self, p2pi_field_reader *in);

#endif
