/*
 * Computes the size of each code from the symbol counts, selects a code and writes it. value_reader.c is the decoder.
 */
#include "core/compress/coding/value_section.h"

#include "core/base/assertion.h"
#include "core/base/varint.h"
#include "core/compress/coding/huffman_groups.h"
#include "core/compress/coding/integer_codes.h"
#include "core/compress/coding/parametric_code.h"
#include "core/compress/coding/range_coder.h"
#include "core/compress/coding/rice_lists.h"
#include "core/compress/coding/rice_parameter.h"
#include "core/compress/coding/trits.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/fixed_width.h"

/* Symbols are counted in blocks that fit into the L1 cache. A small alphabet is counted with one comparison pass per
 * symbol instead of a table. */
enum { COUNTED_AT_ONCE = 4096, FEW_SYMBOLS = 8, FEW_BYTES = 32 };

/* Builds a histogram in four separate tables, so that consecutive equal symbols do not stall on the same counter. */
static void
tabulate(const uint32_t *symbol, size_t n, size_t alphabet, uint32_t *count)
{
    uint32_t lane[3][P2PI_ALPHABET];
    size_t i;

    for (i = 0; i < 3; i++)
        memset(lane[i], 0, alphabet * sizeof *lane[i]);
    for (i = 0; i + 4 <= n; i += 4) {
        count[symbol[i]]++;
        lane[0][symbol[i + 1]]++;
        lane[1][symbol[i + 2]]++;
        lane[2][symbol[i + 3]]++;
    }
    for (; i < n; i++)
        count[symbol[i]]++;
    for (i = 0; i < alphabet; i++)
        count[i] += lane[0][i] + lane[1][i] + lane[2][i];
}

/* Builds a histogram with one pass for each non-zero symbol. The remaining symbols are zeros. */
static void
compare(const uint32_t *symbol, size_t n, uint32_t largest, uint32_t *count)
{
    uint32_t zeros = (uint32_t)n;

    for (uint32_t v = 1; v <= largest; v++) {
        uint32_t equal = p2pi_symbols_equal(symbol, n, v);

        count[v] += equal;
        zeros -= equal;
    }
    count[0] += zeros;
}

void
p2pi_symbols_start(p2pi_symbol_counts *c, p2pi_code code)
{
    memset(c, 0, offsetof(p2pi_symbol_counts, with_bit));
    c->sized = c->counted = code != P2PI_CODE_FIXED && code != P2PI_CODE_TRIT && code != P2PI_CODE_TRITZ;
}

/* Switch from the histogram to per-bit tallies, before symbols arrive that are too large for the histogram. */
static void
leave_table(p2pi_symbol_counts *c)
{
    memset(&c->with_bit, 0, sizeof c->with_bit);
    memset(&c->reaching, 0, sizeof c->reaching);
    for (uint32_t v = 0; v < P2PI_ALPHABET; v++)
        for (unsigned b = 0; (v + 1) >> b > 0; b++) {
            c->with_bit.lane[b][0] += (v >> b & 1) * c->count[v];
            c->reaching.lane[b][0] += c->count[v];
        }
    c->counted = false;
}

/* Counts, for each bit b, the symbols that have it set (`with_bit`) and those with symbol + 1 >= 2^b (`reaching`).
 * These counts determine the sizes of the Rice, gamma and delta codes. n is at most P2PI_CHUNK. */
static void
weigh(p2pi_symbol_counts *c, const uint32_t *symbol, size_t n, uint32_t largest)
{
    const unsigned longest = p2pi_bit_length((uint64_t)largest + 1);
    uint32_t smeared[P2PI_CHUNK];

    p2pi_bit_tally_add(&c->with_bit, symbol, n, p2pi_bit_length(largest));
    p2pi_smear(symbol, n, smeared);
    p2pi_bit_tally_add(&c->reaching, smeared, n, longest < 32 ? longest : 32);
}

