/*
 * The internal compressor interface: the vtable that each compressor defines, and the operations of an open instance.
 *
 * A compressor is a sparsifier, a quantiser or a scheme. Sparsifiers and quantisers are parts that a pipeline runs
 * (pipeline_parts.h). A scheme either wraps other compressors or is an algorithm with its own stages and state.
 *
 * A scheme has two modes. In point-to-point mode, the sender encodes a single message and each receiver decodes it.
 * In collective mode, all nodes run the stages in sequence, and absorb receives the result of each stage's reduction:
 *
 *     for each stage: emit -> reduction -> absorb;  then finish
 */
#ifndef P2PI_COMPRESSOR_TABLE_H
#define P2PI_COMPRESSOR_TABLE_H

#include "core/base/arena.h"
#include "core/compress/compressor_traits.h"
#include "core/compress/echo.h"
#include "core/compress/kernels/reals.h"
#include "core/compress/layered_spec.h"

#include <p2popt/compressor.h>

typedef struct p2pi_codec p2pi_codec;

/* ---- stages */

typedef enum {
    P2PI_REDUCE_NONE,  /* a message for everyone: no collective execution beyond sending it */
    P2PI_REDUCE_BCAST, /* the leader's bytes, a frame; the leader is node (round mod nodes) */
    P2PI_REDUCE_MAX,
    P2PI_REDUCE_MIN,
    P2PI_REDUCE_SUM
} p2pi_reduction;

/** What travels in a stage: `count` numbers, reals of the element type (largest 0) or unsigned integers. */
typedef struct {
    p2pi_reduction reduction;
    size_t count;
    uint32_t largest; /* integer that the reduction can give; 0: reals */
    size_t bytes;     /* of the stage's buffer, without P2PI_REDUCE_NONE */
} p2pi_stage;

/* ---- properties */

enum { P2PI_STAGES_MAX = 3, P2PI_STATES_MAX = 4 };

/** Memory between rounds, for checkpoints and resynchronisation. */
typedef struct {
    const char *name;
    p2p_vec value;
} p2pi_codec_state;

/** What is known of a compressor before it sees a vector. */
typedef struct {
    size_t bound;       /* most bytes encode may write, P2PI_BITS_SPARE included */
    size_t frame_extra; /* bytes of a frame beside those that every codec's may have more than its message */
    size_t stages;
    p2pi_stage stage[P2PI_STAGES_MAX];
    size_t states;
    p2pi_codec_state state[P2PI_STATES_MAX];
    unsigned common; /* bit i: state i is equal at all nodes of an all-reduce */
    int modular;     /* in a sum of integers, 0 means 0. Otherwise the middle of the range does */
    p2p_compressor_constants constants;
    /* E||C||^2 <= moment <E C, x> and <E C, x> >= gain ||x||^2: then a C is contractive with
     * delta = (2 a - a^2 moment) gain, best at a = 1/moment. NaN: not known. */
    double moment, gain;
} p2pi_codec_info;

/** No traits, and NaN for every constant. Codecs and parts of pipelines start with these. */
#define P2PI_NO_CONSTANTS                                                                                            \
    ((p2p_compressor_constants){ .size = sizeof(p2p_compressor_constants),                                           \
                                 .traits = 0,                                                                        \
                                 .omega = NAN,                                                                       \
                                 .delta = NAN,                                                                       \
                                 .error2 = NAN,                                                                      \
                                 .range = NAN,                                                                       \
                                 .bits_nominal = NAN,                                                                \
                                 .bias = NAN,                                                                        \
                                 .variance = NAN })

/** Add the traits and the constant of an unbiased random compressor. */
static inline void
p2pi_unbiased(p2p_compressor_constants *k, double omega)
{
    k->traits |= P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_RANDOM;
    k->omega = omega;
}

static inline void
p2pi_contractive(p2p_compressor_constants *k, double delta)
{
    k->traits |= P2P_COMPRESSOR_CONTRACTIVE;
    k->delta = delta;
}

/** Returns P2P_COMPRESSOR_CORRELATED if a compressor inherits common errors of all nodes from this part, else 0. */
static inline unsigned
p2pi_correlation(const p2p_compressor_constants *part)
{
    return part->traits & (P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_CORRELATED) &&
                   !(part->traits & P2P_COMPRESSOR_LOSSLESS)
               ? P2P_COMPRESSOR_CORRELATED
               : 0;
}

/** Add the constants of a sparsifier that keeps each entry with probability p, and does not scale it. */
static inline void
p2pi_sampling(p2p_compressor_constants *k, double p)
{
    p2pi_contractive(k, p);
    k->bias = 1 - p;
    k->variance = p * (1 - p);
}

/* ---- decoding */

/** Where decoded values go. */
typedef struct {
    p2p_vec y; /* data NULL: the bytes are only checked */
    bool add;  /* y += a v instead of y = v */
    double a;
    double factor; /* v = factor times the decoded value */
    bool trusted;  /* the bytes have been accepted before */
} p2pi_target;

