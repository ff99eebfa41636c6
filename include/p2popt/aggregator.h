/* Rules that combine the vectors of a node and its neighbours, some of which may be Byzantine. */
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

/** A rule opened for a number of vectors, a dimension and a type; holds work memory, so one thread at a time. */
typedef struct p2p_aggregator p2p_aggregator;

/**
 * Open a rule.
 *
 * @param out   set to the new rule, owned by the caller; NULL on error.
 * @param spec  "mean", "trimmed-mean:f=1", or with pre-aggregators before it "nnm|trimmed-mean:f=1";
 *              p2popt-aggregators(7) has them all.
 * @param count most neighbours' vectors that apply will be given; 0 is allowed.
 * @param dim   entries of every vector, at least 1.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL (the message lists what is allowed, or says how many vectors the rule
 *         needs for its f and what its breakdown point is); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_aggregator_new(p2p_aggregator **out, const char *spec, size_t count, size_t dim,
                                      p2p_dtype type);

/** Free a rule and set the pointer to NULL; NULL is accepted. */
P2P_API void p2p_aggregator_destroy(p2p_aggregator **self);

/**
 * z = rule(own; vectors).
 *
 * A vector with an entry that is NaN, infinite or of magnitude above 1e150 (P2P_F32: 1e18) is refused before
 * the rule. Its sender counts as absent: f decreases by one,
 * and the weight of the vector is added to the weight of `own`.
 *
 * @param own     this node's vector; own.data NULL at a hub that has none.
 * @param count   number of vectors, at most the count given to p2p_aggregator_new; with 0, z = own.
 * @param vectors count vectors of the dimension and type the rule was opened for.
 * @param weights count + 1 numbers >= 0 of sum 1: own (0 without one), then one per vector. NULL: equal.
 * @param z       result; may be the memory of own or of one of the vectors.
 * @return P2P_OK;
 *         P2P_EINVAL   own is not finite, or a shape or a weight is outside what is said above;
 *         P2P_ENOTSUP  too few vectors are left for the rule and its f: go on without mixing this round.
 * On error z is unchanged. No allocation. Same input, same bits, on any machine. Cost: p2popt-aggregators(7).
 */
P2P_API p2p_status p2p_aggregator_apply(p2p_aggregator *self, p2p_view own, size_t count, const p2p_view *vectors,
                                        const double *weights, p2p_vec z);

/* ---- a program's own rules */

/** What a rule is given. */
typedef struct {
    size_t size;             /* of this struct in the library */
    size_t count;            /* vectors, at least as many as the rule's table asks for */
    const p2p_view *vectors; /* of one dimension and type, finite; the node's own first, where there is one */
    const double *weights;   /* of the vectors; those of refused ones are missing */
    int own;                 /* whether vectors[0] is the node's own */
    size_t attackers;        /* option f minus the number of refused vectors */
    uint64_t seed;           /* equal at all nodes */
    uint32_t round;          /* for draws that are equal at all nodes */
    void *work;              /* count times the table's work_size bytes, aligned for any type */
} p2p_aggregator_input;

/**
 * A rule: one table, used in specs by its name, with pre-aggregators before it as any rule.
 *
 * An option "f" of type P2P_OPT_INT is the maximum number of Byzantine vectors.
 */
typedef struct {
    size_t size; /* sizeof(p2p_aggregator_vt) */
    p2p_entry entry;
    unsigned least_f, least; /* least number of vectors: least_f * f + least */
    const char *breakdown;   /* breakdown point, such as "1/2", for error messages */
    size_t work_size;        /* bytes of work memory for each vector; 0: none */
    /**
     * z = rule(in). Before the call z has the rule's last answer, 0 at first, which is part of checkpoints; it is the
     * memory of no input. The same input must give the same bits at every node. No allocation.
     * A result that is not finite fails the node with P2P_EUSER.
     */
    void (*apply)(const void *param, const p2p_aggregator_input *in, p2p_vec z);
} p2p_aggregator_vt;

/**
 * Register a rule beside the built-in ones, before any node is made; the table must outlive its use.
 *
 * @return P2P_OK; P2P_EINVAL: a required member is missing, or the name is taken; P2P_ENOSPC: 32 are registered.
 */
P2P_API p2p_status p2p_aggregator_register(const p2p_aggregator_vt *table);

#ifdef __cplusplus
}
#endif
#endif
