/*
 * A program gives only gradients, in unknown units and with unknown errors. A difference that is too short shows only
 * these errors, and one that is too long misses the local curvature.
 *
 * A node measures the curvature of f_i at the point x of a check, by gradients at points nearby. They come in this order:
 *
 *     precision  3 probes show whether a program computes with floats although its vectors have doubles
 *     scales     a pass has 8 probes in random directions. It scales the entries, so that each row of the Hessian has
 *                about the length 1 (Ruiz, RAL-TR-2001-034; Bradley, Murray, arXiv:1110.2805)
 *     noise      1 probe moves x by a few rounding errors
 *     line       4 probes lie between the origin of the metric and x
 *     Hessian    a probe along each column of R^-1, which is as short as the noise allows
 *     sketch     two probes for each direction of nystrom.h
 *
 * A check measures either the Hessian, or the scales and perhaps a sketch. The first check has no line. All probes lie within the
 * bounds. They may miss the total of a simplex by their length.
 */
#ifndef P2PI_PROBES_H
#define P2PI_PROBES_H

#include "core/base/arena.h"
#include "core/preconditioner/curvature_sums.h"
#include "core/preconditioner/flat_directions.h"
#include "core/problem/limits.h"

typedef struct p2pi_probes p2pi_probes;

/**
 * The problem is borrowed, and p2pi_has_limits is true for it. Returns NULL without memory.
 *
 * @param is_in_step true: all nodes make the same number of probes, also if they need fewer.
 */
p2pi_probes *p2pi_probes_new(const p2p_problem *problem, bool is_in_step, p2pi_arena *arena);
/** Take the memory for a Hessian, before a metric asks for one. P2P_ENOMEM. */
p2p_status p2pi_probes_reserve_hessian(p2pi_probes *self, p2pi_arena *arena);
/** The result. Other nodes may add to it from p2pi_probes_begin on. */
p2pi_curvature_sums *p2pi_probes_sums(p2pi_probes *self);

/** Set the sums to 0. The metric, x and the gradient g there are borrowed. g must be set before the first probe. */
void p2pi_probes_begin(p2pi_probes *self, const p2pi_precond *precond, p2p_view x, p2p_view g);
/** Then let the probes also fill a sketch, which has begun. It is borrowed until the next p2pi_probes_begin. */
void p2pi_probes_add_sketch(p2pi_probes *self, p2pi_sketch_sums *sketch);
/** Get the point of the next probe. */
void p2pi_probes_point(p2pi_probes *self, p2p_vec out);
/** Take its gradient, which need not be finite. Returns true if another probe follows. */
bool p2pi_probes_take(p2pi_probes *self, p2p_view g);

/** After p2pi_probes_begin: also measure the curvature in this basis, which must have a column. */
void p2pi_probes_add_flat(p2pi_probes *self, p2pi_flat_directions *flat);

#endif