/* ---- what a scheme does; arrays have the codec's dimension and type */

/** If one of the first five functions is NULL, the first operand does the work. Call them through operand.h. */
typedef struct {
    /** buf[0..*len) = the message of x; buf holds c->info.bound bytes. Memory moves on only if it succeeds. */
    p2p_status (*encode)(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len);

    /** Check the message and, when all of it is accepted, give the values to the target. P2P_EPROTO. */
    p2p_status (*decode)(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len,
                         const p2pi_target *t);

    /** Between the message and the self-describing frame. NULL without an operand: the message is a frame. */
    p2p_status (*frame)(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len, uint8_t *buf,
                        size_t *frame_len);
    p2p_status (*unframe)(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len,
                          uint8_t *buf, size_t *lean_len);

    /** Bits of an accepted message as papers count them. NULL without an operand: bits_nominal. */
    double (*nominal)(const p2pi_codec *c, const uint8_t *buf, size_t len);

    /** Set c->info.stage for the round. NULL: they are the same in every round. */
    void (*stages)(p2pi_codec *c, const p2p_message_context *env);
    /** Equal parts of a stage, one behind the other, that differ in size of entries: columns. NULL: one. */
    size_t (*blocks)(const p2pi_codec *c, size_t stage);

    /**
     * Collective execution, used only if no stage of c->info is P2PI_REDUCE_NONE. buf holds the stage's bytes. x is
     * passed in stage 0 and remains valid for as long as p2pi_collective_emit requires. absorb validates the data
     * from other nodes (P2P_EPROTO), and its buffer stays unchanged until finish.
     */
    p2p_status (*emit)(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf);
    p2p_status (*absorb)(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf);
    /** y = the vector every node holds (the mean of what nodes sent); residual = x - own contribution, or no data. */
    p2p_status (*finish)(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual);
} p2pi_scheme;

/* ---- the vtable of a compressor */

typedef struct {
    p2p_component_info entry;
    uint8_t family;                              /* number in frames, never reused; 0: the operand's */
    const struct p2pi_sparsifier_vt *sparsifier; /* may be the first part of a pipeline */
    const struct p2pi_quantiser_vt *quantiser;   /* may be the last */
    const p2pi_scheme *scheme;                   /* neither */
    size_t operands;                             /* compressors in parentheses behind the name of a scheme */
    bool follows;                                /* C+NAME:options is another way to write NAME(C,options) */
    unsigned traits;                             /* see compressor_traits.h */
    size_t work; /* bytes of the member's own struct, which it finds zeroed in `work` */
    /**
     * Open a scheme: check the options, fill c->info, take state and scratch from the arena. c->info starts without
     * constants and collective stages. The caller checks the arena afterwards, so the function needs to check only
     * memory that it touches itself.
     */
    p2p_status (*open)(p2pi_codec *c, p2pi_arena *arena);
} p2pi_compressor_vt;

/* ---- an opened compressor, or an operand of one */

enum { P2PI_OPERANDS_MAX = 2 };

/** A part of a spec: a member and its parsed options. */
typedef struct {
    const p2pi_compressor_vt *member;
    void *param;
} p2pi_choice;

struct p2pi_codec {
    const p2pi_scheme *scheme;
    p2p_vector_shape shape;
    p2pi_layers layers;
    p2pi_choice part[2]; /* a pipeline's sparsifier and quantiser; a scheme's own options in the first */
    p2pi_codec *operand[P2PI_OPERANDS_MAX];
    unsigned comp;  /* random streams of parts are numbered from here */
    p2pi_real real; /* wire format of a scheme's reals: option vt */
    bool absorbed;  /* the last collective stage has been accepted */
    p2pi_codec_info info;
    void *work;            /* the scheme's own, from the arena */
    const double *weights; /* of the entries, for the next message; NULL: equal weights */
    p2pi_echo *echo;       /* of the current message; NULL: it is not wanted */
};

/** Open the compressor that a spec names, in an arena; with shape NULL only read the text. P2P_EPARSE, P2P_EINVAL,
 * P2P_ENOMEM. */
p2p_status p2pi_codec_open(p2pi_codec **out, const char *spec, const p2p_vector_shape *shape, p2pi_arena *arena);
/** As p2pi_codec_open, for a vector with layers. They are borrowed. */
p2p_status p2pi_codec_open_layered(p2pi_codec **out, const char *spec, const p2p_vector_shape *shape,
                                   p2pi_layers layers, p2pi_arena *arena);

/**
 * What is known at both ends of how much the entries matter, for messages from now on: dim numbers, borrowed, or
 * NULL. Nested compressors do not get it.
 */
void p2pi_compressor_weigh(p2p_compressor *self, const double *weights);

/** Canonical text of an opened compressor. */
void p2pi_codec_format(const p2pi_codec *c, char *text, size_t cap);

/** As p2pi_compressor_traits. */
unsigned p2pi_codec_traits(const p2pi_codec *c);

/** Entry i of compressors.def; NULL past the last. */
const p2p_component_info *p2pi_compressor_entry(size_t i);

#endif
