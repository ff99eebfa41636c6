/* Writes Huffman codes with AVX-512, whose registers hold the whole table of a small alphabet (huffman_x86.h). */
#include "core/compress/coding/huffman_x86.h"

#ifdef __x86_64__
#include <immintrin.h>

#define AVX512 __attribute__((target("avx512f,avx512bw,bmi2")))

enum { LANES = 32, JOINED = 8, BLOCK = 8 * LANES };

typedef struct {
    uint64_t bits, length;
} long_code;

/* Neighbouring codes are joined three times. The result is four long codes, whose bits beyond 64 are lost. */
AVX512 static inline __m512i
join_codes(__m512i bits, __m512i length)
{
    const __m512i low16 = _mm512_set1_epi32(0xFFFF), low32 = _mm512_set1_epi64(0xFFFFFFFF);

    bits = (bits & low16) | _mm512_sllv_epi32(_mm512_srli_epi32(bits, 16), length & low16);
    length = _mm512_madd_epi16(length, _mm512_set1_epi16(1));
    bits = (bits & low32) | _mm512_sllv_epi64(_mm512_srli_epi64(bits, 32), length & low32);
    length = _mm512_sad_epu8(length, _mm512_setzero_si512());
    bits |= _mm512_sllv_epi64(_mm512_bsrli_epi128(bits, 8), length);
    return _mm512_unpacklo_epi64(bits, length + _mm512_bsrli_epi128(length, 8));
}

AVX512 static void
write_blocks(const p2pi_huffman_encoder *e, p2pi_bit_writer *writer, const uint8_t *symbol, size_t blocks)
{
    const __m512i bits = _mm512_loadu_si512(e->bits);
    const __m512i length = _mm512_cvtepu8_epi16(_mm256_loadu_si256((const void *)e->length));
    p2pi_bit_writer w = *writer; /* in registers */
    long_code code[BLOCK / JOINED];

    while (blocks-- > 0) {
        for (size_t i = 0; i < BLOCK; i += LANES) {
            const __m512i s = _mm512_cvtepu8_epi16(_mm256_loadu_si256((const void *)(symbol + i)));

            _mm512_storeu_si512(code + i / JOINED,
                                join_codes(_mm512_permutexvar_epi16(s, bits), _mm512_permutexvar_epi16(s, length)));
        }
        for (size_t i = 0; i < BLOCK / JOINED; i++, symbol += JOINED)
            if (__builtin_expect(code[i].length <= P2PI_BITS_ONCE, 1))
                p2pi_put_bits(&w, code[i].bits, (unsigned)code[i].length);
            else
                for (size_t j = 0; j < JOINED; j++)
                    p2pi_put_bits(&w, e->bits[symbol[j]], e->length[symbol[j]]);
    }
    *writer = w;
}
#endif

size_t
p2pi_huffman_write_x86(const p2pi_huffman_encoder *e, size_t alphabet, p2pi_bit_writer *w, const uint8_t *symbol,
                       size_t n)
{
#ifdef __x86_64__
    if (alphabet <= LANES && n >= BLOCK && __builtin_cpu_supports("avx512bw")) {
        write_blocks(e, w, symbol, n / BLOCK);
        return n / BLOCK * BLOCK;
    }
#else
    (void)e, (void)alphabet, (void)w, (void)symbol, (void)n;
#endif
    return 0;
}
