/*
 * clt: cyclic local top-k (CLT-k) from ScaleCom. With U = m + g, node (round mod n) selects the k largest entries of
 * its |U|, and every node sends its values at those indices. The payloads can therefore be summed, and the support is
 * sent only once:
 *
 *     stage 0   BCAST  the leader's support, a frame without values
 *     stage 1   SUM    U at the support
 *     out       the mean there, 0 elsewhere;   m <- (1 - beta) m + beta (U - what was sent)
 *
 * beta = 1 is plain error feedback, while values from 0.1 to 0.3 low-pass filter the memory, which suits large
 * batches. A point-to-point message uses the sender's support, which amounts to topk with a filtered memory. The
 * compressor is contractive to the extent that the nodes' supports agree.
 *
 * Chen et al., NeurIPS 2020, arXiv:2104.11125.
 */
#include "core/base/varint.h"
#include "core/compress/coding/bits.h"
#include "core/compress/error_memory.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline.h"

enum { FAMILY = 10 };

typedef struct {
    p2p_count k;
    double beta;
    int64_t vt;
} clt_param;

typedef struct {
    const clt_param *o;
    size_t k;
    p2pi_top top;
    uint32_t *index;
    p2pi_error_memory m; /* it is U while the support is chosen */
    p2p_view x;          /* collective execution */
    void *value;         /* k entries */
    double *mean;        /* k, collective execution */
} leading;

/* ---- point-to-point messages */

static p2p_status
leader_open(p2pi_sparsifier *self)
{
    const leading *w = self->param;

    P2P_TRY(p2pi_private_open(self));
    self->least = self->most = w->k;
    return P2P_OK;
}

static size_t
leader_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    leading *w = (leading *)self->param;

    p2pi_top_select(&w->top, x, w->k, index);
    return w->k;
}

static const p2pi_sparsifier_vt leader_vt = { .open = leader_open, .pick = leader_pick };
static const p2pi_compressor_vt leader = { .entry = { .name = "clt" }, .family = FAMILY, .sparsifier = &leader_vt };

static p2p_status
clt_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const leading *w = c->work;

    return p2pi_error_memory_encode(&w->m, w->o->beta, c, x, env, buf, len);
}

/* ---- opening */

/* A narrow wire format has no sums. */
static void
set_stages(p2pi_codec *c, const leading *w)
{
    const size_t support = P2PI_FRAME_HEAD + 3 * P2PI_VARINT_MAX +
                           p2pi_index_bound(w->k, c->shape.dim, P2PI_INDEX_AUTO) + P2PI_BITS_SPARE;

    if (c->real != p2pi_real_of(c->shape.type))
        return;
    c->info.stages = 2;
    c->info.stage[0] = (p2pi_stage){ .reduction = P2PI_REDUCE_BCAST, .count = 1, .largest = 0, .bytes = support };
    c->info.stage[1] = (p2pi_stage){
        .reduction = P2PI_REDUCE_SUM, .count = w->k, .largest = 0, .bytes = w->k * p2pi_real_bytes(c->real)
    };
}

static p2p_status
clt_open(p2pi_codec *c, p2pi_arena *arena)
{
    leading *w = c->work;

    w->o = c->part[0].param;
    w->k = p2p_count_of(w->o->k, c->shape.dim);
    w->index = p2pi_arena_array(arena, w->k, sizeof *w->index);
    w->value = p2pi_arena_array(arena, w->k, p2p_dtype_size(c->shape.type));
    w->mean = p2pi_arena_array(arena, w->k, sizeof *w->mean);
    P2P_TRY(p2pi_top_open(&w->top, c->shape.dim, arena));
    P2P_TRY(p2pi_private_pipeline(c, arena, &leader, NULL));
    p2pi_error_memory_open(&w->m, c, "m", arena);
    set_stages(c, w);
    return P2P_OK;
}

/* ---- collective execution */

/* Every node writes the indices of its largest entries, and the collective decides which node is the leader. */
static void
write_support(const p2pi_codec *c, leading *w, uint8_t *buf)
{
    const p2pi_frame_head head = p2pi_codec_head(c, P2PI_FLAG_SPARSE);
    uint8_t *at = buf + P2PI_FRAME_HEAD;
    p2pi_index_code code;

    p2pi_top_select(&w->top, p2p_view_of(w->m.e), w->k, w->index);
    code = p2pi_index_choose(w->index, w->k, c->shape.dim, P2PI_INDEX_AUTO);
    at = p2pi_varint_write(at, 0);
    at = p2pi_varint_write(at, 0);
    at = p2pi_varint_write(at, w->k);
    at = p2pi_index_write(at, w->index, w->k, c->shape.dim, &code);
    p2pi_frame_head_write(&head, (size_t)(at - buf) - P2PI_FRAME_HEAD, buf);
}

