/*
 * The kernel for one element type and instruction set. The including file defines REAL, KEY (its sort key), PATTERN
 * (the signed integer type of the same size), TARGET, FN(name) and REACHED(x, least), a 32-bit mask whose bit j is
 * set if the pattern of entry j is at least `least`.
 */

/* The first two places of a group are written even if they do not exist, because a branch cannot predict them. */
TARGET size_t
FN(p2pi_top_collect)(size_t n, const REAL *x, uint64_t lowest, uint32_t first, uint32_t *index)
{
    const PATTERN least = (PATTERN)(lowest >> (65 - 8 * sizeof(REAL)));
    size_t m = 0, i;

    for (i = 0; i + 64 <= n; i += 64) {
        uint64_t bits = REACHED(x + i, least) | (uint64_t)REACHED(x + i + 32, least) << 32;
        uint32_t *to = index + m;

        p2pi_prefetch(x + i, 64 * sizeof *x);
        m += (size_t)__builtin_popcountll(bits);
        do
            for (int j = 0; j < 2; j++, bits &= bits - 1)
                *to++ = first + (uint32_t)(i + _tzcnt_u64(bits));
        while (bits != 0);
    }
    for (; i < n; i++)
        if (KEY(x[i]) >= lowest)
            index[m++] = first + (uint32_t)i;
    return m;
}
