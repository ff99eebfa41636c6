/* The published properties of fastsgd, hdc, lhc, sidco, and entropy codes for a fitted distribution (a "law"). */
#include "runner.h"

#include "catalogue/compressors/sparsifiers/gap_classes.h"
#include "catalogue/compressors/wrappers/peeling.h"
#include "core/compress/coding/generalised_normal.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

enum { D = 20000 };

static double x[D], y[D];
static uint8_t bytes[1 << 20];
static const p2p_message_context env = { .seed = 5, .node = 0, .round = 0, .slot = 0, .scale = 1 };

static void
draw(size_t n, double scale)
{
    p2p_random r = p2p_random_open(5, 0, 0, 0);

    p2p_random_normal(&r, n, x);
    for (size_t i = 0; i < n; i++)
        x[i] *= scale;
}

/* Encode and decode x; returns bits as papers count them. */
static double
pass(const char *spec, size_t n, const p2p_message_context *e, size_t *len)
{
    const p2p_vector_shape shape = { n, P2P_F64, 1 };
    p2p_compressor *c;
    double bits;

    ck_ok(p2p_compressor_new(&c, spec, &shape));
    ck_assert_uint_le(p2p_compressor_bound(c), sizeof bytes);
    ck_ok(p2p_compressor_encode(c, (p2p_view){ x, n, P2P_F64 }, e, bytes, sizeof bytes, len));
    ck_ok(p2p_compressor_decode(c, e, bytes, *len, (p2p_vec){ y, n, P2P_F64 }));
    bits = p2p_compressor_nominal_bits(c, bytes, *len);
    p2p_compressor_destroy(&c);
    return bits;
}

/* ---- gaps in classes */

/*
 * A gap between indices is coded as a flag that selects a bit width (its class), followed by the gap in that width.
 * Returns the smallest total size over all sets of widths, for gaps of these bit lengths.
 */
static uint64_t
fewest_bits(const unsigned *length, size_t n, unsigned longest)
{
    uint64_t best = UINT64_MAX;

    for (uint32_t set = 1; set < UINT32_C(1) << longest; set++) {
        const unsigned classes = (unsigned)__builtin_popcount(set), flag = classes > 2 ? 2 : classes - 1;
        uint64_t bits = flag * (uint64_t)n;

        if (classes > P2PI_GAP_CLASSES_MAX || !(set >> (longest - 1) & 1))
            continue;
        for (size_t j = 0; j < n; j++)
            bits += (unsigned)__builtin_ctz(set >> (length[j] - 1)) + length[j];
        best = bits < best ? bits : best;
    }
    return best;
}

START_TEST(gap_classes_are_the_best_there_are)
{
    enum { KEYS = 60, WIDTHS = 9 };
    p2p_random r = p2p_random_open(9, (uint32_t)_i, 0, 0);
    uint32_t index[KEYS], again[KEYS], next = 0;
    unsigned length[KEYS], longest = 1;
    double u[KEYS];
    p2pi_gap_classes classes;
    p2pi_msb_writer w = p2pi_msb_writer_of(bytes);
    p2pi_msb_reader reader;
    const uint8_t *end;

    p2p_random_uniform(&r, KEYS, u);
    for (size_t j = 0; j < KEYS; j++) {
        length[j] = 1 + (unsigned)(u[j] * u[j] * WIDTHS);
        longest = length[j] > longest ? length[j] : longest;
        next += UINT32_C(1) << (length[j] - 1);
        index[j] = next++;
    }
    classes = p2pi_gap_classes_of(index, KEYS);
    ck_assert(p2pi_gap_classes_valid(&classes));
    ck_assert_uint_eq(classes.bits, fewest_bits(length, KEYS, longest));
    p2pi_gap_classes_write(&classes, index, KEYS, &w);
    end = p2pi_msb_end(&w);
    ck_assert_uint_eq((size_t)(end - bytes), (classes.bits + 7) / 8);
    reader = p2pi_msb_reader_of(bytes, end);
    ck_assert(p2pi_gap_classes_read(&classes, &reader, KEYS, next, again) && p2pi_msb_close(&reader, &end));
    ck_assert_mem_eq(index, again, sizeof index);
    /* With a dimension that is one smaller, the last index is out of range. */
    reader = p2pi_msb_reader_of(bytes, end);
    ck_assert(!p2pi_gap_classes_read(&classes, &reader, KEYS, next - 1, again));
}
END_TEST

