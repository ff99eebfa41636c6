/*
 * The ellipsoid method, for a convex function of a few variables. The number of its steps depends neither on the
 * condition number nor on kinks, and it uses only the direction of each subgradient.
 *
 * Source: Bland, Goldfarb, Todd, The Ellipsoid Method: A Survey, 1981, sections 2 and 6.
 */
#ifndef P2PI_ELLIPSOID_H
#define P2PI_ELLIPSOID_H

#include <stddef.h>

enum { P2PI_ELLIPSOID_DIM_MAX = 8 };

/** The points centre + axes z with |z| <= 1. This product form stays valid however thin the ellipsoid becomes. */
typedef struct {
    size_t dim;
    unsigned cuts;
    double centre[P2PI_ELLIPSOID_DIM_MAX];
    double axes[P2PI_ELLIPSOID_DIM_MAX][P2PI_ELLIPSOID_DIM_MAX];
} p2pi_ellipsoid;

/** Make it a ball around its present centre. */
void p2pi_ellipsoid_begin(p2pi_ellipsoid *self, double radius);
/** Enclose the half that lies downhill from the centre. A subgradient of 0 leaves only the centre. */
void p2pi_ellipsoid_cut(p2pi_ellipsoid *self, const double *subgradient);
/** Returns an upper bound for the distance of its points from the centre. */
double p2pi_ellipsoid_radius(const p2pi_ellipsoid *self);
/** Returns the logarithm of the factor by which the cuts have at least shortened the geometric mean of the axes. */
double p2pi_ellipsoid_progress(const p2pi_ellipsoid *self);

#endif
