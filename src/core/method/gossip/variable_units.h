/*
 * A diagonal preconditioner for user-defined SGD. RMSProp (gradient_sizes.h) moves all entries by similar distances,
 * which fails if the variables have very different units. Multiplying a feature by s multiplies the noise of its
 * gradient by s and divides its weight by s, so the inverse of that noise serves as the unit of an entry.
 *
 * The noise is the 2-norm of the differences of all consecutive gradients. Differences ignore the distance from the
 * solution, and include the curvature of a penalty. As in AdaGrad the norm never falls, so a gradient that vanishes
 * cannot lengthen its own steps without limit. Each node sends the binary exponents ("levels") of its noise along with
 * the levels of gradient_sizes.h, and adopts larger ones from its neighbours. Both ends of an edge thus know each
 * other's units exactly, and the fixed point does not depend on them.
 *
 * All units stay 1 unless a "trial" at the initial point finds a wide spread at some node. Only an entry that is
 * noisy in each minibatch of a trial gets a unit, since a rare feature or an exact gradient is quiet at any scale.
 *
 * The run must start at 0. This excludes neural networks, whose hidden units would stay identical. It also lets the
 * steps grow from nothing, so that the noise can correct a unit that is too large before it does any harm.
 */
#ifndef P2PI_VARIABLE_UNITS_H
#define P2PI_VARIABLE_UNITS_H

#include <p2popt/unstable/method_details.h>
#include <stdbool.h>

/** One end of an edge, in the units of x. */
typedef struct {
    double *units;
    p2p_vec message;
} p2pi_decoded_end;

typedef struct {
    p2p_collective *collective;  /* sends the levels; NULL: the problem keeps its units, and the rest is unused */
    p2p_vec levels;              /* as last sent; 0: no noise has been seen */
    double *noise, *last;        /* the 2-norms, and the previous gradient */
    double gradients;            /* number taken; 0: this node does not measure the noise */
    double last_trial;           /* 0, or 1 if the trial is repeated in that round without any steps */
    double *units, largest;      /* of this node, relative to the median entry */
    p2pi_decoded_end own, other; /* of the edge that was last decoded */
} p2pi_variable_units;

p2p_status p2pi_variable_units_start(p2pi_variable_units *self, p2p_method_context *m);
/** Call at the beginning of a round. Returns false if the node must first measure or send its units. */
bool p2pi_variable_units_begin(p2pi_variable_units *self, const p2p_method_context *m);
/** Measure m->g, and multiply the step sizes by the units. is_first: any earlier gradients were outliers. */
void p2pi_variable_units_take(p2pi_variable_units *self, const p2p_method_context *m, bool is_first, double *steps);
/** Compute new levels and units. Returns true if the units have changed, or if round 0 calls for a second trial. */
bool p2pi_variable_units_renew(p2pi_variable_units *self, const p2p_method_context *m);
/** Returns a message in the units, so that a compressor treats all entries equally. */
p2p_view p2pi_variable_units_encode(p2pi_variable_units *self, p2p_view message);
/** Returns a copy of the edge in the units of x, and fills `own` and `other`. `levels` is its edge of `collective`. */
p2p_edge p2pi_variable_units_decode(p2pi_variable_units *self, const p2p_edge *edge, const p2p_edge *levels);
/** Adopt the larger levels of a neighbour. */
void p2pi_variable_units_adopt(p2pi_variable_units *self, const p2p_edge *levels);

#endif
