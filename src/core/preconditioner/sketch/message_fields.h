/*
 * Compact encoding of the integers, reals and vectors in Hessian sketches, in the messages of gossip-lbfgs and in the
 * sums of descent attempts. Input from a peer is untrusted, so every field is validated. The first invalid field sets
 * `has_failed`, after which the reader returns only zeros.
 */
#ifndef P2PI_MESSAGE_FIELDS_H
#define P2PI_MESSAGE_FIELDS_H

#include "core/base/numeric/double_vectors.h"

#include <stdint.h>

/** Encoded size of a non-negative real, in bytes: the 11 exponent bits of a double, then 5 or 13 fraction bits. */
typedef enum { P2PI_COARSE = 2, P2PI_FINE = 3 } p2pi_precision;

#define P2PI_REAL_MAX 0x1p930 /* sums of such reals stay finite */

enum { P2PI_NUMBERS_MAX = 16 }; /* maximum total size of a message's scalar fields, in bytes */

typedef struct {
    const uint8_t *at;
    size_t left;
    bool has_failed;
} p2pi_field_reader;

/* ---- These functions return the end of their field */

uint8_t *p2pi_field_put(uint8_t *out, uint64_t value, size_t bytes);
/** Any double, exactly. Its reader must validate it. */
uint8_t *p2pi_field_put_double(uint8_t *out, double value);
/** The real is rounded up, so a bound stays a bound. */
uint8_t *p2pi_field_put_real(uint8_t *out, double value, p2pi_precision bytes);
/** Round v as p2p_grid_encode does. */
uint8_t *p2pi_field_put_vector(uint8_t *out, p2p_vec v, double spacing);
/** Innovation compression: put v - reference, and add its rounded value to the reference. `work` may be v. */
uint8_t *p2pi_field_put_innovation(uint8_t *out, p2p_vec v, p2p_vec reference, double spacing, p2p_vec work);

uint64_t p2pi_field_take(p2pi_field_reader *in, size_t bytes);
double p2pi_field_take_double(p2pi_field_reader *in);
double p2pi_field_take_real(p2pi_field_reader *in, p2pi_precision bytes);
void p2pi_field_take_vector(p2pi_field_reader *in, p2p_vec v);
/** Add an innovation to the reference, which then equals that of the sender. */
void p2pi_field_take_innovation(p2pi_field_reader *in, p2p_vec reference, p2p_vec work);

#endif
