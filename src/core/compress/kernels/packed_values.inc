/* The loops for one element type. The including file defines REAL and FN(name). */

P2PI_CLONES static void
FN(packed_bits)(size_t n, const uint8_t *bits, REAL magnitude, const p2pi_target *t, REAL *restrict y)
{
    const bool add = t->add;
    const REAL v = (add ? (REAL)t->a : 1) * ((REAL)t->factor * magnitude);
    size_t i;

    for (i = 0; i + 32 <= n; i += 32, bits += 4) {
        const uint32_t word = bits[0] | bits[1] << 8 | bits[2] << 16 | (uint32_t)bits[3] << 24;

        p2pi_prefetch(y + i, 32 * sizeof *y);
        if (add)
            for (size_t j = 0; j < 32; j++)
                y[i + j] += word & bit[j] ? -v : v;
        else
            for (size_t j = 0; j < 32; j++)
                y[i + j] = word & bit[j] ? -v : v;
    }
    for (size_t j = 0; j < n % 32; j++) {
        const REAL value = bits[j / 8] & bit[j % 8] ? -v : v;

        y[i + j] = add ? y[i + j] + value : value;
    }
}

static inline __attribute__((always_inline)) void
FN(some_codes)(size_t n, const uint8_t *symbol, REAL step, const p2pi_target *t, REAL *restrict y)
{
    const bool add = t->add;
    const REAL a = (REAL)t->a, factor = (REAL)t->factor;

    for (size_t i = 0; i < n; i++) {
        const REAL v = factor * (step * (REAL)(int8_t)(symbol[i] >> 1 ^ -(symbol[i] & 1)));

        y[i] = add ? y[i] + a * v : v;
    }
}

P2PI_CLONES static void
FN(packed_codes)(size_t n, const uint8_t *symbol, REAL step, const p2pi_target *t, REAL *restrict y)
{
    size_t i;

    for (i = 0; i + 64 <= n; i += 64) {
        p2pi_prefetch(y + i, 64 * sizeof *y);
        FN(some_codes)(64, symbol + i, step, t, y + i);
    }
    FN(some_codes)(n % 64, symbol + i, step, t, y + i);
}
