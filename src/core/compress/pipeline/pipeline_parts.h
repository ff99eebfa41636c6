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

/* ---- quantisers
 *
 * A quantiser represents k real values by a few real *scales*, such as their norm, and by one small unsigned integer,
 * the *symbol*, for each value. It never sees the bytes of a message: the pipeline chooses a lossless code for the
 * symbols, and validates what it receives. threelc.c is a short example, and qsgd.c adds blocks and random rounding.
 *
 * Most quantisers need only four functions:
 *
 *     once       open        describes the quantiser, at least by `largest`, `scales`, `norm` and `constants`
 *     sender     measure     computes scale[] from all values, or just from `norm_found`
 *                quantise    maps a chunk of values to symbols
 *     receiver   dequantise  maps a chunk of symbols back to values
 *
 * The values are finite. The receiver does not call measure, so dequantise may use only the options, `env`, scale[]
 * and param_value[]. It must give finite values for any scales and symbols that pass validation, because a peer can
 * send those. The sender also calls it, to recognise a message that decodes to zero.
 *
 * A quantiser may also have integer *parameters*, such as its number of levels. A frame lists all of them, so that
 * the receiver can detect a different configuration, whereas a lean message has only those that depend on the data.
 * A *zigzag* symbol stands for a signed integer: 0, 1, 2, 3, 4 mean 0, -1, 1, -2, 2.
 */

enum { P2PI_PARAMS_MAX = 4 };

/** An opened quantiser. Members that `open` does not set are 0, unless a default is given. */
typedef struct {
    /* The pipeline sets these before it calls open. */
    const struct p2pi_quantiser_vt *vt;
    const void *param;              /* the parsed options */
    p2p_vector_shape shape;         /* dim is the maximum number of values in a message */
    unsigned comp;                  /* the number of this part's random stream */
    p2pi_arena *arena;              /* for any arrays that open allocates */
    const p2p_message_context *env; /* of the current message */
    const char *name;               /* for errors */

    size_t scales; /* set by open: their number, if it does not depend on the number of values */
    double *scale; /* set by measure, or from the received message; the pipeline allocates it after open */

    /* Set by open, so that the pipeline can refuse a scale that would decode to an infinite value. */
    uint32_t levels; /* if not 0, a value is its signed integer times scale / levels */
    double reach;    /* otherwise, the largest magnitude for scale 1; default 1 */

    /* Set by open, for the nominal size, which counts the scales and these bits as papers do. */
    double param_bits;  /* for all parameters together */
    double symbol_bits; /* for each symbol; 0 means the bit length of `largest` */
    bool zero_is_free;  /* only the scales of a zero vector count */

    unsigned dither;    /* random bits per value for stochastic rounding, from the option dither */
    size_t params;      /* set by open: the number of parameters */
    size_t sent_params; /* set by open: how many of them, at the end, depend on the data and are in every message */
    uint32_t param_value[P2PI_PARAMS_MAX]; /* set by open, or by measure for those that depend on the data */

    bool signed_codes;  /* set by open: symbols are zigzag, so a message may omit those that are 0 */
    uint32_t largest;   /* set by open: the largest valid symbol */
    uint32_t highest;   /* `largest`, unless measure sets a tighter bound on the symbols of each message */
    bool needs_scale;   /* set by open: it uses env->scale, which the pipeline then validates */
    bool signed_scales; /* set by open: a negative scale is valid */
    bool plain_symbols; /* set by open: quantise needs nothing from measure, so it may be called first */
    p2pi_real real;     /* the wire format of the scales, from the option vt */
    p2pi_norm norm;     /* set by open: the norm of all values that measure needs, if any */
    double norm_found;  /* its value, which the pipeline computes before it calls measure */
    p2pi_code code;     /* the lossless code, from the option code; open may replace P2PI_CODE_AUTO */
    p2p_compressor_constants constants; /* set by open, usually with p2pi_unbiased or p2pi_contractive */
    void *work;                         /* private zeroed memory, of the size `work` in p2pi_compressor_vt */
} p2pi_quantiser;

/** open, quantise and either dequantise or restore are required. The other functions may be NULL. */
typedef struct p2pi_quantiser_vt {
    /** Validate the options and describe the quantiser in *self. */
    p2p_status (*open)(p2pi_quantiser *self);
    /** The number of scales for k values, if it is not self->scales. k is 0 only for the nominal size. */
    size_t (*scales)(const p2pi_quantiser *self, size_t k);
    /**
     * The number of symbols for k values, if it is not k, as in the vector quantiser spherical.c. Such a quantiser
     * must provide restore, and keep what it needs from measure, because quantise then gets a y without data.
     */
    size_t (*symbols)(const p2pi_quantiser *self, size_t k);
    /**
     * Called instead of computing a norm: scans all entries of the y that measure receives next, which may contain
     * denormals. Returns the flags of p2pi_scan. After UNCLEAN, it is called again with those entries set to 0.
     */
    int (*inspect)(p2pi_quantiser *self, p2p_view y);
    /**
     * Set the scales, and any parameters that depend on the data, from all values y. Round each scale to its wire
     * format with p2pi_real_near or p2pi_real_up, so that both ends use the same number. If that makes it infinite,
     * the pipeline reports the overflow.
     */
    void (*measure)(p2pi_quantiser *self, p2p_view y);
    /**
     * Write the symbols of the chunk y, which begins at index `at` of the measured values. A chunk has at most
     * P2PI_CHUNK values, and `at` is a multiple of that. Chunks come in any order and may be repeated, so random
     * numbers must depend only on the index, as those of p2pi_quantiser_dithers do.
     */
    void (*quantise)(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol);
    /** A faster form of quantise with the same result, which is used if no symbol exceeds 255. */
    void (*quantise_bytes)(p2pi_quantiser *self, size_t at, p2p_view y, uint8_t *symbol);
    /** Return whether the received param_value[] are valid. It may lower *largest for this message; see cnat.c. */
    bool (*accept)(const p2pi_quantiser *self, uint32_t *largest);
    /** If some symbols up to `largest` are invalid, as in fp.c: the index of the first such symbol, or else n. */
    size_t (*first_bad)(const p2pi_quantiser *self, const uint32_t *symbol, size_t n);
    /** Decode the chunk that begins at index `at` into y, so that symbol[i] gives y[i]. */
    void (*dequantise)(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y);
    /**
     * Fast paths for a chunk whose symbols are packed into fields of a fixed width. pack quantises straight into the
     * fields, and give decodes them straight into the target. Either may return false to select the general path.
     */
    bool (*pack)(const p2pi_quantiser *self, p2p_view y, uint8_t *fields);
    bool (*give)(const p2pi_quantiser *self, const p2pi_fields *fields, const p2pi_target *t);
    /** Replaces dequantise if chunks cannot be decoded separately. Returns all k values, in the quantiser's memory. */
    p2p_view (*restore)(p2pi_quantiser *self, const uint32_t *symbol, size_t k);
    /**
     * Only for P2P_COMPRESSOR_ADDITIVE, whose symbols an all-reduce can sum: a value is offset + step * symbol.
     * Zigzag symbols are first renumbered in ascending order of their values, starting from 0.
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
