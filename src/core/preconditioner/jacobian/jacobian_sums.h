/*
 * A sparse Jacobian that is summed over the spanning tree, and its encoding. The Jacobian of a gradient is the
 * Hessian. jacobian_probes.h measures each node's term.
 *
 * A Jacobian of dimension d consists of these fields:
 *
 *     flags       byte            1: the sum is void, because a term is missing; 2: a node has left out small entries
 *     price       varint          the most operator calls that a node has made or would need; 2^24 + 1: none suffice
 *     resolution  double          the largest relative error of an operator with fewer digits than its type, to 2^-23
 *     non-zeros   varint, double  each: the zeros since the previous one, in column-major order, and the value
 *
 * The sum becomes void if a child's Jacobian is missing or malformed, has an index outside the matrix or a
 * non-finite value, or if it has more than min(max(2048^2, 128 d), 2^23) non-zeros. A void sum has no entries.
 */
#ifndef P2PI_JACOBIAN_SUMS_H
#define P2PI_JACOBIAN_SUMS_H

#include <stddef.h>
#include <stdint.h>

/** The largest budget, in operator calls, and a price that no budget meets. */
enum { P2PI_BUDGET_MAX = 1 << 24, P2PI_UNAFFORDABLE };
/** No Jacobian has more non-zeros than this. */
enum { P2PI_NONZEROS_MAX = 1 << 23 };

typedef struct {
    uint32_t column, row;
    double value;
} p2pi_nonzero;

/** Initialise `dim`, and set the other members to 0. */
typedef struct p2pi_jacobian_sums {
    size_t dim, count;
    p2pi_nonzero *entries; /* finite, and sorted by column and then by row */
    size_t price;          /* the most operator calls that a node has made, or would have needed */
    double resolution;     /* the largest relative error of an operator that lacks digits; 0: none does */
    bool is_truncated;     /* a node has left out small entries */
    bool is_void;          /* a node's term is missing, so there are no entries */
} p2pi_jacobian_sums;

/** Returns the limit on the non-zeros, which bounds the memory and the messages. */
size_t p2pi_jacobian_count_max(size_t dim);
/** Returns the maximum length of encoded sums. */
size_t p2pi_jacobian_bytes_max(size_t dim);

/** Free the entries, and begin a new sum. */
void p2pi_jacobian_sums_clear(p2pi_jacobian_sums *self);
/** Make the sums void, because a term costs `price` calls, or is missing for another reason (0). */
void p2pi_jacobian_sums_refuse(p2pi_jacobian_sums *self, size_t price);
/** Add a sorted list. The sums become void if they overflow, exceed their limit, or memory runs out. */
void p2pi_jacobian_sums_merge(p2pi_jacobian_sums *self, const p2pi_nonzero *terms, size_t count);

/** Encode the sums as in PROTOCOL.md, and return their length. `out` may be NULL. */
size_t p2pi_jacobian_sums_write(const p2pi_jacobian_sums *self, uint8_t *out);
/** Add a peer's encoded sums. Missing or malformed ones make the result void. */
void p2pi_jacobian_sums_add(p2pi_jacobian_sums *self, const uint8_t *bytes, size_t len);

#endif
