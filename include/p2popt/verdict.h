/* The verdict of a run: whether its result solves the problem, and the evidence. p2popt-verdict(7) has the rules. */
#ifndef P2POPT_VERDICT_H
#define P2POPT_VERDICT_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What is known about the result of a run. */
typedef enum {
    P2P_UNCHECKED,     /* the run had no tolerance or has not ended, or this node has left it */
    P2P_APPROXIMATE,   /* the method is inexact, or has minibatches, a neural network or a robust aggregator */
    P2P_CONVERGED,     /* the result has met the tolerance */
    P2P_STATIONARY,    /* the gradient has vanished, but the error of the solution is unknown */
    P2P_NOT_CONVERGED, /* the run has ended before it met its tolerance, or its loss has not fallen */
    P2P_PARTIAL        /* the result lacks some sites. Otherwise it would have one of the first four outcomes */
} p2p_outcome;

/** The meaning of the figure of a check. From P2P_MEASURE_RESIDUAL on, it is relative. Only the last three belong to the key `max-byzantine`. */
typedef enum {
    P2P_MEASURE_NONE,     /* no check has given a figure */
    P2P_MEASURE_BOUND,    /* an upper bound on f(x) - f* */
    P2P_MEASURE_RESIDUAL, /* a relative residual. It has no units, and is no bound on the error */
    P2P_MEASURE_NEWTON,   /* the largest relative error of an entry of x, as a Newton step estimates it */
    P2P_MEASURE_GRADIENT, /* the relative residual of a minimisation. It can only show that the result is stationary */
    P2P_MEASURE_ERROR_BOUND,    /* on the honest sites that it covers. 0 is their optimum, and 1 is the `baseline` */
    P2P_MEASURE_ERROR_ESTIMATE, /* a Newton estimate of that error */
    P2P_MEASURE_LOSS_RATIO      /* a bound on the loss of these sites, divided by that of the `baseline` */
} p2p_measure;

/** The result of the proof that ends a run with the key `max-byzantine`. */
typedef enum {
    P2P_PROOF_NONE,            /* the run has no such key, or this node has no result */
    P2P_PROOF_GIVEN,           /* the figure meets the tolerance, and covers this node */
    P2P_PROOF_UNCOVERED,       /* it meets the tolerance, but does not cover this node */
    P2P_PROOF_ABOVE_LIMIT,     /* it does not meet the tolerance */
    P2P_PROOF_TOO_FEW_POSTS,   /* there is no figure, because more posts are missing than the swarm tolerates */
    P2P_PROOF_NO_COMMON_MODEL, /* the run can prove nothing, because each node has its own model */
    P2P_PROOF_NO_POSTS         /* it can prove nothing, because this kind of run has no posts: p2popt-verdict(7) */
} p2p_proof;

/** Most sites of a run that has a proof. */
enum { P2P_COVERED_MAX = 1024 };

/** Maximum of the swarm key seats. */
enum { P2P_SEATS_MAX = 256 };

/** The model without training that a result does not beat. */
typedef enum {
    P2P_LIKE_NONE,    /* the result is better, or was not compared */
    P2P_LIKE_START,   /* the start */
    P2P_LIKE_CONSTANT /* the best constant prediction */
} p2p_likeness;

/** Whether a run has stopped to make progress. */
typedef enum {
    P2P_NOT_STALLED,
    P2P_STALLED,            /* no progress in the last third of the run */
    P2P_STALLED_BY_ROUNDING /* as P2P_STALLED, and rounding errors are known to be the cause */
} p2p_stall;

/** Whether the iterate of an inexact run had come to rest after its last round. */
typedef enum {
    P2P_MOTION_NONE,       /* it rests, or the run does not measure this */
    P2P_MOTION_STEADY,     /* x is still on its way */
    P2P_MOTION_DRIFT,      /* the model of a robust run still drifts; see `movement` */
    P2P_MOTION_UNMEASURED, /* a robust run has ended before it could measure the movement of its model */
    P2P_MOTION_DOWNHILL    /* a warning: the loss of a program with minibatches still falls steeply at x */
} p2p_motion;

/** The outcome of a run, and the figures of its last check. A number is NaN if it is unknown. */
typedef struct {
    size_t size; /* sizeof(p2p_verdict), set by the program for a verdict that it allocates */
    p2p_outcome outcome;
    p2p_measure measure;
    double figure;      /* in this measure */
    double tolerance;   /* that applies to the figure, also if the swarm key is auto */
    double duality_gap; /* of a game on a bounded set */
    double movement;    /* with P2P_MOTION_DRIFT: in gradient steps for 25 rounds */
    p2p_likeness no_better;
    p2p_stall stall;
    p2p_motion motion;
    uint32_t limit;         /* maximum number of rounds, also if the swarm key is auto */
    char layer[32];         /* name of the layer with the largest residual; "": the vector was measured as a whole */
    uint32_t sites;         /* of the swarm. Empty seats do not count */
    uint32_t missing_count; /* sites that the result does not include. It is 0 until the run has ended */
    uint32_t missing[16];   /* their ranks in ascending order, as far as they fit. The last p2p_report has all */
    /** With seats: the members that the result includes. Rank r has bit r % 8 of byte r / 8. Without seats: all 0. */
    uint8_t members[P2P_SEATS_MAX / 8];
    int has_ray;            /* 1: x moves along a ray, so the game seems to have no solution */
    uint32_t growing_count; /* entries of x that grow along this ray, as far as they fit */
    uint32_t growing[8];    /* their indices, with the largest weight first */
    double value;           /* the global objective at the result, including any regulariser; see p2popt-verdict(7) */
    double start_value;     /* the same at the initial point, for a user-defined problem with minibatches */
    /** With `max-byzantine`: the sites that the figure covers. Rank r has bit r % 8 of byte r / 8. */
    uint8_t covered[P2P_COVERED_MAX / 8];
    p2p_proof proof;
    p2p_likeness baseline; /* with which the figure of that proof compares the result */
    /* The remaining members describe the work of the reporting node, so they differ between nodes. */
    uint64_t rounds;     /* completed rounds */
    uint64_t gradients;  /* evaluations of its gradient or operator, including those for convergence checks */
    uint64_t bytes_sent; /* to all neighbours, including framing and encryption */
    /** Time since the first round, which is virtual in a simulation. In solve.h, the wall-clock duration of the call. */
    double seconds;
} p2p_verdict;

/** Returns "unchecked", "approximate", "converged", "stationary", "not converged" or "partial". */
P2P_API const char *p2p_outcome_name(p2p_outcome outcome);

/** Describe a verdict in one line, such as "converged: relative residual 4e-07 (no bound on the error)". It is "" if self or its size is not valid. */
P2P_API p2p_text p2p_verdict_text(const p2p_verdict *self);

#ifdef __cplusplus
}
#endif
#endif
