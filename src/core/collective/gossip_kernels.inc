/* The kernels of gossip_kernels.h for one element type. The including file defines REAL and FN(name). */

/* Unaligned reals. */
typedef REAL FN(gossip_loose) __attribute__((aligned(1), may_alias));

STRIP_FUNCTION int
FN(all_zero)(const REAL flags[STRIP])
{
    int any = 0;

    for (size_t i = 0; i < STRIP; i++)
        any |= flags[i] != 0;
    return !any;
}

STRIP_FUNCTION void
FN(mix_strip)(const operands *v, REAL a, const REAL *y, REAL b, REAL *z, size_t start, size_t n)
{
    const FN(gossip_loose) *first = STRIP_AT((const FN(gossip_loose) *)v->source[0], start);
    REAL sum[STRIP];

    if (a != 0)
        p2pi_prefetch(y + start, sizeof sum);
    FOR_STRIP(i, n)
        sum[i] = (REAL)v->weight[0] * first[i];
    for (size_t j = 1; j < v->count; j++) {
        const FN(gossip_loose) *q = STRIP_AT((const FN(gossip_loose) *)v->source[j], start);
        const REAL w = (REAL)v->weight[j];

        FOR_STRIP(i, n)
            sum[i] += w * q[i];
    }
    if (a == 0)
        FOR_STRIP(i, n)
            z[start + i] = b * sum[i];
    else
        FOR_STRIP(i, n)
            z[start + i] = a * y[start + i] + b * sum[i];
}

P2PI_CLONES static void
FN(gossip_mix)(operands v, REAL a, const REAL *y, REAL b, size_t dim, REAL *z)
{
    size_t start = 0;

    for (; start + STRIP <= dim; start += STRIP)
        FN(mix_strip)(&v, a, y, b, z, start, STRIP);
    FN(mix_strip)(&v, a, y, b, z, start, dim % STRIP);
}

/* The duals and the Laplacian use the same differences, so one loop serves both. */
STRIP_FUNCTION void
FN(laplacian_strip)(const operands *v, REAL c, void *const *dual, const p2pi_gossip_result *out, size_t start,
                    size_t n)
{
    const FN(gossip_loose) *x = STRIP_AT((const FN(gossip_loose) *)v->source[v->count], start);
    const REAL *y = out->y.data, a = (REAL)out->a;
    REAL sum[STRIP], total[STRIP], *z = out->z.data;

    FOR_STRIP(i, STRIP)
        sum[i] = total[i] = 0;
    for (size_t j = 0; j < v->count; j++) {
        const FN(gossip_loose) *e = STRIP_AT((const FN(gossip_loose) *)v->source[j], start);
        REAL *d = dual != NULL ? STRIP_AT((REAL *)dual[j], start) : NULL;
        const REAL w = (REAL)v->weight[j];

        FOR_STRIP(i, n) {
            const REAL difference = w * (x[i] - e[i]);

            sum[i] += difference;
            if (dual != NULL)
                total[i] += d[i] += c * difference;
        }
    }
    if (dual != NULL)
        memcpy((REAL *)dual[v->count] + start, total, n * sizeof *total);
    if (z == NULL)
        return;
    z = STRIP_AT(z, start);
    if (y == NULL)
        FOR_STRIP(i, n)
            z[i] = sum[i];
    else
        FOR_STRIP(i, n)
            z[i] = y[start + i] + a * sum[i];
}

P2PI_CLONES static void
FN(gossip_laplacian)(operands v, REAL c, void *const *dual, size_t dim, p2pi_gossip_result out)
{
    size_t start = 0;

    for (; dual == NULL && start + STRIP <= dim; start += STRIP)
        FN(laplacian_strip)(&v, c, NULL, &out, start, STRIP);
    for (; dual != NULL && start + STRIP <= dim; start += STRIP)
        FN(laplacian_strip)(&v, c, dual, &out, start, STRIP);
    FN(laplacian_strip)(&v, c, dual, &out, start, dim % STRIP);
}

P2PI_CLONES static void
FN(gossip_sum)(size_t count, void *const *dual, size_t dim, REAL *total)
{
    memset(total, 0, dim * sizeof *total);
    for (size_t j = 0; j < count; j++) {
        const REAL *d = dual[j];

        P2PI_INDEPENDENT
        for (size_t i = 0; i < dim; i++)
            total[i] += d[i];
    }
}

P2PI_CLONES static void
FN(gossip_update)(size_t dim, REAL *e, REAL a, const void *payload)
{
    const FN(gossip_loose) *q = payload;

    P2PI_INDEPENDENT
    for (size_t i = 0; i < dim; i++)
        e[i] += a * q[i];
}

/* v - v is 0 for finite v, and NaN otherwise. Each entry of a strip has its own flag, so the loop vectorises. */
STRIP_FUNCTION void
FN(innovation_strip)(const REAL *y, const REAL *e, FN(gossip_loose) * q, REAL *flags, size_t start, size_t n)
{
    y = STRIP_AT(y, start);
    q = STRIP_AT(q, start);
    e = e != NULL ? STRIP_AT(e, start) : NULL;
    FOR_STRIP(i, n) {
        const REAL v = e != NULL ? y[i] - e[i] : y[i];

        q[i] = v;
        flags[i] += v - v;
    }
}

P2PI_CLONES static size_t
FN(gossip_innovation)(size_t dim, const REAL *y, const REAL *e, void *payload)
{
    FN(gossip_loose) *q = payload;
    REAL flags[STRIP] = { 0 };
    size_t start = 0, bad = 0;

    for (; start + STRIP <= dim; start += STRIP)
        FN(innovation_strip)(y, e, q, flags, start, STRIP);
    FN(innovation_strip)(y, e, q, flags, start, dim % STRIP);
    if (FN(all_zero)(flags))
        return dim;
    while (isfinite(q[bad]))
        bad++;
    return bad;
}

STRIP_FUNCTION void
FN(finite_strip)(const FN(gossip_loose) * q, REAL *flags, size_t start, size_t n)
{
    q = STRIP_AT(q, start);
    FOR_STRIP(i, n)
        flags[i] += q[i] - q[i];
}

/* This loop has one operand. It reads the quarters of it at the same time, as if they were four. */
P2PI_CLONES static int
FN(gossip_is_finite)(size_t dim, const void *payload)
{
    const size_t quarter = dim / 4 / STRIP * STRIP;
    REAL flags[STRIP] = { 0 };

    for (size_t start = 0; start < quarter; start += STRIP)
        for (size_t j = 0; j < 4; j++)
            FN(finite_strip)(payload, flags, j * quarter + start, STRIP);
    for (size_t start = 4 * quarter; start < dim; start += STRIP)
        FN(finite_strip)(payload, flags, start, dim - start < STRIP ? dim - start : STRIP);
    return FN(all_zero)(flags);
}

P2PI_CLONES static size_t
FN(gossip_outside)(size_t dim, const REAL *x, REAL limit)
{
    size_t count = 0;

    for (size_t i = 0; i < dim; i++)
        count += x[i] > limit || x[i] < -limit;
    return count;
}