void
p2pi_symbols_add(p2pi_symbol_counts *c, const uint32_t *symbol, size_t n)
{
    uint32_t largest = p2pi_largest_symbol(symbol, n);

    c->n += n;
    c->largest = largest > c->largest ? largest : c->largest;
    if (!c->sized)
        return;
    if (c->counted && largest >= P2PI_ALPHABET)
        leave_table(c);
    if (!c->counted)
        for (size_t at = 0; at < n; at += P2PI_CHUNK)
            weigh(c, symbol + at, p2pi_chunk_length(n, at), largest);
    else if (largest < FEW_SYMBOLS)
        compare(symbol, n, largest, c->count);
    else
        tabulate(symbol, n, (size_t)largest + 1, c->count);
}

/* Builds a histogram with one pass for each value, from the largest down, until all n symbols are counted. */
static void
compare_bytes(const uint8_t *symbol, size_t n, uint32_t largest, uint32_t *count)
{
    size_t left = n;

    for (uint32_t v = largest; left > 0; v--) {
        const uint32_t equal = p2pi_bytes_equal(symbol, n, (uint8_t)v);

        count[v] += equal;
        left -= equal;
    }
}

void
p2pi_symbols_add_bytes(p2pi_symbol_counts *c, const uint8_t *symbol, size_t n)
{
    const uint32_t largest = p2pi_bytes_largest(symbol, n);
    uint32_t wide[P2PI_CHUNK];

    if (c->sized && (!c->counted || largest - p2pi_bytes_min(symbol, n) >= FEW_BYTES)) {
        for (size_t at = 0; at < n; at += P2PI_CHUNK) {
            p2pi_bytes_widen(symbol + at, p2pi_chunk_length(n, at), wide);
            p2pi_symbols_add(c, wide, p2pi_chunk_length(n, at));
        }
        return;
    }
    c->n += n;
    c->largest = largest > c->largest ? largest : c->largest;
    if (c->sized)
        compare_bytes(symbol, n, largest, c->count);
}

void
p2pi_symbols_count(p2pi_symbol_counts *c, const uint32_t *symbol, size_t n, p2pi_code code)
{
    p2pi_symbols_start(c, code);
    for (size_t at = 0; at < n; at += COUNTED_AT_ONCE)
        p2pi_symbols_add(c, symbol + at, n - at < COUNTED_AT_ONCE ? n - at : COUNTED_AT_ONCE);
}

/* Returns the number of symbols v for which v + 1 has this bit length. For length 33, v + 1 has wrapped to 0, so
 * those symbols are the ones missing from the tally. */
static uint64_t
of_length(const p2pi_symbol_counts *c, unsigned length)
{
    if (length == 33)
        return c->n - p2pi_bit_tally_of(&c->reaching, 0);
    return p2pi_bit_tally_of(&c->reaching, length - 1) - (length < 32 ? p2pi_bit_tally_of(&c->reaching, length) : 0);
}

/* The sum over the list of a cost that follows from the bit length of v + 1. */
static uint64_t
sum_over(const p2pi_symbol_counts *c, unsigned (*cost)(uint64_t v))
{
    uint64_t sum = 0;

    if (c->counted)
        for (uint64_t v = 0; v <= c->largest; v++)
            sum += (uint64_t)c->count[v] * cost(v + 1);
    else
        for (unsigned length = 1; length <= 33; length++)
            sum += of_length(c, length) * cost(UINT64_C(1) << (length - 1));
    return sum;
}

/*
 * The sum of symbol >> shift, from the histogram if there is one, and otherwise from the number of ones in each bit.
 */
uint64_t
p2pi_symbols_sum(const p2pi_symbol_counts *c, unsigned shift)
{
    uint64_t sum = 0;

    if (c->counted)
        for (uint64_t v = 0; v <= c->largest; v++)
            sum += c->count[v] * (v >> shift);
    else
        for (unsigned b = shift; b < 32; b++)
            sum += p2pi_bit_tally_of(&c->with_bit, b) << (b - shift);
    return sum;
}

