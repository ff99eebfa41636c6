/* Chooses a roughly square, row-major matrix shape for a vector when no layer specifies one. */
#ifndef P2PI_MATRIX_SHAPE_H
#define P2PI_MATRIX_SHAPE_H

#include <math.h>
#include <stddef.h>

typedef struct {
    size_t rows, cols; /* the last row may be cut short, and rows behind it be missing */
} p2pi_matrix_shape;

/** @param rows as in an option; 0: about square. */
static inline p2pi_matrix_shape
p2pi_matrix_shape_of(size_t dim, size_t rows)
{
    if (rows == 0)
        rows = (dim - 1) / (size_t)ceil(sqrt((double)dim)) + 1;
    rows = rows < dim ? rows : dim;
    return (p2pi_matrix_shape){ rows, (dim - 1) / rows + 1 };
}

#endif
