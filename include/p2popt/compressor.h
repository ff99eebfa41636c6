/*
 * Compressors, which encode a vector as bytes by quantisation, sparsification or other means. C(x) denotes the result
 * of encoding and then decoding x. p2popt-compressors(7) and p2popt-compressors-extra(7) give the definition and
 * source of each compressor.
 */
#ifndef P2POPT_COMPRESSOR_H
#define P2POPT_COMPRESSOR_H

#include <p2popt/option.h>
#include <p2popt/random.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Flags for the `traits` member of p2p_compressor_constants. */
enum {
    P2P_COMPRESSOR_UNBIASED = 1,    /* E C(x) = x, E||C(x) - x||^2 <= omega ||x||^2 */
    P2P_COMPRESSOR_CONTRACTIVE = 2, /* E||C(x) - x||^2 <= (1 - delta) ||x||^2 */
    P2P_COMPRESSOR_ABSOLUTE = 4,    /* E||C(x) - x||^2 <= error2 within a fixed range, which env->scale scales */
    P2P_COMPRESSOR_LINEAR = 8,      /* the payloads of several nodes can be added */
    P2P_COMPRESSOR_ADDITIVE = 16,   /* integer codes can be added if they use the same scale */
    P2P_COMPRESSOR_SHARED = 32,     /* the support or basis of a message is derived from the seed */
    P2P_COMPRESSOR_STATEFUL = 64,   /* keeps state between rounds */
    P2P_COMPRESSOR_SPARSE = 128,    /* p2p_compressor_axpy costs O(entries sent) */
    P2P_COMPRESSOR_RANDOM = 256,    /* draws random numbers */
    P2P_COMPRESSOR_LOSSLESS = 512,  /* C(x) = x */
    P2P_COMPRESSOR_ADAPTIVE =
        2048,                      /* its state is a statistic rather than a compression error, so it may be nested */
    P2P_COMPRESSOR_TRACKED = 1024, /* decoding is stateful too, so a receiver needs one compressor per sender */
    P2P_COMPRESSOR_CORRELATED =
        8192, /* not linear, but all nodes drop the same entries, so errors do not average out */
    P2P_COMPRESSOR_REDUCIBLE = 4096, /* all-reducible: intermediate nodes add messages without decoding them */
    P2P_COMPRESSOR_MAX_NORM = 16384  /* quantises relative to max |x_i|, which therefore bounds each entry's error */
};

/** The dimension and element type of the vectors that a compressor handles. This struct never changes. */
typedef struct {
    size_t dim;
    p2p_dtype type;
    size_t nodes; /* number of nodes in the swarm, or 1 if that is irrelevant */
} p2p_vector_shape;

/**
 * The context of a message, which determines its random numbers and its scale. The decoder must use the same values
 * as the encoder. This struct never changes.
 */
typedef struct {
    uint64_t seed;
    uint32_t node, round, slot; /* the sender's rank, the round, and an index for its messages in that round */
    double scale;               /* the scale s_k for methods with dynamic scaling, such as Dyna-COLD; otherwise 1 */
} p2p_message_context;

/**
 * The traits and error bounds of a compressor for a given shape. Constants that do not apply are NaN. For a
 * P2P_COMPRESSOR_STATEFUL wrapper, they describe the inner compressor, so they bound the error of one message but
 * guarantee nothing about a sequence.
 */
typedef struct {
    size_t size;         /* the library's size of this struct */
    unsigned traits;     /* P2P_COMPRESSOR_UNBIASED and the flags that follow it */
    double omega, delta; /* as defined for P2P_COMPRESSOR_UNBIASED and P2P_COMPRESSOR_CONTRACTIVE */
    double error2;       /* with P2P_COMPRESSOR_ABSOLUTE: the bound on the mean squared error at scale 1 */
    double range;        /* with P2P_COMPRESSOR_ABSOLUTE: the largest |x_i| for which `error2` holds at scale 1 */
    double bits_nominal; /* theoretical bits per nonzero message, as in papers; NaN if data-dependent */
    /* For biased random compressors: ||E C(x) - x|| <= bias ||x||, and E||C(x) - E C(x)||^2 <= variance ||x||^2. */
    double bias, variance;
} p2p_compressor_constants;

/** A compressor for vectors of a fixed shape. It has workspace, so use it on one thread at a time. */
typedef struct p2p_compressor p2p_compressor;

/**
 * Create a compressor.
 *
 * @param out receives the compressor, which the caller frees with p2p_compressor_destroy.
 * @param spec a name with options such as "qinf:bits=2", a chain such as "topk:k=1%+qinf:bits=4", or a wrapper such
 *     as "ef14(sign)". See p2popt-compressors(7).
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL if `spec` or `shape` is invalid; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_compressor_new(p2p_compressor **out, const char *spec, const p2p_vector_shape *shape);
/** Free a compressor and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_compressor_destroy(p2p_compressor **self);

/** Return the traits and error bounds of a compressor. The result belongs to the compressor. */
P2P_API const p2p_compressor_constants *p2p_compressor_constants_of(const p2p_compressor *self);

