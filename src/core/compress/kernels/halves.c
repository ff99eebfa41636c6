/*
 * Conversion between float and float16 or bfloat16 with AVX2 and F16C, bit-identical to float_kernels.h (halves.h).
 */
#include "core/compress/kernels/halves.h"

#include "core/base/numeric/prefetch.h"
#include "core/base/numeric/processor.h"

#ifdef __x86_64__
#include <immintrin.h>

/* All processors with AVX2 have F16C. */
#define AVX2 __attribute__((target("avx2,f16c")))

enum { AHEAD = 8192 /* bytes: the next chunks arrive while the caller works on this one */ };

/* Round to the nearest number, with ties to even. Denormals become 0. */
AVX2 static inline __m256i
to_bfloat16(__m256i bits, __m256i magnitude)
{
    const __m256i denormal = _mm256_cmpgt_epi32(_mm256_set1_epi32(0x00800000), magnitude);
    const __m256i clean = _mm256_xor_si256(bits, _mm256_and_si256(denormal, magnitude));
    const __m256i odd = _mm256_and_si256(_mm256_srli_epi32(clean, 16), _mm256_set1_epi32(1));

    return _mm256_srli_epi32(_mm256_add_epi32(_mm256_add_epi32(clean, odd), _mm256_set1_epi32(0x7FFF)), 16);
}

/*
 * Convert floats to binary16 or bfloat16. Returns false if a result is not finite. `most` is the bit pattern of the
 * largest float that does not round to infinity.
 */
AVX2 static bool
store(bool f16, size_t n, const float *x, uint8_t *bytes)
{
    const __m256i mask = _mm256_set1_epi32(INT32_MAX), most = _mm256_set1_epi32(f16 ? 0x477FEFFF : 0x7F7F7FFF);
    __m256i largest = most;

    for (size_t i = 0; i < n; i += 16, bytes += 32) {
        const __m256i a = _mm256_loadu_si256((const void *)(x + i)),
                      b = _mm256_loadu_si256((const void *)(x + i + 8));
        const __m256i of_a = _mm256_and_si256(a, mask), of_b = _mm256_and_si256(b, mask);

        __builtin_prefetch((const void *)((uintptr_t)(x + i) + AHEAD), 0, 2);
        p2pi_prefetch(bytes, 32);
        largest = _mm256_max_epi32(largest, _mm256_max_epi32(of_a, of_b));
        if (f16) {
            _mm_storeu_si128((void *)bytes, _mm256_cvtps_ph(_mm256_castsi256_ps(a), _MM_FROUND_TO_NEAREST_INT));
            _mm_storeu_si128((void *)(bytes + 16),
                             _mm256_cvtps_ph(_mm256_castsi256_ps(b), _MM_FROUND_TO_NEAREST_INT));
        } else {
            const __m256i both = _mm256_packus_epi32(to_bfloat16(a, of_a), to_bfloat16(b, of_b));

            _mm256_storeu_si256((void *)bytes, _mm256_permute4x64_epi64(both, _MM_SHUFFLE(3, 1, 2, 0)));
        }
    }
    return _mm256_movemask_epi8(_mm256_cmpgt_epi32(largest, most)) == 0;
}

/* The multiplication flushes denormals, if the caller has chosen this mode. */
AVX2 static bool
load(bool f16, size_t n, const uint8_t *bytes, float *y)
{
    static volatile const float opaque_one = 1;
    const __m256 one = _mm256_set1_ps(opaque_one);

    for (size_t i = 0; i < n; i += 8) {
        const __m128i v = _mm_loadu_si128((const void *)(bytes + 2 * i));
        const __m256 upper = _mm256_castsi256_ps(_mm256_slli_epi32(_mm256_cvtepu16_epi32(v), 16));

        p2pi_prefetch(bytes + 2 * i, 16);
        p2pi_prefetch(y + i, 32);
        _mm256_storeu_ps(y + i, f16 ? _mm256_cvtph_ps(v) : _mm256_mul_ps(upper, one));
    }
    return true;
}

static bool
supports(p2pi_real format, p2p_view x)
{
    return p2pi_real_bytes(format) == 2 && x.type == P2P_F32 && x.dim % 16 == 0 && p2pi_has_avx2();
}

bool
p2pi_halves_store(p2pi_real format, p2p_view x, uint8_t *bytes)
{
    return supports(format, x) && store(format == P2PI_REAL_F16, x.dim, x.data, bytes);
}

bool
p2pi_halves_load(p2pi_real format, const uint8_t *bytes, p2p_vec y)
{
    return supports(format, p2p_view_of(y)) && load(format == P2PI_REAL_F16, y.dim, bytes, y.data);
}

#else

bool
p2pi_halves_store(p2pi_real format, p2p_view x, uint8_t *bytes)
{
    (void)format;
    (void)x;
    (void)bytes;
    return false;
}

bool
p2pi_halves_load(p2pi_real format, const uint8_t *bytes, p2p_vec y)
{
    (void)format;
    (void)bytes;
    (void)y;
    return false;
}

#endif
