/* Reading value sections: every count and parameter is checked before it is used. */
#include "core/compress/coding/value_section.h"

#include "core/base/varint.h"
#include "core/compress/coding/huffman_groups.h"
#include "core/compress/coding/integer_codes.h"
#include "core/compress/coding/parametric_code.h"
#include "core/compress/coding/range_coder.h"
#include "core/compress/coding/rice_lists.h"
#include "core/compress/coding/trits.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/fixed_width.h"

static p2p_status
refuse(const char *what)
{
    return p2p_fail(P2P_EPROTO, "value section: %s", what);
}

static p2p_status
read_fields(const uint8_t **at, const uint8_t *end, size_t n, unsigned width, p2pi_fields *fields)
{
    uint64_t bits = (uint64_t)n * width;
    size_t bytes = (size_t)((bits + 7) / 8);

    if (bytes > (size_t)(end - *at))
        return refuse("truncated");
    if (bits % 8 != 0 && (*at)[bytes - 1] >> bits % 8 != 0)
        return refuse("padding bits are not zero");
    *fields = (p2pi_fields){ *at, bytes, width };
    *at += bytes;
    return P2P_OK;
}

static p2p_status
read_fixed(const uint8_t **at, const uint8_t *end, size_t n, unsigned width, uint32_t *symbol)
{
    p2pi_fields fields;

    P2P_TRY(read_fields(at, end, n, width, &fields));
    p2pi_fields_symbols(&fields, 0, n, symbol);
    return P2P_OK;
}

void
p2pi_fields_symbols(const p2pi_fields *fields, size_t from, size_t n, uint32_t *symbol)
{
    size_t begin = from / 8 * fields->width;

    p2pi_fixed_unpack(fields->stream + begin, fields->len - begin, n, fields->width, symbol);
}

/*
 * Reads n symbols in a Rice, Elias gamma or Elias delta code. The Elias codes have no zero, so they store symbol + 1.
 */
static p2p_status
read_integers(const uint8_t **at, const uint8_t *end, size_t n, p2pi_code code, unsigned parameter, uint32_t largest,
              uint32_t *symbol)
{
    static const char no_code[] = "an invalid code word, or a symbol above 2^32 - 1";
    p2pi_bit_reader r = p2pi_bit_reader_of(*at, (size_t)(end - *at));

    if (n > r.end)
        return refuse("truncated");
    if (code == P2PI_CODE_RICE && !p2pi_rice_read(&r, n, parameter, largest, symbol))
        return refuse(no_code);
    for (size_t i = 0; code != P2PI_CODE_RICE && i < n; i++) {
        uint64_t v = code == P2PI_CODE_GAMMA ? p2pi_get_gamma(&r, 32) - 1 : p2pi_get_delta(&r) - 1;

        if (v > UINT32_MAX)
            return refuse(no_code);
        symbol[i] = (uint32_t)v;
    }
    return p2pi_bits_close(&r, at) ? P2P_OK : refuse("truncated, or its padding is not zero");
}

/* An alphabet's table of `width`-bit numbers, padded to a byte. */
static bool
read_table(const uint8_t **at, const uint8_t *end, unsigned width, uint16_t *table, size_t *alphabet)
{
    p2pi_bit_reader r;
    uint64_t a;

    if (!p2pi_varint_read(at, end, P2PI_ALPHABET, &a))
        return false;
    r = p2pi_bit_reader_of(*at, (size_t)(end - *at));
    for (size_t s = 0; s < a; s++)
        table[s] = (uint16_t)p2pi_get_bits(&r, width);
    *alphabet = (size_t)a;
    return p2pi_bits_close(&r, at);
}

