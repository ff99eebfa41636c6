/*
 * The root needs the curvature of f, but each node can measure only its own function.
 *
 * These sums hold the curvature that the nodes of a subtree have measured (probes.h). They hold a Hessian if the metric
 * asks for it, and otherwise scales. The scales of a large problem are followed by the bends.
 */
#ifndef P2PI_CURVATURE_SUMS_H
#define P2PI_CURVATURE_SUMS_H

#include "core/preconditioner/precond.h"

enum {
    P2PI_OTHER_PRECOND = 1, /* the nodes have measured with different metrics, so the sums are useless */
    P2PI_NO_HESSIAN = 2,    /* some probe had no finite gradient */
    P2PI_WITH_HESSIAN = 4,  /* the metric has asked for it */
    P2PI_BLURRED = 8        /* long probes have shortened some scale, so the scales give no verdict */
};

enum { P2PI_LINE_PROBES = 4 };

#define P2PI_CURVATURE_MOST 1e30F /* of an entry of the Hessian, so that no sum overflows */

/** A node adds one of these to a scale that is only a guess, so the minimum prefers the better ones. */
enum { P2PI_FLAT = 4 * P2PI_SCALE_MOST /* no curvature */, P2PI_UNUSED = 2 * P2PI_FLAT /* no gradient either */ };

typedef struct {
    uint32_t cycle; /* of the metric of the probes */
    uint32_t flags;
    double precision;                /* maximum: the relative precision of the gradients */
    double noise;                    /* sum: the error of the gradient, in the metric */
    double slopes[P2PI_LINE_PROBES]; /* sums: of f along the line from the origin, at 0, 1/4, 1/2 and 3/4 */
} p2pi_curvature_head;

typedef struct {
    size_t dim;
    p2pi_curvature_head head;
    p2pi_scale *scales;                                       /* minimum */
    float bends[P2PI_FLAT_BASIS * (P2PI_FLAT_BASIS + 1) / 2]; /* sum: the upper triangle of flat_directions.h */
    float *hessian;                                           /* sum: the upper triangle of R^-T H R^-1 */
} p2pi_curvature_sums;

/** Returns the best scale of an entry. */
p2pi_scale p2pi_curvature_scale(const p2pi_curvature_sums *self, size_t k);
/** Returns true if the sums are those of a check that measures the Hessian instead of the scales. */
bool p2pi_curvature_has_hessian(const p2pi_curvature_sums *self);
/** Returns the bytes of sums in a message. */
size_t p2pi_curvature_bytes(size_t dim, bool has_hessian);
void p2pi_curvature_write(const p2pi_curvature_sums *self, uint8_t *out);
/** Test sums from a message. */
bool p2pi_curvature_is_valid(const uint8_t *bytes, size_t dim, bool has_hessian);
/** Add valid sums. Returns false if they belong to another metric. */
bool p2pi_curvature_add(p2pi_curvature_sums *self, const uint8_t *bytes);

#endif
