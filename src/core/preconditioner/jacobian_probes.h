/*
 * Measures a node's sparse Jacobian by forward differences, within a budget of operator calls. The user declares
 * nothing. The first Jacobian tests the precision of the operator and searches for the pattern (jacobian_pattern.h).
 * Later ones repeat only the last level of that search, unless one more probe shows that the pattern has changed.
 *
 * All probes are feasible. On a simplex, the *pivot* entry moves the other way, so column k is J (e_k - e_pivot).
 * This gives the right product with every step that preserves the total.
 */
#ifndef P2PI_JACOBIAN_PROBES_H
#define P2PI_JACOBIAN_PROBES_H

#include "core/preconditioner/jacobian_pattern.h"
#include "core/preconditioner/precond.h"
#include "core/problem/limits.h"

typedef struct p2pi_jacobian_probes {
    const p2p_problem *problem;
    p2pi_jacobian_sums sums; /* receives this node's term, or its refusal, after the last probe */
    p2pi_jacobian_pattern pattern;
    enum { P2PI_TESTS_PRECISION, P2PI_FINDS_PATTERN, P2PI_TESTS_PATTERN, P2PI_REUSES_PATTERN } stage;
    p2p_view x;
    size_t done, budget; /* operator calls for this Jacobian */
    double resolution;   /* relative error of this node's operator if it lacks digits, and otherwise 0 */
    double *t, size;     /* the scales, and the root mean square of x / t */
    double *length;      /* signed length of each entry's probe; 0: the entry cannot move */
    double *whole;       /* the change that the test of the pattern caused by moving all entries */
    size_t pivot[];      /* of each entry; dim outside a simplex */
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
