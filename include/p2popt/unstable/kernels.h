/* Numerical kernels shared by compressors, optimisers and methods. None of them allocates memory. */
#ifndef P2POPT_KERNELS_H
#define P2POPT_KERNELS_H

#include <p2popt/random.h>
#include <p2popt/vector.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Apply the Walsh-Hadamard transform x = H x in place to n entries, where n is a power of two. H is in natural order
 * and unnormalised (H H = n I). The result is bitwise identical on all machines.
 */
P2P_API void p2p_hadamard(size_t n, double *x);
/**
 * Multiply each of the n entries of x by `factor` and a random sign. The call draws ceil(n / 32) words from r, and
 * negates entry i if bit i % 32 of word i / 32 is set.
 */
P2P_API void p2p_random_signs(p2p_random *r, double factor, size_t n, double *x);

/**
 * Find the k entries of largest magnitude. Ties are broken in favour of the lower index.
 *
 * @param x must be finite. Subnormal entries and -0 are replaced by 0 in place.
 * @param k from 1 to x.dim.
 * @param index receives k indices in ascending order.
 * @param work scratch memory of at least p2p_largest_work(x.dim) bytes, aligned as by malloc.
 */
P2P_API void p2p_largest(p2p_vec x, size_t k, uint32_t *index, void *work);
/** Return the number of bytes of scratch memory that p2p_largest requires for `dim` entries. */
P2P_API size_t p2p_largest_work(size_t dim);

/**
 * Quantise n entries to multiples of `spacing` and encode them with an adaptive entropy coder.
 *
 * @param x is overwritten with the values that p2p_grid_decode will return. Non-finite entries become 0.
 * @param spacing is raised to at least 2^-51 times the largest magnitude and truncated to 6 significant bits. A
 *     spacing of 0 is therefore nearly lossless.
 * @param out a buffer of at least p2p_grid_bound(n) bytes.
 * @return the number of bytes written.
 */
P2P_API size_t p2p_grid_encode(size_t n, double *x, double spacing, uint8_t *out);
/** Return the maximum number of bytes that p2p_grid_encode writes for n entries. */
P2P_API size_t p2p_grid_bound(size_t n);
/**
 * Decode n finite entries into x from the start of a buffer of `len` bytes. Returns the number of bytes consumed, or
 * 0 if the input is invalid, in which case x may be partly overwritten.
 */
P2P_API size_t p2p_grid_decode(const uint8_t *bytes, size_t len, size_t n, double *x);

/** The element-wise formulas of p2p_map. */
typedef enum {
    P2P_MAP_MOMENTS,       /* z = a z + (1 - a) x, and w = b w + (1 - b) x^2 */
    P2P_MAP_SECOND_MOMENT, /* z = b z + (1 - b) x^2 */
    P2P_MAP_ADD_SQUARE,    /* z = z + a x^2 */
    P2P_MAP_OVER_ROOT,     /* z = a x / (sqrt(b y + c) + d) */
    P2P_MAP_MAX,           /* z = max(z, a x) */
    P2P_MAP_AT_LEAST,      /* z = max(z, a) */
    P2P_MAP_CLEAR,         /* z = 0 if x is not 0 */
    P2P_MAP_SIGN,          /* z = sign(z), with sign(0) = 0 */
    P2P_MAP_VOTE,          /* z = sign(z); z_i = 0 becomes -1 if bit i % 32 of bits[i / 32] is set, else 1 */
    P2P_MAP_DITHERED_SIGN, /* z = 1 if z + a (2 x - 1) >= 0, else -1 */
    P2P_MAP_SHIFT,         /* z = z + a if z >= 0, else z - b */
    P2P_MAP_PRODUCT,       /* z = z x */
    P2P_MAP_QUOTIENT       /* z = z / x */
} p2p_formula;

/** The operands of p2p_map. Those that do not appear in the formula are ignored. */
typedef struct {
    double a, b, c, d;
    p2p_view x, y;
    p2p_vec w;
    const uint32_t *bits;
} p2p_operands;

/**
 * Apply a formula to z in one vectorised pass, in the precision of z. The result is bitwise identical on all
 * machines. An operand may alias z exactly, but must not partially overlap it. z is filled with NaN if the formula is
 * unknown, or if a required operand is missing or differs from z in dimension or type.
 */
P2P_API void p2p_map(p2p_formula formula, p2p_vec z, p2p_operands operands);

/**
 * Set mean[0] to the mean of the non-negative entries and mean[1] to the mean magnitude of the negative ones. The
 * mean of an empty group is 0.
 */
P2P_API void p2p_signed_means(p2p_view x, double mean[2]);

#ifdef __cplusplus
}
#endif
#endif
