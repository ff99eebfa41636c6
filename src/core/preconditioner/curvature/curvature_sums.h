/*
 * Reduction of curvature measurements over the spanning tree. The root needs the curvature of f, but each node can
 * measure only that of its local function (curvature_probes.h).
 *
 * The sums cover one subtree. They contain a Hessian if the current preconditioner asks for one, and diagonal scales
 * otherwise. For a large problem the scales are followed by `bends`, the Hessian projected onto the small basis of
 * flat_directions.h.
 */
#ifndef P2PI_CURVATURE_SUMS_H
#define P2PI_CURVATURE_SUMS_H

#include "core/preconditioner/precond.h"

/* Flags of p2pi_curvature_head. Each node's probes set them, and p2pi_curvature_add merges them. */
enum {
    P2PI_OTHER_PRECOND = 1, /* set while adding: the nodes used different preconditioners, so the sums are void */
    P2PI_NO_HESSIAN = 2,    /* the Hessian is unusable, because an entry was too large or not finite */
    P2PI_WITH_HESSIAN = 4,  /* the preconditioner asked for the Hessian instead of the scales */
    P2PI_BLURRED = 8,       /* long probes reduced a scale, so the scales cannot support a verdict */
    P2PI_HAS_NOISE = 16     /* some node has more noise than floats explain (core/problem/noise.h) */
};

enum { P2PI_LINE_PROBES = 4 };

#define P2PI_CURVATURE_MAX 1e30F /* largest Hessian entry accepted, so that sums cannot overflow */

/** Offsets added to a scale that is only a guess, so that the minimum over the nodes prefers measured scales. */
enum { P2PI_FLAT = 4 * P2PI_SCALE_MAX /* no curvature */, P2PI_UNUSED = 2 * P2PI_FLAT /* no gradient either */ };

typedef struct {
    uint32_t cycle; /* identifies the preconditioner that the probes used */
    uint32_t flags;
    double precision;                /* maximum: the relative precision of the gradients */
    double noise;                    /* sum: the gradient error, in the preconditioned norm */
    double slopes[P2PI_LINE_PROBES]; /* sums: slope of f at 0, 1/4, 1/2 and 3/4 of the way from the origin to x */
} p2pi_curvature_head;

typedef struct {
    size_t dim;
    p2pi_curvature_head head;
    p2pi_scale *scales;                                       /* minimum */
    float bends[P2PI_FLAT_BASIS * (P2PI_FLAT_BASIS + 1) / 2]; /* sum: the upper triangle of flat_directions.h */
    float *hessian;                                           /* sum: the upper triangle of R^-T H R^-1 */
} p2pi_curvature_sums;

/** Returns the scale of entry k without the offset that marks a guess. */
p2pi_scale p2pi_curvature_scale(const p2pi_curvature_sums *self, size_t k);
/** Returns true if the sums are those of a check that measures the Hessian instead of the scales. */
bool p2pi_curvature_has_hessian(const p2pi_curvature_sums *self);
/** Returns the encoded size of the sums. */
size_t p2pi_curvature_bytes(size_t dim, bool has_hessian);
void p2pi_curvature_write(const p2pi_curvature_sums *self, uint8_t *out);
/** Validate encoded sums received from a peer. */
bool p2pi_curvature_is_valid(const uint8_t *bytes, size_t dim, bool has_hessian);
/** Add validated sums. If they belong to another preconditioner, sets P2PI_OTHER_PRECOND and returns false. */
bool p2pi_curvature_add(p2pi_curvature_sums *self, const uint8_t *bytes);

#endif