static p2p_status
read_support(const p2pi_codec *c, leading *w, const uint8_t *buf)
{
    const p2pi_frame_head head = p2pi_codec_head(c, P2PI_FLAG_SPARSE);
    const size_t most = c->info.stage[0].bytes, len = p2pi_frame_head_length(buf);
    const uint8_t *at = buf + P2PI_FRAME_HEAD, *end = buf + (len < most ? len : most);
    uint64_t params, scales, n;

    P2P_TRY(p2pi_frame_head_check(&head, buf, (size_t)(end - buf)));
    const bool has_sparse_head = buf[P2PI_FRAME_FLAGS] == P2PI_FLAG_SPARSE &&
                                 p2pi_varint_read(&at, end, 0, &params) && p2pi_varint_read(&at, end, 0, &scales);
    if (!has_sparse_head || !p2pi_varint_read(&at, end, w->k, &n) || n != w->k)
        return p2p_fail(P2P_EPROTO, "frame: does not contain a valid support of %zu entries", w->k);
    P2P_TRY(p2pi_index_read(&at, end, w->k, c->shape.dim, w->index));
    return at == end ? P2P_OK : p2p_fail(P2P_EPROTO, "frame: %zu bytes after the support", (size_t)(end - at));
}

/* After stage 0, the memory is m + beta g. It keeps this value if the all-reduce is lost. */
static double
entry_of_u(const leading *w, size_t i)
{
    return p2p_vec_get(p2p_view_of(w->m.e), i) + (1 - w->o->beta) * p2p_vec_get(w->x, i);
}

static p2p_status
clt_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf)
{
    leading *w = c->work;
    p2p_vec picked = { w->value, w->k, c->shape.type };

    (void)env;
    if (stage > 0) {
        for (size_t j = 0; j < w->k; j++)
            p2p_vec_set(picked, j, entry_of_u(w, w->index[j]));
        return p2pi_reals_stage_write(c->real, p2p_view_of(picked), buf);
    }
    P2P_TRY(p2pi_check_input(x));
    w->x = x;
    p2p_vec_axpy(w->m.e, 1, x);
    write_support(c, w, buf);
    if (w->o->beta < 1)
        p2p_vec_axpy(w->m.e, w->o->beta - 1, x);
    return P2P_OK;
}

static p2p_status
clt_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf)
{
    leading *w = c->work;

    (void)env;
    if (stage == 0)
        return read_support(c, w, buf);
    return p2pi_reals_stage_mean(c->real, c->shape, buf, (p2p_vec){ w->mean, w->k, P2P_F64 });
}

/* The residual is U without the entries that were sent. */
static p2p_status
clt_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual)
{
    const leading *w = c->work;
    const p2p_view sent = { w->value, w->k, c->shape.type };

    (void)env;
    if (residual.data != NULL) {
        p2p_vec_combine(residual, 1, p2p_view_of(w->m.e), 1 - w->o->beta, w->x);
        for (size_t j = 0; j < w->k; j++)
            p2p_vec_set(residual, w->index[j], 0);
    }
    p2pi_scatter_add(w->m.e, w->index, -w->o->beta, sent);
    p2p_vec_zero(y);
    for (size_t j = 0; j < w->k; j++)
        p2p_vec_set(y, w->index[j], w->mean[j]);
    return P2P_OK;
}

static const p2pi_scheme clt_scheme = {
    .encode = clt_encode,
    .emit = clt_emit,
    .absorb = clt_absorb,
    .finish = clt_finish,
};

static const p2p_option clt_options[] = {
    { "k", P2P_OPT_COUNT, "1%", "1", "100%", "number or percentage of the entries that are sent",
      offsetof(clt_param, k) },
    { "beta", P2P_OPT_REAL, "1", "(0", "1", "weight of the new compression error in the memory",
      offsetof(clt_param, beta) },
    P2PI_OPTION_VT(clt_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_clt = {
    .entry = { .name = "clt",
               .help = "all nodes send the positions of the leader's k largest entries",
               .source = "arXiv:2104.11125",
               .options = clt_options,
               .param_size = sizeof(clt_param) },
    .family = FAMILY,
    .scheme = &clt_scheme,
    .open = clt_open,
    .work = sizeof(leading),
};