/* ---- fastsgd */

/*
 * fastsgd rounds magnitudes to the nearest power of its base, and drops those that round below base^-tau. The count
 * 13305 and the 5.51 bits per entry are regression values for this seed.
 */
START_TEST(fastsgd_keeps_to_its_bounds)
{
    size_t len, kept = 0;
    double bits;

    draw(D, 0.01);
    for (size_t i = 0; i < D; i += 7)
        x[i] = 0;
    bits = pass("fastsgd:base=1.5,tau=14", D, &env, &len);
    for (size_t i = 0; i < D; i++) {
        kept += y[i] != 0;
        if (y[i] != 0)
            ck_assert_double_le(fabs(y[i] - x[i]), (sqrt(1.5) - 1) * fabs(x[i]) * (1 + 1e-12));
        else
            ck_assert_double_le(fabs(x[i]), pow(1.5, -14.5) * (1 + 1e-12));
    }
    ck_assert_uint_eq(kept, 13305);
    ck_assert_double_eq_tol(bits / (double)kept, 5.51, 0.005);
    /* Each of three bit streams is padded to whole bytes, by at most 7 bits. */
    ck_assert(8 * (double)len >= bits && 8 * (double)len <= bits + 21);
}
END_TEST

/* The encoder checks only the large entries. */
START_TEST(fastsgd_refuses_entries_that_are_not_finite)
{
    const p2p_vector_shape shape = { D, P2P_F64, 1 };
    p2p_compressor *c;
    size_t len;

    draw(D, 0.01);
    x[77] = _i % 2 ? NAN : -INFINITY;
    ck_ok(p2p_compressor_new(&c, _i < 2 ? "fastsgd:share=1" : "fastsgd:tau=-1000", &shape));
    ck_fails(p2p_compressor_encode(c, (p2p_view){ x, D, P2P_F64 }, &env, bytes, sizeof bytes, &len), P2P_EINVAL,
             "entry 77");
    p2p_compressor_destroy(&c);
}
END_TEST

/* A smaller tau raises the threshold base^-tau, so fewer entries are kept and the message shrinks. */
START_TEST(fastsgd_says_more_about_fewer)
{
    double before = INFINITY;

    draw(D, 0.01);
    for (int tau = 16; tau >= 9; tau--) {
        char spec[64];
        size_t len;
        double bits;

        snprintf(spec, sizeof spec, "fastsgd:tau=%d", tau);
        bits = pass(spec, D, &env, &len);
        ck_assert_double_lt(bits, before);
        before = bits;
    }
}
END_TEST

/* ---- hdc */

/* Returns the relative error of the mean of this many nodes' independently coded copies of x. */
static double
crosstalk(unsigned ratio, uint32_t nodes)
{
    static double sum[D];
    double error = 0, norm = 0;
    char spec[64];

    snprintf(spec, sizeof spec, "hdc:rows=12,ratio=%u", ratio);
    memset(sum, 0, sizeof sum);
    for (uint32_t node = 0; node < nodes; node++) {
        p2p_message_context e = { .seed = 5, .node = node, .round = node, .slot = 0, .scale = 1 };
        size_t len;

        pass(spec, 12 * 1500, &e, &len);
        for (size_t i = 0; i < 12 * 1500; i++)
            sum[i] += y[i] / nodes;
    }
    for (size_t i = 0; i < 12 * 1500; i++) {
        error += (sum[i] - x[i]) * (sum[i] - x[i]);
        norm += x[i] * x[i];
    }
    return sqrt(error / norm);
}

/*
 * hdc superposes `ratio` rows, so each is decoded with the other ratio - 1 as noise, a relative error of sqrt(ratio -
 * 1). Averaging 16 nodes divides the variance by 16.
 */
