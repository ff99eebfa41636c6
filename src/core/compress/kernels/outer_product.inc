/* The product for one element type. The including file defines REAL and FN(name). */

/* n <= STRIP entries of a row. Their sums stay in registers. */
__attribute__((always_inline)) static inline void
FN(strip)(const p2pi_factor_pair *f, const REAL *p, const REAL *q, size_t n, const p2pi_target *t, REAL *y)
{
    const REAL a = (REAL)t->a, factor = (REAL)t->factor;
    REAL sum[STRIP];

    for (size_t i = 0; i < n; i++)
        sum[i] = 0;
    for (size_t j = 0; j < f->rank; j++, p += f->rows, q += f->cols)
        for (size_t i = 0; i < n; i++)
            sum[i] += *p * q[i];
    if (t->add)
        for (size_t i = 0; i < n; i++)
            y[i] += a * (factor * sum[i]);
    else
        for (size_t i = 0; i < n; i++)
            y[i] = factor * sum[i];
}

P2PI_CLONES static void
FN(outer_product)(const p2pi_factor_pair *f, const p2pi_target *t)
{
    const REAL *p = f->p, *q = f->q;
    REAL *y = t->y.data;

    for (size_t at = 0, i; at < t->y.dim; at += f->cols, p++) {
        const size_t n = t->y.dim - at < f->cols ? t->y.dim - at : f->cols;

        for (i = 0; i + STRIP <= n; i += STRIP)
            FN(strip)(f, p, q + i, STRIP, t, y + at + i);
        FN(strip)(f, p, q + i, n % STRIP, t, y + at + i);
    }
}
