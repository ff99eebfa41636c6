/* Kernels for one element type. The including file defines REAL, ABS(x) and FN(name). */

P2PI_CLONES static void
FN(fill)(size_t n, REAL a, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] = a;
}

P2PI_CLONES static void
FN(scale)(size_t n, REAL a, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] *= a;
}

P2PI_CLONES static void
FN(axpy)(size_t n, REAL a, const REAL *x, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] += a * x[i];
}

P2PI_CLONES static void
FN(combine)(size_t n, REAL a, const REAL *x, REAL b, const REAL *y, REAL *z)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        z[i] = a * x[i] + b * y[i];
}

P2PI_CLONES static void
FN(combine3)(size_t n, REAL a, const REAL *x, REAL b, const REAL *y, REAL c, const REAL *w, REAL *z)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        z[i] = a * x[i] + b * y[i] + c * w[i];
}

P2PI_CLONES static void
FN(sub)(size_t n, const REAL *x, const REAL *y, REAL *z)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        z[i] = x[i] - y[i];
}

P2PI_CLONES static double
FN(dot)(size_t n, const REAL *x, const REAL *y)
{
    double sum;

    P2PI_SUM(sum, n, i, (double)x[i] * (double)y[i]);
    return sum;
}

P2PI_CLONES static double
FN(squares)(size_t n, const REAL *x)
{
    double sum;

    P2PI_SUM(sum, n, i, (double)x[i] * (double)x[i]);
    return sum;
}

P2PI_CLONES static double
FN(norm1)(size_t n, const REAL *x)
{
    double sum;

    P2PI_SUM(sum, n, i, (double)ABS(x[i]));
    return sum;
}

P2PI_CLONES static double
FN(norminf)(size_t n, const REAL *x)
{
    REAL lane[LANES] = { 0 };
    size_t i;

    for (i = 0; i + LANES <= n; i += LANES)
        for (size_t j = 0; j < LANES; j++)
            lane[j] = ABS(x[i + j]) > lane[j] ? ABS(x[i + j]) : lane[j];
    for (; i < n; i++)
        lane[0] = ABS(x[i]) > lane[0] ? ABS(x[i]) : lane[0];
    for (size_t j = 1; j < LANES; j++)
        lane[0] = lane[j] > lane[0] ? lane[j] : lane[0];
    return (double)lane[0];
}

P2PI_CLONES static double
FN(distance)(size_t n, const REAL *x, const REAL *y)
{
    double sum;

    P2PI_SUM(sum, n, i, ((double)x[i] - (double)y[i]) * ((double)x[i] - (double)y[i]));
    return sqrt(sum);
}

/* x - x is 0 for finite x and NaN for the rest: a branch-free pass finds whether there is any, then which. */
P2PI_CLONES static int
FN(all_finite)(size_t n, const REAL *x)
{
    REAL lane[LANES] = { 0 }, any = 0;
    size_t i;

    for (i = 0; i + LANES <= n; i += LANES)
        for (size_t j = 0; j < LANES; j++)
            lane[j] += x[i + j] - x[i + j];
    for (; i < n; i++)
        any += x[i] - x[i];
    for (size_t j = 0; j < LANES; j++)
        any += lane[j];
    return any == 0;
}

static size_t
FN(first_nonfinite)(size_t n, const REAL *x)
{
    size_t i = 0;

    if (FN(all_finite)(n, x))
        return n;
    while (isfinite(x[i]))
        i++;
    return i;
}
