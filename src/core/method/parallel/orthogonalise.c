/*
 * Muon's Newton-Schulz iteration, which makes the singular values of a layer's update about equal (orthogonalise.h).
 * The result keeps the Frobenius norm of the update.
 */
#include "core/method/parallel/orthogonalise.h"

#include "core/base/dense/dense.h"

#include <float.h>
#include <limits.h>

enum { ITERATIONS = 5 };

/* A matrix with rows <= cols. A tall layer is read by columns, which transposes it. */
typedef struct {
    int rows, cols, by_columns;
} wide_shape;

static wide_shape
shape_of(const p2p_layer *layer)
{
    const int rows = (int)layer->rows, cols = (int)layer->cols;

    return rows <= cols ? (wide_shape){ rows, cols, 0 } : (wide_shape){ cols, rows, 1 };
}

/* Space for one copy of the layer and two Gram matrices of its shorter side, or 0 if it cannot be orthogonalised. */
size_t
p2pi_orthogonalise_work(const p2p_layer *layer)
{
    const size_t shorter = layer->rows < layer->cols ? layer->rows : layer->cols;

    if (shorter < 2 || layer->rows > INT_MAX || layer->cols > INT_MAX)
        return 0;
    return layer->rows * layer->cols + 2 * shorter * shorter;
}

static int
stride_of(wide_shape s)
{
    return s.by_columns ? s.rows : s.cols;
}

/* b has the shape s. out = a b with a square matrix a, or out = a b' with a of the shape s. */
static void
multiply(p2p_vec out, p2p_vec a, p2p_vec b, wide_shape s, bool transposed)
{
    const size_t rows = (size_t)s.rows, cols = (size_t)s.cols, stride = (size_t)stride_of(s);
    const size_t n = transposed ? rows : cols, k = transposed ? cols : rows;
    const p2pi_dense_factor left = { a.data, transposed ? stride : rows, 0 }, right = { b.data, stride, transposed };
    const p2pi_dense_product product = { out.data, transposed ? rows : stride, 0 };

    if (s.by_columns)
        p2pi_dense_multiply(out.type, n, rows, k, right, left, product);
    else
        p2pi_dense_multiply(out.type, rows, n, k, left, right, product);
}

/*
 * Each singular value v becomes 3.4445 v - 4.775 v^3 + 2.0315 v^5. Five iterations map (0.002, 1] to about (0.7,
 * 1.2).
 */
static void
iterate(p2p_vec u, wide_shape s, p2p_vec work)
{
    const size_t square = (size_t)s.rows * (size_t)s.rows;
    const p2p_vec gram = p2pi_slice(work, 0, square), factor = p2pi_slice(work, square, square);
    const p2p_vec product = p2pi_slice(work, 2 * square, u.dim);

    multiply(gram, u, u, s, true);
    multiply(factor, gram, gram, (wide_shape){ s.rows, s.rows, s.by_columns }, false);
    p2p_vec_axpby(factor, -4.775, p2p_view_of(gram), 2.0315);
    multiply(product, factor, u, s, false);
    p2p_vec_axpby(u, 1, p2p_view_of(product), 3.4445);
}

void
p2pi_orthogonalise(p2p_vec u, const p2p_layer *layer, p2p_vec work)
{
    const double norm = p2pi_orthogonalise_work(layer) > 0 ? p2p_vec_norm2(p2p_view_of(u)) : 0;

    if (!(norm > FLT_MIN && norm < 1 / FLT_MIN))
        return;
    p2p_vec_scale(u, 1 / norm);
    for (int i = 0; i < ITERATIONS; i++)
        iterate(u, shape_of(layer), work);
    p2p_vec_scale(u, norm / p2p_vec_norm2(p2p_view_of(u)));
}
