/* The Philox4x32-10 random number generator for AVX2 and AVX-512, instantiated from philox_lanes.inc. */
#include "core/base/numeric/philox.h"

#ifdef __x86_64__
#include <immintrin.h>
#include <string.h>

#define FN(name) name##_avx2
#define TARGET __attribute__((target("avx2")))
#define VEC __m256i
#define LANES 4
#define SET1(x) _mm256_set1_epi64x((int64_t)(uint32_t)(x))
#define LOAD(p) _mm256_loadu_si256((const __m256i *)(p))
#define STORE(p, v) _mm256_storeu_si256((__m256i *)(p), v)
#define ADD(a, b) _mm256_add_epi64(a, b)
#define XOR(a, b) _mm256_xor_si256(a, b)
#define XOR3(a, b, c) _mm256_xor_si256(a, _mm256_xor_si256(b, c))
#define MUL(a, b) _mm256_mul_epu32(a, b)
#define HIGH(a) _mm256_srli_epi64(a, 32)
#define JOIN(a, b) _mm256_blend_epi32(a, _mm256_slli_epi64(b, 32), 0xAA)
#define FIRST(a, b) _mm256_unpacklo_epi64(a, b)
#define SECOND(a, b) _mm256_unpackhi_epi64(a, b)
#define ORDER                                                                                                        \
    {                                                                                                                \
        0, 2, 1, 3                                                                                                   \
    }
#include "core/base/numeric/philox_lanes.inc"
#undef FN
#undef TARGET
#undef VEC
#undef LANES
#undef SET1
#undef LOAD
#undef STORE
#undef ADD
#undef XOR
#undef XOR3
#undef MUL
#undef HIGH
#undef JOIN
#undef FIRST
#undef SECOND
#undef ORDER

#define FN(name) name##_avx512
#define TARGET __attribute__((target("avx512f")))
#define VEC __m512i
#define LANES 8
#define SET1(x) _mm512_set1_epi64((int64_t)(uint32_t)(x))
#define LOAD(p) _mm512_loadu_si512(p)
#define STORE(p, v) _mm512_storeu_si512(p, v)
#define ADD(a, b) _mm512_add_epi64(a, b)
#define XOR(a, b) _mm512_xor_si512(a, b)
#define XOR3(a, b, c) _mm512_ternarylogic_epi64(a, b, c, 0x96)
#define MUL(a, b) _mm512_mul_epu32(a, b)
#define HIGH(a) _mm512_srli_epi64(a, 32)
#define JOIN(a, b) _mm512_mask_blend_epi32(0xAAAA, a, _mm512_slli_epi64(b, 32))
#define FIRST(a, b) _mm512_unpacklo_epi64(a, b)
#define SECOND(a, b) _mm512_unpackhi_epi64(a, b)
#define ORDER                                                                                                        \
    {                                                                                                                \
        0, 4, 1, 5, 2, 6, 3, 7                                                                                       \
    }
#include "core/base/numeric/philox_lanes.inc"
#endif
