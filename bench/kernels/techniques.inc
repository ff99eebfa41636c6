/* Loops for one element type. The includer sets REAL, UNIFORM (draws such numbers) and FN(name). */

/* Neighbours in a byte are half a part apart: that takes no shuffles. */
P2PI_CLONES static void
FN(pack_part)(const REAL *x, REAL factor, const REAL *u, uint8_t *out)
{
    int32_t code[PART];

    for (size_t j = 0; j < PART; j++)
        code[j] = (int32_t)(x[j] * factor + 8 + u[j]);
    for (size_t j = 0; j < PART / 2; j++)
        out[j] = (uint8_t)(code[j] | code[j + PART / 2] << 4);
}

static void
FN(pack)(size_t n, const REAL *x, double largest, p2p_random *r, uint8_t *out)
{
    REAL u[PART] = { 0 };

    for (size_t i = 0; i + PART <= n; i += PART) {
        if (r != NULL)
            UNIFORM(r, PART, u);
        FN(pack_part)(x + i, (REAL)(7 / largest), u, out + i / 2);
    }
}

P2PI_CLONES static void
FN(unpack)(size_t n, const uint8_t *in, REAL step, REAL *y)
{
    for (size_t i = 0; i + PART <= n; i += PART)
        for (size_t j = 0; j < PART / 2; j++) {
            y[i + j] = (REAL)((in[i / 2 + j] & 15) - 8) * step;
            y[i + PART / 2 + j] = (REAL)((in[i / 2 + j] >> 4) - 8) * step;
        }
}
