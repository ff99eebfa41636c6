/* Forward and backward passes of a neural network. The including file defines REAL, FN(name) and TYPE. */

static const REAL *
FN(bias)(const p2pi_net *net, size_t l, const REAL *weights)
{
    return weights + net->widths[l] * net->widths[l + 1];
}

/* The mean is subtracted in double precision, because a float may not resolve a column such as a timestamp. */
static void
FN(standardise)(const p2pi_net *net, size_t j, REAL *restrict out)
{
    const p2pi_rows *rows = net->rows;
    const double *means = net->means, *factors = net->factors;

    if (rows->columns == NULL) {
        for (size_t k = 0; k < rows->cols; k++)
            out[k] = (REAL)((rows->values[j * rows->cols + k] - means[k]) * factors[k]);
        return;
    }
    for (size_t k = 0; k < rows->cols; k++)
        out[k] = (REAL)(-means[k] * factors[k]);
    for (size_t i = rows->starts[j]; i < rows->starts[j + 1]; i++) {
        const size_t k = rows->columns[i];

        out[k] = (REAL)((rows->values[i] - means[k]) * factors[k]);
    }
}

/* The rows of a block, one after the other: a[0]. */
static void
FN(gather)(const p2pi_net *net, p2pi_pick pick)
{
    const p2pi_rows *rows = net->rows;
    REAL *out = net->a[0];

    for (size_t i = 0; i < pick.count; i++, out += rows->cols) {
        const size_t j = p2pi_pick_at(&pick, i);

        if (net->means != NULL) {
            FN(standardise)(net, j, out);
            continue;
        }
        if (rows->columns == NULL) {
            const double *restrict row = rows->values + j * rows->cols;

            for (size_t k = 0; k < rows->cols; k++)
                out[k] = (REAL)row[k];
            continue;
        }
        memset(out, 0, rows->cols * sizeof *out);
        for (size_t k = rows->starts[j]; k < rows->starts[j + 1]; k++)
            out[rows->columns[k]] = (REAL)rows->values[k];
    }
}

static void
FN(activate)(const p2pi_net *net, size_t n, REAL *a)
{
    if (net->tanh)
        for (size_t i = 0; i < n; i++)
            a[i] = (REAL)tanh((double)a[i]);
    else
        for (size_t i = 0; i < n; i++)
            a[i] = a[i] > 0 ? a[i] : 0;
}

/* a[1], .., a[count] of a block. */
static void
FN(forward)(const p2pi_net *net, p2pi_pick pick, const REAL *x)
{
    const size_t n = pick.count;

    FN(gather)(net, pick);
    for (size_t l = 0; l < net->count; l++) {
        const size_t in = net->widths[l], out = net->widths[l + 1];
        const REAL *b = FN(bias)(net, l, x);
        REAL *z = net->a[l + 1];

        for (size_t i = 0; i < n; i++)
            memcpy(z + i * out, b, out * sizeof *z);
        p2pi_dense_multiply(TYPE, n, out, in, (p2pi_dense_factor){ net->a[l], in, 0 },
                            (p2pi_dense_factor){ x, in, 1 }, (p2pi_dense_product){ z, out, 1 });
        if (l + 1 < net->count)
            FN(activate)(net, n * out, z);
        x = b + out;
    }
}

/* The last layer's scores become slopes of the mean loss, (P - Y) / m. */
static void
FN(slopes)(const p2pi_net *net, p2pi_pick pick, double m)
{
    const size_t k = net->widths[net->count];
    REAL *z = net->a[net->count];

    for (size_t i = 0; i < pick.count; i++, z += k) {
        const size_t j = p2pi_pick_at(&pick, i);
        double largest = z[0], sum = 0, e[P2PI_CLASSES_MAX];

        if (net->classes == NULL) {
            z[0] = (REAL)(net->unit * (net->unit * (double)z[0] - net->numbers[j]) / m);
            continue;
        }
        /* Not fmax: gcc 12 for arm64 crashes on it here. If a score is NaN, all slopes are NaN with both. */
        for (size_t c = 1; c < k; c++)
            largest = (double)z[c] > largest ? (double)z[c] : largest;
        for (size_t c = 0; c < k; c++)
            sum += e[c] = exp((double)z[c] - largest);
        for (size_t c = 0; c < k; c++)
            z[c] = (REAL)((e[c] / sum - (c == net->classes[j])) / m);
    }
}

/* dz of the layer below, in the place of its outputs. */
static void
FN(through)(const p2pi_net *net, size_t n, const REAL *restrict back, REAL *restrict a)
{
    if (net->tanh)
        for (size_t i = 0; i < n; i++)
            a[i] = back[i] * (1 - a[i] * a[i]);
    else
        for (size_t i = 0; i < n; i++) {
            const REAL slope = back[i]; /* a conditional load would need a branch, which fails half the time */

            a[i] = a[i] > 0 ? slope : 0;
        }
}

/* g += what a block adds; the slopes of the last layer are in a[count]. x and g are behind their ends. */
static void
FN(backward)(const p2pi_net *net, size_t n, const REAL *x, REAL *g)
{
    for (size_t l = net->count; l-- > 0;) {
        const size_t in = net->widths[l], out = net->widths[l + 1];
        const REAL *dz = net->a[l + 1];

        g -= out;
        for (size_t i = 0; i < n; i++)
            for (size_t k = 0; k < out; k++)
                g[k] += dz[i * out + k];
        g -= in * out;
        x -= in * out + out;
        p2pi_dense_multiply(TYPE, out, in, n, (p2pi_dense_factor){ dz, out, 1 },
                            (p2pi_dense_factor){ net->a[l], in, 0 }, (p2pi_dense_product){ g, in, 1 });
        if (l == 0)
            return;
        p2pi_dense_multiply(TYPE, n, in, out, (p2pi_dense_factor){ dz, out, 0 }, (p2pi_dense_factor){ x, in, 0 },
                            (p2pi_dense_product){ net->back, in, 0 });
        FN(through)(net, n * in, net->back, net->a[l]);
    }
}

void
FN(p2pi_net_grad)(const p2pi_net *net, const size_t *index, size_t m, const REAL *x, REAL *g)
{
    const REAL lambda = (REAL)net->lambda;
    size_t at = 0;

    for (size_t l = 0; l < net->count; l++) {
        const size_t weights = net->widths[l] * net->widths[l + 1];

        for (size_t i = at; i < at + weights; i++)
            g[i] = lambda * x[i];
        at += weights;
        memset(g + at, 0, net->widths[l + 1] * sizeof *g);
        at += net->widths[l + 1];
    }
    for (p2pi_pick pick = { index, 0, 0 }; p2pi_pick_next(&pick, m, net->most);) {
        FN(forward)(net, pick, x);
        FN(slopes)(net, pick, (double)m);
        FN(backward)(net, pick.count, x + at, g + at);
    }
}
