/*
 * The parts of a pipeline: SPARSIFIER, QUANTISER, or SPARSIFIER+QUANTISER.
 *
 * A sparsifier selects k entries and a scaling factor. The quantiser converts those k values, or all d entries if
 * there is no sparsifier, into scales and unsigned symbols. The pipeline (pipeline.c) does the work common to all
 * parts: input cleaning, the zero message, lossless coding, framing, validation and accumulation into a vector.
 *
 * The pipeline also reads the options vt, index, code and dither of a part before it calls `open`. Memory and
 * constants are handled as for `open` in compressor_table.h.
 */
#ifndef P2PI_PIPELINE_PARTS_H
#define P2PI_PIPELINE_PARTS_H

#include <stdbool.h>

#include "core/compress/coding/index_section.h"
#include "core/compress/coding/value_section.h"
#include "core/compress/kernels/inspection.h"
#include "core/compress/operand.h"

/* ---- sparsifiers */

/** An opened sparsifier. open fills the members after env. */
typedef struct {
    const struct p2pi_sparsifier_vt *vt;
    const void *param;
    p2p_vector_shape shape;
    unsigned comp;
    p2pi_arena *arena;
    const p2p_message_context *env; /* of the current message */
    size_t least, most;             /* entries it keeps */
    bool counted_as_most;           /* papers count the bits of `most` entries, whatever is sent */
    bool number_counts;             /* papers count 32 bits for how many are sent */
    bool everything;                /* all entries, in order: pick is not asked */
    bool needs_scale;               /* uses env->scale */
    bool sent;                      /* the support travels; otherwise it follows from env and x is not looked at */
    bool picks_raw; /* pick accepts any x. If x has entries that are not finite, it picks one of them */
    double factor;  /* of the kept entries; 1 unless open or pick sets it */
    p2pi_index_mode index;
    p2pi_real real; /* of values that no quantiser follows */
    size_t states;
    p2pi_codec_state state[P2PI_STATES_MAX];
    p2p_compressor_constants constants; /* the pipeline adds P2P_COMPRESSOR_SPARSE and P2P_COMPRESSOR_SHARED */
    void *work;
} p2pi_sparsifier;

typedef struct p2pi_sparsifier_vt {
    p2p_status (*open)(p2pi_sparsifier *self);
    /**
     * Choose entries of x: index[0..k) ascending, values self->factor x_i; returns k.
     *
     * @param x clean; no data at a receiver, which only happens if the support is not sent.
     */
    size_t (*pick)(p2pi_sparsifier *self, p2p_view x, uint32_t *index);
} p2pi_sparsifier_vt;

/* ---- quantisers */

enum { P2PI_PARAMS_MAX = 4 };

/** An opened quantiser. open fills the members after env. */
typedef struct {
    const struct p2pi_quantiser_vt *vt;
    const void *param;
    p2p_vector_shape shape; /* dim: the most values it is given */
    unsigned comp;
    p2pi_arena *arena;
    const p2p_message_context *env; /* of the current message */
    const char *name;               /* for errors */
    size_t scales;                  /* their number, if it does not depend on the number of values */
    double *scale;                  /* of the current message; the pipeline provides the memory */
    /* A message is refused if a scale can decode to an infinite entry. The largest magnitude follows from one of: */
    uint32_t levels; /* if not 0, a value is its zigzag code times scale / levels */
    double reach;    /* otherwise, the largest magnitude for scale 1; default 1 */
    /* Papers count the bits of the scales, and: */
    double param_bits;
    double symbol_bits; /* for each symbol; 0: the bit length of the largest */
    bool zero_is_free;  /* they count only the scales of a zero vector */
    unsigned dither;    /* random bits of a dither */
    size_t params;      /* numbers that describe it in a frame */
    size_t sent_params; /* of these, the last ones, which follow the data and travel in every message */
    uint32_t param_value[P2PI_PARAMS_MAX];
    bool signed_codes; /* symbols are zigzag, so symbol 0 decodes to 0 */
    uint32_t largest;  /* symbol */
    uint32_t highest;  /* symbol of what was measured, or above it: the largest, where measure does not set it */
    bool needs_scale;  /* uses env->scale */
    bool signed_scales;
    bool plain_symbols; /* symbols depend on neither scales nor parameters that follow the data */
    p2pi_real real;     /* of its scales */
    p2pi_norm norm;     /* of all values, that measure starts from */
    double norm_found;  /* and what it is */
    p2pi_code code;
    p2p_compressor_constants constants;
    void *work;
} p2pi_quantiser;

