/*
 * Minimises over all flat directions together, for a problem with a ball or a user-defined prox. Strides along one floor
 * can stop at once, however far the minimum is, for two reasons. A floor is a random mixture of the flat directions, so
 * the most curved of them ends the fall. And a faint slope leaves a constraint only weakly active, so that its *edge*
 * bends the valley. The way to the minimum still lies within the flat directions:
 *
 * 1. valley_floor.h finds an orthonormal basis of them at a *base*, which is x or, at an edge, a point just inside.
 * 2. The ellipsoid method minimises over x plus their span, in a trust region that grows as needed. It cuts by the
 *    gradient and, beyond the edge, by the *pull* of the prox.
 *
 * A level floor passes after the first direction.
 * Tests: test_a_valley_hides_no_flatter_one, test_a_valley_is_followed_along_the_surface_of_a_ball.
 */
#ifndef P2PI_FLAT_SUBSPACE_H
#define P2PI_FLAT_SUBSPACE_H

#include "core/preconditioner/optimality/ellipsoid.h"
#include "core/preconditioner/optimality/slope_samples.h"
#include "core/preconditioner/optimality/valley_floor.h"

enum { P2PI_SUBSPACE_VECTORS = 5 };

typedef struct {
    enum { P2PI_SUBSPACE_AT_BASE, P2PI_SUBSPACE_FINDING_FLOOR, P2PI_SUBSPACE_SAMPLING, P2PI_SUBSPACE_CUTTING } stage;
    p2pi_valley_floor *floor;
    const p2pi_step_space *space; /* at x */
    p2pi_step_space base;
    double *inside;   /* a point that is much nearer to x than the base */
    double *point;    /* from x to the base, and later to a centre of the ellipsoid */
    double *outwards; /* from the feasible set to its latest point outside */
    p2pi_slope_samples samples;
    double noise;     /* of one slope, and later of a gradient in the basis */
    double tolerance; /* the pull of the prox that a feasible point can have */
    bool is_complete; /* the basis has all flat directions */

    /* In the coordinates of the basis. */
    p2pi_ellipsoid ellipsoid;
    double reach;         /* the radius of the trust region */
    double first_slope;   /* beside x */
    bool is_contradicted; /* by f at the latest feasible centre */
} p2pi_flat_subspace;

/**
 * Borrows a floor that has a field and is between two searches, and memory for P2PI_SUBSPACE_VECTORS vectors. Returns
 * true if a short step in this direction meets an edge. Otherwise the search can only begin with a floor that is known.
 */
bool p2pi_flat_subspace_prepare(p2pi_flat_subspace *self, p2pi_valley_floor *floor, const double *direction,
                                double *memory);
/** Returns true if this floor is flat enough for the basis. */
bool p2pi_flat_subspace_admits(const p2pi_valley_floor *floor);
/** Get the point at which the next gradient is needed. */
void p2pi_flat_subspace_probe(p2pi_flat_subspace *self, p2p_vec out);
/** Take the field there from the floor's `change`, and the mean f. Sets *finding at the end. */
p2pi_step_state p2pi_flat_subspace_take(p2pi_flat_subspace *self, double value, bool hurries,
                                        p2pi_valley_finding *finding);
/** The same, if the probe lies outside the domain of f. */
p2pi_step_state p2pi_flat_subspace_retreat(p2pi_flat_subspace *self, p2pi_valley_finding *finding);

#endif