START_TEST(hdc_has_the_noise_of_the_other_rows)
{
    static const unsigned ratios[] = { 1, 2, 4, 12 };

    draw(12 * 1500, 1);
    for (size_t i = 0; i < 4; i++)
        ck_assert_double_eq_tol(crosstalk(ratios[i], 1), sqrt(ratios[i] - 1.0), 0.05 * sqrt(ratios[i]));
    ck_assert_double_eq_tol(crosstalk(4, 16), sqrt(3.0 / 16), 0.02);
}
END_TEST

/* ---- peeling */

/* Returns how many of eight random index sets the peeling decoder recovers, given this many cells per entry. */
static unsigned
readable_sets(double cells)
{
    enum { ENTRIES = 6000, SPACE = 60000 };
    static uint32_t index[ENTRIES];
    const size_t rows = (size_t)(cells * ENTRIES / P2PI_PEEL_TABLES);
    p2pi_peeling peeling;
    p2pi_arena *arena;
    unsigned readable = 0;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_peeling_open(&peeling, ENTRIES, P2PI_PEEL_TABLES * rows, arena));
    for (uint32_t set = 0; set < 8; set++) {
        p2p_random r = p2p_random_open(set, 0, 0, 0);
        uint32_t word[ENTRIES];

        p2p_random_words(&r, ENTRIES, word);
        for (uint32_t j = 0; j < ENTRIES; j++)
            index[j] = j * (SPACE / ENTRIES) + word[j] % (SPACE / ENTRIES);
        readable += p2pi_peeling_order(&peeling, (p2pi_peel_tables){ set, rows, 1 }, index, ENTRIES) == 0;
    }
    p2pi_arena_destroy(&arena);
    return readable;
}

/* With three hash tables, peeling has a sharp threshold at about 1.22 cells per entry. */
START_TEST(entries_are_read_back_above_the_threshold)
{
    ck_assert_uint_eq(readable_sets(1.10), 0);
    ck_assert_uint_eq(readable_sets(1.18), 0);
    ck_assert_uint_eq(readable_sets(1.27), 8);
    ck_assert_uint_eq(readable_sets(1.35), 8);
}
END_TEST

/*
 * Peeling recovers an entry from a cell that it has to itself. With one cell per table, the two entries always
 * collide, so the decoder falls back to the median of -1, 2 and 7. Bit 0 of `place` is the hash's sign.
 */
START_TEST(an_entry_that_is_left_is_the_median_of_its_cells)
{
    static const double seen[][P2PI_PEEL_TABLES] = { { -1, 2, 7 }, { -1, 7, 2 }, { 2, -1, 7 },
                                                     { 2, 7, -1 }, { 7, -1, 2 }, { 7, 2, -1 } };
    static const uint32_t index[] = { 0, 1 };
    double cell[P2PI_PEEL_TABLES], value[2];
    p2pi_peeling peeling;
    p2pi_arena *arena;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_peeling_open(&peeling, 2, P2PI_PEEL_TABLES, arena));
    ck_assert_uint_eq(p2pi_peeling_order(&peeling, (p2pi_peel_tables){ (uint32_t)_i, 1, 1 }, index, 2), 2);
    for (size_t t = 0; t < P2PI_PEEL_TABLES; t++)
        cell[t] = peeling.place[t] & 1 ? -seen[_i][t] : seen[_i][t];
    p2pi_peeling_take_reals(&peeling, cell, value);
    ck_assert_double_eq(value[0], 2);
    p2pi_arena_destroy(&arena);
}
END_TEST

/* lhc must reproduce top-k exactly. One cell per entry is too few for peeling, so the encoder has to add more. */
START_TEST(an_lhc_message_is_what_was_kept)
{
    static double kept[D];
    static const size_t counts[] = { 1, 2, 3, 10, 500 };
    char spec[64];
    size_t len;

    draw(D, 1);
    for (uint32_t seed = 0; seed < 20; seed++) {
        const p2p_message_context e = { .seed = seed, .node = 0, .round = 0, .slot = 0, .scale = 1 };

        snprintf(spec, sizeof spec, "topk:k=%zu", counts[_i]);
        pass(spec, D, &e, &len);
        memcpy(kept, y, sizeof kept);
        snprintf(spec, sizeof spec, "topk:k=%zu+lhc:arith=int,cells=1", counts[_i]);
        pass(spec, D, &e, &len);
        ck_assert_mem_eq(kept, y, sizeof kept);
    }
}
END_TEST

