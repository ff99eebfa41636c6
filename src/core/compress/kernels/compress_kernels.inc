/*
 * Kernels for one element type. The including file defines REAL, BITS (the integer type of the same size), EXPONENT
 * (the exponent mask) and FN(name). Loops that also need the sign use fabs for the magnitude, because two comparisons
 * on one entry compile to a branch that prevents vectorisation.
 */

static inline BITS
FN(bits_of)(REAL v)
{
    BITS bits;

    memcpy(&bits, &v, sizeof bits);
    return bits;
}

P2PI_CLONES static int
FN(scan)(size_t n, const REAL *x)
{
    BITS nonfinite = 0, unclean = 0;

    for (size_t i = 0; i < n; i++) {
        BITS bits = FN(bits_of)(x[i]), exponent = bits & EXPONENT;

        nonfinite |= exponent == EXPONENT;
        unclean |= (exponent == 0) & (bits != 0);
    }
    return (nonfinite ? P2PI_SCAN_NONFINITE : 0) | (unclean ? P2PI_SCAN_UNCLEAN : 0);
}

P2PI_CLONES static void
FN(clean)(size_t n, const REAL *x, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] = (FN(bits_of)(x[i]) & EXPONENT) == 0 ? 0 : x[i];
}

P2PI_CLONES static void
FN(divide)(size_t n, REAL *y, REAL divisor)
{
    for (size_t i = 0; i < n; i++)
        y[i] /= divisor;
}

/* The sums are canonical (core/base/numeric/sum.h). e + |e| is 2 max(e, 0) without a branch. */
P2PI_CLONES static p2pi_excess
FN(excess)(size_t n, const REAL *x, double threshold)
{
    double sum[16] = { 0 }, squares[16] = { 0 };
    REAL rest[16] = { 0 };
    size_t counts[16] = { 0 }, count = 0;

    memcpy(rest, x + n / 16 * 16, n % 16 * sizeof *x);
    for (size_t at = 0; at < n; at += 16) {
        const REAL *v = at + 16 <= n ? x + at : rest;

#pragma GCC unroll 1
        for (size_t j = 0; j < 16; j++) {
            const double e = fabs((double)v[j]) - threshold, twice = e + fabs(e);

            counts[j] += e > 0;
            sum[j] += twice;
            squares[j] += twice * twice;
        }
    }
    for (size_t j = 0; j < 16; j++)
        count += counts[j];
    return (p2pi_excess){ count, p2pi_sum_fold(sum) / 2, p2pi_sum_fold(squares) / 4 };
}

static void
FN(gather)(size_t n, const REAL *x, const uint32_t *index, REAL factor, REAL *y)
{
    for (size_t j = 0; j < n; j++)
        y[j] = x[index[j]] * factor;
}

static void
FN(scatter)(size_t n, const REAL *v, const uint32_t *index, REAL *y)
{
    for (size_t j = 0; j < n; j++)
        y[index[j]] = v[j];
}

static void
FN(scatter_add)(size_t n, REAL a, const REAL *v, const uint32_t *index, REAL *y)
{
    enum { AHEAD = 48 }; /* entries; each one usually misses the cache */

    for (size_t j = 0; j < n; j++) {
        __builtin_prefetch(y + index[j + AHEAD < n ? j + AHEAD : j], 0, 2);
        y[index[j]] += a * v[j];
    }
}

/* Zigzag back: the bits of z / 2, turned over where z is odd. */
P2PI_CLONES static void
FN(dequantise)(size_t n, const uint32_t *symbol, REAL step, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] = step * (REAL)(int32_t)(symbol[i] >> 1 ^ (0 - (symbol[i] & 1)));
}

P2PI_CLONES static void
FN(select)(size_t n, const uint32_t *symbol, REAL zero, REAL one, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] = symbol[i] ? one : zero;
}

P2PI_CLONES static void
FN(clip)(size_t n, const REAL *x, REAL limit, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        REAL above = x[i] > -limit ? x[i] : -limit;

        y[i] = above < limit ? above : limit;
    }
}

/* Zigzag of the sign of what reaches the limit. */
P2PI_CLONES static void
FN(trits)(size_t n, const REAL *y, double limit, uint32_t *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        double a = fabs((double)y[i]);

        symbol[i] = a >= limit ? 2 - (uint32_t)(y[i] < 0) : 0;
    }
}

/* Clipped while it is a double; then floor is truncation and a step down for what is below. */
P2PI_CLONES static void
FN(steps)(size_t n, const REAL *y, double step, const double *u, double limit, uint32_t *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        double t = (double)y[i] / step + u[i], above = t > -limit ? t : -limit, v = above < limit ? above : limit;
        int32_t c = (int32_t)v;

        c -= v < (double)c;
        symbol[i] = (uint32_t)c << 1 ^ (0 - ((uint32_t)c >> 31));
    }
}

/* The number of levels that are reached, counted by comparing with each. */
P2PI_CLONES static void
FN(climb)(size_t n, const REAL *y, double scale, const double *level, uint32_t count, const double *u,
          uint32_t *symbol)
{
    double t[P2PI_CHUNK];
    uint32_t reached[P2PI_CHUNK];

    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        t[i] = fabs((double)y[i]) / scale;
        reached[i] = 0;
    }
    for (uint32_t j = 1; j <= count; j++) {
        P2PI_INDEPENDENT
        for (size_t i = 0; i < n; i++)
            reached[i] += t[i] >= level[j];
    }
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        uint32_t c = reached[i], above = c < count ? c + 1 : c;
        double gap = c < count ? level[above] - level[c] : 1;

        c += (u[i] < (t[i] - level[c]) / gap) & (above > c);
        symbol[i] = 2 * c - ((y[i] < 0) & (c > 0));
    }
}

P2PI_CLONES static void
FN(from_ladder)(size_t n, const double *level, const uint32_t *symbol, REAL scale, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        REAL a = scale * (REAL)level[(symbol[i] + 1) / 2];

        y[i] = symbol[i] & 1 ? -a : a;
    }
}

/* Magnitudes are stepped, then given their signs. */
P2PI_CLONES static void
FN(magnitude_steps)(size_t n, const REAL *y, double step, const double *u, uint32_t *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        double a = fabs((double)y[i]);
        int32_t c = (int32_t)(a / step + u[i]);

        symbol[i] = (uint32_t)(2 * c - ((y[i] < 0) & (c > 0)));
    }
}

/* Clipped while it is a double, to what lies in the cells; then floor is truncation and a step down for what is
 * below. */
P2PI_CLONES static void
FN(cells)(size_t n, const REAL *y, double scale, unsigned bits, uint32_t *symbol)
{
    const int32_t half = 1 << (bits - 1);
    const double limit = half, most = nextafter(limit, 0);

    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        double t = (double)y[i] / scale * limit, above = t > -limit ? t : -limit, v = above < most ? above : most;
        int32_t cell = (int32_t)v;

        symbol[i] = (uint32_t)(cell - (v < (double)cell) + half);
    }
}

P2PI_CLONES static void
FN(from_cells)(size_t n, const uint32_t *symbol, REAL scale, unsigned bits, REAL *y)
{
    const int32_t half = 1 << (bits - 1);
    const REAL width = (REAL)1 / (REAL)half;

    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        y[i] = ((REAL)((int32_t)symbol[i] - half) + (REAL)0.5) * width * scale;
}

P2PI_CLONES static void
FN(dithers)(const uint32_t *word, size_t n, REAL *u)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        u[i] = (REAL)(int32_t)(word[i] >> 8) * (REAL)0x1p-24;
}
