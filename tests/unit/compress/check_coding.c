/*
 * The lossless codes: data survive a round trip, have the predicted size, and are refused if truncated. A section is
 * the part of a message that holds either the indices or the quantised values (symbols).
 */
#include "runner.h"

#include "core/base/varint.h"
#include "core/compress/coding/index_section.h"
#include "core/compress/coding/integer_codes.h"
#include "core/compress/coding/range_coder.h"
#include "core/compress/coding/rice_lists.h"
#include "core/compress/coding/trits.h"
#include "core/compress/coding/ulp_code.h"
#include "core/compress/coding/value_section.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>

enum { MOST = 3000, BYTES = 1 << 16, LISTS = 60 };

static uint8_t bytes[BYTES];
static uint32_t list[MOST], back[MOST];

static uint32_t
draw(p2p_random *r, uint32_t below)
{
    double u;

    p2p_random_uniform(r, 1, &u);
    return (uint32_t)(u * below);
}

/* ---- bits and integers */

START_TEST(bit_widths_up_to_56)
{
    p2p_random r = p2p_random_open(1, 0, 0, 0);
    p2pi_bit_writer w = p2pi_bit_writer_of(bytes);
    uint64_t value[57];
    p2pi_bit_reader reader;
    const uint8_t *next;

    for (unsigned width = 0; width <= 56; width++) {
        value[width] = ((uint64_t)draw(&r, UINT32_MAX) << 32 | draw(&r, UINT32_MAX)) & ((UINT64_C(1) << width) - 1);
        p2pi_put_bits(&w, value[width], width);
    }
    reader = p2pi_bit_reader_of(bytes, (size_t)(p2pi_bits_end(&w) - bytes));
    for (unsigned width = 0; width <= 56; width++)
        ck_assert_uint_eq(p2pi_get_bits(&reader, width), value[width]);
    ck_assert(p2pi_bits_close(&reader, &next) && next == w.at);
}
END_TEST

/* Bits are read from the least significant end. The unread bits of the last byte must be 0. */
START_TEST(padding_and_missing_bits_are_seen)
{
    const uint8_t dirty[] = { 0xFF }, clean[] = { 0x07 };
    p2pi_bit_reader r = p2pi_bit_reader_of(dirty, 1);
    const uint8_t *next;

    p2pi_get_bits(&r, 3);
    ck_assert(!p2pi_bits_close(&r, &next));
    r = p2pi_bit_reader_of(clean, 1);
    p2pi_get_bits(&r, 3);
    ck_assert(p2pi_bits_close(&r, &next));
    r = p2pi_bit_reader_of(clean, 1);
    p2pi_get_bits(&r, 9);
    ck_assert(!p2pi_bits_close(&r, &next));
}
END_TEST

START_TEST(integer_codes_read_back)
{
    static const uint64_t values[] = {
        1, 2, 3, 4, 255, 256, 65535, UINT64_C(1) << 31, UINT32_MAX, UINT64_C(1) << 32
    };
    size_t n = sizeof values / sizeof *values;
    p2pi_bit_writer w = p2pi_bit_writer_of(bytes);
    p2pi_bit_reader r;
    uint64_t bits = 0;

    for (size_t i = 0; i < n; i++) {
        p2pi_put_gamma(&w, values[i]);
        p2pi_put_delta(&w, values[i]);
        p2pi_put_rice(&w, values[i], 30);
        bits += p2pi_gamma_bits(values[i]) + p2pi_delta_bits(values[i]) + (values[i] >> 30) + 31;
    }
    ck_assert_uint_eq((uint64_t)(w.at - bytes) * 8 + w.fill, bits);
    r = p2pi_bit_reader_of(bytes, (size_t)(p2pi_bits_end(&w) - bytes));
    for (size_t i = 0; i < n; i++) {
        ck_assert_uint_eq(p2pi_get_gamma(&r, 32), values[i]);
        ck_assert_uint_eq(p2pi_get_delta(&r), values[i]);
        ck_assert_uint_eq(p2pi_get_rice(&r, 30, UINT64_C(1) << 32), values[i]);
    }
}
END_TEST

/*
 * Writing a whole list must give the same bytes as writing each code. Every hundredth value is large, so that four
 * codes no longer fit into one word.
 */
