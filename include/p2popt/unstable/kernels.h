/* Operations of the compressors and optimisers that methods can use, too. They allocate nothing and cannot fail. */
#ifndef P2POPT_KERNELS_H
#define P2POPT_KERNELS_H

#include <p2popt/random.h>
#include <p2popt/vector.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Walsh-Hadamard transform x = H x of n entries, in natural order and not normalised: H H = n I. n is a power of two.
 * The result is bitwise identical on all machines.
 */
P2P_API void p2p_hadamard(size_t n, double *x);
/** x_i *= factor, or -factor if bit i % 32 of word i / 32 is set, for i < n. The words are the next ones of r. */
P2P_API void p2p_random_signs(p2p_random *r, double factor, size_t n, double *x);

/**
 * Find the k entries of largest magnitude. Among equal ones, the lower index wins.
 *
 * @param x     finite entries. Denormal entries and -0 are replaced by 0.
 * @param k     1 to x.dim.
 * @param index set to k indices in ascending order.
 * @param work  scratch memory of at least p2p_largest_work(x.dim) bytes, aligned as by malloc.
 */
P2P_API void p2p_largest(p2p_vec x, size_t k, uint32_t *index, void *work);
/** Returns the bytes of scratch memory that p2p_largest needs for dim entries. */
P2P_API size_t p2p_largest_work(size_t dim);

/**
 * Round n entries to multiples of a spacing, and write them in an adaptive entropy code. Returns the number of bytes.
 *
 * @param x       becomes the vector that p2p_grid_decode gives. An entry that is not finite becomes 0.
 * @param spacing is rounded down to 6 bits. It is at least 2^-51 times the largest entry, so 0 loses only the last bits.
 * @param out     at least p2p_grid_bound(n) bytes.
 */
P2P_API size_t p2p_grid_encode(size_t n, double *x, double spacing, uint8_t *out);
/** Returns the maximum number of bytes that p2p_grid_encode writes for n entries. */
P2P_API size_t p2p_grid_bound(size_t n);
/** Decode n finite entries from the first of len bytes. Returns the number of bytes that they take, or 0 if they are invalid. */
P2P_API size_t p2p_grid_decode(const uint8_t *bytes, size_t len, size_t n, double *x);

/** Formulas for p2p_map, entry by entry. */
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

/** The operands that a formula names. The others are ignored. */
typedef struct {
    double a, b, c, d;
    p2p_view x, y;
    p2p_vec w;
    const uint32_t *bits;
} p2p_operands;

/**
 * Apply a formula to z in one vectorised pass, in the type of z. The result is bitwise identical on all machines. A
 * vector may be z itself, but must not overlap it in part. z becomes NaN if the formula is unknown, or if one of its
 * operands is missing or differs from z in dim or type.
 */
P2P_API void p2p_map(p2p_formula formula, p2p_vec z, p2p_operands operands);

/** mean[0]: mean of the entries >= 0. mean[1]: mean magnitude of the other entries. The mean of no entries is 0. */
P2P_API void p2p_signed_means(p2p_view x, double mean[2]);

#ifdef __cplusplus
}
#endif
#endif
