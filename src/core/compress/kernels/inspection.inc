/*
 * Kernels for one element type. Each returns whether any entry is neither 0 nor a normal number. The including file
 * defines REAL, BITS (the integer type of the same size), LEAST and INFINITE (the bit patterns of the smallest normal
 * number and of infinity), ABS(x) and FN(name).
 */

/*
 * With the sign moved to the lower end, patterns order like magnitudes: the largest reveals NaN and infinity and
 * gives the largest magnitude. The smallest nonzero pattern reveals denormals and -0. Less 1, 0 is above all.
 */
static inline int
FN(odd)(size_t n, const REAL *x, BITS *largest)
{
    BITS low = (BITS)-1, high = 0;

    for (size_t i = 0; i < n; i++) {
        BITS bits;

        memcpy(&bits, &x[i], sizeof bits);
        bits = (BITS)(bits << 1) | bits >> (8 * sizeof bits - 1);
        high = bits > high ? bits : high;
        low = bits - 1 < low ? bits - 1 : low;
    }
    *largest = high >> 1;
    return high >= 2 * INFINITE || low < 2 * LEAST - 1;
}

P2PI_CLONES static int
FN(plain)(size_t n, const REAL *x)
{
    BITS largest;

    return FN(odd)(n, x, &largest);
}

P2PI_CLONES static int
FN(largest)(size_t n, const REAL *x, double *largest)
{
    BITS bits;
    int odd = FN(odd)(n, x, &bits);
    REAL most;

    memcpy(&most, &bits, sizeof most);
    *largest = (double)most > *largest ? (double)most : *largest;
    return odd;
}

/* Each addition waits for an earlier one, so there is time to fetch the next entries. */
static inline __attribute__((always_inline)) int
FN(powers)(size_t n, const REAL *x, bool squared, double *sum)
{
    enum { STRIP = 64 };
    BITS largest;
    double a[16];
    size_t at;

    memcpy(a, sum, sizeof a);
    for (at = 0; at + STRIP <= n; at += STRIP) {
        p2pi_prefetch(x + at, STRIP * sizeof *x);
#pragma GCC unroll 1
        for (const REAL *v = x + at; v < x + at + STRIP; v += 16)
#pragma GCC unroll 1
            for (size_t j = 0; j < 16; j++)
                a[j] += squared ? (double)v[j] * (double)v[j] : (double)ABS(v[j]);
    }
    P2PI_SUM_ADD(a, n - at, i, squared ? (double)x[at + i] * (double)x[at + i] : (double)ABS(x[at + i]));
    memcpy(sum, a, sizeof a);
    return FN(odd)(n, x, &largest);
}

P2PI_CLONES static int
FN(magnitudes)(size_t n, const REAL *x, double *sum)
{
    return FN(powers)(n, x, false, sum);
}

P2PI_CLONES static int
FN(squares)(size_t n, const REAL *x, double *sum)
{
    return FN(powers)(n, x, true, sum);
}
