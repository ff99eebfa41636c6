/* The header of NumPy's .npy format. It describes the entries that follow it. */
#ifndef P2PI_NPY_H
#define P2PI_NPY_H

#include <p2popt/vector.h>
#include <stdint.h>
#include <stdio.h>

/** Shape of an array, and the type of its entries in memory. */
typedef struct {
    size_t rows, cols; /* cols is 1 for one axis */
    int axes;          /* 1 or 2 */
    p2p_dtype type;
} p2pi_npy;

enum { P2PI_NPY_FIELDS = 256, P2PI_NPY_NAME = 256 };

/** A plain entry has one field without a name. */
typedef struct {
    char name[P2PI_NPY_NAME];
    char kind; /* f, i, u, b: float, signed, unsigned, bool. S, U: text in bytes or in UTF-32 */
    bool big_endian;
    size_t size, offset; /* bytes */
} p2pi_npy_field;

/** The entries in a file. All sizes are bytes. */
typedef struct {
    size_t start, bytes; /* of all entries */
    size_t entry, row_stride, col_stride;
    size_t field_count;
    p2pi_npy_field fields[P2PI_NPY_FIELDS];
} p2pi_npy_layout;

/**
 * Read and check the header, and leave the stream at the first entry. The length of a stream that can seek is
 * checked.
 *
 * @return P2P_OK; P2P_EPARSE; P2P_EIO.
 */
p2p_status p2pi_npy_read(p2pi_npy *out, p2pi_npy_layout *layout, FILE *stream, const char *path);

static inline bool
p2pi_npy_is_text(const p2pi_npy_field *field)
{
    return field->kind == 'S' || field->kind == 'U';
}

/** Get the value of a field at this address. text needs field->size + 1 bytes. */
double p2pi_npy_number(const p2pi_npy_field *field, const uint8_t *at);
void p2pi_npy_text(const p2pi_npy_field *field, const uint8_t *at, char *text);

/** Write magic and header, padded so that entries start at a multiple of 64 bytes. Errors stay in the stream. */
void p2pi_npy_write(const p2pi_npy *self, FILE *stream);

#endif
