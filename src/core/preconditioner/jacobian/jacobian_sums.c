/*
 * Adds and encodes the nodes' sparse Jacobians, as lists of non-zeros in column-major order (jacobian_sums.h). A sum
 * is "void" if any node's term is missing. Its "price" is the largest number of operator calls that a node has made
 * or would have needed.
 */
#include "core/preconditioner/jacobian/jacobian_sums.h"

#include "core/base/varint.h"
#include "core/preconditioner/precond.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Mean number of non-zeros in a row of a matrix that is too large to be dense. */
enum { ROW_MAX = 128 };
/* The header has these flags, the price and the resolution. */
enum { IS_VOID = 1, IS_TRUNCATED = 2, HEADER_MAX = 1 + P2PI_VARINT64_MAX + sizeof(double) };

size_t
p2pi_jacobian_count_max(size_t dim)
{
    if (dim <= P2PI_MATRIX_DIM_MAX)
        return dim * dim;
    return MAX((size_t)P2PI_MATRIX_DIM_MAX * P2PI_MATRIX_DIM_MAX, ROW_MAX * MIN(dim, P2PI_NONZEROS_MAX / ROW_MAX));
}

size_t
p2pi_jacobian_bytes_max(size_t dim)
{
    const size_t of_gap = dim <= P2PI_MATRIX_DIM_MAX ? 1 : p2pi_varint_bytes((uint64_t)dim * dim);

    return HEADER_MAX + p2pi_jacobian_count_max(dim) * (of_gap + sizeof(double));
}

void
p2pi_jacobian_sums_clear(p2pi_jacobian_sums *self)
{
    free(self->entries);
    *self = (p2pi_jacobian_sums){ .dim = self->dim };
}

void
p2pi_jacobian_sums_refuse(p2pi_jacobian_sums *self, size_t price)
{
    price = MAX(self->price, MIN(price, P2PI_UNAFFORDABLE));
    p2pi_jacobian_sums_clear(self);
    self->price = price;
    self->is_void = true;
}

static uint64_t
column_major_index(const p2pi_jacobian_sums *self, p2pi_nonzero e)
{
    return (uint64_t)e.column * self->dim + e.row;
}

void
p2pi_jacobian_sums_merge(p2pi_jacobian_sums *self, const p2pi_nonzero *terms, size_t count)
{
    p2pi_nonzero *sum = self->is_void ? NULL : calloc(self->count + count + 1, sizeof *sum);
    bool is_valid = sum != NULL;
    size_t n = 0;

    for (size_t i = 0, k = 0; is_valid && (i < self->count || k < count);) {
        const uint64_t a = i < self->count ? column_major_index(self, self->entries[i]) : UINT64_MAX;
        const uint64_t b = k < count ? column_major_index(self, terms[k]) : UINT64_MAX;

        sum[n] = a <= b ? self->entries[i++] : terms[k++];
        if (a == b)
            sum[n].value += terms[k++].value;
        is_valid = isfinite(sum[n].value);
        n += isnormal(sum[n].value) != 0;
    }
    free(self->entries);
    self->entries = sum;
    self->count = n;
    if (!is_valid)
        p2pi_jacobian_sums_refuse(self, 0);
    else if (n > p2pi_jacobian_count_max(self->dim))
        p2pi_jacobian_sums_refuse(self, P2PI_UNAFFORDABLE);
}

/* Append an integer and a double to the `len` bytes of `out`, which may be NULL. Returns the new length. */
static size_t
append(uint8_t *out, size_t len, uint64_t integer, double value)
{
    if (out != NULL)
        memcpy(p2pi_varint_write(out + len, integer), &value, sizeof value);
    return len + p2pi_varint_bytes(integer) + sizeof value;
}

size_t
p2pi_jacobian_sums_write(const p2pi_jacobian_sums *self, uint8_t *out)
{
    size_t len = append(out, 1, self->price, self->resolution);
    uint64_t next = 0;

    if (out != NULL)
        out[0] = (self->is_void ? IS_VOID : 0) | (self->is_truncated ? IS_TRUNCATED : 0);
    for (size_t e = 0; e < self->count; e++) {
        len = append(out, len, column_major_index(self, self->entries[e]) - next, self->entries[e].value);
        next = column_major_index(self, self->entries[e]) + 1;
    }
    return len;
}

/* Each index is coded as the number of zeros before it, so the entries are sorted and distinct by construction. */
void
p2pi_jacobian_sums_add(p2pi_jacobian_sums *self, const uint8_t *bytes, size_t len)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const uint64_t dim = self->dim, flags = p2pi_read_varint(&r, IS_VOID | IS_TRUNCATED);
    const size_t price = (size_t)p2pi_read_varint(&r, P2PI_UNAFFORDABLE);
    const double resolution = p2pi_read_double(&r);
    p2pi_nonzero *terms = calloc(len / (1 + sizeof(double)) + 1, sizeof *terms);
    size_t count = 0;

    r.failed |= terms == NULL || !(resolution >= 0 && resolution <= (double)FLT_EPSILON);
    for (uint64_t at = 0; !r.failed && p2pi_reader_left(&r) > 0; at++) {
        at += p2pi_read_varint(&r, dim * dim);
        terms[count++] = (p2pi_nonzero){ (uint32_t)(at / dim), (uint32_t)(at % dim), p2pi_read_double(&r) };
        r.failed |= at >= dim * dim;
    }
    if (r.failed || (flags & IS_VOID))
        p2pi_jacobian_sums_refuse(self, r.failed ? 0 : price);
    else {
        self->price = MAX(self->price, price);
        self->resolution = fmax(self->resolution, resolution);
        self->is_truncated |= (flags & IS_TRUNCATED) != 0;
        p2pi_jacobian_sums_merge(self, terms, count);
    }
    free(terms);
}
