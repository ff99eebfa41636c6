/*
 * Common code for low-rank compressors, which send a matrix as the product of two thin factors, out = P Q', with
 * error feedback: V = x + e, e = V - out. The vector is viewed as a row-major rows x cols matrix, padded with zeros.
 *
 * A message normally contains both factors, so receivers need no state. The whole vector is sent instead in refresh
 * rounds, and when the factors would be no shorter. Both ends can tell which form is used from the round number.
 */
#ifndef P2PI_LOW_RANK_H
#define P2PI_LOW_RANK_H

#include "core/compress/frames/reals_frame.h"

typedef struct p2pi_low_rank p2pi_low_rank;

/**
 * Vtable for computing P and Q from V, either directly or in stages that are summed over all nodes. NULL entries are
 * skipped.
 */
typedef struct {
    /** Before the first message. */
    void (*start)(p2pi_low_rank *self, const p2p_message_context *env);
    void (*factor)(p2pi_low_rank *self, const p2p_message_context *env);
    /** Reals of a stage of this round; 0: there is no such stage. */
    size_t (*count)(const p2pi_low_rank *self, const p2p_message_context *env, size_t stage);
    /** This node's part; the last stage's is a factor. */
    void (*emit)(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, double *out);
    void (*absorb)(p2pi_low_rank *self, const p2p_message_context *env, size_t stage, const double *mean);
    /** Whether the factor of the last stage is P, not Q. */
    bool (*ends_in_p)(const p2pi_low_rank *self, const p2p_message_context *env);
    /** After a message of the whole of V, or of its mean over the nodes. */
    void (*refresh)(p2pi_low_rank *self);
} p2pi_low_rank_vt;

typedef enum {
    P2PI_MEMORY_COMMON, /* e = V - out */
    P2PI_MEMORY_OWN,    /* e = V - P Q', computed with this node's contribution to the last stage */
    P2PI_MEMORY_NONE
} p2pi_low_rank_memory;

/** Results and scratch of p2pi_svd_of. */
typedef struct {
    double *matrix, *value, *left, *left_t, *right_t, *work;
    int *iwork, lwork;
} p2pi_svd;

/** A codec's work, or its first member. Factors are stored column by column: column j of P from p + j rows on. */
struct p2pi_low_rank {
    const p2pi_low_rank_vt *vt;
    const void *param;
    p2p_vector_shape shape;
    size_t rows, cols, rank;
    size_t tau;   /* rounds between refreshes; 0: none */
    size_t start; /* round of the first refresh; earlier rounds send the whole of V */
    bool drops;   /* a refresh discards e */
    bool whole;   /* always */
    p2pi_low_rank_memory memory;
    p2pi_reals_frame factors, dense;
    p2p_vec v;             /* e between rounds, V within a round; zeros follow up to rows x cols entries */
    double *p, *q;         /* rank columns each */
    double *got_p, *got_q; /* those of a message */
    double *reals;         /* of a message or a stage */
    void *typed[2];        /* scratch for two factors in the element type */
    double *mine;          /* local contribution to the last stage */
    p2p_vec value;         /* of a whole message */
    /* 1 after `start`. Part of the saved state, so that a restored codec does not start again */
    double begun;
    p2pi_svd svd; /* if the member opens it */
};

/** Options that all members have, at the start of their parameters. */
typedef struct {
    int64_t rank, rows, memory, vt;
} p2pi_low_rank_param;

/** Sizes, frames, scratch and the memory. The member's `open` sets tau and adds its state. */
p2pi_low_rank *p2pi_low_rank_open(p2pi_codec *c, p2pi_arena *arena, const p2pi_low_rank_vt *vt);

p2p_status p2pi_low_rank_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len);
p2p_status p2pi_low_rank_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len,
                                const p2pi_target *t);
double p2pi_low_rank_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len);

/* low_rank_collective.c: the scheme of members with stages. */
extern const p2pi_scheme p2pi_low_rank_scheme;

/** Whether the round sends the whole of V. */
bool p2pi_low_rank_is_whole(const p2pi_low_rank *self, const p2p_message_context *env);
/** Call `refresh` of the member if this round has one. V must be the whole message. */
void p2pi_low_rank_refresh(p2pi_low_rank *self, const p2p_message_context *env);
/** V = x + e, and what comes before the first message. P2P_EINVAL: an entry is not finite. */
p2p_status p2pi_low_rank_take(p2pi_low_rank *self, p2p_view x, const p2p_message_context *env);

/* low_rank_products.c */

/** out = V factor, or V' factor if transposed. The factor has at most min(rows, cols) columns. */
void p2pi_low_rank_times(const p2pi_low_rank *self, bool transposed, const double *factor, size_t columns,
                         double *out);
/** Give the first dim entries of P Q' to the target, or subtract them from y. */
void p2pi_low_rank_give(const p2pi_low_rank *self, const double *p, const double *q, const p2pi_target *t);
void p2pi_low_rank_subtract(const p2pi_low_rank *self, const double *p, const double *q, p2p_vec y);
/** Returns the index of the first entry of P Q' that is not finite, or dim. */
size_t p2pi_low_rank_first_bad(const p2pi_low_rank *self, const double *p, const double *q);

/**
 * Orthonormal columns that span those of m, n entries each: thin QR with a positive diagonal, by Gram-Schmidt done
 * twice; a column whose diagonal entry is at most 2^-40 of the largest becomes 0.
 */
void p2pi_orthonormalise(double *m, size_t n, size_t columns);

/**
 * Singular vectors of V, thin: row i of left_t and of right_t belongs to the i-th largest of value; min(rows, cols)
 * of each. Each right one, or with `by_left` each left one, has its largest entry positive, the
 * first of equals.
 */
p2p_status p2pi_svd_open(p2pi_svd *self, const p2pi_low_rank *m, p2pi_arena *arena);
void p2pi_svd_of(p2pi_svd *self, const p2pi_low_rank *m, bool by_left);

/** Standard normals of the init stream. */
void p2pi_low_rank_normals(const p2p_message_context *env, uint32_t node, uint32_t round, size_t rows, size_t columns,
                           double *m);

/* Rows of option tables. */
#define P2PI_OPTIONS_LOW_RANK                                                                                        \
    { "rank",                                                                                                        \
      P2P_OPT_INT,                                                                                                   \
      "4",                                                                                                           \
      "1",                                                                                                           \
      "1024",                                                                                                        \
      "rank, limited by the size of the matrix",                                                                     \
      offsetof(p2pi_low_rank_param, rank) },                                                                         \
    {                                                                                                                \
        "rows", P2P_OPT_INT, "0", "0", "4294967295", "number of matrix rows; 0: roughly square",                     \
            offsetof(p2pi_low_rank_param, rows)                                                                      \
    }
#define P2PI_OPTION_MEMORY                                                                                           \
    {                                                                                                                \
        "memory", P2P_OPT_CHOICE, "common", "common|own|none", NULL,                                                 \
            "error feedback relative to the shared result, the local result, or none",                               \
            offsetof(p2pi_low_rank_param, memory)                                                                    \
    }

#endif
