/* Internals of maxnorm and multiscale that are shared by point-to-point messages and the all-reduce. */
#ifndef P2PI_MAX_NORM_H
#define P2PI_MAX_NORM_H

#include "core/compress/compress_draws.h"
#include "core/compress/pipeline/pipeline.h"

enum { P2PI_SCALES_MAX = 16 };

typedef struct {
    int64_t level;
    p2p_text levels;
    p2p_count k;
    int64_t norm, scale, code, dither, vt;
} p2pi_max_norm_param;

/** A codec's work; its operand is the pipeline that measures, and makes messages. */
typedef struct {
    const p2pi_max_norm_param *o;
    size_t count;
    uint32_t level[P2PI_SCALES_MAX]; /* ascending */
    unsigned comp, dither;
    p2pi_subset subset;
    /* collective execution: */
    p2p_view x, y;       /* this node's vector, and its quantised entries; borrowed */
    uint8_t *scale;      /* of each: this node's, then the smallest */
    double norm;         /* this node's, then the largest */
    const uint8_t *sums; /* of the codes of all nodes */
} p2pi_max_norm;

/* The following functions take one chunk. A field is a code plus level[0], so it is not negative. */

/** Find the finest scale of each entry at which its code is at most level[0]. */
void p2pi_max_norm_scales(const p2pi_max_norm *w, double norm, p2p_view y, uint32_t *scale);
/** Get the fields of y, which begins at entry `at` of the vector. */
void p2pi_max_norm_quantise(const p2pi_max_norm *w, const p2p_message_context *env, double norm, size_t at,
                            p2p_view y, const uint32_t *scale, uint32_t *field);
/** Decode the sums of the fields of some nodes to their mean. */
void p2pi_max_norm_mean(const p2pi_max_norm *w, double norm, size_t nodes, const uint32_t *scale, const uint32_t *sum,
                        p2p_vec y);

/* max_norm_collective.c: the collective stages, and the scheme's functions. */
void p2pi_max_norm_stages(p2pi_codec *c, const p2pi_max_norm *w);
p2p_status p2pi_max_norm_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf);
p2p_status p2pi_max_norm_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf);
p2p_status p2pi_max_norm_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual);

#endif
