/*
 * A fast path that quantises entries directly into fixed-width fields, chunk by chunk, without storing a symbol list.
 * Whether that is the right code is known only once all symbols have been counted, so the path is speculative: it is
 * taken if the first chunk favours it, and its output is kept if the complete counts agree.
 */
#include "core/compress/pipeline/pipeline.h"

#include "core/compress/coding/bits.h"
#include "core/compress/coding/rice_parameter.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/fixed_width.h"
#include "core/compress/kernels/wide_sums.h"

enum { WIDEST = 16 /* bits of fields that are packed quickly */ };

/* Statistics gathered while encoding: a histogram of the symbols, or their sums if most are too large for it. */
typedef struct {
    bool wide;
    p2pi_symbol_counts counts;
    p2pi_wide_sums sums;
} tally;

static void
start(tally *t, const p2pi_pipeline_work *p, const p2pi_symbol_counts *first)
{
    p2pi_rice_sums rice;

    t->wide = p->q->code == P2PI_CODE_AUTO && !first->counted;
    p2pi_symbols_start(&t->counts, p->q->code);
    if (t->wide) {
        p2pi_rice_start(&rice, p2pi_symbols_sum(first, 0), first->n);
        t->sums = (p2pi_wide_sums){ .parameter = rice.first };
    }
}

/* Starts the tally, and returns whether the first chunk favours fixed-width fields. Another code may be up to 1/32
 * shorter on this chunk, because the fields may still win on the whole vector. */
static bool
suggested(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, tally *t)
{
    uint32_t symbol[P2PI_CHUNK];
    p2pi_symbol_counts first;
    p2pi_value_code values;
    size_t bits;

    p2pi_symbols_start(&first, p->q->code);
    if (p->q->code == P2PI_CODE_FIXED) {
        start(t, p, &first);
        return true;
    }
    p2pi_symbols_add(&first, symbol, p2pi_pipeline_symbols(p, m, 0, symbol));
    start(t, p, &first);
    if (t->wide && p->sparse_form)
        return false;
    p2pi_value_choose(&values, &first, NULL, p->q->code);
    bits = first.n * p2pi_bit_length(first.largest);
    return 8 * values.bytes > bits - bits / 32;
}

/* Returns true if the sums prove that code=auto would choose fixed-width fields: the symbols are too large for a
 * Huffman code, and neither the gamma code nor the best Rice code is shorter. */
static bool
sums_confirm(const p2pi_wide_sums *s)
{
    const uint64_t fields = 8 + s->n * p2pi_bit_length(s->largest);
    p2pi_rice_sums rice;
    unsigned parameter;

    p2pi_rice_start(&rice, s->sum, s->n);
    memcpy(rice.bits, s->shifted, sizeof rice.bits);
    const bool has_same_search = rice.first == s->parameter && rice.candidates == 3;
    return s->largest >= P2PI_ALPHABET && has_same_search && fields <= 2 * s->logarithms + s->n &&
           fields <= 8 + p2pi_rice_best(&rice, &parameter);
}

static bool
counts_confirm_fixed_width(const p2pi_pipeline_work *p, size_t dim, const tally *t, unsigned *width)
{
    p2pi_symbol_counts sparse;
    p2pi_value_code values, code;

    if (t->wide) {
        *width = p2pi_bit_length(t->sums.largest);
        return sums_confirm(&t->sums);
    }
    p2pi_value_choose(&values, &t->counts, NULL, p->q->code);
    *width = values.parameter;
    if (values.code != P2PI_CODE_FIXED)
        return false;
    if (p->q->code == P2PI_CODE_FIXED || !p->sparse_form || t->counts.largest == 0)
        return true;
    return t->counts.counted && p2pi_sparse_form_hopeless(dim, &t->counts, &values, &sparse, &code);
}

/*
 * Quantises one chunk into fixed-width fields at `at`, adds its symbols to the tally, and returns the end of the
 * fields.
 */
static uint8_t *
pack_words(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, size_t from, size_t n, tally *t, uint8_t *at)
{
    const unsigned width = p2pi_bit_length(p->q->highest);
    const size_t bytes = (n * width + 7) / 8;
    uint32_t symbol[P2PI_CHUNK];

    if (p->q->vt->pack != NULL && p->q->vt->pack(p->q, p2pi_subview(m->values, from, n), at))
        p2pi_fixed_unpack(at, bytes, n, width, symbol);
    else
        p2pi_fixed_pack(at, symbol, p2pi_pipeline_symbols(p, m, from, symbol), width);
    if (t->wide)
        p2pi_wide_sums_add(&t->sums, symbol, n);
    else
        p2pi_symbols_add(&t->counts, symbol, n);
    return at + bytes;
}

/* Count and pack a chunk of the symbols. Returns the byte after them. */
static uint8_t *
pack_part(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, size_t from, size_t n, tally *t, uint8_t *at)
{
    const unsigned width = p2pi_bit_length(p->q->highest);
    uint8_t symbol[P2PI_CHUNK];

    if (width > 8 || p->q->vt->quantise_bytes == NULL)
        return pack_words(p, m, from, n, t, at);
    p->q->vt->quantise_bytes(p->q, from, p2pi_subview(m->values, from, n), symbol);
    p2pi_symbols_add_bytes(&t->counts, symbol, n);
    return p2pi_bytes_pack(at, symbol, n, width);
}

bool
p2pi_pipeline_write_fields(const p2pi_pipeline_work *p, p2pi_pipeline_content *m, size_t dim,
                           p2pi_inspection *inspection, uint8_t *buf, size_t *len)
{
    const unsigned width = p2pi_bit_length(p->q->highest);
    unsigned needed;
    uint8_t *fields, *at;
    tally t;
    const bool may_be_fixed = p->q->code == P2PI_CODE_FIXED || p->q->code == P2PI_CODE_AUTO;

    if (width > WIDEST || m->symbols < P2PI_CHUNK || !may_be_fixed || !suggested(p, m, &t))
        return false;
    at = p2pi_pipeline_write_head(p, m, buf);
    if (m->flags & P2PI_FLAG_SPARSE) {
        p2pi_index_code index = p2pi_index_choose(p->index, m->n, dim, p->s->index);

        at = p2pi_index_write(at, p->index, m->n, dim, &index);
    }
    at = fields = at + P2PI_FIELDS_HEAD;
    for (size_t from = 0, n; from < m->symbols; from += n) {
        n = p2pi_chunk_length(m->symbols, from);
        if (inspection != NULL && p2pi_inspection_add(inspection, p2pi_subview(m->values, from, n)) != 0)
            return false;
        at = pack_part(p, m, from, n, &t, at);
    }
    if (!counts_confirm_fixed_width(p, dim, &t, &needed))
        return false;
    p2pi_value_head(fields - P2PI_FIELDS_HEAD, needed);
    if (needed < width)
        at = p2pi_fixed_narrow(fields, m->symbols, width, needed);
    *len = (size_t)(at - buf);
    return true;
}
