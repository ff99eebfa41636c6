/* What the nodes of gossip-lbfgs measure in one trip, and the sums of these terms. */
#ifndef P2PI_TRIP_TERMS_H
#define P2PI_TRIP_TERMS_H

#include "core/judge/numerics/walk_test.h"
#include "core/lbfgs/lbfgs_memory.h"
#include "core/preconditioner/sketch/hessian_sketch.h"
#include "core/problem/bound.h"

/** The measurement that accompanies the gradients. */
typedef enum {
    P2PI_TRIP_PLAIN,
    P2PI_TRIP_SKETCH,    /* a Nystrom sketch of the Hessian */
    P2PI_TRIP_CURVATURE, /* one number, for the length of the first step (step_probe.h) */
    P2PI_TRIP_DIAGONAL,  /* diagonal_sketch.h */
    P2PI_TRIP_EVIDENCE,  /* for the certificate of a built-in problem */
    P2PI_TRIP_MATRIX,    /* for the final test of a small problem */
    P2PI_TRIP_EMPTY      /* not even the gradients: the nodes acknowledge a verdict, or wait */
} p2pi_trip_kind;

/** All nodes derive the same plan from their models. */
typedef struct {
    p2pi_trip_kind kind;
    uint32_t rank; /* with P2PI_TRIP_SKETCH */
    bool is_test;  /* the measurement is that of the final test */
} p2pi_trip_plan;

/** The status of a sum is the union of those of its nodes. Its numbers are valid only if that is P2PI_HAS_TERMS. */
enum {
    P2PI_HAS_TERMS = 1,
    P2PI_IS_WILD = 2,  /* the step was so bad that nothing can be learnt from it */
    P2PI_DIFFERS = 4,  /* two nodes have different points or plans */
    P2PI_IS_EMPTY = 8, /* the plan is P2PI_TRIP_EMPTY */
    P2PI_STATUS_END = 16
};

typedef struct {
    uint32_t status;
    double rise, value;                 /* as in p2pi_model_trial */
    double squares, size;               /* of the quantisation errors of the t g_i, and the sum of the |t g_i| */
    double curvature;                   /* with P2PI_TRIP_CURVATURE */
    double convexity;                   /* as declared for a user's problem */
    double matrix_error;                /* bounds the Frobenius norm of the error of `matrix` */
    double plain_bytes, measured_bytes; /* of the longest message: its usual part, and the measurement */
    p2pi_evidence evidence;
} p2pi_trip_numbers;

typedef struct {
    p2pi_trip_numbers *numbers;
    p2p_vec gradient;
    p2p_vec curvatures; /* of the diagonal sketches */
    p2p_vec matrix;     /* the packed lower triangle of the final test */
    p2pi_hessian_sketch sketch;
    p2pi_walk_sums *walks; /* the screen of the final test */
} p2pi_trip_terms;

/** A sketch has at most `rank` columns in a message and `columns` in a sum. `matrix` is the size of the triangle. */
void p2pi_trip_terms_init(p2pi_trip_terms *self, size_t rank, size_t columns, size_t matrix,
                          p2pi_lbfgs_memory *memory);
/** Set the sums that this plan uses to 0. */
void p2pi_trip_terms_clear(p2pi_trip_terms *self, p2pi_trip_plan plan);
/** Returns a sketch in memory with this name. */
p2pi_hessian_sketch p2pi_lbfgs_sketch(p2pi_lbfgs_memory *memory, const char *name, size_t rank, size_t columns);

#endif