/* In bits, with the best Rice parameter and including the byte that stores it. */
static uint64_t
rice_size(const p2pi_symbol_counts *c, unsigned *parameter)
{
    p2pi_rice_sums sums;

    p2pi_rice_start(&sums, p2pi_symbols_sum(c, 0), c->n);
    for (unsigned i = 0; i < sums.candidates; i++)
        sums.bits[i] = p2pi_symbols_sum(c, sums.first + i);
    return 8 + p2pi_rice_best(&sums, parameter);
}

/* In bits: the alphabet size, a table of 4-bit code lengths padded to whole bytes, and the code words. */
static uint64_t
huffman_size(const p2pi_symbol_counts *c, uint8_t *length)
{
    uint64_t alphabet = (uint64_t)c->largest + 1, bits;

    p2pi_huffman_lengths(c->count, alphabet, length);
    bits = 8 * p2pi_varint_bytes(alphabet) + (4 * alphabet + 7) / 8 * 8;
    for (size_t v = 0; v < alphabet; v++)
        bits += (uint64_t)c->count[v] * length[v];
    return bits;
}

/* The number of bits that write_range() produces, found by encoding without output. */
static uint64_t
range_size(const p2pi_symbol_counts *c, const uint32_t *symbol, uint16_t *frequency)
{
    uint64_t alphabet = (uint64_t)c->largest + 1, words;
    uint32_t state;

    p2pi_range_frequencies(c->count, alphabet, frequency);
    words = p2pi_range_encode(symbol, c->n, frequency, alphabet, NULL, &state);
    return 8 * (p2pi_varint_bytes(alphabet) + (P2PI_FREQUENCY_BITS * alphabet + 7) / 8 + p2pi_varint_bytes(words) +
                4 + 2 * words);
}

/* Returns the size of the section in bits, excluding its mode byte, and stores the code's parameters in `out`. */
static uint64_t
size_of(p2pi_value_code *out, const p2pi_symbol_counts *c, const uint32_t *symbol, p2pi_code code)
{
    switch (code) {
    case P2PI_CODE_FIXED:
        out->parameter = p2pi_bit_length(c->largest);
        return 8 + (uint64_t)c->n * out->parameter;
    case P2PI_CODE_GAMMA:
        return sum_over(c, p2pi_gamma_bits);
    case P2PI_CODE_DELTA:
        return sum_over(c, p2pi_delta_bits);
    case P2PI_CODE_RICE:
        return rice_size(c, &out->parameter);
    case P2PI_CODE_HUFFMAN:
        return huffman_size(c, out->length);
    case P2PI_CODE_RANGE:
        return range_size(c, symbol, out->frequency);
    default:
        return p2pi_parametric_size(out, c, code);
    }
}

/* The shortest of some codes, in units of bits (auto) or whole bytes (best). */
static void
choose_shortest(p2pi_value_code *out, const p2pi_symbol_counts *c, const uint32_t *symbol, const p2pi_code *codes,
                size_t count, uint64_t unit)
{
    uint64_t least = UINT64_MAX;
    unsigned width = p2pi_bit_length(c->largest), rice = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t size;

        if (codes[i] >= P2PI_CODE_HUFFMAN && !c->counted)
            continue;
        size = (size_of(out, c, symbol, codes[i]) + unit - 1) / unit;
        if (codes[i] == P2PI_CODE_RICE)
            rice = out->parameter;
        if (size < least) {
            least = size;
            out->code = codes[i];
        }
    }
    out->parameter = out->code == P2PI_CODE_RICE ? rice : width;
    out->bytes = 1 + (size_t)((least * unit + 7) / 8);
}

