/*
 * Finds the flattest direction at a point x. It is displaced at random, and conjugate gradients bring it back. Without
 * a flat direction, it returns. Otherwise the remaining displacement u lies along the floor of a valley.
 *
 * All lengths are |. / t|, so that the usual curvature is about 1. The *span* is the size of x without an offset.
 */
#ifndef P2PI_VALLEY_FLOOR_H
#define P2PI_VALLEY_FLOOR_H

#include "core/preconditioner/optimality/prox_field.h"
#include "core/preconditioner/optimality/stationarity_test.h"

/* ---- constants, chosen empirically */

/* So many floors can be excluded from later searches. */
enum { P2PI_EXCLUDED_FLOORS_MAX = 8 };
enum { P2PI_FLOOR_VECTORS = 9 };
/* A slope counts above this multiple of its noise. */
enum { P2PI_NOISE_MARGIN = 3 };
/* Each step along a floor is this many times as long as the previous one, up to so many spans. */
enum { P2PI_VALLEY_GROWTH = 8, P2PI_VALLEY_SPANS_MAX = 16 };

typedef struct {
    p2p_view start;         /* x_0; empty: 0 */
    const double *flat;     /* a direction that is known to be flat, or NULL */
    size_t number;          /* selects the random displacement */
    double allowed;         /* the largest relative error of x that passes */
    double value;           /* the mean f at x, or NaN */
    double gain_min;        /* a smaller fall of it does not count */
    double span_min;        /* the way back to a warm start must not shrink the allowed step to nothing */
    bool is_optional;       /* x has failed anyway, so the search must not take long */
    p2pi_prox_field *field; /* or NULL. With one, all flat directions are tested instead of one mixture of them */
} p2pi_valley_demand;

typedef struct {
    p2p_view point;         /* a better one than x */
    const double *outwards; /* a short step beyond the edge of the feasible set, if that holds the point; or NULL */
    double slope;           /* at x, in the scaled variables */
    double span;
    bool is_blurred; /* the search cannot locate the minimum within the allowed error */
} p2pi_valley_finding;

typedef struct {
    const p2pi_step_space *space;
    p2pi_valley_demand demand;
    bool is_single; /* x has floats */
    double epsilon, size, span, allowed_step;
    double steepness; /* the residual at x */
    double magnitude; /* the size, or more if a large intercept cancels the offsets of the columns */

    /* The result. */
    double *along;   /* the flattest u so far, of length 1 */
    double least;    /* the curvature along it */
    double residual; /* and |H along| */
    double lowest;   /* the least curvature of u since then */

    /* The way back. Once it has ended, the vectors are free for the caller. */
    bool is_returning; /* otherwise the next probe measures H u */
    double length;     /* of a measured displacement */
    double kept;       /* the share of the displacement that u had when it was last measured */
    unsigned setbacks;
    double *g;              /* at x */
    double *u, *product;    /* the displacement, and H u */
    double *base, *at_base; /* x + u when it was last measured, and the gradient there */
    double *direction;      /* of the next probe */
    double *move, *change;  /* from x or the base to the probe, and of the gradient */

    /* Earlier floors, to which this one must be orthogonal. */
    unsigned excluded;
    double *earlier; /* for each, its direction v and then v / t^2 */
} p2pi_valley_floor;

/**
 * Borrows the space, and zeroed memory for P2PI_FLOOR_VECTORS vectors and two for each floor that will be excluded.
 * Returns false if nothing can move.
 */
bool p2pi_valley_floor_begin(p2pi_valley_floor *self, const p2pi_step_space *space, p2pi_valley_demand demand,
                             double *memory);
/** Get the point at which the next gradient is needed. */
void p2pi_valley_floor_probe(p2pi_valley_floor *self, p2p_vec out);
/** Take that gradient from `change`. Returns true if the way back has ended. `hurries`: use the best u so far. */
bool p2pi_valley_floor_take(p2pi_valley_floor *self, bool hurries);
/** Begin again, in a space whose origin is near x. */
void p2pi_valley_floor_move(p2pi_valley_floor *self, const p2pi_step_space *space);
/** With a field: begin the search for a floor that is orthogonal to all so far. Returns false if there is no room. */
bool p2pi_valley_floor_exclude(p2pi_valley_floor *self);
/** Returns the direction of an earlier floor. */
const double *p2pi_valley_floor_excluded(const p2pi_valley_floor *self, size_t i);
/** Returns the error of a slope that comes from rounding a vector of this length. */
double p2pi_valley_floor_least_noise(const p2pi_valley_floor *self, double length);
/** Returns the uncertainty that the place of the minimum may have, if the slopes have this scatter. */
double p2pi_valley_floor_allowed_blur(const p2pi_valley_floor *self, double scatter);
/** Returns true if this value of f is too high for a point to which the slopes predict at most that change. */
bool p2pi_valley_floor_contradicts(const p2pi_valley_floor *self, double change, double value);
/** Returns true if a direction with this curvature can hide more than the allowed error. */
bool p2pi_valley_floor_is_flat(const p2pi_valley_floor *self, double curvature);
/** Returns the place on the floor that is nearest to x_0. Overwrites u. */
double p2pi_valley_floor_place_of_start(p2pi_valley_floor *self);

#endif
