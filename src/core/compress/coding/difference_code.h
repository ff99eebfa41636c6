/*
 * Lossless delta coding of a vector against a reference that the receiver already has. The code is short if the
 * differences have few significant bits, so the sender first rounds the vector with p2pi_difference_round. Each entry
 * has its own exponent, which gives all differences the same relative precision regardless of their units.
 *
 *     1 bit     the vector equals the reference, and nothing follows
 *     6 bits    the number of significant bits
 *     an entry  a symbol in the exponential Golomb code of order 2, and then
 *                   symbol 0:  the bit 0 if the entry equals its reference; else the bit 1 and its 64 bits
 *                   else:      the sign and the fraction of the difference. The symbol gives the change of the
 *                              exponent since the last such entry: 1, 2, 3, 4 ... stand for 0, -1, 1, -2 ...
 *
 * A typical entry costs its significant bits plus 4. The code ends at a byte boundary (bits.h).
 */
#ifndef P2PI_DIFFERENCE_CODE_H
#define P2PI_DIFFERENCE_CODE_H

#include <p2popt/vector.h>
#include <stdint.h>

enum { P2PI_DIFFERENCE_BITS_MAX = 53 };

/** The reference is factor times the vector. A vector without data is 0. Its type may differ from that of x. */
typedef struct {
    p2p_view vector;
    double factor;
} p2pi_difference_reference;

/**
 * Returns the number near x_k whose difference from entry k of the reference has 1 <= bits <= 53 significant bits.
 */
double p2pi_difference_round(double x_k, p2pi_difference_reference from, size_t k, unsigned bits);
/** Returns the most significant bits of an entry, and at least 1. */
unsigned p2pi_significant_bits(p2p_view x);

/** Write the code of x, which may have any entries. Returns its end, or NULL if it comes too close to `end`. */
uint8_t *p2pi_difference_write(p2p_view x, p2pi_difference_reference from, unsigned bits, uint8_t *out,
                               const uint8_t *end);
/** Read a code from a peer. x.data may have any alignment. Returns the end of the code, or NULL if it is invalid. */
const uint8_t *p2pi_difference_read(const uint8_t *bytes, const uint8_t *end, p2pi_difference_reference from,
                                    p2p_vec x);

#endif