START_TEST(lists_of_rice_codes_are_one_after_the_other)
{
    enum { LIMIT = 1 << 20 };
    p2p_random r = p2p_random_open(3, 0, 0, 0);
    const unsigned p = (unsigned)_i;
    const size_t n = 1003;
    p2pi_bit_writer lists = p2pi_bit_writer_of(bytes), single = p2pi_bit_writer_of(bytes + BYTES / 2);
    p2pi_bit_reader reader;
    size_t len;

    for (size_t i = 0; i < n; i++)
        list[i] = i % 100 == 0 ? draw(&r, 300 << p) : draw(&r, 4 << p);
    p2pi_rice_write(&lists, list, n, p);
    for (size_t i = 0; i < n; i++)
        p2pi_put_rice(&single, list[i], p);
    len = (size_t)(p2pi_bits_end(&lists) - bytes);
    ck_assert_uint_eq((size_t)(p2pi_bits_end(&single) - bytes) - BYTES / 2, len);
    ck_assert_mem_eq(bytes, bytes + BYTES / 2, len);
    reader = p2pi_bit_reader_of(bytes, len);
    ck_assert(p2pi_rice_read(&reader, n, p, LIMIT, back));
    ck_assert_mem_eq(list, back, n * sizeof *list);
    /* One quotient above the limit spoils the list. */
    reader = p2pi_bit_reader_of(bytes, len);
    ck_assert(!p2pi_rice_read(&reader, n, p, (2 << p) - 1, back));
}
END_TEST

START_TEST(codes_beyond_their_limits_are_refused)
{
    const uint8_t zeros[16] = { 0 };
    p2pi_bit_writer w = p2pi_bit_writer_of(bytes);
    p2pi_bit_reader r = p2pi_bit_reader_of(zeros, sizeof zeros);

    ck_assert(p2pi_get_gamma(&r, 32) == P2PI_BAD_CODE);
    r = p2pi_bit_reader_of(zeros, sizeof zeros);
    ck_assert(p2pi_get_delta(&r) == P2PI_BAD_CODE);
    r = p2pi_bit_reader_of(zeros, 0);
    ck_assert(p2pi_get_rice(&r, 0, 1000) == P2PI_BAD_CODE);
    p2pi_put_rice(&w, 101, 0);
    p2pi_bits_end(&w);
    r = p2pi_bit_reader_of(bytes, 13);
    ck_assert(p2pi_get_rice(&r, 0, 100) == P2PI_BAD_CODE);
    r = p2pi_bit_reader_of(bytes, 13);
    ck_assert(p2pi_get_rice(&r, 0, 101) == 101);
    /* gamma(34) in front of 33 low bits: a delta code of a 34-bit number. */
    w = p2pi_bit_writer_of(bytes);
    p2pi_put_gamma(&w, 34);
    p2pi_put_bits(&w, 0, 33);
    p2pi_bits_end(&w);
    r = p2pi_bit_reader_of(bytes, 8);
    ck_assert(p2pi_get_delta(&r) == P2PI_BAD_CODE);
}
END_TEST

/* A varint (LEB128) has 7 bits per byte, so it grows at 2^7 and 2^14. The top bit announces a further byte. */
START_TEST(varints_are_shortest)
{
    static const uint64_t values[] = { 0, 127, 128, 16383, 16384, UINT32_MAX };
    static const uint8_t long_zero[] = { 0x80, 0x00 }, endless[] = { 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01 };
    const uint8_t *at;
    uint64_t v;

    for (size_t i = 0; i < 6; i++) {
        size_t len = (size_t)(p2pi_varint_write(bytes, values[i]) - bytes);

        ck_assert_uint_eq(len, p2pi_varint_bytes(values[i]));
        at = bytes;
        ck_assert(p2pi_varint_read(&at, bytes + len, UINT32_MAX, &v) && v == values[i] && at == bytes + len);
        at = bytes;
        ck_assert(!p2pi_varint_read(&at, bytes + len - 1, UINT32_MAX, &v));
        at = bytes;
        ck_assert(values[i] == 0 || !p2pi_varint_read(&at, bytes + len, values[i] - 1, &v));
    }
    at = long_zero;
    ck_assert(!p2pi_varint_read(&at, long_zero + 2, 1000, &v));
    at = endless;
    ck_assert(!p2pi_varint_read(&at, endless + 6, UINT32_MAX, &v));
}
END_TEST

