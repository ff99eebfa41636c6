/*
 * Reduction of Hessian sketches (hessian_sketch.h) over the spanning tree. Diagonal scales cannot capture
 * correlations, and a full matrix is too large beyond a few hundred entries, so a convergence check may also sum
 * low-rank sketches. The nodes sketch D H D, where H is the Hessian in the problem's centred variables and D is a
 * diagonal scaling, the "units", chosen by the root (sketch_units.h).
 *
 * Each subtree's sum is sent as a single sketch. The sketch in a preconditioner has these fields (message_fields.h):
 *
 *     1 byte    a p2pi_sketch_kind
 *     vector    the scales of D (precond.h), only with P2PI_OWN_UNITS
 *     sketch    of the mean Hessian, except with P2PI_ONLY_FLAT
 *     sketch    with the level 0, whose columns are U (sketch_map.h). It may be missing
 */
#ifndef P2PI_SKETCH_SUMS_H
#define P2PI_SKETCH_SUMS_H

#include "core/preconditioner/sketch/nystrom.h"
#include "core/preconditioner/sketch/sketch_units.h"

/* The source of D: measured scales sent with the sketch (OWN), or p2pi_plain_unit (PLAIN). */
typedef enum {
    P2PI_OWN_UNITS,
    P2PI_PLAIN_UNITS,
    P2PI_ONLY_FLAT /* D is the preconditioner's scales, and there are no steep directions */
} p2pi_sketch_kind;

/** A preconditioner without a sketch counts as P2PI_ONLY_FLAT. */
static inline p2pi_sketch_kind
p2pi_sketch_kind_of(const p2pi_precond *precond)
{
    return precond->head->sketch_bytes > 0 ? (p2pi_sketch_kind)precond->sketch[0] : P2PI_ONLY_FLAT;
}

/** The request of the root for one check. */
typedef struct {
    uint32_t rank;     /* 0: no sketch */
    uint32_t is_plain; /* 1: D is the plain units (sketch_units.h); 0: the preconditioner's scales */
} p2pi_sketch_order;

typedef struct {
    const p2p_problem *problem;
    p2pi_sketch_order order;
    p2pi_nystrom nystrom;
    p2pi_hessian_sketch own, sum; /* of this node, and of its subtree */
    double *units;                /* D */
    /* The next two are borrowed from the workspace of the probes (p2pi_curvature_probes_add_sketch). */
    double *reach;  /* set by curvature_probes.c: how far a probe may move each entry; 0 excludes the entry */
    double *move;   /* displacement of the next probe */
    double length;  /* its length in the variables x / D */
    bool has_own;   /* the sum includes this node */
    bool is_broken; /* the sketch of a child is missing or invalid */
    uint8_t *bytes; /* the encoded sum */
    size_t len;     /* 0: it is not yet encoded */
} p2pi_sketch_sums;

/** Returns the maximum rank of a sketch in a check, or 0 if sketches are not used at this dimension. */
size_t p2pi_sketch_rank_max(size_t dim);
/** Returns true if this problem's preconditioners may stretch flat directions. */
bool p2pi_sketch_stretches(const p2p_problem *problem);
/** Returns the maximum encoded size of a sketch, in a check or in a preconditioner. */
size_t p2pi_sketch_bytes_max(size_t dim);

/** Borrows the problem. Returns NULL if out of memory. */
p2pi_sketch_sums *p2pi_sketch_sums_new(const p2p_problem *problem, p2pi_arena *arena);
/** Reset the sum, set D as `order` requests, and start the local Nystrom sketch. */
void p2pi_sketch_sums_begin(p2pi_sketch_sums *self, p2pi_sketch_order order, const p2pi_precond *precond,
                            p2p_random random);
/** Set `move` to the next probe direction, scaled to be as long as `reach` allows. */
void p2pi_sketch_sums_aim(p2pi_sketch_sums *self);
/**
 * Record the gradient difference along `move`, which need not be finite and is overwritten. Returns true if another
 * probe follows; otherwise the local sketch has been added to the sum.
 */
bool p2pi_sketch_sums_take(p2pi_sketch_sums *self, double *change);

/** Add a child's encoded sum. Invalid input sets `is_broken`. */
void p2pi_sketch_sums_add(p2pi_sketch_sums *self, const uint8_t *bytes, size_t len);
/** Encode the complete sum for the parent, in `bytes`. Returns their number, or 0 if a term is missing. */
size_t p2pi_sketch_sums_encode(p2pi_sketch_sums *self);
/**
 * At the root, encode the mean into `bytes` as the sketch of a preconditioner, leaving its level in sum.head.
 * `weight` is the nodes' total weight. Returns the encoded size, or 0 if there is no usable sketch.
 */
size_t p2pi_sketch_sums_conclude(p2pi_sketch_sums *self, double weight);
/** Release the memory of the sum, which is then unusable until the next p2pi_sketch_sums_begin. */
void p2pi_sketch_sums_end(p2pi_sketch_sums *self);

#endif
