/*
 * Kernels on one block of a row, which has P2PI_COLUMNS entries unless a length n is given. The including file
 * defines REAL, ABS(x), LARGEST and FN(name).
 */

P2PI_CLONES static void
FN(columns_load)(const REAL *v, double *block)
{
    for (size_t i = 0; i < P2PI_COLUMNS; i++)
        block[i] = (double)v[i];
}

P2PI_CLONES static void
FN(columns_store)(size_t n, const double *block, REAL *z)
{
    for (size_t i = 0; i < n; i++)
        z[i] = (REAL)block[i];
}

/* sum += c_0 v_0, then c_1 v_1, ... for GROUP rows. */
P2PI_CLONES static void
FN(columns_add)(const double *c, const void *const *row, double *sum)
{
    const REAL *v0 = row[0], *v1 = row[1], *v2 = row[2], *v3 = row[3];

    P2PI_INDEPENDENT
    for (size_t i = 0; i < P2PI_COLUMNS; i++) {
        double s = sum[i];

        s += c[0] * (double)v0[i];
        s += c[1] * (double)v1[i];
        s += c[2] * (double)v2[i];
        s += c[3] * (double)v3[i];
        sum[i] = s;
    }
}

P2PI_CLONES static void
FN(columns_add_difference)(double c, const REAL *v, const double *x, double *sum)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < P2PI_COLUMNS; i++)
        sum[i] += c * ((double)v[i] - x[i]);
}

P2PI_CLONES static double
FN(columns_distance)(const REAL *v, const double *x)
{
    double lane[16] = { 0 };

    for (size_t i = 0; i < P2PI_COLUMNS; i += 16)
        for (size_t k = 0; k < 16; k++) {
            double difference = (double)v[i + k] - x[i + k];

            lane[k] += difference * difference;
        }
    return p2pi_sum_fold(lane);
}

/* Whether every one of n entries is at most LARGEST in magnitude: a NaN is not. */
P2PI_CLONES static int
FN(columns_sound)(size_t n, const REAL *x)
{
    REAL beyond[64] = { 0 };
    int sound = 1;

    for (; n >= 64; n -= 64, x += 64)
        for (size_t k = 0; k < 64; k++)
            beyond[k] = ABS(x[k]) <= LARGEST ? beyond[k] : 1;
    for (size_t k = 0; k < n; k++)
        sound &= ABS(x[k]) <= LARGEST;
    for (size_t k = 0; k < 64; k++)
        sound &= beyond[k] == 0;
    return sound;
}

static size_t
FN(columns_unsound)(size_t n, const REAL *x)
{
    size_t i = 0;

    if (FN(columns_sound)(n, x))
        return n;
    while (ABS(x[i]) <= LARGEST)
        i++;
    return i;
}