/* ---- codes of a law */

/* The generalised normal law of beta = 1/2: the root of |x| is the sum of two exponentials. */
static void
draw_spikes(void)
{
    p2p_random r = p2p_random_open(7, 0, 0, 0);
    double u[3];

    for (size_t i = 0; i < D; i++) {
        p2p_random_uniform(&r, 3, u);
        x[i] = pow(log(u[0] + 0x1p-30) + log(u[1] + 0x1p-30), 2) * (u[2] < 0.5 ? -1 : 1);
    }
}

/*
 * A code for a fitted generalised normal distribution is nearly as short as a Huffman code with its table. The
 * Laplace and normal distributions fit these data less well.
 */
START_TEST(a_fitted_law_is_nearly_as_short_as_a_table)
{
    size_t table, fitted, laplace, normal;

    draw_spikes();
    pass("round:step=2.75,limit=31,code=huffman", D,
         &(p2p_message_context){ .seed = 5, .node = 0, .round = 0, .slot = 0, .scale = 1 }, &table);
    pass("round:step=2.75,limit=31,code=gennorm", D,
         &(p2p_message_context){ .seed = 5, .node = 0, .round = 0, .slot = 0, .scale = 1 }, &fitted);
    pass("round:step=2.75,limit=31,code=laplace", D,
         &(p2p_message_context){ .seed = 5, .node = 0, .round = 0, .slot = 0, .scale = 1 }, &laplace);
    pass("round:step=2.75,limit=31,code=normal", D,
         &(p2p_message_context){ .seed = 5, .node = 0, .round = 0, .slot = 0, .scale = 1 }, &normal);
    ck_assert_double_le(8.0 * (double)fitted / D, 8.0 * (double)table / D + 0.03);
    ck_assert_uint_lt(fitted, laplace);
    ck_assert_uint_lt(laplace, normal);
}
END_TEST

/* For a short vector, sending the Huffman table costs more than it saves over a fitted distribution. */
START_TEST(a_law_needs_no_table)
{
    size_t table, fitted;

    draw(200, 1);
    pass("qinf:bits=6,code=huffman", 200, &env, &table);
    pass("qinf:bits=6,code=gennorm", 200, &env, &fitted);
    ck_assert_uint_lt(fitted, table);
}
END_TEST

/* One entry in 50, or in 500, is not zero. alpha is then far below a step, and beta is about 0.2 or 0.1. */
START_TEST(a_law_fits_a_sparse_vector)
{
    size_t table, fitted;

    draw(D, 1);
    for (size_t i = 0; i < D; i++)
        x[i] *= i % (_i == 0 ? 50 : 500) == 0;
    pass("qinf:bits=8,code=huffman", D, &env, &table);
    pass("qinf:bits=8,code=gennorm", D, &env, &fitted);
    ck_assert_double_le(8.0 * (double)fitted / D, 8.0 * (double)table / D + 0.1);
}
END_TEST

/*
 * A very heavy-tailed generalised normal distribution must survive the rounding of its parameters: its shape beta
 * within 2 %, and its mean magnitude alpha Gamma(2 / beta) / Gamma(1 / beta) = 0.01 within 5 %.
 */
START_TEST(a_message_keeps_a_small_beta)
{
    const p2pi_gennorm law = p2pi_gennorm_fit(0.01, 0.1), received = p2pi_gennorm_of(p2pi_gennorm_round(law));

    ck_assert_double_lt(law.beta, 0.1);
    ck_assert_double_eq_tol(received.beta / law.beta, 1, 0.02);
    ck_assert_double_eq_tol(received.alpha * tgamma(2 / received.beta) / tgamma(1 / received.beta), 0.01, 0.0005);
}
END_TEST

/* ---- sidco */

