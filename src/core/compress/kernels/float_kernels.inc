/*
 * Kernels for one element type. The including file defines REAL, BITS (the integer type of the same size), MANTISSA
 * (the number of mantissa bits), TOP (the largest exponent field) and FN(name).
 */

/* Patterns order like magnitudes; less 1, that of 0 is the largest. */
P2PI_CLONES static void
FN(exponent_range)(size_t n, const REAL *y, uint32_t *least, uint32_t *most)
{
    const BITS magnitude = ((BITS)1 << (8 * sizeof magnitude - 1)) - 1;
    BITS low = (BITS)-1, high = 0;

    for (size_t i = 0; i < n; i++) {
        BITS bits;

        memcpy(&bits, &y[i], sizeof bits);
        bits &= magnitude;
        low = bits - 1 < low ? bits - 1 : low;
        high = bits > high ? bits : high;
    }
    *least = low < magnitude ? (uint32_t)((low + 1) >> MANTISSA) : UINT32_MAX;
    *most = (uint32_t)(high >> MANTISSA);
}

P2PI_CLONES static void
FN(powers_of_two)(size_t n, const uint32_t *symbol, uint32_t lowest, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        BITS bits = (BITS)((symbol[i] - 1) / 2 + lowest) << MANTISSA;

        bits |= (BITS)(~symbol[i] & 1) << (8 * sizeof bits - 1);
        bits &= 0 - (BITS)(symbol[i] != 0);
        memcpy(&y[i], &bits, sizeof bits);
    }
}

/*
 * In doubles. With e the exponent, not below that of the smallest normal number, n = |y| 2^(mantissa - e) rounded is
 * the mantissa with its leading bit, and (e + bias - 1) 2^mantissa + n the pattern: a carry, and the absence of the
 * leading bit, come out right.
 */
P2PI_CLONES static void
FN(small_floats)(size_t n, int mantissa, int bias, uint32_t top, uint32_t sign, const REAL *y, double scale,
                 const double *u, uint32_t *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        double a = fabs((double)y[i]) / scale, unit, t, whole;
        int64_t bits, e;
        uint32_t pattern;

        memcpy(&bits, &a, sizeof bits);
        e = (bits >> 52) - 1023;
        e = e > 1 - bias ? e : 1 - bias;
        bits = (1023 + mantissa - e) << 52;
        memcpy(&unit, &bits, sizeof unit);
        t = a * unit;
        whole = u != NULL ? (double)(int64_t)(t + u[i]) : t + 0x1p52 - 0x1p52;
        whole += (double)((e + bias - 1) << mantissa);
        pattern = (uint32_t)(int64_t)(whole < (double)top ? whole : (double)top);
        symbol[i] = pattern | (y[i] < 0 ? sign : 0);
    }
}

/*
 * The same to nearest and without a scale, on the patterns themselves: a normal number loses its low bits, half of
 * the last place and the parity of what stays added before; a smaller one is a whole number of `unit`-ths, rounded by
 * the addition of 2^MANTISSA.
 */
P2PI_CLONES static void
FN(nearest_floats)(size_t n, int mantissa, int bias, uint32_t top, uint32_t sign, const REAL *y, REAL unit,
                   uint32_t *symbol)
{
    const int shift = MANTISSA - mantissa;
    const BITS half = ((BITS)1 << (shift - 1)) - 1, least = (BITS)(TOP / 2 + 1 - bias) << MANTISSA;
    const BITS rebase = (BITS)(TOP / 2 - bias) << mantissa;
    const REAL whole = (REAL)((BITS)1 << MANTISSA);
    const BITS magnitude = ((BITS)1 << (8 * sizeof magnitude - 1)) - 1;
    const int sign_moves = __builtin_clzll(sign) - 64 + 8 * (int)sizeof(BITS);
    BITS base;

    memcpy(&base, &whole, sizeof base);
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        BITS all, bits, few, normal;
        REAL a, small;

        memcpy(&all, &y[i], sizeof all);
        bits = all & magnitude;
        memcpy(&a, &bits, sizeof a);
        small = a * unit + whole;
        memcpy(&few, &small, sizeof few);
        normal = ((bits + half + (bits >> shift & 1)) >> shift) - rebase;
        bits = bits >= least ? normal : few - base;
        symbol[i] = (uint32_t)(bits < top ? bits : top) | ((uint32_t)(all >> sign_moves) & sign);
    }
}

P2PI_CLONES static void
FN(from_small_floats)(size_t n, int mantissa, int bias, uint32_t sign, const uint32_t *symbol, double scale, REAL *y)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        int64_t pattern = symbol[i] & (sign - 1), e = pattern >> mantissa;
        int64_t whole = (pattern & ((1 << mantissa) - 1)) + (e > 0 ? 1 << mantissa : 0);
        int64_t bits = (1023 + (e > 0 ? e : 1) - bias - mantissa) << 52;
        double unit, v;

        memcpy(&unit, &bits, sizeof unit);
        v = scale * ((double)whole * unit);
        y[i] = (REAL)(symbol[i] & sign ? -v : v);
    }
}

/*
 * The same without a scale, on the patterns: a normal number is moved to its place and its exponent counted from this
 * type's bias, a smaller one is a whole number of units.
 */
P2PI_CLONES static void
FN(exact_floats)(size_t n, int mantissa, int bias, uint32_t sign, const uint32_t *symbol, REAL unit, REAL *y)
{
    const BITS rebase = (BITS)(TOP / 2 - bias) << MANTISSA;

    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        uint32_t pattern = symbol[i] & (sign - 1);
        REAL few = (REAL)(int32_t)pattern * unit;
        BITS moved = ((BITS)pattern << (MANTISSA - mantissa)) + rebase, normal = 0 - (BITS)(pattern >> mantissa > 0);
        BITS bits;

        memcpy(&bits, &few, sizeof bits);
        bits ^= (bits ^ moved) & normal; /* a conditional would be a branch */
        bits |= (BITS)(pattern != symbol[i]) << (8 * sizeof bits - 1);
        memcpy(&y[i], &bits, sizeof bits);
    }
}
