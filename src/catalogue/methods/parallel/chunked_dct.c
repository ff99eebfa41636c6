/* The orthonormal discrete cosine transform (DCT-II), applied to each layer in chunks (chunked_dct.h). */
#include "catalogue/methods/parallel/chunked_dct.h"

#include <math.h>
#include <string.h>

enum { COLUMNS = 16 };

static size_t
divisor_of(size_t n, size_t most)
{
    size_t divisor = n < most ? n : most;

    while (n % divisor != 0)
        divisor--;
    return divisor;
}

size_t
p2pi_dct_chunk_size(const p2pi_dct *self, const p2p_layer *layer)
{
    return divisor_of(layer->rows, self->side) * divisor_of(layer->cols, self->side);
}

/* ---- one chunk */

/* A chunk has down->n rows of across->n entries. Its first entry is `first`, and its rows are `stride` apart. */
typedef struct {
    const p2pi_cosines *down, *across;
    size_t first, stride;
} place;

static p2p_vec
doubles(double *data, size_t dim)
{
    return (p2p_vec){ data, dim, P2P_F64 };
}

/* c = a b for a row a, and `count` columns of b. With a constant count, the sums stay in registers. */
static inline void
multiply_columns(double *c, const double *a, const double *b, size_t inner, size_t stride, size_t count)
{
    double sum[COLUMNS] = { 0 };

    for (size_t j = 0; j < inner; j++)
        if (a[j] != 0)
#pragma GCC unroll 16
            for (size_t k = 0; k < count; k++)
                sum[k] += a[j] * b[j * stride + k];
    memcpy(c, sum, count * sizeof *c);
}

/* c = a b, with a of size rows x inner. BLAS would round differently on other processors. */
static void
multiply(double *c, const double *a, const double *b, size_t rows, size_t inner, size_t cols)
{
    for (; rows > 0; rows--, c += cols, a += inner) {
        size_t k = 0;

        for (; k + COLUMNS <= cols; k += COLUMNS)
            multiply_columns(c + k, a, b + k, inner, cols, COLUMNS);
        for (; k < cols; k++)
            multiply_columns(c + k, a, b + k, inner, cols, 1);
    }
}

/* coefficients = C_h X C_w' for the h x w chunk X of x, where C_n is the DCT matrix of order n. */
static void
forward(const p2pi_dct *self, const place *at, p2p_vec x, p2p_vec coefficients)
{
    const size_t h = at->down->n, w = at->across->n;

    for (size_t i = 0; i < h; i++)
        p2p_vec_convert(doubles(self->chunk + i * w, w), p2p_view_of(p2pi_slice(x, at->first + i * at->stride, w)));
    multiply(self->half, self->chunk, at->across->columns, h, w, w);
    multiply(self->chunk, at->down->rows, self->half, h, h, w);
    p2p_vec_convert(coefficients, p2p_view_of(doubles(self->chunk, h * w)));
}

/* The chunk X of x becomes C_h' coefficients C_w. */
static void
inverse(const p2pi_dct *self, const place *at, p2p_vec x, p2p_vec coefficients)
{
    const size_t h = at->down->n, w = at->across->n;

    p2p_vec_convert(doubles(self->chunk, h * w), p2p_view_of(coefficients));
    multiply(self->half, self->chunk, at->across->rows, h, w, w);
    multiply(self->chunk, at->down->columns, self->half, h, h, w);
    for (size_t i = 0; i < h; i++)
        p2p_vec_convert(p2pi_slice(x, at->first + i * at->stride, w), p2p_view_of(doubles(self->chunk + i * w, w)));
}

/* ---- all chunks */

typedef void transform(const p2pi_dct *self, const place *at, p2p_vec x, p2p_vec coefficients);

/* Tiles each layer with chunks and transforms each one. The coefficients of a chunk are contiguous. */
static void
each_chunk(const p2pi_dct *self, transform *function, p2p_vec x, p2p_vec coefficients)
{
    for (const p2p_layer *layer = self->layer; layer < self->layer + self->layers; layer++) {
        const size_t h = divisor_of(layer->rows, self->side), w = divisor_of(layer->cols, self->side);
        place at = { .down = &self->cosines[h], .across = &self->cosines[w], .first = 0, .stride = layer->cols };
        size_t next = layer->offset;

        for (size_t row = 0; row < layer->rows; row += h)
            for (size_t col = 0; col < layer->cols; col += w, next += h * w) {
                at.first = layer->offset + row * layer->cols + col;
                function(self, &at, x, p2pi_slice(coefficients, next, h * w));
            }
    }
}

void
p2pi_dct_forward(const p2pi_dct *self, p2p_vec x, p2p_vec coefficients)
{
    each_chunk(self, forward, x, coefficients);
}

void
p2pi_dct_inverse(const p2pi_dct *self, p2p_vec coefficients, p2p_vec x)
{
    each_chunk(self, inverse, x, coefficients);
}

/* ---- start */

/* A zero must be exact, because a method may take the sign of the result. */
static double
cosine(size_t n, size_t frequency, size_t i)
{
    const size_t phase = frequency * (2 * i + 1) % (4 * n);

    if (phase % (2 * n) == n)
        return 0;
    return sqrt((frequency == 0 ? 1.0 : 2.0) / (double)n) * cos(M_PI * (double)phase / (double)(2 * n));
}

/* Tabulates the DCT matrix of order n and its transpose, unless they exist already. */
static p2p_status
make_cosines(p2pi_dct *self, p2p_method_context *m, size_t n)
{
    p2pi_cosines *c = &self->cosines[n];

    if (c->rows != NULL)
        return P2P_OK;
    if ((c->rows = p2p_method_alloc(m, 2 * n * n * sizeof(double))) == NULL)
        return P2P_ENOMEM;
    c->n = n;
    c->columns = c->rows + n * n;
    for (size_t f = 0; f < n; f++)
        for (size_t i = 0; i < n; i++)
            c->rows[f * n + i] = c->columns[i * n + f] = cosine(n, f, i);
    return P2P_OK;
}

p2p_status
p2pi_dct_start(p2pi_dct *self, p2p_method_context *m, size_t side)
{
    *self = (p2pi_dct){ .side = side, .cosines = p2p_method_alloc(m, (side + 1) * sizeof *self->cosines) };
    if (self->cosines == NULL)
        return P2P_ENOMEM;
    p2p_problem_layers(m->problem, &self->layers, &self->layer);
    for (const p2p_layer *layer = self->layer; layer < self->layer + self->layers; layer++) {
        const size_t size = p2pi_dct_chunk_size(self, layer);

        if (make_cosines(self, m, divisor_of(layer->rows, side)) != P2P_OK ||
            make_cosines(self, m, divisor_of(layer->cols, side)) != P2P_OK)
            return P2P_ENOMEM;
        self->largest = size > self->largest ? size : self->largest;
    }
    if ((self->chunk = p2p_method_alloc(m, 2 * self->largest * sizeof(double))) == NULL)
        return P2P_ENOMEM;
    self->half = self->chunk + self->largest;
    return P2P_OK;
}
