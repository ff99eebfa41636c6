/*
 * The common metric. The optimality checks measure the curvature of f, and its root sends the result to all nodes. This
 * serves two purposes:
 *
 *  - The Newton step estimates the error of a point, which gives the verdict.
 *  - A method that does not know L continues in variables in which the curvature is about 1. The time from one metric to
 *    the next is an epoch.
 *
 * Each entry has a scale t_k, about H_kk^(-1/2). The metric may also have a matrix R'R, which is about the Hessian. Each
 * check measures the Hessian in the variables R x, so it sees flatter directions than the last one.
 *
 * Without a matrix, the scales belong to the centred variables of the problem, if it has any (p2pi_problem_centres).
 * A larger problem may get a sketch V V' + c I instead. It only speeds up the method: the verdict never reads it.
 *
 * The data flow through these files:
 *
 *     probes.c           a node measures its curvature by differences of gradients
 *     curvature_sums.c   the tree adds up the results
 *     sketch_sums.c      the tree adds up the sketches of nystrom.c, in the units of sketch_units.c
 *     flat_directions.c       the nodes measure along the moves, and the root finds the flat directions
 *     backtracking.c          the root tests that f has fallen in the epoch
 *     scaling.c          the root finds the residual in the scales
 *     newton_step.c      the root finds the scales, R and the Newton step
 *     precond.c           the result, as it travels
 *     coordinates.c      the change of variables for the method, with sketch_map.c and sketch_prox.c
 *
 * core/problem/limits.c and face.c treat the set of the problem. A game has no curvature, and gets its metric from
 * game_cycle.c.
 */
#ifndef P2PI_PRECOND_H
#define P2PI_PRECOND_H

#include "core/base/numeric/triangle.h"
#include "core/problem/problems.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Entries up to which a hard problem gets a matrix. Each problem with up to P2PI_SMALL_MOST entries gets one. */
enum { P2PI_MATRIX_MOST = 512 };

enum {
    P2PI_FLAT_MOST = 6,                  /* flat directions that a metric stretches (flat_directions.h) */
    P2PI_FLAT_BASIS = P2PI_FLAT_MOST + 2 /* these, and two moves */
};

/** t = 2^(scale / 4). */
typedef int16_t p2pi_scale;
enum { P2PI_SCALES_PER_OCTAVE = 4 };                     /* an octave is a factor of 2 */
enum { P2PI_SCALE_MOST = P2PI_SCALES_PER_OCTAVE * 250 }; /* t lies between 2^-250 and 2^250 */

typedef struct {
    uint64_t made;            /* time of its check. The later metric replaces the earlier one */
    uint32_t round;           /* in which the epoch begins at the root */
    uint32_t cycle;           /* the name of the metric, a digest of 23 bits; 0: there is no metric */
    double step_limit;        /* the longest step size of the method */
    double damping;           /* rho: the method uses R'R + rho diag(t)^-2 */
    double size;              /* |c / t| + |t g| at the origin c. The method keeps |(x - c) / t| <= step_limit size */
    uint8_t asks_hessian;     /* the checks of this epoch measure it, instead of the scales */
    uint8_t asks_long_probes; /* they also measure the scales over the length of a move (probes.h) */
    uint8_t continues;        /* the nodes begin at their own iterates, instead of the origin */
    uint8_t has_matrix;       /* 0: R is diag(1 / t) */
    uint32_t sketch_bytes;    /* 0: there is no sketch. A metric that asks for the Hessian has none */
} p2pi_precond_head;

/** A view of bytes that have no pointers. Without a matrix or a sketch, they end after the scales. */
typedef struct {
    size_t dim;
    p2pi_precond_head *head;
    double *origin, *gradient; /* the checked point, and the mean gradient there */
    p2pi_scale *scales;
    uint8_t *sketch; /* encoded (sketch_sums.h). It takes the place of the next two */
    uint8_t *held;   /* 1 for each entry that keeps its value during the epoch */
    double *factor;  /* the upper triangle of R, row by row */
} p2pi_precond;

/** Returns the place of the entry (i, k) in a triangle, for i <= k. */
static inline size_t
p2pi_triangle_at(size_t dim, size_t i, size_t k)
{
    return p2pi_triangle(dim) - p2pi_triangle(dim - i) + (k - i);
}

/** Returns the centres of the variables to which the scales of this metric belong, or NULL. */
static inline const p2pi_scales *
p2pi_precond_centres(const p2pi_precond_head *head, const p2p_problem *problem)
{
    return head->has_matrix ? NULL : p2pi_problem_centres(problem);
}

double p2pi_scale_value(p2pi_scale scale);
/** Returns the nearest scale within the limits. */
p2pi_scale p2pi_scale_of(double t);

/** Returns a multiple of 8. */
size_t p2pi_precond_bytes(size_t dim, bool has_matrix);
/** Returns the bytes of a metric with this head. */
size_t p2pi_precond_length(size_t dim, p2pi_precond_head head);
/** memory: aligned for doubles. fits_matrix: it is long enough for a matrix. */
p2pi_precond p2pi_precond_in(void *memory, size_t dim, bool fits_matrix);
/** Returns R_ik, for i <= k. */
double p2pi_precond_factor(const p2pi_precond *self, size_t i, size_t k);
/** Give a new metric its name. */
void p2pi_precond_seal(const p2pi_precond *self, uint64_t made, uint32_t round);
/** Returns true if a must replace b. The member `made` decides, and then the epoch. */
bool p2pi_precond_is_newer(p2pi_precond_head a, p2pi_precond_head b);
/** Test a metric from a message. bytes: at any alignment. */
bool p2pi_precond_is_valid(const uint8_t *bytes, size_t dim, bool has_matrix);

#endif
