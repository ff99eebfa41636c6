/* The scheme that runs a sparsifier, a quantiser, or a sparsifier followed by a quantiser. */
#ifndef P2PI_PIPELINE_H
#define P2PI_PIPELINE_H

#include "core/compress/pipeline/pipeline_parts.h"

extern const p2pi_scheme p2pi_pipeline;

/** Open the pipeline of the codec's parts, as `open` in compressor_table.h. */
p2p_status p2pi_pipeline_open(p2pi_codec *c, p2pi_arena *arena);

/**
 * Open a pipeline of private parts as the operand of a scheme, and inherit its info. One part may be NULL. The
 * parameter of both is the scheme's work. The scheme's options vt, code and dither apply to the last part.
 */
p2p_status p2pi_private_pipeline(p2pi_codec *c, p2pi_arena *arena, const p2pi_compressor_vt *picks,
                                 const p2pi_compressor_vt *codes);

/** `open` of a private sparsifier that picks any number of entries by the state of its scheme. */
p2p_status p2pi_private_open(p2pi_sparsifier *self);

/** An opened pipeline: a codec's work. */
typedef struct {
    p2pi_sparsifier sparsifier;
    p2pi_quantiser quantiser;
    p2pi_sparsifier *s; /* NULL: every entry goes to the quantiser */
    p2pi_quantiser *q;  /* NULL: values travel as reals */
    uint8_t family, inner;
    unsigned flags;    /* of a message that is not zero, the sparse form of a dense quantiser aside */
    bool sparse_form;  /* a dense quantiser may send the support and symbols of its non-zero codes */
    bool fixed_layout; /* bytes do not depend on x, so that payloads add: no zero message */
    p2pi_real real;
    size_t most; /* values of a message */
    void *clean; /* dim entries: a copy of x, if it has denormals or -0 */
    void *value; /* `most` entries: what the sparsifier kept */
    uint32_t *index, *symbol;
    p2p_message_context env; /* of the current message */
    p2p_view given;          /* collective execution: x, for the residual */
    const uint8_t *reduced;  /* collective execution: what the reduction delivered, the caller's until finish */
} p2pi_pipeline_work;

/** What one vector becomes before it is written; scales, symbols and the support are in the scratch. */
typedef struct {
    unsigned flags;
    size_t n;       /* values */
    size_t symbols; /* that a quantiser makes of them */
    size_t scales;
    p2p_view values; /* what the quantiser was given, or what travels as reals */
} p2pi_pipeline_content;

/** Open a part of c. The shared options are read from `options`. */
p2p_status p2pi_sparsifier_open(p2pi_pipeline_work *p, const p2pi_codec *c, const p2pi_choice *options,
                                p2pi_arena *arena);
p2p_status p2pi_quantiser_open(p2pi_pipeline_work *p, const p2pi_codec *c, const p2pi_choice *options,
                               p2pi_arena *arena);

/** y += a v, where v holds the values of the message from number `at` on. */
void p2pi_pipeline_add(const p2pi_pipeline_work *p, p2p_vec y, size_t at, double a, p2p_vec v);

/** Number of values that the quantiser, if there is one, was given for a message with n of them. */
static inline size_t
p2pi_pipeline_inputs(const p2pi_pipeline_work *p, const p2pi_codec *c, size_t n)
{
    return p->s != NULL ? n : c->shape.dim;
}

/**
 * Clean x, pick what is kept, measure it for the quantiser. P2P_EINVAL: an entry is not finite, a norm does not fit,
 * env has no scale.
 */
p2p_status p2pi_pipeline_prepare(p2pi_pipeline_work *p, p2p_view x, const p2p_message_context *env,
                                 p2pi_pipeline_content *m);

/** Compute the scales of m->values. P2P_EINVAL: a scale does not fit its wire format. */
p2p_status p2pi_pipeline_measure(const p2pi_pipeline_work *p, p2pi_pipeline_content *m);

/** The part of what the quantiser was given that begins at `at`, and its symbols. */
size_t p2pi_pipeline_symbols(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, size_t at,
                             uint32_t *symbol);

/** All symbols, to the scratch. */
void p2pi_pipeline_quantise(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m);

/** Flags, number of values and scales of a message; returns the byte behind them. */
uint8_t *p2pi_pipeline_write_head(const p2pi_pipeline_work *p, const p2pi_pipeline_content *m, uint8_t *at);

/** Copy the head of the message in front of the echo's n symbols, which are bytes. Returns the copy. */
uint8_t *p2pi_pipeline_complete_echo(p2pi_echo *echo, const uint8_t *head, size_t len, size_t n);

/**
 * The message of what was measured, dim entries: any code; or, if it returns 1, fields of one width. With an
 * inspection that has only begun, values are looked at on the way, and 1 says that there was nothing to clean. echo
 * may be NULL.
 */
void p2pi_pipeline_write_symbols(const p2pi_pipeline_work *p, p2pi_pipeline_content *m, size_t dim, uint8_t *buf,
                                 size_t *len, p2pi_echo *echo);
bool p2pi_pipeline_write_fields(const p2pi_pipeline_work *p, p2pi_pipeline_content *m, size_t dim,
                                p2pi_inspection *inspection, uint8_t *buf, size_t *len);

/** Whether counts of dense symbols show that their sparse form is not shorter; else *sparse, *code are the latter's.
 */
bool p2pi_sparse_form_hopeless(size_t dim, const p2pi_symbol_counts *counts, const p2pi_value_code *values,
                               p2pi_symbol_counts *sparse, p2pi_value_code *code);

/** Stages of collective execution for linear and additive compressors, else P2PI_REDUCE_NONE. */
void p2pi_pipeline_set_stages(p2pi_codec *c);

/* pipeline_encode.c, pipeline_decode.c, pipeline_frame.c, pipeline_collective.c: the scheme's functions. */
p2p_status p2pi_pipeline_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len);
p2p_status p2pi_pipeline_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len,
                                const p2pi_target *t);
p2p_status p2pi_pipeline_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len,
                               uint8_t *buf, size_t *frame_len);
p2p_status p2pi_pipeline_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len,
                                 uint8_t *buf, size_t *lean_len);

p2p_status p2pi_pipeline_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf);
p2p_status p2pi_pipeline_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf);
p2p_status p2pi_pipeline_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual);

/** Whether this configuration writes messages with these flags. P2P_EPROTO. */
p2p_status p2pi_pipeline_check_flags(const p2pi_pipeline_work *p, unsigned flags);

/** Set the env of the next message. P2P_EINVAL: a part needs its scale, which is not a positive normal number. */
p2p_status p2pi_pipeline_begin(p2pi_pipeline_work *p, const p2p_message_context *env);

/** Turn the n symbols of the sparse form (the non-zero ones, less 1) into the symbols of all d entries. */
void p2pi_symbols_expand(uint32_t *symbol, const uint32_t *index, size_t n, size_t d);

#endif
