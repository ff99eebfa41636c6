/*
 * Aggregators, which combine the vectors of several nodes, some of which may be Byzantine. p2popt-aggregators(7)
 * gives the guarantee, cost and source of each.
 */
#ifndef P2POPT_AGGREGATOR_H
#define P2POPT_AGGREGATOR_H

#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An aggregator for vectors of a fixed dimension and type. It has workspace, so use it on one thread at a time. */
typedef struct p2p_aggregator p2p_aggregator;

/**
 * Create an aggregator.
 *
 * @param out receives the aggregator, which the caller frees with p2p_aggregator_destroy, or NULL on error.
 * @param spec a name with options, such as "mean" or "trimmed-mean:f=1", optionally preceded by pre-aggregators, as
 *     in "nnm|trimmed-mean:f=1". See p2popt-aggregators(7).
 * @param count the maximum number of vectors per call, not counting the node's own. It may be 0.
 * @param dim the number of entries in each vector, at least 1.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL if `spec` is invalid or there are too few vectors to tolerate f attackers;
 *     P2P_ENOMEM.
 */
P2P_API p2p_status p2p_aggregator_new(p2p_aggregator **out, const char *spec, size_t count, size_t dim,
                                      p2p_dtype type);

/** Free an aggregator and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_aggregator_destroy(p2p_aggregator **self);

/**
 * Aggregate a node's vector with those of its neighbours. The call allocates no memory, and the same sequence of
 * inputs gives bitwise identical results on every machine.
 *
 * A neighbour's vector is discarded if any entry is NaN, infinite, or larger in magnitude than 1e150 (1e18 for
 * P2P_F32). Each discarded vector reduces the assumed number of attackers f by one, and its weight goes to `own`.
 *
 * @param own this node's vector. Its `data` is NULL at a server that contributes none.
 * @param count the number of `vectors`, at most that given to p2p_aggregator_new. If it is 0, the result is `own`.
 * @param vectors the neighbours' vectors, with the aggregator's dimension and type.
 * @param weights count + 1 non-negative weights that sum to 1, or NULL for equal weights. The first belongs to `own`,
 *     and is 0 if there is no such vector.
 * @param z receives the result, and may be one of the inputs. It is unchanged on error.
 * @return P2P_OK; P2P_EINVAL if `own` is not finite, or a dimension, type or weight is invalid; P2P_ENOTSUP if too
 *     few vectors remain to tolerate f attackers, in which case skip the aggregation for this round.
 */
P2P_API p2p_status p2p_aggregator_apply(p2p_aggregator *self, p2p_view own, size_t count, const p2p_view *vectors,
                                        const double *weights, p2p_vec z);

/* ---- custom aggregators */

/** The input to a custom aggregator, which is valid only during the call. */
typedef struct {
    size_t size;             /* the library's size of this struct */
    size_t count;            /* number of vectors, at least the minimum that the aggregator declares */
    const p2p_view *vectors; /* finite vectors, all of the same dimension and type */
    const double *weights;   /* one weight per vector, omitting those of discarded vectors */
    int own;                 /* 1: vectors[0] is this node's vector */
    size_t attackers;        /* the option f minus the number of discarded vectors */
    uint64_t seed;           /* the same at all nodes */
    uint32_t round;          /* use it with `seed` to draw the same random numbers at all nodes */
    void *work;              /* count * work_size bytes of workspace, aligned for any type */
} p2p_aggregator_input;

/**
 * The definition of a custom aggregator. Once registered, it can be selected by name and combined with
 * pre-aggregators like a built-in one. The name, the help text, `breakdown` and `apply` are required.
 *
 * If it has an option "f" of type P2P_OPT_INT, that option is taken as the maximum number of Byzantine vectors.
 */
typedef struct {
    size_t size;              /* sizeof(p2p_aggregator_definition) */
    p2p_component_info entry; /* name, help text and options */
    /** With f attackers, the aggregator requires at least vectors_per_attacker * f + extra_vectors vectors. */
    unsigned vectors_per_attacker, extra_vectors;
    const char *breakdown; /* breakdown point, such as "1/2", for error messages */
    size_t work_size;      /* bytes of workspace per vector, or 0 */
    /**
     * Store the aggregate in z, given the parsed options in `param`. On entry, z holds the previous result, which is
     * initially zero and is saved in checkpoints. It never overlaps an input. The callback must not allocate memory,
     * and must give bitwise identical results for the same input at every node. A non-finite result makes the node
     * fail with P2P_EUSER.
     */
    void (*apply)(const void *param, const p2p_aggregator_input *in, p2p_vec z);
} p2p_aggregator_definition;

/**
 * Register a custom aggregator. Call this before creating any node. The struct is copied, but the strings and options
 * that it points to must remain valid.
 *
 * @return P2P_OK; P2P_EINVAL if a required member is missing or the name is taken; P2P_ENOSPC if 32 custom
 *     aggregators are already registered.
 */
P2P_API p2p_status p2p_aggregator_register(const p2p_aggregator_definition *definition);

#ifdef __cplusplus
}
#endif
#endif