/* Decodes n symbols into `symbol`. If the alphabet fits into a byte, they are stored as bytes and *bytes is set. */
static p2p_status
read_huffman(const uint8_t **at, const uint8_t *end, size_t n, uint32_t *symbol, int *bytes)
{
    uint16_t table[P2PI_ALPHABET];
    uint8_t length[P2PI_ALPHABET];
    p2pi_huffman_decoder d;
    p2pi_bit_reader r;
    size_t alphabet;

    if (!read_table(at, end, 4, table, &alphabet))
        return refuse("the table of Huffman code lengths is malformed");
    for (size_t s = 0; s < alphabet; s++)
        length[s] = (uint8_t)table[s];
    if (!p2pi_huffman_decoder_fill(&d, length, alphabet))
        return refuse("the Huffman code lengths are not a complete code");
    r = p2pi_bit_reader_of(*at, (size_t)(end - *at));
    if (n > r.end)
        return refuse("truncated");
    *bytes = alphabet <= UINT8_MAX + 1;
    if (!(*bytes ? p2pi_huffman_read_bytes(&d, &r, n, (uint8_t *)symbol) : p2pi_huffman_read(&d, &r, n, symbol)))
        return refuse("an invalid Huffman code");
    return p2pi_bits_close(&r, at) ? P2P_OK : refuse("truncated, or its padding is not zero");
}

static p2p_status
read_huffman_words(const uint8_t **at, const uint8_t *end, size_t n, uint32_t *symbol)
{
    int bytes;

    P2P_TRY(read_huffman(at, end, n, symbol, &bytes));
    if (bytes)
        p2pi_bytes_widen_backwards((const uint8_t *)symbol, n, symbol);
    return P2P_OK;
}

static p2p_status
read_range(const uint8_t **at, const uint8_t *end, size_t n, uint32_t *symbol)
{
    enum { STATE_BYTES = 4, WORD_BYTES = 2 };
    uint16_t frequency[P2PI_ALPHABET];
    size_t alphabet, sum = 0;
    const uint8_t *head;
    uint64_t words;

    if (!read_table(at, end, P2PI_FREQUENCY_BITS, frequency, &alphabet))
        return refuse("the table of range coder frequencies is malformed");
    for (size_t s = 0; s < alphabet; s++)
        sum += frequency[s];
    if (sum != P2PI_RANGE_TOTAL)
        return refuse("the range coder frequencies do not add up to 4096");
    if (!p2pi_varint_read(at, end, n, &words) || (uint64_t)(end - *at) < STATE_BYTES + WORD_BYTES * words)
        return refuse("the range coder's words are truncated");
    head = *at;
    *at += STATE_BYTES + WORD_BYTES * words;
    if (!p2pi_range_decode(head + STATE_BYTES, (size_t)words,
                           head[0] | head[1] << 8 | head[2] << 16 | (uint32_t)head[3] << 24, frequency, alphabet, n,
                           symbol))
        return refuse("the range coder's words do not end with the symbols");
    return P2P_OK;
}

static p2p_status
read_trits(const uint8_t **at, const uint8_t *end, size_t n, bool shortened, uint32_t *symbol)
{
    size_t bytes = p2pi_trit_bytes(n);
    const uint8_t *head;
    uint64_t count = bytes;

    if (shortened && !p2pi_varint_read(at, end, bytes, &count))
        return refuse("the number of trit bytes is malformed");
    if (count > (uint64_t)(end - *at))
        return refuse("trits are truncated");
    head = *at;
    *at += count;
    if (shortened ? p2pi_trits_length(head, (size_t)count, bytes) != bytes ||
                        !p2pi_trits_expand(head, (size_t)count, n, symbol)
                  : !p2pi_trits_unpack(head, n, symbol))
        return refuse("the trit bytes do not match the values of the message");
    return P2P_OK;
}

