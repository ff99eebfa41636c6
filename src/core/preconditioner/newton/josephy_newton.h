/*
 * Proximal Josephy-Newton steps for an ill-conditioned variational inequality or minimisation. The root runs an
 * *attempt* alongside the rounds. From the base point x, with the summed Jacobian J (jacobian_sums.h), the trial
 * point y = x + d solves
 *
 *     0 in F(x) + J d + mu d / t^2 + N(y)           N: the normal cone of the feasible set
 *
 * The nodes then evaluate F(y), and the damping mu adapts as in the Levenberg-Marquardt method. A variational
 * inequality has no merit function, so its attempt supplies a restart point only if it converges within a fixed number
 * of steps.
 *
 * For a minimisation, this is a trust-region Newton method: mu rises until J + mu / t^2 is positive definite and the
 * step is within the radius, which the first rejected step sets. The nodes need not know f, so the slopes at both ends
 * of a step decide whether it descends. The attempt continues while it makes progress, and its last point is useful
 * even if it has not converged.
 *
 * Damping cannot keep all entries away from a bound at which the objective has a barrier, such as -log x. A step that
 * runs into one is therefore repeated with the fraction-to-the-boundary rule of interior-point methods.
 *
 * Sources: Facchinei, Pang, "Finite-Dimensional Variational Inequalities and Complementarity Problems", 7.3 and 12.3.
 * Nocedal, Wright, "Numerical Optimization", 2006, 4.1, 4.3 and 19.2. Hager, Zhang, SIAM J. Optim. 16, 2005,
 * section 4.
 */
#ifndef P2PI_JOSEPHY_NEWTON_H
#define P2PI_JOSEPHY_NEWTON_H

#include "core/preconditioner/jacobian/jacobian_probes.h"
#include "core/preconditioner/newton/affine_vi.h"

typedef enum {
    P2PI_WANTS_JACOBIAN, /* F and J at `y`, which may be a trial point */
    P2PI_WANTS_OPERATOR, /* only F there */
    P2PI_HAS_CONVERGED,  /* `y` is the restart point */
    P2PI_IS_TOO_COSTLY,  /* the factorisations would exceed `account` */
    P2PI_HAS_FAILED
} p2pi_attempt_state;

/** One attempt. Lengths are Euclidean, in the variables x / t. */
typedef struct p2pi_josephy_newton {
    const p2pi_jacobian_probes *jacobian;
    p2pi_affine_vi *subproblem;
    p2pi_work_account account; /* the caller sets its limit */
    size_t simplices;
    p2pi_attempt_state state;
    double *t;                       /* the scales */
    double *first;                   /* the point at which the attempt began */
    double *x, *f;                   /* the base point, and F there */
    double *y, *g;                   /* the trial point, and F there */
    double *last_step;               /* the latest accepted one, in the variables x / t */
    double *work, *prox_steps;       /* scratch */
    double weight;                   /* total weight of the nodes in the Jacobian */
    double precision;                /* relative error of their operators */
    double damping;                  /* mu */
    double radius;                   /* the longest step that a minimisation may take */
    double first_residual, residual; /* the natural residuals of `first` and x */
    double first_rounding;           /* the residual that rounding errors can cause at `first` */
    double error;                    /* estimated distance from x to the solution, relative to that from `first` */
    double longest_step;             /* accepted or not */
    double curvature;                /* of the damped problem along that step */
    bool is_trial;                   /* y is a trial point, and otherwise x */
    bool is_drifting; /* the latest steps have followed a direction that is flatter than the damping or J resolves */
    bool is_linear;   /* along it, F agreed with J to within the rounding errors of J */
    bool is_interior; /* the step to y may cover only a fraction of the distance to the bounds */
    bool has_met_barrier; /* such a step has been accepted */
    bool needs_scales;    /* the steps begin, or begin again, with the next Jacobian */
    unsigned steps, idle_steps;
    unsigned late_hessians; /* measured although the error was already small */
    struct {
        unsigned step;
        double residual, distance; /* the least one so far, and that from `first` */
    } mark;                        /* the latest worthwhile progress; only a minimisation sets `step` */
    double vectors[];
} p2pi_josephy_newton;

/** An attempt begins its steps only if its account covers this many factorisations. Chosen empirically. */
enum { P2PI_USUAL_FACTORISATIONS = 128 };

/** Begin an attempt with the scales of `jacobian`, which it borrows. Returns NULL if out of memory. */
p2pi_josephy_newton *p2pi_josephy_newton_new(const p2pi_jacobian_probes *jacobian);
void p2pi_josephy_newton_destroy(p2pi_josephy_newton **self);
/** Take what `state` asked for. `sum` is the sum of the weighted operators at `point`, and need not be finite. */
void p2pi_josephy_newton_take(p2pi_josephy_newton *self, p2p_view point, p2p_view sum, double weight);
/** Judge what was taken, and compute the next `state` and `y`. */
void p2pi_josephy_newton_advance(p2pi_josephy_newton *self);
/** Instead, accept `y` and `g` as the base, and take a step with at least this damping. Returns false on failure. */
bool p2pi_josephy_newton_full_step(p2pi_josephy_newton *self, double damping);
/** Project `y` onto the feasible set. */
void p2pi_josephy_newton_project(const p2pi_josephy_newton *self);
/** Returns true if a minimisation has descended further than the rounds can be expected to. */
bool p2pi_josephy_newton_is_ahead(const p2pi_josephy_newton *self);
/** Returns true if the steps stopped gaining while they still moved x along a flat direction. `start` may be empty. */
bool p2pi_josephy_newton_has_drifted(const p2pi_josephy_newton *self, p2p_view start);
/** Returns the natural residual of the point that was last taken. */
double p2pi_josephy_newton_trial_residual(const p2pi_josephy_newton *self);
/** Returns the residual that rounding errors can cause at the base point. */
double p2pi_josephy_newton_rounding(const p2pi_josephy_newton *self);
/** Returns the damping below which the steps cannot tell a flat direction from a singular one. */
double p2pi_josephy_newton_least_damping(const p2pi_josephy_newton *self);
/** Returns the size of the base point without the offset that it shares with `start`, which may be empty. */
double p2pi_josephy_newton_span(const p2pi_josephy_newton *self, p2p_view start);

#endif
