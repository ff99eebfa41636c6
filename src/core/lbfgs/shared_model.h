/*
 * The quasi-Newton model of gossip-lbfgs: projected L-BFGS with a trust region. With the best point b, its mean
 * gradient and the initial matrix H_0 of sketched_inverse.h, the next trial point is
 *
 *     H = L-BFGS(H_0),    x = clip(b - share H slope)
 *
 * restricted to the entries that no bound or kink holds. With a sketch, the others also adapt to the clipped entries.
 *
 * Every node has a copy. It is a function of the decoded messages alone, computed with + - * / sqrt in a fixed order,
 * so that all copies are bitwise identical on any IEEE machine. Do not call BLAS, exp, log, pow or hypot here, and do
 * not read anything that depends on a node's data.
 */
#ifndef P2PI_SHARED_MODEL_H
#define P2PI_SHARED_MODEL_H

#include "core/lbfgs/sketched_inverse.h"
#include "core/preconditioner/newton/lbfgs_pairs.h"
#include "core/problem/problems.h"

/** Lengths of steps are |s / t|, and those of gradients |t g|. */
typedef struct {
    uint64_t trips, rejections;  /* since the restart, and in a row */
    double radius;               /* of the trust region */
    double gain, earlier_gain;   /* -slope'(x - b), now and one trip before */
    double value, largest_value; /* the smooth part of f at b, or NaN, and its largest magnitude so far */
    double spacing;              /* of the grid for t g_i; 0: each node chooses its own */
    double noise;                /* mean square of the quantisation error of an entry of t g at b */
    double error, size;          /* the estimated length of b - x*, and that of b - x_0 */
    double slope, steepest;      /* the length of the slope, and the curvature of the newest pair */
    double flattest;             /* the least curvature of a pair, as a share of `steepest`; 0: unknown */
    double least_secant;         /* the least s'y / s's of the long steps, without the scales */
    p2pi_pairs_head pairs;
    bool stays; /* x = b, because the gradient there must be refined */
    bool jumps; /* x becomes b even if f rises */
} p2pi_model_head;

/** Other modules only read it. */
typedef struct {
    p2pi_model_head *head;
    const p2p_problem *problem;
    bool learns_scales; /* a built-in problem knows its scales */
    p2pi_sketched_inverse inverse;
    p2pi_lbfgs_pairs pairs;
    p2p_vec start, b, x;
    p2p_vec g, slope; /* the mean gradient of the smooth part at b, and that with the 1-norm on the free entries */
    p2p_vec step, change; /* scratch */
    p2p_vec pin_work;     /* the first of several scratch vectors; no data without bounds or kinks */
} p2pi_shared_model;

/** What the nodes have measured at x, as means over the nodes. */
typedef struct {
    double rise;      /* f(x) - f(b) - g'(x - b) by the trapezoid rule. If it is infinite, nothing else is valid */
    double value;     /* of the smooth part; NaN: unknown */
    double noise;     /* as in the head */
    double curvature; /* of x / t along the gradients, in the first trip; 0: unknown */
    p2p_vec gradient;
    const p2pi_hessian_sketch *sketch; /* the sum over the nodes, or NULL */
    p2p_vec curvatures;                /* the sum of the diagonal sketches, which is overwritten, or no data */
    size_t nodes;
} p2pi_model_trial;

void p2pi_model_init(p2pi_shared_model *self, const p2p_problem *problem, size_t columns, size_t pairs,
                     p2pi_lbfgs_memory *memory);
/** Set x_0 and b to the feasible point that is nearest to x. */
void p2pi_model_place(p2pi_shared_model *self, p2p_view x);
/** Forget everything except x_0, b and the diagonal. */
void p2pi_model_restart(p2pi_shared_model *self);
/** Learn from the trial, and choose the next x and the next grid. Returns true if the trial point has become b. */
bool p2pi_model_advance(p2pi_shared_model *self, const p2pi_model_trial *trial);
/** Withdraw the step, so that the next trip measures the gradient at b. */
void p2pi_model_stay(p2pi_shared_model *self);
/** Replace the step by self->step, which is accepted even if f rises. */
void p2pi_model_jump(p2pi_shared_model *self, size_t nodes);
/** Multiply v, whose held entries are 0, by H. */
void p2pi_model_apply(const p2pi_shared_model *self, p2p_vec v);
/**
 * Returns the length over which the Hessian may vary: that of b, or that of the way from x_0 if b may be an offset.
 * After a start at the solution, it still has half of the digits of b.
 */
double p2pi_model_extent(const p2pi_shared_model *self);
/** Returns the quantisation error of a message, relative to the gradient that the step is expected to remove. */
double p2pi_model_precision(size_t dim);

#endif