static p2p_status
read_mode(const uint8_t **at, const uint8_t *end, size_t n, uint32_t largest, uint32_t *symbol)
{
    unsigned mode, parameter = 0;
    p2pi_code code;

    if (*at == end)
        return refuse("missing");
    mode = *(*at)++;
    code = (p2pi_code)(mode + P2PI_CODE_MODE);
    if ((code == P2PI_CODE_FIXED || code == P2PI_CODE_RICE) && (*at == end || (parameter = *(*at)++) > 32))
        return refuse("the parameter is missing or above 32");
    switch (code) {
    case P2PI_CODE_FIXED:
        return read_fixed(at, end, n, parameter, symbol);
    case P2PI_CODE_RICE:
    case P2PI_CODE_GAMMA:
    case P2PI_CODE_DELTA:
        return read_integers(at, end, n, code, parameter, largest, symbol);
    case P2PI_CODE_HUFFMAN:
        return read_huffman_words(at, end, n, symbol);
    case P2PI_CODE_RANGE:
        return read_range(at, end, n, symbol);
    case P2PI_CODE_TRIT:
    case P2PI_CODE_TRITZ:
        return read_trits(at, end, n, code == P2PI_CODE_TRITZ, symbol);
    case P2PI_CODE_GENNORM:
        return p2pi_parametric_read(at, end, n, symbol);
    default:
        return p2p_fail(P2P_EPROTO, "value section: mode %u: expected 1 to 8, or 10", mode);
    }
}

static p2p_status
check_largest(const uint32_t *symbol, size_t n, uint32_t largest)
{
    uint32_t found = p2pi_largest_symbol(symbol, n);

    return found <= largest ? P2P_OK
                            : p2p_fail(P2P_EPROTO, "value section: symbol %u: expected 0 to %u", found, largest);
}

p2p_status
p2pi_value_read(const uint8_t **at, const uint8_t *end, size_t n, uint32_t largest, uint32_t *symbol)
{
    P2P_TRY(read_mode(at, end, n, largest, symbol));
    return check_largest(symbol, n, largest);
}

/* Rejects packed fixed-width symbols above `largest`. They need not be unpacked if their width rules that out. */
static p2p_status
check_fields(const p2pi_fields *fields, size_t n, uint32_t largest)
{
    enum { PART = 1024 };
    uint32_t symbol[PART];

    if ((UINT32_C(1) << fields->width) - 1 <= largest ||
        (fields->width == 8 && p2pi_bytes_largest(fields->stream, n) <= largest))
        return P2P_OK;
    for (size_t from = 0; from < n; from += PART) {
        size_t part = n - from < PART ? n - from : PART;

        p2pi_fields_symbols(fields, from, part, symbol);
        P2P_TRY(check_largest(symbol, part, largest));
    }
    return P2P_OK;
}

/* Like p2pi_value_read, but returns fixed-width or byte-sized symbols as packed *fields. Otherwise fields->stream is
 * NULL and the symbols are in `symbol`. */
p2p_status
p2pi_value_fields(const uint8_t **at, const uint8_t *end, size_t n, uint32_t largest, bool trusted, uint32_t *symbol,
                  p2pi_fields *fields)
{
    enum { WIDEST = 16 };
    const unsigned code = *at < end ? (*at)[0] + P2PI_CODE_MODE : P2PI_CODE_AUTO;
    const uint8_t *stream = *at + 1;
    int bytes = 0;
    p2p_status st;

    fields->stream = NULL;
    if (code == P2PI_CODE_FIXED && end - stream >= 1 && stream[0] <= WIDEST) {
        stream++;
        st = read_fields(&stream, end, n, stream[-1], fields);
    } else if (code == P2PI_CODE_HUFFMAN) {
        st = read_huffman(&stream, end, n, symbol, &bytes);
        if (bytes)
            *fields = (p2pi_fields){ (const uint8_t *)symbol, n, 8 };
    } else
        return p2pi_value_read(at, end, n, largest, symbol);
    *at = stream;
    if (st != P2P_OK || trusted)
        return st;
    return fields->stream != NULL ? check_fields(fields, n, largest) : check_largest(symbol, n, largest);
}
