/*
 * Pairwise kernels on one block. They compute in the element type of the rows, but a lane accumulates at most 32
 * terms before its sum is transferred to a double. The including file defines REAL and FN(name).
 */

typedef REAL FN(lanes) __attribute__((vector_size(64), may_alias));

/* A row of the block, less centre. */
P2PI_CLONES static void
FN(paired_load)(const REAL *v, const REAL *centre, REAL *block)
{
    for (size_t k = 0; k < P2PI_COLUMNS; k++)
        block[k] = v[k] - centre[k];
}

/*
 * pair[t] += the pair (x, row t of y), for width rows: squared distance or inner product. Several at once, so that
 * the additions of one do not wait for each other.
 */
INLINE void
FN(add_pairs)(bool product, size_t width, const REAL *x, const REAL *y, double *pair)
{
    enum { LANES = 64 / sizeof(REAL) };
    FN(lanes) sum[TILE] = { { 0 } };
    eight wide[TILE];

    for (size_t k = 0; k < P2PI_COLUMNS; k += LANES) {
        FN(lanes) a = *(const FN(lanes) *)(x + k);

        for (size_t t = 0; t < width; t++) {
            FN(lanes) b = *(const FN(lanes) *)(y + t * P2PI_STRIDE_OF(REAL) + k);

            sum[t] += product ? a * b : (a - b) * (a - b);
        }
    }
    for (size_t t = 0; t < TILE; t++)
        FN(widen)((const void *)&sum[t], &wide[t]);
    add_folded(width, wide, pair);
}

/* The upper triangle, with the diagonal if product. */
INLINE void
FN(add_triangle)(bool product, size_t count, const REAL *block, double *pair)
{
    const size_t stride = P2PI_STRIDE_OF(REAL);

    for (size_t i = 0; i < count; i++) {
        const REAL *x = block + i * stride;
        size_t j = product ? i : i + 1;

        for (; j + TILE <= count; j += TILE)
            FN(add_pairs)(product, TILE, x, block + j * stride, pair + i * count + j);
        switch (count - j) {
        case 3:
            FN(add_pairs)(product, 3, x, block + j * stride, pair + i * count + j);
            break;
        case 2:
            FN(add_pairs)(product, 2, x, block + j * stride, pair + i * count + j);
            break;
        case 1:
            FN(add_pairs)(product, 1, x, block + j * stride, pair + i * count + j);
            break;
        }
    }
}

P2PI_CLONES static void
FN(paired_distances)(size_t count, const REAL *block, double *pair)
{
    FN(add_triangle)(false, count, block, pair);
}

P2PI_CLONES static void
FN(paired_products)(size_t count, const REAL *block, double *pair)
{
    FN(add_triangle)(true, count, block, pair);
}

/* One block of all pairs: products about centre, or distances where it is NULL. */
static void
FN(add_block)(const p2pi_rule_input *rows, size_t at, const double *centre, REAL *block, double *pair)
{
    double spare[P2PI_COLUMNS];
    REAL middle[P2PI_COLUMNS] = { 0 };

    for (size_t k = 0; k < P2PI_COLUMNS && centre != NULL; k++)
        middle[k] = (REAL)centre[k];
    for (size_t j = 0; j < rows->count; j++)
        FN(paired_load)(p2pi_columns_at(rows, j, at, spare), middle, block + j * P2PI_STRIDE_OF(REAL));
    if (centre == NULL)
        FN(paired_distances)(rows->count, block, pair);
    else
        FN(paired_products)(rows->count, block, pair);
}
