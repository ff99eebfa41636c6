/* The vectorised loops that quantise entries to integer symbols, pack them and count them, against scalar code. */
#include "runner.h"

#include "catalogue/compressors/quantisers/max_norm.h"
#include "core/compress/coding/bits.h"
#include "core/compress/kernels/bit_counts.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/fixed_width.h"
#include "core/compress/kernels/float_kernels.h"
#include "core/compress/kernels/support.h"

#include <float.h>
#include <math.h>
#include <p2popt/random.h>

enum { N = 1000 };

static uint32_t words[P2PI_CHUNK];

static void
draw(uint32_t stream)
{
    p2p_random r = p2p_random_open(5, 0, 0, stream);

    p2p_random_words(&r, P2PI_CHUNK, words);
}

/* Returns test value i: first zero and boundary cases, and then random values over 40 powers of two. */
static double
entry(size_t i, p2p_dtype type)
{
    static const double ends[] = { 0, 1, 1.5, 2 - 0x1p-23, -1, FLT_MAX, -FLT_MAX, FLT_MIN, -FLT_MIN };
    double v = i < sizeof ends / sizeof *ends ? ends[i] : ldexp(1 + words[i] * 0x1p-32, (int)(words[i] % 40) - 20);

    v = i % 3 == 0 ? -v : v;
    if (v == 0)
        return 0;
    return type == P2P_F32 ? (double)(float)v : v;
}

/*
 * Returns the symbol for v rounded to a power of two, upwards if its mantissa's fraction exceeds u. Symbol 0 is zero,
 * and the others encode the sign and the exponent above `lowest`.
 */
static uint32_t
exponent_symbol(double v, double u, p2p_dtype type, uint32_t lowest)
{
    const int bias = type == P2P_F32 ? 127 : 1023;
    int exponent;
    double fraction = 2 * frexp(fabs(v), &exponent) - 1;
    uint32_t e = (uint32_t)(exponent - 1 + bias + (fraction > u));

    e = e > p2pi_top_exponent(type) ? p2pi_top_exponent(type) : e;
    return v == 0 ? 0 : 1 + 2 * (e - lowest) + (v < 0);
}

START_TEST(exponents_go_up_where_the_fraction_is_above_the_dither)
{
    const p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    const unsigned bits = (unsigned[]){ 24, 16, 8, 0 }[_i / 2]; /* 0: to the nearest */
    p2pi_chunk values, dithers;
    p2p_vec y = p2pi_chunk_vec(&values, N, type), u = p2pi_chunk_vec(&dithers, N, type);
    uint32_t symbol[N], least, most, lowest = UINT32_MAX, highest = 0;

    draw(1);
    for (size_t i = 0; i < N; i++)
        p2p_vec_set(y, i, entry(i, type));
    if (bits != 0)
        p2pi_spread_dithers(words, N, bits), p2pi_dithers(words, u);
    p2pi_exponent_range(p2p_view_of(y), &least, &most);
    p2pi_exponents(p2p_view_of(y), bits != 0 ? words : NULL, 1, symbol);
    for (size_t i = 0; i < N; i++) {
        double v = p2p_vec_get(p2p_view_of(y), i);
        double dither = bits != 0 ? p2p_vec_get(p2p_view_of(u), i) : nextafter(0.5, 0);

        ck_assert_msg(symbol[i] == exponent_symbol(v, dither, type, 1), "%g with %g: %u", v, dither, symbol[i]);
        if (v != 0) {
            uint32_t field = (exponent_symbol(v, 1, type, 0) - 1) / 2;

            lowest = field < lowest ? field : lowest;
            highest = field > highest ? field : highest;
        }
    }
    ck_assert_uint_eq(least, lowest);
    ck_assert_uint_eq(most, highest);
}
END_TEST

/* The formats are binary16, bfloat16 and FP8 E4M3: exponent bits, mantissa bits, bias and largest finite pattern. */
START_TEST(small_floats_decode_to_their_values)
{
    static const p2pi_small_float formats[] = { { 5, 10, 15, 0x7BFF }, { 8, 7, 127, 0x7F7F }, { 4, 3, 7, 0x7E } };
    const p2pi_small_float *f = &formats[_i / 2];
    const p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    const uint32_t sign = UINT32_C(1) << (f->exponent_bits + f->mantissa_bits);

    for (uint32_t pattern = 0; pattern <= f->top; pattern++) {
        int e = (int)(pattern >> f->mantissa_bits), m = (int)(pattern & ((1u << f->mantissa_bits) - 1));
        double expected =
            ldexp(m + (e > 0 ? 1 << f->mantissa_bits : 0), (e > 0 ? e : 1) - f->bias - f->mantissa_bits);
        uint32_t symbol[] = { pattern, pattern | sign };
        p2pi_chunk storage;
        p2p_vec y = p2pi_chunk_vec(&storage, 2, type);

        p2pi_from_small_floats(f, symbol, 1, y);
        ck_assert_msg(p2p_vec_get(p2p_view_of(y), 0) == expected, "%04x: expected %g", pattern, expected);
        ck_assert_msg(p2p_vec_get(p2p_view_of(y), 1) == -expected, "%04x: expected %g", pattern, -expected);
    }
}
END_TEST