/* Nine bytes hold 63 bits, so the tenth may be at most 1. */
START_TEST(a_varint_has_at_most_64_bits)
{
    p2pi_writer w = p2pi_writer_of(bytes, P2PI_VARINT64_MAX);
    p2pi_reader r = p2pi_reader_of(bytes, P2PI_VARINT64_MAX + 1);

    p2pi_write_varint(&w, UINT64_MAX);
    ck_assert(!w.failed && w.at == w.end);
    ck_assert(p2pi_read_varint(&r, UINT64_MAX) == UINT64_MAX && !r.failed);
    for (unsigned last = 2; last < 256; last++) {
        bytes[P2PI_VARINT64_MAX - 1] = (uint8_t)last;
        r = p2pi_reader_of(bytes, P2PI_VARINT64_MAX + 1);
        ck_assert(p2pi_read_varint(&r, UINT64_MAX) == 0 && r.failed);
    }
}
END_TEST

/* ---- sections */

START_TEST(index_sections_read_back)
{
    p2p_random r = p2p_random_open(7, (uint32_t)_i, 0, 0);
    size_t d = 1 + draw(&r, MOST - 1), k = 0;
    uint32_t keep = 1 + draw(&r, 100), of = keep + draw(&r, 900);

    for (uint32_t i = 0; i < d; i++)
        if (draw(&r, of) < keep)
            list[k++] = i;
    if (k == 0)
        list[k++] = (uint32_t)d - 1;
    for (p2pi_index_mode mode = P2PI_INDEX_ALL; mode <= P2PI_INDEX_AUTO; mode++) {
        p2pi_index_code code;
        const uint8_t *at = bytes, *end;

        if (mode == P2PI_INDEX_ALL && k < d)
            continue;
        code = p2pi_index_choose(list, k, d, mode);
        memset(bytes, 0xEE, sizeof bytes);
        end = p2pi_index_write(bytes, list, k, d, &code);
        ck_assert_uint_eq((size_t)(end - bytes), p2pi_index_bytes(&code));
        ck_assert_uint_le((size_t)(end - bytes), p2pi_index_bound(k, d, mode));
        ck_ok(p2pi_index_read(&at, end, k, d, back));
        ck_assert(at == end);
        ck_assert_mem_eq(list, back, k * sizeof *list);
        for (const uint8_t *cut = bytes; cut < end; cut++) {
            at = bytes;
            ck_assert(p2pi_index_read(&at, cut, k, d, back) == P2P_EPROTO);
        }
    }
}
END_TEST

/* The indices span almost 32 bits, and the predicted size must still be exact. A bitmap would not fit the buffer. */
START_TEST(sizes_count_wide_gaps)
{
    enum { K = 1500 };

    for (uint32_t j = 0; j < K; j++)
        list[j] = 1900 * j * j + j;
    for (p2pi_index_mode mode = P2PI_INDEX_FIXED; mode <= P2PI_INDEX_AUTO; mode++) {
        const p2pi_index_code code = p2pi_index_choose(list, K, UINT32_MAX, mode);

        if (code.mode != P2PI_INDEX_BITMAP)
            ck_assert_uint_eq((size_t)(p2pi_index_write(bytes, list, K, UINT32_MAX, &code) - bytes),
                              p2pi_index_bytes(&code));
    }
}
END_TEST

/* Fills `list` with geometrically distributed symbols below `limit`, and returns their number. */
static size_t
draw_symbols(uint32_t seed, uint32_t limit)
{
    static const double means[] = { 0.05, 0.5, 2, 10, 300, 30000 };
    p2p_random r = p2p_random_open(8, seed, 0, 0);
    size_t n = 1 + draw(&r, MOST - 1);
    double u;

    for (size_t i = 0; i < n; i++) {
        p2p_random_uniform(&r, 1, &u);
        list[i] = (uint32_t)(-log(1 - u) * means[seed % 6]);
        list[i] = list[i] < limit ? list[i] : limit - 1;
    }
    return n;
}

