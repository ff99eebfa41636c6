/*
 * Converts one element type to one symbol type, as in symbol_kernels.inc. The including file defines REAL, BITS (the
 * integer type of the same size), MANTISSA (the number of mantissa bits), TOP (the largest exponent field), SYMBOL
 * and FN(name).
 */

/*
 * What a dither leaves of the mantissa's range is added to it, and carries into the exponent where the fraction is
 * above the dither. Dithers are multiples of 2^-24; a float's mantissa needs 2^-23: 2 m > d as m > floor(d / 2).
 */
P2PI_CLONES static void
FN(exponents)(size_t n, const REAL *y, const uint32_t *dither, uint32_t lowest, SYMBOL *symbol)
{
    enum { FINE = MANTISSA < 24 ? MANTISSA : 24 };
    const BITS one = (BITS)1 << MANTISSA, sign = (BITS)1 << (8 * sizeof sign - 1);

    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        BITS bits, carry = one / 2;
        uint32_t e;

        memcpy(&bits, &y[i], sizeof bits);
        if (dither != NULL)
            carry = one - 1 - ((BITS)(dither[i] >> (32 - FINE)) << (MANTISSA - FINE));
        e = (uint32_t)(((bits & (sign - 1)) + carry) >> MANTISSA);
        e = e < TOP ? e : TOP;
        symbol[i] = (SYMBOL)(e > 0 ? 1 + 2 * (e - lowest) + (uint32_t)(bits >> (8 * sizeof bits - 1)) : 0);
    }
}
