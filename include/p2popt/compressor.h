/*
 * Compressors, which encode a vector as bytes by quantisation, sparsification or other means. C(x) denotes the result
 * of encoding and then decoding x. p2popt-compressors(7) and p2popt-compressors-extra(7) give the definition and
 * source of each compressor.
 */
#ifndef P2POPT_COMPRESSOR_H
#define P2POPT_COMPRESSOR_H

#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Flags for the `traits` member of p2p_compressor_constants. */
enum {
    P2P_UNBIASED = 1,      /* E C(x) = x, E||C(x) - x||^2 <= omega ||x||^2 */
    P2P_CONTRACTIVE = 2,   /* E||C(x) - x||^2 <= (1 - delta) ||x||^2 */
    P2P_ABSOLUTE = 4,      /* E||C(x) - x||^2 <= error2 within a fixed range, which env->scale scales */
    P2P_LINEAR = 8,        /* the payloads of several nodes can be added */
    P2P_ADDITIVE = 16,     /* integer codes can be added if they use the same scale */
    P2P_SHARED = 32,       /* the support or basis of a message is derived from the seed */
    P2P_STATEFUL = 64,     /* keeps state between rounds */
    P2P_SPARSE = 128,      /* p2p_compressor_axpy costs O(entries sent) */
    P2P_RANDOM = 256,      /* draws random numbers */
    P2P_LOSSLESS = 512,    /* C(x) = x */
    P2P_ADAPTIVE = 2048,   /* its state is a statistic rather than a compression error, so it may be nested */
    P2P_TRACKED = 1024,    /* decoding is stateful too, so a receiver needs one compressor per sender */
    P2P_CORRELATED = 8192, /* not linear, but all nodes drop the same entries, so errors do not average out */
    P2P_REDUCIBLE = 4096,  /* all-reducible: intermediate nodes add messages without decoding them */
    P2P_MAX_NORM = 16384   /* quantises relative to max |x_i|, which therefore bounds each entry's error */
};

/** The dimension and element type of the vectors that a compressor handles. This struct never changes. */
typedef struct {
    size_t dim;
    p2p_dtype type;
    size_t nodes; /* number of nodes in the swarm, or 1 if that is irrelevant */
} p2p_shape;

/**
 * The context of a message, which determines its random numbers and its scale. The decoder must use the same values
 * as the encoder. This struct never changes.
 */
typedef struct {
    uint64_t seed;
    uint32_t node, round, slot; /* the sender's rank, the round, and an index for its messages in that round */
    double scale;               /* the scale s_k for methods with dynamic scaling, such as Dyna-COLD; otherwise 1 */
} p2p_env;

/**
 * The traits and error bounds of a compressor for a given shape. Constants that do not apply are NaN. For a
 * P2P_STATEFUL wrapper, they describe the inner compressor, so they bound the error of one message but guarantee
 * nothing about a sequence.
 */
typedef struct {
    size_t size;         /* the library's size of this struct */
    unsigned traits;     /* P2P_UNBIASED and the flags that follow it */
    double omega, delta; /* as defined for P2P_UNBIASED and P2P_CONTRACTIVE */
    double error2;       /* with P2P_ABSOLUTE: the bound on the mean squared error at scale 1 */
    double range;        /* with P2P_ABSOLUTE: the largest |x_i| for which `error2` holds at scale 1 */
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
P2P_API p2p_status p2p_compressor_new(p2p_compressor **out, const char *spec, const p2p_shape *shape);
/** Free a compressor and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_compressor_destroy(p2p_compressor **self);

/** Return the traits and error bounds of a compressor. The result belongs to the compressor. */
P2P_API const p2p_compressor_constants *p2p_compressor_constants_of(const p2p_compressor *self);

/**
 * Bound the error of an unbiased compressor in the norm of a positive definite matrix M.
 *
 * @param diagonal the dim diagonal entries of M, to which the compressor "steps" adapts; see p2p_basis.
 * @param largest the largest eigenvalue of M.
 * @param omega receives the variance parameter omega of the adapted compressor.
 * @return a constant S such that E (C(x) - x)'M(C(x) - x) <= S ||x||^2.
 */
P2P_API double p2p_compressor_weighted_error(const p2p_compressor *self, const double *diagonal, double largest,
                                             double *omega);

/**
 * Return the buffer size in bytes that p2p_compressor_encode requires. This is the maximum message length plus a few
 * bytes of padding that the encoder may overwrite.
 */
P2P_API size_t p2p_compressor_bound(const p2p_compressor *self);

/**
 * Access a state vector of a P2P_STATEFUL compressor, to save or restore it.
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
P2P_API p2p_status p2p_compressor_encode(p2p_compressor *self, p2p_view x, const p2p_env *env, uint8_t *buf,
                                         size_t cap, size_t *len);

/**
 * Decode a message into y = C(x). The bytes need not be trusted, and y is unchanged unless the whole message is
 * valid.
 *
 * @param env the context with which the sender encoded the message.
 * @return P2P_OK; P2P_EINVAL if y has the wrong dimension or type; P2P_EPROTO if the message is malformed.
 */
P2P_API p2p_status p2p_compressor_decode(p2p_compressor *self, const p2p_env *env, const uint8_t *buf, size_t len,
                                         p2p_vec y);

/**
 * Compute y += a C(x) directly from a message. The result is bitwise identical to decoding and then adding, but a
 * P2P_SPARSE compressor needs only O(entries sent) time.
 *
 * @param trusted 1 skips validation, which is safe only for bytes that p2p_compressor_encode produced or
 *     p2p_compressor_decode accepted.
 * @return as for p2p_compressor_decode.
 */
P2P_API p2p_status p2p_compressor_axpy(p2p_compressor *self, const p2p_env *env, const uint8_t *buf, size_t len,
                                       int trusted, double a, p2p_vec y);

/* ---- symmetric matrices */

/**
 * Pack a symmetric matrix into the vector form that matrix compressors expect. The upper triangle of the row-major
 * n x n matrix is stored row by row in n (n + 1) / 2 entries. Off-diagonal entries are multiplied by sqrt(2), so that
 * the vector's Euclidean norm equals the Frobenius norm. If `packed` is shorter, it receives only the leading
 * entries.
 */
P2P_API void p2p_symmetric_pack(size_t n, const double *matrix, p2p_vec packed);
/** Unpack a vector from p2p_symmetric_pack into a full n x n matrix. If it is short, the missing entries are 0. */
P2P_API void p2p_symmetric_unpack(size_t n, p2p_view packed, double *matrix);

#ifdef __cplusplus
}
#endif
#endif