static void
check_values(size_t n, p2pi_code mode)
{
    p2pi_symbol_counts counts;
    p2pi_value_code code;
    const uint8_t *at = bytes, *end;

    p2pi_symbols_count(&counts, list, n, mode);
    p2pi_value_choose(&code, &counts, list, mode);
    memset(bytes, 0xEE, sizeof bytes);
    end = p2pi_value_write(bytes, &counts, list, &code);
    if (mode < P2PI_CODE_TRIT)
        ck_assert_uint_eq((size_t)(end - bytes), code.bytes);
    ck_assert_uint_le((size_t)(end - bytes), p2pi_value_bound(n, counts.largest, mode));
    ck_ok(p2pi_value_read(&at, end, n, UINT32_MAX, back));
    ck_assert(at == end);
    ck_assert_mem_eq(list, back, n * sizeof *list);
    for (const uint8_t *cut = bytes; cut < end; cut += 1 + (end - bytes) / 50) {
        at = bytes;
        ck_assert(p2pi_value_read(&at, cut, n, UINT32_MAX, back) == P2P_EPROTO);
    }
}

START_TEST(value_sections_read_back)
{
    size_t n = draw_symbols((uint32_t)_i, UINT32_MAX);
    p2pi_symbol_counts counts;

    p2pi_symbols_count(&counts, list, n, P2PI_CODE_BEST);
    for (p2pi_code mode = P2PI_CODE_AUTO; mode <= P2PI_CODE_RANGE; mode++)
        if (mode < P2PI_CODE_HUFFMAN || counts.counted)
            check_values(n, mode);
    n = draw_symbols((uint32_t)_i, 3);
    check_values(n, P2PI_CODE_TRIT);
    check_values(n, P2PI_CODE_TRITZ);
}
END_TEST

START_TEST(the_choice_is_the_shortest)
{
    size_t n = draw_symbols((uint32_t)_i, P2PI_ALPHABET), least = SIZE_MAX;
    p2pi_symbol_counts counts;
    p2pi_value_code code;

    p2pi_symbols_count(&counts, list, n, P2PI_CODE_BEST);
    for (p2pi_code mode = P2PI_CODE_FIXED; mode <= P2PI_CODE_RANGE; mode++) {
        p2pi_value_choose(&code, &counts, list, mode);
        least = code.bytes < least ? code.bytes : least;
    }
    p2pi_value_choose(&code, &counts, list, P2PI_CODE_BEST);
    ck_assert_uint_eq(code.bytes, least);
}
END_TEST

START_TEST(huffman_lengths_stop_at_15)
{
    uint32_t count[40];
    uint8_t length[40];
    uint64_t space = 0;

    /* Fibonacci counts make the deepest trees. */
    for (size_t s = 0; s < 40; s++)
        count[s] = s < 2 ? 1 : count[s - 1] + count[s - 2];
    p2pi_huffman_lengths(count, 40, length);
    for (size_t s = 0; s < 40; s++) {
        ck_assert(length[s] >= 1 && length[s] <= P2PI_HUFFMAN_LONGEST);
        space += UINT64_C(1) << (P2PI_HUFFMAN_LONGEST - length[s]);
    }
    ck_assert_uint_eq(space, UINT64_C(1) << P2PI_HUFFMAN_LONGEST);
}
END_TEST

/* Code lengths are valid if the sum of 2^-length is 1, or if a single symbol has the length 1. 0 means unused. */
START_TEST(incomplete_huffman_codes_are_refused)
{
    static const uint8_t bad[][4] = {
        { 0, 0, 0, 0 }, { 2, 2, 2, 0 }, { 2, 2, 2, 3 }, { 1, 1, 1, 1 }, { 0, 0, 0, 2 }
    };
    static const uint8_t good[][4] = { { 2, 2, 2, 2 }, { 1, 2, 3, 3 }, { 0, 0, 0, 1 }, { 0, 0, 1, 1 } };
    p2pi_huffman_decoder *d = malloc(sizeof *d);

    for (size_t i = 0; i < 5; i++)
        ck_assert_msg(!p2pi_huffman_decoder_fill(d, bad[i], 4), "lengths %zu", i);
    for (size_t i = 0; i < 4; i++)
        ck_assert_msg(p2pi_huffman_decoder_fill(d, good[i], 4), "lengths %zu", i);
    free(d);
}
END_TEST

