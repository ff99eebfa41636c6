/*
 * Measures a node's sparse Jacobian by finite differences, within a budget of operator calls. The user declares
 * nothing. The first Jacobian tests the precision of the operator and searches for the pattern (jacobian_pattern.h).
 * Later ones repeat only the last level of that search, unless the pattern no longer explains the operator.
 *
 * A flat direction needs both a small rounding error and a small truncation error. Central differences balance the two
 * at cbrt(precision) times the distance over which the Jacobian changes (Nocedal, Wright, Numerical Optimization, 2006,
 * 8.1). That distance can be far below |x|, as with an offset, so each Jacobian begins by shortening a move h of all
 * entries from cbrt(precision) |x| until
 *
 *     bend = |F(x + h) - 2 F(x + h / 2) + F(x)| / |F(x + h) - F(x)| <= cbrt(precision)
 *
 * If noise prevents this, the length with the least bend is used. Forward differences, which take half as many calls,
 * suffice if the bend is only a rounding error.
 *
 * All probes are feasible. On a simplex, the *pivot* entry moves the other way, so column k is J (e_k - e_pivot).
 * This gives the right product with every step that preserves the total.
 */
#ifndef P2PI_JACOBIAN_PROBES_H
#define P2PI_JACOBIAN_PROBES_H

#include "core/preconditioner/jacobian/jacobian_pattern.h"
#include "core/preconditioner/precond.h"
#include "core/problem/limits.h"

typedef struct p2pi_jacobian_probes {
    const p2p_problem *problem;
    p2pi_jacobian_sums sums; /* receives this node's term, or its refusal, after the last probe */
    p2pi_jacobian_pattern pattern;
    enum { P2PI_TESTS_PRECISION, P2PI_TESTS_LENGTH, P2PI_MEASURES_COLUMNS } stage;
    bool has_pattern; /* from an earlier Jacobian */
    bool is_second;   /* the next probe completes a pair, whose first operator value is in `partner` */
    p2p_view x;
    size_t done, budget; /* operator calls for this Jacobian */
    double resolution;   /* relative error of this node's operator if it lacks digits, and otherwise 0 */
    double *t, size;     /* the scales, and the root mean square of x / t */
    double share;        /* the relative length of the probes */
    struct {
        double share, bend;
        double worst; /* the largest scaled second difference */
    } best;           /* the result of the test of the length */
    double *length;   /* signed length of each entry's probe; 0: the entry cannot move */
    double *back;     /* likewise for the opposite probe of a central difference */
    double *whole;    /* F(x + h) - F(x) for the best length */
    double *partner;
    size_t pivot[]; /* of each entry; dim outside a simplex */
} p2pi_jacobian_probes;

/** Takes its scales from `precond`. Returns NULL if out of memory. */
p2pi_jacobian_probes *p2pi_jacobian_probes_new(const p2p_problem *problem, const p2pi_precond *precond);
void p2pi_jacobian_probes_destroy(p2pi_jacobian_probes **self);
/** Clear the sums, and plan the probes at x, which is borrowed. Returns false if out of memory. */
bool p2pi_jacobian_probes_begin(p2pi_jacobian_probes *self, p2p_view x, double size, size_t budget);
/** Compute the next probe point. */
void p2pi_jacobian_probes_point(const p2pi_jacobian_probes *self, p2p_vec out);
/** Record the operator at that point. Returns true if another probe follows. */
bool p2pi_jacobian_probes_take(p2pi_jacobian_probes *self, p2p_view at_x, p2p_view at_probe);

#endif
