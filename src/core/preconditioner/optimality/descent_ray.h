/*
 * Detects a minimisation that is unbounded below, from the rate at which f still falls along the run's displacement d
 * from x_0:
 *
 *     slope = -grad f(x)'d / |d / t|                   t holds the scales of precond.h
 *
 * Only entries that move away from 0 and towards no bound count. On the way to a minimum the slope vanishes, whereas
 * on a ray it persists while |d / t| grows. No finite move can tell a ray from a distant minimum, so a run is given up
 * only where it could not have located one: when the rounding errors of x are about to hide the slope, or x is about
 * to overflow. The result is strong evidence, but no proof. infeasibility_ray.h is the counterpart for a variational
 * inequality.
 */
#ifndef P2PI_DESCENT_RAY_H
#define P2PI_DESCENT_RAY_H

#include "core/preconditioner/optimality/scaled_residual.h"

/** The evidence, in ascending order. */
typedef enum {
    P2PI_NO_RAY,
    P2PI_RAY_IS_POSSIBLE, /* the slope has persisted over a long move, so x is no solution */
    P2PI_RAY_IS_LIKELY,   /* the move is so long that a ray is the best explanation if the run fails */
    P2PI_RAY_IS_SHOWN     /* following it further is pointless */
} p2pi_ray_evidence;

typedef struct {
    double slope;  /* as above */
    double length; /* |d / t| */
    double reach;  /* the largest |d_k| */
} p2pi_ray_point;

/** State at the root, zero-initialised and free of pointers. */
typedef struct {
    p2pi_ray_point first; /* the check since which the slope has persisted, with its early peak; zeros: none */
    double probed_slope;  /* the residual at which a stationarity test first found no minimum on its line; 0: none */
    uint64_t evidence;    /* a p2pi_ray_evidence */
} p2pi_descent_ray;

/** Update the evidence with a point that has passed the descent test. `next` holds the scales measured there. */
void p2pi_descent_ray_follow(p2pi_descent_ray *self, const p2pi_measurement *m, const p2pi_precond *next,
                             p2p_view start);
/** List up to `most` entries that have grown on the way from `start` to x, fastest first. Returns their number. */
uint32_t p2pi_descent_ray_entries(const p2p_problem *problem, p2p_view x, p2p_view start, uint32_t *out,
                                  uint32_t most);

#endif