/* In binary16, 0x7BFF and 0xFBFF are the finite extremes, 0x7C00 is infinity and 0xFFFF is a NaN. */
START_TEST(the_first_pattern_without_a_value_is_found)
{
    const p2pi_small_float f = { .exponent_bits = 5, .mantissa_bits = 10, .bias = 15, .top = 0x7BFF };
    uint32_t symbol[N] = { 0x7BFF, 0xFBFF };

    ck_assert_uint_eq(p2pi_small_floats_first_bad(&f, symbol, N), N);
    symbol[N - 1] = 0x7C00;
    ck_assert_uint_eq(p2pi_small_floats_first_bad(&f, symbol, N), N - 1);
    symbol[77] = 0xFFFF;
    ck_assert_uint_eq(p2pi_small_floats_first_bad(&f, symbol, N), 77);
}
END_TEST

static const size_t lengths[] = { 1, 15, 127, 128, 129, N, P2PI_CHUNK };

/* A tally counts the words in which bit b is set. p2pi_smear sets that bit if word + 1 is at least 2^b. */
START_TEST(bits_are_counted)
{
    const size_t n = lengths[_i];
    uint32_t smeared[P2PI_CHUNK];
    p2pi_bit_tally count = { 0 }, reaching = { 0 };

    draw(2);
    for (size_t i = 0; i < n; i++)
        words[i] >>= i % 30;
    words[0] = UINT32_MAX;
    /* Twice, as long lists are counted. */
    for (int part = 0; part < 2; part++) {
        p2pi_bit_tally_add(&count, words, n, 32);
        p2pi_smear(words, n, smeared);
        p2pi_bit_tally_add(&reaching, smeared, n, 32);
    }
    for (unsigned b = 0; b < 32; b++) {
        uint32_t set = 0, large = 0;

        for (size_t i = 0; i < n; i++) {
            set += words[i] >> b & 1;
            large += (uint32_t)(words[i] + 1) >= UINT32_C(1) << b;
        }
        ck_assert_uint_eq(p2pi_bit_tally_of(&count, b), 2 * set);
        ck_assert_uint_eq(p2pi_bit_tally_of(&reaching, b), 2 * large);
    }
}
END_TEST

START_TEST(fields_are_a_stream_of_bits)
{
    const unsigned width = (unsigned)_i;

    draw(3);
    for (size_t i = 0; i < P2PI_CHUNK; i++)
        words[i] = width > 0 ? words[i] >> (32 - width) : 0;
    for (size_t l = 0; l < sizeof lengths / sizeof *lengths; l++) {
        uint8_t packed[4 * P2PI_CHUNK + P2PI_BITS_SPARE], stream[4 * P2PI_CHUNK + P2PI_BITS_SPARE];
        uint32_t again[P2PI_CHUNK];
        p2pi_bit_writer w = p2pi_bit_writer_of(stream);
        size_t n = lengths[l], len = (size_t)(p2pi_fixed_pack(packed, words, n, width) - packed);

        for (size_t i = 0; i < n; i++)
            p2pi_put_bits(&w, words[i], width);
        ck_assert_uint_eq(len, (size_t)(p2pi_bits_end(&w) - stream));
        ck_assert_mem_eq(packed, stream, len);
        p2pi_fixed_unpack(packed, len, n, width, again);
        ck_assert_mem_eq(again, words, n * sizeof *words);
    }
}
END_TEST

