/*
 * A radix-8 fast Walsh-Hadamard transform. Performing three stages per pass cuts the loads and stores to a third. It
 * proceeds depth first, finishing one eighth of the vector before touching the next, so that a block that fits in a
 * cache is completed there.
 */
#include "core/compress/kernels/hadamard.h"

#include "core/base/numeric/clones.h"

enum { BLOCK = 4096, FIRST = 8 };

size_t
p2pi_power_of_two(size_t d)
{
    size_t n = 1;

    while (n < d)
        n *= 2;
    return n;
}

/* Three stages of eight entries that are h apart, the first of them at x: all in registers. */
#define EIGHT(x, h)                                                                                                  \
    do {                                                                                                             \
        double a0 = (x)[0] + (x)[h], a1 = (x)[0] - (x)[h], a2 = (x)[2 * (h)] + (x)[3 * (h)];                         \
        double a3 = (x)[2 * (h)] - (x)[3 * (h)], a4 = (x)[4 * (h)] + (x)[5 * (h)], a5 = (x)[4 * (h)] - (x)[5 * (h)]; \
        double a6 = (x)[6 * (h)] + (x)[7 * (h)], a7 = (x)[6 * (h)] - (x)[7 * (h)];                                   \
        double b0 = a0 + a2, b1 = a1 + a3, b2 = a0 - a2, b3 = a1 - a3;                                               \
        double b4 = a4 + a6, b5 = a5 + a7, b6 = a4 - a6, b7 = a5 - a7;                                               \
                                                                                                                     \
        (x)[0] = b0 + b4;                                                                                            \
        (x)[h] = b1 + b5;                                                                                            \
        (x)[2 * (h)] = b2 + b6;                                                                                      \
        (x)[3 * (h)] = b3 + b7;                                                                                      \
        (x)[4 * (h)] = b0 - b4;                                                                                      \
        (x)[5 * (h)] = b1 - b5;                                                                                      \
        (x)[6 * (h)] = b2 - b6;                                                                                      \
        (x)[7 * (h)] = b3 - b7;                                                                                      \
    } while (0)

P2PI_CLONES static void
first_stages(size_t n, double *x)
{
    for (size_t i = 0; i < n; i += FIRST)
        EIGHT(x + i, 1);
}

/* The stages h, 2 h and 4 h. */
P2PI_CLONES static void
three_stages(size_t h, size_t n, double *x)
{
    for (size_t i = 0; i < n; i += 8 * h) {
        double *a = x + i;

        P2PI_INDEPENDENT
        for (size_t j = 0; j < h; j++)
            EIGHT(a + j, h);
    }
}

/* The butterflies (a, b) <- (a + b, a - b) between entries that are h apart. */
P2PI_CLONES static void
one_stage(size_t h, size_t n, double *x)
{
    for (size_t i = 0; i < n; i += 2 * h) {
        double *a = x + i, *b = a + h;

        P2PI_INDEPENDENT
        for (size_t j = 0; j < h; j++) {
            double sum = a[j] + b[j], difference = a[j] - b[j];

            a[j] = sum;
            b[j] = difference;
        }
    }
}

/* The stages of a vector that fits a near cache. */
static void
all_stages(size_t n, double *x)
{
    size_t h = n < FIRST ? 1 : FIRST;

    if (h == FIRST)
        first_stages(n, x);
    for (; 4 * h < n; h *= 8)
        three_stages(h, n, x);
    for (; h < n; h *= 2)
        one_stage(h, n, x);
}

void
p2p_hadamard(size_t n, double *x)
{
    if (n <= BLOCK) {
        all_stages(n, x);
        return;
    }
    for (size_t i = 0; i < n; i += n / 8)
        p2p_hadamard(n / 8, x + i);
    three_stages(n / 8, n, x);
}

/* Multiplies x_i by -factor if bit i is set, and otherwise by factor. */
P2PI_CLONES static void
apply_signs(size_t n, const uint32_t *word, double factor, double *x)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        x[i] *= word[i / 32] >> i % 32 & 1 ? -factor : factor;
}

void
p2p_random_signs(p2p_random *r, double factor, size_t n, double *x)
{
    enum { WORDS = 64 };
    uint32_t word[WORDS];

    for (size_t at = 0; at < n; at += 32 * WORDS) {
        size_t part = n - at < 32 * WORDS ? n - at : 32 * WORDS;

        p2p_random_words(r, (part + 31) / 32, word);
        apply_signs(part, word, factor, x + at);
    }
}