static double
count_error(double wanted)
{
    size_t kept = 0;

    for (size_t i = 0; i < D; i++)
        kept += y[i] != 0;
    return fabs((double)kept / wanted - 1);
}

/*
 * sidco estimates the threshold for k entries from a fitted distribution. The default one must miss k by less than
 * half as much as the exponential, and by at most the paper's 20 % once the number of fitting stages has adapted.
 */
START_TEST(sidco_keeps_the_wanted_count_of_heavy_tails)
{
    p2p_compressor *c;
    double of_exp;
    size_t len;

    draw_spikes();
    pass("sidco:k=200,dist=exp", D, &env, &len);
    of_exp = count_error(200);
    ck_ok(p2p_compressor_new(&c, "sidco:k=200", &(p2p_vector_shape){ D, P2P_F64, 1 }));
    for (int message = 0; message < 20; message++) {
        ck_ok(p2p_compressor_encode(c, (p2p_view){ x, D, P2P_F64 }, &env, bytes, sizeof bytes, &len));
        ck_ok(p2p_compressor_decode(c, &env, bytes, len, (p2p_vec){ y, D, P2P_F64 }));
        ck_assert_double_lt(count_error(200), of_exp / 2);
    }
    p2p_compressor_destroy(&c);
    ck_assert_double_le(count_error(200), 0.2);
}
END_TEST

/* The sample has 100 runs of 8 entries, 199 apart. Its entries are typical, far too large, or zero. */
START_TEST(sidco_corrects_the_threshold_of_its_sample)
{
    static const double factor[] = { 1, 30, 0 };
    double least_kept = INFINITY, largest_dropped = 0;
    size_t len;

    draw_spikes();
    for (size_t j = 0; j < 800; j++)
        x[j / 8 * 199 + j % 8] *= factor[_i];
    pass("sidco:k=200,sample=800", D, &env, &len);
    ck_assert_double_le(count_error(200), 0.2);
    for (size_t i = 0; i < D; i++)
        if (y[i] == x[i] && y[i] != 0)
            least_kept = fmin(least_kept, fabs(x[i]));
        else
            largest_dropped = fmax(largest_dropped, fabs(x[i]));
    ck_assert_double_lt(largest_dropped, least_kept);
}
END_TEST

START_TEST(sidco_with_a_sample_keeps_a_single_entry)
{
    size_t len;

    memset(x, 0, sizeof x);
    x[_i * (D - 1)] = -3;
    pass("sidco:k=200,sample=800", D, &env, &len);
    ck_assert_mem_eq(x, y, sizeof x);
}
END_TEST

Suite *
system_codes_suite(void)
{
    Suite *suite = suite_create("system_codes");
    TCase *tc = tcase_create("codes");

    tcase_add_loop_test(tc, gap_classes_are_the_best_there_are, 0, 20);
    tcase_add_test(tc, fastsgd_keeps_to_its_bounds);
    tcase_add_loop_test(tc, fastsgd_refuses_entries_that_are_not_finite, 0, 4);
    tcase_add_test(tc, fastsgd_says_more_about_fewer);
    tcase_add_test(tc, hdc_has_the_noise_of_the_other_rows);
    tcase_add_test(tc, entries_are_read_back_above_the_threshold);
    tcase_add_loop_test(tc, an_entry_that_is_left_is_the_median_of_its_cells, 0, 6);
    tcase_add_loop_test(tc, an_lhc_message_is_what_was_kept, 0, 5);
    tcase_add_test(tc, a_fitted_law_is_nearly_as_short_as_a_table);
    tcase_add_test(tc, a_law_needs_no_table);
    tcase_add_loop_test(tc, a_law_fits_a_sparse_vector, 0, 2);
    tcase_add_test(tc, a_message_keeps_a_small_beta);
    tcase_add_test(tc, sidco_keeps_the_wanted_count_of_heavy_tails);
    tcase_add_loop_test(tc, sidco_corrects_the_threshold_of_its_sample, 0, 3);
    tcase_add_loop_test(tc, sidco_with_a_sample_keeps_a_single_entry, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
