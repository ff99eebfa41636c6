/*
 * Kernels that convert one element type to one symbol type: 32-bit integers, or bytes if no symbol exceeds 255. The
 * including file defines REAL, COPYSIGN(a, b), SYMBOL, CODE (the signed integer type of SYMBOL's size) and FN(name).
 */

/* t + u is not negative, so that truncation is floor; the minimum is taken before it, where it cannot overflow. The
 * sign goes with the float: codes are narrow before they become symbols. */
P2PI_CLONES static void
FN(quantise)(size_t n, const REAL *y, REAL scale, REAL levels, const uint32_t *dither, SYMBOL *symbol)
{
    CODE code[P2PI_CHUNK];

    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        REAL a = COPYSIGN(y[i], 1);
        REAL t = a / scale * levels + (REAL)(int32_t)(dither[i] >> 8) * (REAL)0x1p-24;

        code[i] = (CODE)(int32_t)COPYSIGN(t < levels ? t : levels, y[i]);
    }
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        symbol[i] = (SYMBOL)(((SYMBOL)code[i] << 1) ^ (SYMBOL) - (code[i] < 0));
}

P2PI_CLONES static void
FN(signs)(size_t n, const REAL *y, SYMBOL *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        symbol[i] = y[i] < 0;
}