void
p2pi_value_choose(p2pi_value_code *out, const p2pi_symbol_counts *c, const uint32_t *symbol, p2pi_code code)
{
    static const p2pi_code quick[] = { P2PI_CODE_FIXED, P2PI_CODE_GAMMA, P2PI_CODE_RICE, P2PI_CODE_HUFFMAN },
                           all[] = { P2PI_CODE_FIXED, P2PI_CODE_GAMMA,   P2PI_CODE_DELTA,
                                     P2PI_CODE_RICE,  P2PI_CODE_HUFFMAN, P2PI_CODE_RANGE };

    if (code == P2PI_CODE_AUTO)
        choose_shortest(out, c, symbol, quick, sizeof quick / sizeof *quick, 1);
    else if (code == P2PI_CODE_BEST)
        choose_shortest(out, c, symbol, all, sizeof all / sizeof *all, 8);
    else if (code == P2PI_CODE_TRIT || code == P2PI_CODE_TRITZ) {
        out->code = code;
        out->bytes = 0; /* nothing compares it */
    } else {
        P2PI_ASSERT(code < P2PI_CODE_HUFFMAN || c->counted);
        choose_shortest(out, c, symbol, &code, 1, 1);
    }
}

size_t
p2pi_value_bound(size_t n, uint32_t largest, p2pi_code code)
{
    uint64_t width = p2pi_bit_length(largest), next = (uint64_t)largest + 1, alphabet = next, bits;

    switch (code) {
    case P2PI_CODE_GAMMA:
        bits = n * (uint64_t)p2pi_gamma_bits(next);
        break;
    case P2PI_CODE_DELTA:
        bits = n * (uint64_t)p2pi_delta_bits(next);
        break;
    /* The parameter is at least as good as floor(log2 mean), whose quotients add up to less than 2 n. */
    case P2PI_CODE_RICE:
        bits = 8 + n * (3 + width);
        break;
    case P2PI_CODE_HUFFMAN:
        bits = 8 * P2PI_VARINT_MAX + 4 * alphabet + 7 + n * (uint64_t)P2PI_HUFFMAN_LONGEST;
        break;
    /* A symbol costs at most 12 bits, and what is left in the state is less than a word. */
    case P2PI_CODE_RANGE:
        bits = 16 * P2PI_VARINT_MAX + P2PI_FREQUENCY_BITS * alphabet + 7 + 64 + n * (uint64_t)P2PI_RANGE_SHIFT;
        break;
    case P2PI_CODE_TRIT:
    case P2PI_CODE_TRITZ:
        bits = 8 * (uint64_t)(P2PI_VARINT_MAX + p2pi_trit_bytes(n));
        break;
    case P2PI_CODE_GENNORM:
    case P2PI_CODE_LAPLACE:
    case P2PI_CODE_NORMAL:
        bits = p2pi_parametric_bound(n);
        break;
    default:
        bits = 8 + n * width;
        break;
    }
    return 1 + (size_t)((bits + 7) / 8);
}

/* Writes the table of code lengths, prepares the encoder e, and returns a writer for the code words. */
static p2pi_bit_writer
write_lengths(uint8_t *at, size_t alphabet, const uint8_t *length, p2pi_huffman_encoder *e)
{
    p2pi_bit_writer w = p2pi_bit_writer_of(p2pi_varint_write(at, alphabet));

    for (size_t s = 0; s < alphabet; s++)
        p2pi_put_bits(&w, length[s], 4);
    memcpy(e->length, length, alphabet);
    p2pi_huffman_encoder_fill(e, alphabet);
    return p2pi_bit_writer_of(p2pi_bits_end(&w));
}

static uint8_t *
write_huffman(uint8_t *at, const p2pi_symbol_counts *c, const uint32_t *symbol, const uint8_t *length)
{
    p2pi_huffman_encoder e;
    p2pi_bit_writer w = write_lengths(at, (size_t)c->largest + 1, length, &e);

    p2pi_huffman_write(&e, &w, symbol, c->n);
    return p2pi_bits_end(&w);
}

uint8_t *
p2pi_value_write_bytes(uint8_t *at, const p2pi_symbol_counts *c, const uint8_t *symbol, const p2pi_value_code *code)
{
    const size_t alphabet = (size_t)c->largest + 1;
    p2pi_huffman_encoder e;
    p2pi_bit_writer w;

    P2PI_ASSERT(code->code == P2PI_CODE_HUFFMAN);
    *at++ = P2PI_CODE_HUFFMAN - P2PI_CODE_MODE;
    w = write_lengths(at, alphabet, code->length, &e);
    p2pi_huffman_write_bytes(&e, alphabet, &w, symbol, c->n);
    return p2pi_bits_end(&w);
}