typedef struct p2pi_quantiser_vt {
    p2p_status (*open)(p2pi_quantiser *self);
    /** Number of scales for k values, k = 0 only for nominal bits; NULL: self->scales. */
    size_t (*scales)(const p2pi_quantiser *self, size_t k);
    /** Number of symbols for k values; NULL: one each. Others restore, and get no y to quantise, but its dim. */
    size_t (*symbols)(const p2pi_quantiser *self, size_t k);
    /**
     * Called instead of computing a norm: scans all entries of the y that measure receives next, which may contain
     * denormals. Returns the flags of p2pi_scan. After UNCLEAN, it is called again with those entries set to 0.
     */
    int (*inspect)(p2pi_quantiser *self, p2p_view y);
    /**
     * Scales of y, rounded to their wire format (infinite if they do not fit it), and parameters that follow the
     * data. NULL: y is not looked at.
     */
    void (*measure)(p2pi_quantiser *self, p2p_view y);
    /**
     * Symbols of the entries at .. at + y.dim - 1 of what was measured: at most P2PI_CHUNK of them, `at` a multiple
     * of that. Called once or more for each part, in any order, so what is random is a function of `at`.
     */
    void (*quantise)(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol);
    /** quantise for symbols as bytes, where none is above 255. NULL: there is no quicker way. */
    void (*quantise_bytes)(p2pi_quantiser *self, size_t at, p2p_view y, uint8_t *symbol);
    /** Whether the parameters of a message that follow the data are possible, and with them which symbols. NULL: yes.
     */
    bool (*accept)(const p2pi_quantiser *self, uint32_t *largest);
    /** Index of the first of n symbols that no value has; n if there is none. NULL: all up to the largest have one.
     */
    size_t (*first_bad)(const p2pi_quantiser *self, const uint32_t *symbol, size_t n);
    /** y = values at .. at + y.dim - 1 of k. symbol is that of value `at`. */
    void (*dequantise)(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y);
    /**
     * Shortcuts between entries and packed symbols, for a chunk. They may be NULL. They return 0
     * if they do not support the configuration or the width.
     */
    bool (*pack)(const p2pi_quantiser *self, p2p_view y, uint8_t *fields);
    bool (*give)(const p2pi_quantiser *self, const p2pi_fields *fields, const p2pi_target *t);
    /** Instead of dequantise, where symbols are not one each: all k values, in memory of the quantiser. */
    p2p_view (*restore)(p2pi_quantiser *self, const uint32_t *symbol, size_t k);
    /**
     * Additive quantisers: a value is offset + step symbol, so that sums of symbols decode to sums; signed codes
     * count from the least code. NULL: others.
     */
    void (*affine)(const p2pi_quantiser *self, double *offset, double *step);
} p2pi_quantiser_vt;

/** Number of scales for k values, k >= 0. */
static inline size_t
p2pi_quantiser_scales(const p2pi_quantiser *q, size_t k)
{
    if (k == 0)
        return 0;
    return q->vt->scales != NULL ? q->vt->scales(q, k) : q->scales;
}

/** Number of symbols for k values, k >= 0. */
static inline size_t
p2pi_quantiser_symbols(const p2pi_quantiser *q, size_t k)
{
    return q->vt->symbols != NULL && k > 0 ? q->vt->symbols(q, k) : k;
}

/** Whether all values that a scale can decode to are finite in the element type. */
bool p2pi_scale_fits(const p2pi_quantiser *q, double scale);

/**
 * The dithers of entries at .. at + n - 1. A quantiser without P2P_COMPRESSOR_RANDOM gets the number `fixed` instead.
 */
void p2pi_quantiser_dithers(const p2pi_quantiser *q, size_t at, size_t n, double fixed, double *u);

/** For use in vtables: the only scale is the norm, rounded up. */
void p2pi_measure_norm(p2pi_quantiser *self, p2p_view y);

/** For use in vtables: symbols [y < 0]; values that are the scale times the sign, or times the zigzag code. */
void p2pi_quantise_signs(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol);
void p2pi_quantise_sign_bytes(p2pi_quantiser *self, size_t at, p2p_view y, uint8_t *symbol);
void p2pi_dequantise_signs(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y);
bool p2pi_give_signs(const p2pi_quantiser *self, const p2pi_fields *fields, const p2pi_target *t);
void p2pi_dequantise_codes(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y);

/* ---- options that parts share: rows of option tables */

/** vt = the wire format of reals. */
#define P2PI_OPTION_VT(type, field)                                                                                  \
    {                                                                                                                \
        "vt", P2P_OPT_CHOICE, "auto", "auto|f32|f64|f16|bf16", NULL,                                                 \
            "wire format of floating-point values; auto: the element type", offsetof(type, field)                    \
    }

#define P2PI_OPTION_INDEX(type, field)                                                                               \
    {                                                                                                                \
        "index", P2P_OPT_CHOICE, "auto", "auto|fixed|bitmap|gaps|gamma|rice", NULL, "encoding of the indices",       \
            offsetof(type, field)                                                                                    \
    }

#define P2PI_OPTION_CODE(type, field)                                                                                \
    {                                                                                                                \
        "code", P2P_OPT_CHOICE, "auto", P2PI_CODE_WORDS, NULL, "lossless code of the symbols", offsetof(type, field) \
    }

enum { P2PI_DITHER_BITS = 24 }; /* the first choice and the default of the option below */
#define P2PI_OPTION_DITHER(type, field)                                                                              \
    {                                                                                                                \
        "dither", P2P_OPT_CHOICE, "24", "24|16|8", NULL, "number of random bits per dither value",                   \
            offsetof(type, field)                                                                                    \
    }

#define P2PI_OPTION_NORM(type)                                                                                       \
    {                                                                                                                \
        "norm", P2P_OPT_CHOICE, "2", "2|inf", NULL, "norm: Euclidean, or the largest magnitude",                     \
            offsetof(type, norm)                                                                                     \
    }

#define P2PI_OPTION_ROUND(type, words)                                                                               \
    {                                                                                                                \
        "round", P2P_OPT_CHOICE, "random", words, NULL, "rounding; random is unbiased", offsetof(type, round)        \
    }

#define P2PI_OPTIONS_END                                                                                             \
    {                                                                                                                \
        NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0                                                                 \
    }

#endif
