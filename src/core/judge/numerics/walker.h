/* Places the points of the walk test (walk_test.h), and adds the rises of one site to its sums. */
#ifndef P2PI_WALKER_H
#define P2PI_WALKER_H

#include "core/judge/numerics/walk_test.h"

typedef struct {
    p2p_problem *problem;
    p2p_view x, start; /* the tested point, and x_0 */
    p2p_view gradient; /* of this site at x */
    /** Returns t_k, which is about H_kk^(-1/2). NULL: 1. */
    double (*scale)(const void *user, size_t k);
    /** Multiply v by some M for which M M' is about the inverse Hessian, or NULL to use the scales. */
    void (*shape)(const void *user, double *v);
    const void *user;
    bool is_in_step; /* all sites must request the same number of points */
} p2pi_walk_ground;

/** One site's progress through the points of an order. The caller sets the members up to `other`. */
typedef struct p2pi_walker {
    p2pi_walk_ground ground;
    p2pi_walk_order order;
    p2pi_walk_sums *sums;
    double *direction;
    p2p_vec point, other; /* the next point, and scratch */
    double value, psi;    /* of this site at x, with the regulariser psi; NaN: it has no objective */
    size_t index;         /* of the point: first those near x and x_0, and then the steps of the walks */
    size_t oriented;      /* 1 + the number of the direction in `direction` */
    double reach;         /* the rise that ends a walk at this site */
    double first_rise;    /* of the first walk of the current direction, at the current step */
    bool has_ended[2];    /* the two walks of the current direction */
} p2pi_walker;

/** Begin to add this site's terms. `value` is its objective at x with the regulariser, or NaN. */
void p2pi_walker_begin(p2pi_walker *self, double value);
/** Set self->point to the next point, or return false. Points that need no call of the problem are skipped. */
bool p2pi_walker_next(p2pi_walker *self);
/** Take the objective there without the regulariser, or the gradient if self->value is NaN. Neither need be finite. */
void p2pi_walker_take(p2pi_walker *self, double value, p2p_view g);
/** If the problem has an objective that the library can call, take all points. */
void p2pi_walker_call(p2pi_walker *self);
/** Set self->point to a step of a walk, or to the feasible point that is nearest to x_0. */
void p2pi_walker_place(p2pi_walker *self, uint32_t walk, double step);
void p2pi_walker_place_start(p2pi_walker *self);
/** Returns g'(y - x) for the point y at step 1 of a walk, or at x_0, to which it sets self->point. */
double p2pi_walker_slope(p2pi_walker *self, uint32_t walk, p2p_view g);
double p2pi_walker_slope_to_start(p2pi_walker *self, p2p_view g);
/** Subtract the regulariser from the sums of a section, whose sites have this weight. */
void p2pi_walker_omit_regulariser(p2pi_walker *self, double weight);

#endif
