/* What a convergence check has found, and what its terms still need. */
#ifndef P2PI_CHECK_RESULT_H
#define P2PI_CHECK_RESULT_H

#include <p2popt/internal/verdict_record.h>

#include <math.h>

/*
 * The next gradient to compute. p2pi_check_sums_begin sets POINT, and p2pi_check_sums_take advances down the list,
 * skipping what does not apply, and ends at NOTHING. GAME and CURVATURE repeat once per probe.
 */
typedef enum {
    P2PI_NEEDS_NOTHING,
    P2PI_NEEDS_POINT,    /* the gradient at the point, or any remaining evaluation of the final check */
    P2PI_NEEDS_PROBE,    /* at the probe for the blocks of the residual */
    P2PI_NEEDS_SCALES,   /* at the probe for its entries */
    P2PI_NEEDS_VI,       /* at a probe of a variational inequality */
    P2PI_NEEDS_JACOBIAN, /* at a probe for its Jacobian */
    P2PI_NEEDS_WALK,     /* at a point of the walk test, where the loss is wanted too */
    P2PI_NEEDS_REPEAT,   /* at the point again, and then at the probe of a noise trial if that needs one */
    P2PI_NEEDS_CURVATURE /* at a probe for the curvature */
} p2pi_check_need;

/** The number of values of p2p_stall. */
enum { P2PI_STALLS = P2P_STALLED_BY_GRADIENT + 1 };

/** The result of a check, as the root sends it. */
typedef struct {
    double measure_value;
    double goal;        /* the threshold that the tolerance auto stands for */
    double duality_gap; /* NaN: there is none */
    uint32_t measure;   /* a p2p_measure */
    uint32_t block;     /* with the largest residual */
    uint32_t stall;     /* a p2p_stall */
    uint64_t unsolved;  /* 1 + index of the unconverged entry that determines the measure; 0: none */
} p2pi_findings;

/** Flags of a result. */
enum {
    P2PI_IS_PRECISE = 1,         /* it meets the tolerance auto */
    P2PI_ENDS_RUN = 2,           /* it ends the run regardless */
    P2PI_HAS_RAY = 4,            /* x seems to follow a ray (infeasibility_ray.h, descent_ray.h) */
    P2PI_HAS_NEWTON_RESTART = 8, /* the run has restarted from a Newton point (newton_attempts.h) */
    P2PI_HAD_STANDBY = 16,       /* END: set by the tree, which knows of a link that has been on standby */
    P2PI_REFUTES_MU = 32,        /* the declared strong convexity is false, and no longer counts as evidence */
    P2PI_HAS_LBFGS_RESTART = 64  /* a descent attempt has moved the point (descent_attempts.h) */
};

typedef struct {
    uint64_t timestamp, point_digest; /* identify the check and its point */
    double bound;                     /* the optimality measure to which the tolerance applies; NaN: none */
    double value;                     /* f at the point */
    uint32_t nodes;                   /* number of nodes whose data the sums include */
    uint32_t flags;
    p2pi_findings findings;
} p2pi_check_result;

/** With the tolerance auto (NaN), the root decides and sets P2PI_IS_PRECISE. */
static inline bool
p2pi_result_meets(const p2pi_check_result *result, double tolerance)
{
    return isnan(tolerance) ? (result->flags & P2PI_IS_PRECISE) && !isnan(result->bound) : result->bound <= tolerance;
}

#endif
