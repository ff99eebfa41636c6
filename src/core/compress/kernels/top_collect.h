/*
 * Collects the large-magnitude entries of a vector in one pass. Magnitudes are compared as bit patterns with the sign
 * cleared, which have the same order. SIMD kernels replace the portable one on processors that support them, and find
 * the same entries.
 */
#ifndef P2PI_TOP_COLLECT_H
#define P2PI_TOP_COLLECT_H

#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** Patterns without the sign, at the top of the word. */
static inline uint64_t
p2pi_top_key_f32(float v)
{
    uint32_t bits;

    memcpy(&bits, &v, sizeof bits);
    return (uint64_t)bits << 33;
}

static inline uint64_t
p2pi_top_key_f64(double v)
{
    uint64_t bits;

    memcpy(&bits, &v, sizeof bits);
    return bits << 1;
}

/**
 * index[0..m) = first + the places of the entries whose key is at least lowest, ascending. Returns m. index has space
 * for n places.
 */
typedef size_t p2pi_top_collect_f32_fn(size_t n, const float *x, uint64_t lowest, uint32_t first, uint32_t *index);
typedef size_t p2pi_top_collect_f64_fn(size_t n, const double *x, uint64_t lowest, uint32_t first, uint32_t *index);

typedef struct {
    const char *name;
    bool (*runs_here)(void);
    p2pi_top_collect_f32_fn *f32;
    p2pi_top_collect_f64_fn *f64;
} p2pi_top_collect_kernel;

/** All kernels of this build, the plain one first, each faster than the one before; the last has no name. */
extern const p2pi_top_collect_kernel p2pi_top_collect_kernels[];

extern p2pi_top_collect_f32_fn p2pi_top_collect_f32_avx2, p2pi_top_collect_f32_avx512;
extern p2pi_top_collect_f64_fn p2pi_top_collect_f64_avx2, p2pi_top_collect_f64_avx512;

/** The last kernel of the list that runs here. */
const p2pi_top_collect_kernel *p2pi_top_collect_fastest(void);

/** Returns the key of a magnitude, or of the smallest normal number of the type if that is larger. */
uint64_t p2pi_top_normal_key(double least, p2p_dtype type);

/**
 * Get the ascending indices of the entries whose magnitude is at least `least`, including NaN, but without zeros and
 * denormals. Returns their number. index has space for x.dim.
 */
size_t p2pi_reaching(p2p_view x, double least, uint32_t *index);

#endif
