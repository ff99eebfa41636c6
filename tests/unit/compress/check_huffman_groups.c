/* The fast Huffman routines (*_bytes), which handle groups of symbols, must agree with those for single symbols. */
#include "runner.h"

#include "core/compress/coding/huffman_groups.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>

enum { MOST = 120000 };

/* Symbols geometric in both directions from a middle, so that codes have all lengths. */
static const struct {
    size_t n, alphabet;
    double middle, mean;
} lists[] = { { 1, 2, 0, 1 },      { 7, 5, 0, 1 },        { 5000, 17, 0, 2 },      { MOST, 2, 0, 0.1 },
              { MOST, 5, 0, 0.5 }, { MOST - 1, 8, 3, 1 }, { MOST - 2, 9, 3, 1 },   { MOST - 3, 17, 0, 2 },
              { MOST, 57, 50, 1 }, { MOST, 64, 60, 3 },   { MOST - 5, 65, 60, 3 }, { MOST, 256, 128, 100 },
              { MOST, 32, 0, 2 } };

typedef struct {
    uint8_t symbol[MOST], back[MOST], single[2 * MOST + P2PI_BITS_SPARE], grouped[2 * MOST + P2PI_BITS_SPARE];
    uint32_t wide[MOST], count[P2PI_ALPHABET];
    p2pi_huffman_encoder encoder;
    p2pi_huffman_decoder decoder;
} scratch;

static void
draw_symbols(scratch *s, int number)
{
    p2p_random r = p2p_random_open(21, (uint32_t)number, 0, 0);
    const size_t alphabet = lists[number].alphabet;

    for (size_t i = 0; i < lists[number].n; i++) {
        double u[2], distance, v;

        p2p_random_uniform(&r, 2, u);
        distance = floor(-log(1 - u[0]) * lists[number].mean);
        v = lists[number].middle + (u[1] < 0.5 ? -distance : distance);
        s->symbol[i] = v < 0 || v >= (double)alphabet ? (uint8_t)(alphabet - 1) : (uint8_t)v;
    }
    s->symbol[0] = (uint8_t)(alphabet - 1); /* the largest occurs */
    if (alphabet == 32)
        memset(s->symbol, 30, 16); /* eight rare symbols do not fit a word */
    for (size_t i = 0; i < lists[number].n; i++) {
        s->wide[i] = s->symbol[i];
        s->count[s->symbol[i]]++;
    }
}

START_TEST(groups_have_the_codes_of_single_symbols)
{
    scratch *s = calloc(1, sizeof *s);
    const size_t n = lists[_i].n, alphabet = lists[_i].alphabet;
    p2pi_bit_writer w;
    p2pi_bit_reader r;
    const uint8_t *next;
    size_t len;

    draw_symbols(s, _i);
    p2pi_huffman_lengths(s->count, alphabet, s->encoder.length);
    p2pi_huffman_encoder_fill(&s->encoder, alphabet);
    w = p2pi_bit_writer_of(s->single);
    p2pi_huffman_write(&s->encoder, &w, s->wide, n);
    len = (size_t)(p2pi_bits_end(&w) - s->single);
    w = p2pi_bit_writer_of(s->grouped);
    p2pi_huffman_write_bytes(&s->encoder, alphabet, &w, s->symbol, n);
    ck_assert_uint_eq((size_t)(p2pi_bits_end(&w) - s->grouped), len);
    ck_assert_mem_eq(s->single, s->grouped, len);

    ck_assert(p2pi_huffman_decoder_fill(&s->decoder, s->encoder.length, alphabet));
    r = p2pi_bit_reader_of(s->grouped, len);
    ck_assert(p2pi_huffman_read_bytes(&s->decoder, &r, n, s->back));
    ck_assert(p2pi_bits_close(&r, &next) && next == s->grouped + len);
    ck_assert_mem_eq(s->symbol, s->back, n);
    free(s);
}
END_TEST

/*
 * The fast decoder starts at several places of the stream at once, and relies on finding a code boundary from each.
 * With constant bytes, that may never happen. The streams have no padding, and may be too short or too long.
 */
START_TEST(any_bits_are_read_as_single_symbols_are)
{
    scratch *s = calloc(1, sizeof *s);
    p2p_random random = p2p_random_open(22, (uint32_t)_i, 0, 0);

    draw_symbols(s, _i);
    p2pi_huffman_lengths(s->count, lists[_i].alphabet, s->encoder.length);
    ck_assert(p2pi_huffman_decoder_fill(&s->decoder, s->encoder.length, lists[_i].alphabet));
    for (size_t k = 0; k < 24; k++) {
        const size_t words = 850 + 1201 * k;
        uint32_t *bits = malloc(4 * words);
        p2pi_bit_reader a, b;
        int valid, equal = 1;

        p2p_random_words(&random, words, bits);
        if (k % 3 > 0)
            memset(bits, k < 3 ? 1 - (int)k : (uint8_t)bits[0], 4 * words);
        a = b = p2pi_bit_reader_of((uint8_t *)bits, 4 * words);
        valid = p2pi_huffman_read(&s->decoder, &a, MOST, s->wide);
        ck_assert_int_eq(p2pi_huffman_read_bytes(&s->decoder, &b, MOST, s->back), valid);
        for (size_t i = 0; i < MOST; i++)
            equal &= s->back[i] == s->wide[i];
        ck_assert(!valid || (equal && a.at == b.at));
        free(bits);
    }
    free(s);
}
END_TEST

/* The only symbol, 2, has the code word 0, so a 1 bit in the middle of the stream is invalid. */
START_TEST(bits_that_are_no_code_end_a_group)
{
    scratch *s = calloc(1, sizeof *s);
    static const uint8_t length[] = { 0, 0, 1 };
    p2pi_bit_reader r = p2pi_bit_reader_of(s->single, MOST / 8);

    ck_assert(p2pi_huffman_decoder_fill(&s->decoder, length, 3));
    ck_assert(p2pi_huffman_read_bytes(&s->decoder, &r, MOST, s->back));
    ck_assert(s->back[0] == 2 && s->back[MOST - 1] == 2);
    s->single[MOST / 16] = 0x10;
    r = p2pi_bit_reader_of(s->single, MOST / 8);
    ck_assert(!p2pi_huffman_read_bytes(&s->decoder, &r, MOST, s->back));
    free(s);
}
END_TEST

Suite *
huffman_groups_suite(void)
{
    Suite *suite = suite_create("huffman_groups");
    TCase *tc = tcase_create("groups");

    tcase_add_loop_test(tc, groups_have_the_codes_of_single_symbols, 0, (int)(sizeof lists / sizeof *lists));
    tcase_add_loop_test(tc, any_bits_are_read_as_single_symbols_are, 0, (int)(sizeof lists / sizeof *lists));
    tcase_add_test(tc, bits_that_are_no_code_end_a_group);
    suite_add_tcase(suite, tc);
    return suite;
}
