/*
 * Scales do not see that entries are correlated, and a matrix is too large above some hundred entries. So a check may also
 * add up sketches of the Hessians (hessian_sketch.h). The nodes sketch D H D, where the diagonal D has the units that the
 * root has ordered (sketch_units.h). H is the Hessian in the centred variables of the problem.
 *
 * The sum of a subtree travels as one sketch. The sketch of a metric has these fields (message_fields.h):
 *
 *     1 byte    a p2pi_sketch_kind
 *     vector    the scales of D (precond.h), only with P2PI_OWN_UNITS
 *     sketch    of the mean Hessian, except with P2PI_ONLY_FLAT
 *     sketch    with the level 0, whose columns are U (sketch_map.h). It may be missing
 */
#ifndef P2PI_SKETCH_SUMS_H
#define P2PI_SKETCH_SUMS_H

#include "core/preconditioner/nystrom.h"
#include "core/preconditioner/sketch_units.h"

typedef enum {
    P2PI_OWN_UNITS,
    P2PI_PLAIN_UNITS,
    P2PI_ONLY_FLAT /* D has the scales of the metric, and there is no steep direction */
} p2pi_sketch_kind;

/** A metric without a sketch counts as P2PI_ONLY_FLAT. */
static inline p2pi_sketch_kind
p2pi_sketch_kind_of(const p2pi_precond *precond)
{
    return precond->head->sketch_bytes > 0 ? (p2pi_sketch_kind)precond->sketch[0] : P2PI_ONLY_FLAT;
}

/** The request of the root for one check. */
typedef struct {
    uint32_t rank;     /* 0: no sketch */
    uint32_t is_plain; /* 1: D has the plain units (sketch_units.h); 0: the scales of the metric */
} p2pi_sketch_order;

typedef struct {
    const p2p_problem *problem;
    p2pi_sketch_order order;
    p2pi_nystrom nystrom;
    p2pi_hessian_sketch own, sum; /* of this node, and of its subtree */
    double *units;                /* D */
    double *reach;                /* the longest move of each entry in a probe; 0: it stays. The caller sets it */
    double *move;                 /* of the next probe */
    double length;                /* of that move, in the units */
    bool has_own;                 /* the sum includes this node */
    bool is_broken;               /* the sketch of a child is missing or invalid */
    uint8_t *bytes;               /* the encoded sum */
    size_t len;                   /* 0: it is not yet encoded */
} p2pi_sketch_sums;

/** Returns the most columns of a sketch in a check. 0: this dimension has no sketches. */
size_t p2pi_sketch_rank_most(size_t dim);
/** Returns true if the metrics of this problem may stretch flat directions. */
bool p2pi_sketch_stretches(const p2p_problem *problem);
/** Returns the most bytes of a sketch in a check or a metric. */
size_t p2pi_sketch_bytes_most(size_t dim);

/** The problem is borrowed. Returns NULL without memory. */
p2pi_sketch_sums *p2pi_sketch_sums_new(const p2p_problem *problem, p2pi_arena *arena);
/** Set the sum to 0. The scales of the metric are the units, unless the order has plain ones. */
void p2pi_sketch_sums_begin(p2pi_sketch_sums *self, p2pi_sketch_order order, const p2pi_precond *precond,
                            p2p_random random);
/** Set `move` for the next probe. */
void p2pi_sketch_sums_aim(p2pi_sketch_sums *self);
/** Take the change of the gradient along it. It is overwritten, and need not be finite. Returns true if a probe follows. */
bool p2pi_sketch_sums_take(p2pi_sketch_sums *self, double *change);

/** Add the sum of a child, from any bytes. */
void p2pi_sketch_sums_add(p2pi_sketch_sums *self, const uint8_t *bytes, size_t len);
/** Encode the complete sum for the parent, in `bytes`. Returns their number, or 0 if a term is missing. */
size_t p2pi_sketch_sums_encode(p2pi_sketch_sums *self);
/** At the root instead: encode the sketch of a metric. weight: of all nodes. The head of `sum` then has its level. */
size_t p2pi_sketch_sums_conclude(p2pi_sketch_sums *self, double weight);

#endif
