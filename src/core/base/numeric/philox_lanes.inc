/*
 * Philox4x32-10 on SIMD vectors with one block per 64-bit lane. Each counter word occupies the low half of a lane,
 * and the high half is ignored after a multiplication. The including file defines
 *
 *     FN(name), TARGET, VEC, LANES     the type of a vector and how many blocks it holds
 *     SET1(x), LOAD(p), STORE(p, v), ADD(a, b), XOR(a, b), XOR3(a, b, c)
 *     MUL(a, b)                        products of the low halves
 *     HIGH(a)                          high halves as low ones
 *     JOIN(a, b)                       low halves of a, and those of b above them
 *     FIRST(a, b), SECOND(a, b)        in each 128 bits: a0 b0; a1 b1
 *     ORDER                            which block goes to which lane, so that the stores find them in order
 *
 * VECTORS vectors are interleaved, because a single chain of ten rounds is limited by multiplication latency.
 */
enum { FN(VECTORS) = 4, FN(GROUP) = FN(VECTORS) * LANES };

typedef struct {
    VEC a, b, c, d;
} FN(lanes);

TARGET static inline FN(lanes) FN(round)(FN(lanes) x, VEC key_0, VEC key_1)
{
    VEC p = MUL(x.a, SET1(0xD2511F53)), q = MUL(x.c, SET1(0xCD9E8D57));
    FN(lanes) y = { XOR3(HIGH(q), x.b, key_0), q, XOR3(HIGH(p), x.d, key_1), p };

    return y;
}

TARGET static inline void
FN(store)(FN(lanes) x, uint32_t *words)
{
    VEC ab = JOIN(x.a, x.b), cd = JOIN(x.c, x.d);

    STORE(words, FIRST(ab, cd));
    STORE(words + 2 * LANES, SECOND(ab, cd));
}

/* The results of the first two rounds for the words that all counters share, combined with their keys. */
typedef struct {
    VEC c_1, a_2, c_2, d_2;
} FN(common);

TARGET static inline FN(common) FN(begin)(const p2p_random *r, const uint32_t key[20])
{
    const uint64_t q = UINT64_C(0xCD9E8D57) * r->round;
    const uint64_t p = UINT64_C(0xD2511F53) * ((uint32_t)(q >> 32) ^ r->stream ^ key[0]);
    FN(common)
    shared = { SET1(r->node ^ key[1]), SET1((uint32_t)q ^ key[2]), SET1((uint32_t)(p >> 32) ^ key[3]), SET1(p) };

    return shared;
}

/* Half of the work of the first two rounds is the same for all blocks. */
TARGET static inline FN(lanes) FN(two_rounds)(VEC at, FN(common) shared)
{
    VEC p = MUL(at, SET1(0xD2511F53)), q = MUL(XOR(HIGH(p), shared.c_1), SET1(0xCD9E8D57));
    FN(lanes) y = { XOR(HIGH(q), shared.a_2), q, XOR(p, shared.c_2), shared.d_2 };

    return y;
}

/* GROUP blocks from the counters at, at + 1, ... */
TARGET static inline __attribute__((always_inline)) void
FN(group)(FN(common) shared, uint32_t at, const VEC key[20], uint32_t *words)
{
    static const uint64_t order[LANES] = ORDER;
    FN(lanes) x[FN(VECTORS)];

    for (uint32_t v = 0; v < FN(VECTORS); v++)
        x[v] = FN(two_rounds)(ADD(SET1(at + v * LANES), LOAD(order)), shared);
    for (int i = 4; i < 20; i += 2)
        for (int v = 0; v < FN(VECTORS); v++)
            x[v] = FN(round)(x[v], key[i], key[i + 1]);
    for (int v = 0; v < FN(VECTORS); v++)
        FN(store)(x[v], words + 4 * LANES * v);
}

TARGET void
FN(p2pi_philox)(const p2p_random *r, uint64_t first, size_t count, uint32_t *words)
{
    VEC key[20];
    uint32_t word[20], rest[4 * FN(GROUP)];
    FN(common) shared;
    size_t i;

    for (uint32_t j = 0; j < 10; j++) {
        word[2 * j] = (uint32_t)r->seed + j * 0x9E3779B9;
        word[2 * j + 1] = (uint32_t)(r->seed >> 32) + j * 0xBB67AE85;
    }
    for (int j = 0; j < 20; j++)
        key[j] = SET1(word[j]);
    shared = FN(begin)(r, word);
    for (i = 0; i + FN(GROUP) <= count; i += FN(GROUP))
        FN(group)(shared, (uint32_t)(first + i), key, words + 4 * i);
    if (i < count) {
        FN(group)(shared, (uint32_t)(first + i), key, rest);
        memcpy(words + 4 * i, rest, (count - i) * 4 * sizeof *rest);
    }
}