START_TEST(false_tables_are_refused)
{
    /*
     * Malformed sections of 4 symbols. The first byte selects the code: 1 fixed width, 2 gamma, 4 Rice, 5 Huffman, 6
     * range, 7 trits, 8 trits with runs. Any parameter or table follows, and then the code words.
     */
    static const struct {
        const char *bytes;
        size_t len;
        const char *why;
    } bad[] = {
        { "\x00", 1, "mode 0" },
        { "\x09", 1, "mode 9" },
        { "\x01", 1, "parameter" },
        { "\x01\x21\0\0\0\0", 6, "parameter" },
        { "\x04\x21\0\0\0\0", 6, "parameter" },
        { "\x04\x20\x02\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 20, "an invalid code word" },
        { "\x01\x01\xFF", 3, "padding" },
        { "\x02\x00", 2, "an invalid code word" },
        { "\x02", 1, "truncated" },
        { "\x02\x00\x00\x00\x00\x00\x00\x00\x00", 9, "an invalid code word" },
        { "\x05\x00", 2, "complete code" },
        { "\x05\x82\x08", 3, "malformed" },
        { "\x05\x02\x21\x00", 4, "complete code" },
        { "\x06\x01\x00\x10\x00", 5, "words are truncated" },
        { "\x06\x01\xFF\x0F\x00\x00\x00\x01\x00", 9, "add up" },
        { "\x06\x01\x00\x10\x00\x00\x00\x00\x00", 9, "do not end" },
        { "\x06\x01\x00\x10\x01\x00\x00\x01\x00\x00\x00", 11, "do not end" },
        { "\x07\xF3", 2, "trit bytes do not match" },
        { "\x07", 1, "truncated" },
        { "\x08\x01\xFF", 3, "trit bytes do not match" },
        { "\x08\x02\x79\x79", 4, "malformed" },
        { "\x07\x00", 2, "trit bytes do not match" },
    };
    const uint8_t *at = (const uint8_t *)bad[_i].bytes;

    ck_fails(p2pi_value_read(&at, at + bad[_i].len, 4, UINT32_MAX, back), P2P_EPROTO, bad[_i].why);
}
END_TEST

/*
 * Byte 121 packs five zeros, and bytes 243 to 255 stand for runs of 2 to 14 such bytes. The runs here have the
 * lengths 2 and 15 = 14 + 1.
 */
START_TEST(runs_of_trits_are_shortened)
{
    uint8_t packed[] = { 121, 121, 5, 121, 121, 121, 121, 121, 121, 121, 121, 121, 121, 121, 121, 121, 121, 121, 9 };
    static const uint8_t wanted[] = { 243, 5, 255, 121, 9 };

    ck_assert_uint_eq(p2pi_trits_shorten(packed, 19), 5);
    ck_assert_mem_eq(packed, wanted, 5);
    ck_assert_uint_eq(p2pi_trits_length(packed, 5, 100), 19);
    ck_assert_uint_gt(p2pi_trits_length(packed, 5, 10), 10);
}
END_TEST

/*
 * Bits 1 to 8 of `pattern` mark the nonzero symbols, which repeat up to entry 600 or, with bit 0, to the end. The
 * bound must often be within two bytes, so that a trivial one would fail.
 */
START_TEST(no_index_code_is_shorter_than_its_lower_bound)
{
    enum { DIM = 1100 };
    uint8_t symbol[DIM];
    uint32_t index[DIM];
    size_t tight = 0;

    for (unsigned pattern = 2; pattern < 510; pattern++) {
        size_t k = 0, least;
        p2pi_index_code code;

        for (uint32_t i = 0; i < DIM; i++)
            if ((symbol[i] = (pattern >> (1 + i % 8) & 1) && (pattern % 2 || i < 600)) != 0)
                index[k++] = i;
        code = p2pi_index_choose(index, k, DIM, P2PI_INDEX_AUTO);
        least = p2pi_index_least_bytes(symbol, DIM, k);
        ck_assert_uint_le(least, p2pi_index_bytes(&code));
        tight += least + 2 >= p2pi_index_bytes(&code);
    }
    ck_assert_uint_gt(tight, 100);
}
END_TEST

/* Most entries differ from the reference in their last 8 bits, and every hundredth is special or far away. */
START_TEST(close_vectors_read_back_exactly_from_few_bits)
{
    static const double unusual[] = { 0, -0.0, 1e-42, -1e30, INFINITY, NAN, -1 };
    static double given[MOST], known[MOST], decoded[MOST];
    const p2p_dtype type = _i == 0 ? P2P_F32 : P2P_F64;
    const double distance = _i == 0 ? 0x1p-17 : 0x1p-46;
    const p2p_vec x = { given, MOST, type }, reference = { known, MOST, type }, y = { decoded, MOST, type };

    for (size_t k = 0; k < MOST; k++) {
        const double common = sin((double)k);

        p2p_vec_set(reference, k, k % 100 == 50 ? unusual[k % 7] : common);
        p2p_vec_set(x, k, k % 100 == 0 ? unusual[k % 7] : common + distance * cos(7.0 * (double)k));
    }
    const uint8_t *end = p2pi_ulp_write(p2p_view_of(x), p2p_view_of(reference), bytes, bytes + BYTES);

    ck_assert_ptr_nonnull(end);
    const size_t len = (size_t)(end - bytes);

    ck_assert_uint_lt(8 * len, 14 * MOST);
    for (size_t tried = len - 1; tried <= len + 1; tried++) {
        memcpy(decoded, known, sizeof known);
        ck_assert_int_eq(p2pi_ulp_read(bytes, tried, y), tried == len);
        if (tried == len)
            ck_assert_mem_eq(decoded, given, MOST * p2p_dtype_size(type));
    }
    ck_assert_ptr_null(p2pi_ulp_write(p2p_view_of(x), p2p_view_of(reference), bytes, bytes + len / 2));
}
END_TEST

/* The entries differ from the reference by 1 %. With _i, one of them is so large that 11 bits would move it far more. */
START_TEST(rounding_stays_within_the_distance_from_the_reference)
{
    enum { DIM = 1000 };
    static double given[DIM], rounded[DIM], known[DIM];
    static uint8_t bytes[16 * DIM];
    const p2p_vec x = { rounded, DIM, P2P_F64 }, reference = { known, DIM, P2P_F64 };

    for (size_t k = 0; k < DIM; k++) {
        given[k] = rounded[k] = _i && k == 0 ? 1e5 / 3 : sin((double)k);
        known[k] = given[k] + 0.01 * cos(7.0 * (double)k);
    }
    const double distance = p2p_vec_distance(p2p_view_of(x), p2p_view_of(reference));

    p2pi_ulp_round(x, p2p_view_of(reference));
    ck_assert_double_le(p2p_vec_distance(p2p_view_of(x), (p2p_view){ given, DIM, P2P_F64 }), distance / 8);
    const uint8_t *end = p2pi_ulp_write(p2p_view_of(x), p2p_view_of(reference), bytes, bytes + sizeof bytes);

    ck_assert(end != NULL && end - bytes < (_i ? 3 : 1.5) * DIM);
    ck_assert(p2pi_ulp_read(bytes, (size_t)(end - bytes), reference));
    ck_assert_mem_eq(known, rounded, sizeof known);
}
END_TEST

Suite *
coding_suite(void)
{
    Suite *suite = suite_create("coding");
    TCase *tc = tcase_create("bits");

    tcase_add_test(tc, no_index_code_is_shorter_than_its_lower_bound);
    tcase_add_test(tc, bit_widths_up_to_56);
    tcase_add_test(tc, padding_and_missing_bits_are_seen);
    tcase_add_test(tc, integer_codes_read_back);
    tcase_add_loop_test(tc, lists_of_rice_codes_are_one_after_the_other, 0, 12);
    tcase_add_test(tc, codes_beyond_their_limits_are_refused);
    tcase_add_loop_test(tc, close_vectors_read_back_exactly_from_few_bits, 0, 2);
    tcase_add_loop_test(tc, rounding_stays_within_the_distance_from_the_reference, 0, 2);
    tcase_add_test(tc, varints_are_shortest);
    tcase_add_test(tc, a_varint_has_at_most_64_bits);
    suite_add_tcase(suite, tc);
    tc = tcase_create("sections");
    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, index_sections_read_back, 0, LISTS);
    tcase_add_test(tc, sizes_count_wide_gaps);
    tcase_add_loop_test(tc, value_sections_read_back, 0, LISTS);
    tcase_add_loop_test(tc, the_choice_is_the_shortest, 0, LISTS);
    tcase_add_test(tc, huffman_lengths_stop_at_15);
    tcase_add_test(tc, incomplete_huffman_codes_are_refused);
    tcase_add_loop_test(tc, false_tables_are_refused, 0, 22);
    tcase_add_test(tc, runs_of_trits_are_shortened);
    suite_add_tcase(suite, tc);
    return suite;
}