/**
 * Return the buffer size in bytes that p2p_compressor_encode requires. This is the maximum message length plus a few
 * bytes of padding that the encoder may overwrite.
 */
P2P_API size_t p2p_compressor_bound(const p2p_compressor *self);

/**
 * Access a state vector of a P2P_COMPRESSOR_STATEFUL compressor, to save or restore it.
 *
 * @param index the number of the vector, counting from 0.
 * @param name receives its name, a static string.
 * @param value receives the vector, which belongs to the compressor but may be modified.
 * @return 1, or 0 if `index` is past the last vector.
 */
P2P_API int p2p_compressor_state(const p2p_compressor *self, size_t index, const char **name, p2p_vec *value);

/**
 * Compress a vector into a message. The message is not self-describing, so the receiver needs a compressor with the
 * same spec and shape. The call allocates no memory. On a given machine, the same input, state and `env` always
 * produce the same bytes.
 *
 * @param x a finite vector with the compressor's dimension and type.
 * @param env the context of the message, with this node's rank as the sender.
 * @param buf `cap` bytes that do not overlap x.
 * @param len receives the length of the message in bytes.
 * @return P2P_OK; P2P_EINVAL if x has the wrong shape, is not finite or has a norm too large for the wire format, or
 *     if env->scale is needed but not positive; P2P_ENOSPC if `cap` is less than p2p_compressor_bound.
 */
P2P_API p2p_status p2p_compressor_encode(p2p_compressor *self, p2p_view x, const p2p_message_context *env,
                                         uint8_t *buf, size_t cap, size_t *len);

/**
 * Decode a message into y = C(x). The bytes need not be trusted, and y is unchanged unless the whole message is
 * valid.
 *
 * @param env the context with which the sender encoded the message.
 * @return P2P_OK; P2P_EINVAL if y has the wrong dimension or type; P2P_EPROTO if the message is malformed.
 */
P2P_API p2p_status p2p_compressor_decode(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf,
                                         size_t len, p2p_vec y);

/**
 * Compute y += a C(x) directly from a message. The result is bitwise identical to decoding and then adding, but a
 * P2P_COMPRESSOR_SPARSE compressor needs only O(entries sent) time.
 *
 * @param trusted 1 skips validation, which is safe only for bytes that p2p_compressor_encode produced or
 *     p2p_compressor_decode accepted.
 * @return as for p2p_compressor_decode.
 */
P2P_API p2p_status p2p_compressor_axpy(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf,
                                       size_t len, int trusted, double a, p2p_vec y);

/* ---- custom compressors */

/** The context passed to a custom compressor's `encode` and `decode` callbacks. */
typedef struct {
    size_t size;       /* the library's size of this struct */
    const void *param; /* the parsed options */
    p2p_random random; /* this message's random stream, which is the same in `encode` and `decode` */
    p2p_random shared; /* a random stream that is also the same for all senders in this round */
    void *work;        /* dim * work_size bytes, aligned for any type and not preserved between calls */
} p2p_compressor_call;

/**
 * The definition of a stateless custom compressor. Once registered, it can be selected by name, including inside
 * wrappers such as ef14(NAME), but cannot be chained with "+". Its callbacks may run on several threads at once.
 */
typedef struct {
    size_t size;              /* sizeof(p2p_compressor_definition) */
    p2p_component_info entry; /* name, help text and options */
    size_t work_size;         /* bytes of workspace per vector entry, or 0 */
    /**
     * Validate the options and set *bound to the maximum message length in bytes. On entry, `constants` has no traits
     * and all its numbers are NaN. Set `omega` if the compressor is unbiased and `delta` if it is contractive, and
     * the library adds the corresponding traits. You may also set P2P_COMPRESSOR_RANDOM, P2P_COMPRESSOR_CORRELATED
     * and P2P_COMPRESSOR_LOSSLESS.
     */
    p2p_status (*open)(const void *param, const p2p_vector_shape *shape, size_t *bound,
                       p2p_compressor_constants *constants);
    /** Encode x, whose entries are finite, into the `bound` bytes at buf. Set *len to the length used, at least 1. */
    p2p_status (*encode)(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len);
    /**
     * Decode a message of 1 to `bound` bytes into y, which is zero on entry. The bytes come from another node, so
     * validate the length and every index. The message is rejected if you return an error with p2p_fail, or if y has
     * a non-finite entry.
     */
    p2p_status (*decode)(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y);
} p2p_compressor_definition;

/**
 * Register a custom compressor. Call this before creating any node. The struct is copied, but the strings and options
 * that it points to must remain valid. A message's nominal size is 8 bits per byte unless `open` sets `bits_nominal`.
 *
 * @return P2P_OK; P2P_EINVAL if a required member is missing or the name is taken; P2P_ENOSPC if 32 custom
 *     compressors are already registered.
 */
P2P_API p2p_status p2p_compressor_register(const p2p_compressor_definition *definition);

#ifdef __cplusplus
}
#endif
#endif