/* The support lists the indices of the nonzero bytes, and a gap is the number of zeros before each. */
START_TEST(bytes_have_a_support)
{
    const size_t n = lengths[_i];
    uint8_t symbol[2 * P2PI_CHUNK];
    uint32_t index[2 * P2PI_CHUNK], gap[2 * P2PI_CHUNK];
    size_t k = 0, found;

    draw(4);
    for (size_t i = 0; i < 2 * n; i++)
        symbol[i] = words[i / 2] >> (i % 2 * 16) & 1 ? (uint8_t)(words[i / 2] >> 8 | 1) : 0;
    found = p2pi_bytes_support(symbol, 2 * n, index);
    for (size_t i = 0; i < 2 * n; i++)
        if (symbol[i] != 0)
            ck_assert_uint_eq(index[k++], i);
    ck_assert_uint_eq(found, k);
    if (k == 0)
        return;
    p2pi_gaps(index, k, 0, gap);
    for (size_t j = 0, next = 0; j < k; next = index[j++] + 1)
        ck_assert_uint_eq(next + gap[j], index[j]);
}
END_TEST

/* Groups of 1, 2 or 4 consecutive symbols become the digits of a number in base 7, least significant first. */
START_TEST(neighbours_are_joined_to_numbers)
{
    uint8_t symbol[N];
    uint16_t number[N];

    for (size_t i = 0; i < N; i++)
        symbol[i] = (uint8_t)(i * i % 7);
    for (size_t neighbours = 1; neighbours <= 4; neighbours *= 2) {
        p2pi_bytes_join(symbol, N, 7, neighbours, number);
        for (size_t i = 0; i < N; i += neighbours) {
            unsigned expected = 0;

            for (size_t j = neighbours; j-- > 0;)
                expected = 7 * expected + symbol[i + j];
            ck_assert_uint_eq(number[i / neighbours], expected);
        }
    }
}
END_TEST

START_TEST(bytes_are_added)
{
    const uint8_t *random = (const uint8_t *)words;
    uint8_t sum[P2PI_CHUNK + 1];

    draw(9);
    memcpy(sum, random, sizeof sum);
    p2pi_bytes_add(sum, random + 2 * N, lengths[_i]);
    for (size_t i = 0; i < sizeof sum; i++)
        ck_assert_uint_eq(sum[i], (random[i] + (i < lengths[_i] ? random[2 * N + i] : 0)) % 256);
}
END_TEST

/* One entry of each chunk is as close to a border between two codes as a float can be. */
START_TEST(maxnorm_has_equal_fields_in_floats_and_doubles)
{
    const p2pi_max_norm w = { .count = 1, .level = { 1 + 51 * (uint32_t)_i }, .dither = 24 };
    const double norm = 3.3f;
    uint32_t dither[N], quick[N], plain[N];
    float f32[N];
    double f64[N];

    for (uint32_t round = 0; round < 200; round++) {
        const p2p_message_context env = { .round = round };

        draw(round);
        p2pi_draw_dither_words(&env, 0, 24, 0, N, dither);
        for (size_t i = 0; i < N; i++)
            f64[i] = f32[i] = (float)(norm * (int32_t)words[i] * 0x1p-31);
        f64[round] = f32[round] =
            (float)(norm * (1 + round % w.level[0] - (dither[round] >> 8) * 0x1p-24) / w.level[0]);
        for (size_t n = round; n <= N; n += N - round) {
            p2pi_max_norm_quantise(&w, &env, norm, 0, (p2p_view){ f32, n, P2P_F32 }, NULL, quick);
            p2pi_max_norm_quantise(&w, &env, norm, 0, (p2p_view){ f64, n, P2P_F64 }, NULL, plain);
            ck_assert(memcmp(quick, plain, n * sizeof *plain) == 0);
        }
    }
}
END_TEST

Suite *
symbol_kernels_suite(void)
{
    const int count = sizeof lengths / sizeof *lengths;
    Suite *s = suite_create("symbol_kernels");
    TCase *tc = tcase_create("loops");

    tcase_add_loop_test(tc, exponents_go_up_where_the_fraction_is_above_the_dither, 0, 8);
    tcase_add_loop_test(tc, small_floats_decode_to_their_values, 0, 6);
    tcase_add_test(tc, the_first_pattern_without_a_value_is_found);
    tcase_add_loop_test(tc, bits_are_counted, 0, count);
    tcase_add_loop_test(tc, fields_are_a_stream_of_bits, 0, 33);
    tcase_add_loop_test(tc, bytes_have_a_support, 0, count);
    tcase_add_loop_test(tc, bytes_are_added, 0, count);
    tcase_add_test(tc, neighbours_are_joined_to_numbers);
    tcase_add_loop_test(tc, maxnorm_has_equal_fields_in_floats_and_doubles, 0, 6);
    suite_add_tcase(s, tc);
    return s;
}
