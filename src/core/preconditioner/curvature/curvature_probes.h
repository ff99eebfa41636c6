/*
 * Finite-difference measurement of the local curvature. A user-defined problem supplies only gradients, in unknown
 * units and with unknown errors. A difference that is too short shows nothing but those errors, while one that is too
 * long misses the local curvature.
 *
 * A probe is one evaluation of grad f_i near the checked point x. The stages are, in order:
 *
 *     precision  3 probes detect an application that computes in floats although its vectors hold doubles
 *     scales     passes of 8 random probes equilibrate the Hessian, so that each row has a norm of about 1
 *                (Ruiz, RAL-TR-2001-034; Bradley, Murray, arXiv:1110.2805)
 *     noise      1 probe moves x by a few rounding errors
 *     line       4 probes between the preconditioner's origin and x, for backtracking.h
 *     flat       1 probe per basis vector of flat_directions.h
 *     Hessian    1 probe along each column of R^-1, as short as the noise allows
 *     sketch     2 probes per direction of nystrom.h
 *
 * A convergence check measures either the Hessian, or the scales with optional flat and sketch stages. The first
 * check has no origin and skips the line, and an interim check probes nothing else. All probes respect the bounds, but
 * may violate the sum of a simplex by their own length.
 *
 * Every check with a Hessian repeats the precision and noise stages, because they set the length of its probes, and
 * even the first Hessian can end a run. Earlier results would not do: the noise depends on x and on R, and the
 * precision probes are relative to x, so that they can miss floats near 0.
 */
#ifndef P2PI_CURVATURE_PROBES_H
#define P2PI_CURVATURE_PROBES_H

#include "core/base/arena.h"
#include "core/preconditioner/curvature/curvature_sums.h"
#include "core/preconditioner/curvature/flat_directions.h"
#include "core/problem/limits.h"

typedef struct p2pi_curvature_probes p2pi_curvature_probes;

/**
 * Borrows the problem, which must satisfy p2pi_is_preconditionable_minimisation. Returns NULL if out of memory.
 *
 * @param is_in_step if true, all nodes make the same number of probes, even those that need fewer.
 */
p2pi_curvature_probes *p2pi_curvature_probes_new(const p2p_problem *problem, bool is_in_step, p2pi_arena *arena);
/** Allocate the Hessian, which must be done before a preconditioner asks for one. Fails with P2P_ENOMEM. */
p2p_status p2pi_curvature_probes_reserve_hessian(p2pi_curvature_probes *self, p2pi_arena *arena);
/** Returns the result. The sums of other nodes may be added to it at any time after p2pi_curvature_probes_begin. */
p2pi_curvature_sums *p2pi_curvature_probes_sums(p2pi_curvature_probes *self);

/** Reset the sums. Borrows `precond`, x and the local gradient g at x, which must be set by the first probe. */
void p2pi_curvature_probes_begin(p2pi_curvature_probes *self, const p2pi_precond *precond, p2p_view x, p2p_view g);
/** Probe only the line, and report the scales of `precond`, which must have an origin and not ask for a Hessian. */
void p2pi_curvature_probes_keep_scales(p2pi_curvature_probes *self, const p2pi_precond *precond);
/** Also fill a sketch that the caller has begun. It is borrowed until the next p2pi_curvature_probes_begin. */
void p2pi_curvature_probes_add_sketch(p2pi_curvature_probes *self, p2pi_sketch_sums *sketch);
/** Get the point of the next probe. */
void p2pi_curvature_probes_point(p2pi_curvature_probes *self, p2p_vec out);
/** Record the gradient at that point, which need not be finite. Returns true if another probe follows. */
bool p2pi_curvature_probes_take(p2pi_curvature_probes *self, p2p_view g);

/** After p2pi_curvature_probes_begin: also measure the curvature in this basis, which must have a column. */
void p2pi_curvature_probes_add_flat(p2pi_curvature_probes *self, p2pi_flat_directions *flat);

#endif