/*
 * Layout: the alphabet size (varint), a 13-bit frequency per symbol, the number of words (varint), the 4-byte state
 * and the 2-byte words. The encoder writes backwards, so a first pass finds where the words end.
 */
static uint8_t *
write_range(uint8_t *at, const p2pi_symbol_counts *c, const uint32_t *symbol, const uint16_t *frequency)
{
    size_t alphabet = (size_t)c->largest + 1, words;
    uint32_t state;
    p2pi_bit_writer w = p2pi_bit_writer_of(p2pi_varint_write(at, alphabet));

    for (size_t s = 0; s < alphabet; s++)
        p2pi_put_bits(&w, frequency[s], P2PI_FREQUENCY_BITS);
    words = p2pi_range_encode(symbol, c->n, frequency, alphabet, NULL, &state);
    at = p2pi_varint_write(p2pi_bits_end(&w), words);
    for (unsigned i = 0; i < 4; i++)
        *at++ = (uint8_t)(state >> 8 * i);
    p2pi_range_encode(symbol, c->n, frequency, alphabet, at + 2 * words, &state);
    return at + 2 * words;
}

/* Writes run-length coded trits. Their byte count precedes them but is known only afterwards, so they are written
 * after space for the longest varint and then moved back. */
static uint8_t *
write_tritz(uint8_t *at, const uint32_t *symbol, size_t n)
{
    uint8_t *bytes = at + P2PI_VARINT_MAX;
    size_t count;

    p2pi_trits_pack(symbol, n, bytes);
    count = p2pi_trits_shorten(bytes, p2pi_trit_bytes(n));
    at = p2pi_varint_write(at, count);
    memmove(at, bytes, count);
    return at + count;
}

void
p2pi_value_head(uint8_t *at, unsigned width)
{
    at[0] = P2PI_CODE_FIXED - P2PI_CODE_MODE;
    at[1] = (uint8_t)width;
}

uint8_t *
p2pi_value_write(uint8_t *at, const p2pi_symbol_counts *c, const uint32_t *symbol, const p2pi_value_code *code)
{
    p2pi_bit_writer w;

    *at++ = (uint8_t)((code->code < P2PI_CODE_GENNORM ? code->code : P2PI_CODE_GENNORM) - P2PI_CODE_MODE);
    switch (code->code) {
    case P2PI_CODE_GENNORM:
    case P2PI_CODE_LAPLACE:
    case P2PI_CODE_NORMAL:
        return p2pi_parametric_write(at, c, symbol, code);
    case P2PI_CODE_HUFFMAN:
        return write_huffman(at, c, symbol, code->length);
    case P2PI_CODE_RANGE:
        return write_range(at, c, symbol, code->frequency);
    case P2PI_CODE_TRITZ:
        return write_tritz(at, symbol, c->n);
    case P2PI_CODE_TRIT:
        p2pi_trits_pack(symbol, c->n, at);
        return at + p2pi_trit_bytes(c->n);
    case P2PI_CODE_FIXED:
        *at++ = (uint8_t)code->parameter;
        return p2pi_fixed_pack(at, symbol, c->n, code->parameter);
    case P2PI_CODE_RICE:
        *at++ = (uint8_t)code->parameter;
        w = p2pi_bit_writer_of(at);
        p2pi_rice_write(&w, symbol, c->n, code->parameter);
        return p2pi_bits_end(&w);
    default:
        break;
    }
    w = p2pi_bit_writer_of(at);
    for (size_t i = 0; i < c->n; i++)
        if (code->code == P2PI_CODE_GAMMA)
            p2pi_put_gamma(&w, (uint64_t)symbol[i] + 1);
        else
            p2pi_put_delta(&w, (uint64_t)symbol[i] + 1);
    return p2pi_bits_end(&w);
}
