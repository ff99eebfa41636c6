/* The message format of schemes that send a few parameters and a fixed number of reals (reals_frame.h). */
#include "core/compress/frames/reals_frame.h"

#include "core/base/varint.h"
#include "core/compress/kernels/compress_kernels.h"

enum { HEAD_MAX = P2PI_FRAME_HEAD + (P2PI_FRAME_PARAMS + 3) * P2PI_VARINT_MAX };

/* Write the bytes before the reals. Returns the place of the reals. */
static uint8_t *
write_prefix(const p2pi_reals_frame *f, uint8_t *buf)
{
    uint8_t *at = buf + P2PI_FRAME_HEAD;

    at = p2pi_varint_write(at, f->params);
    for (size_t i = 0; i < f->params; i++)
        at = p2pi_varint_write(at, f->param[i]);
    at = p2pi_varint_write(at, 0);
    at = p2pi_varint_write(at, f->count);
    p2pi_frame_head_write(&f->head, (size_t)(at - buf) - P2PI_FRAME_HEAD + f->count * p2pi_real_bytes(f->head.real),
                          buf);
    return at;
}

size_t
p2pi_reals_frame_bytes(const p2pi_reals_frame *f)
{
    uint8_t head[HEAD_MAX];

    return (size_t)(write_prefix(f, head) - head) + f->count * p2pi_real_bytes(f->head.real);
}

p2p_status
p2pi_reals_frame_write(const p2pi_reals_frame *f, p2p_view values, uint8_t *buf, size_t *len)
{
    P2P_TRY(p2pi_reals_stage_write(f->head.real, values, write_prefix(f, buf)));
    *len = p2pi_reals_frame_bytes(f);
    return P2P_OK;
}

/* The configuration determines all bytes before the reals, so they are validated by comparison with a local copy. */
p2p_status
p2pi_reals_frame_read(const p2pi_reals_frame *f, const uint8_t *buf, size_t len, p2p_vec values)
{
    uint8_t begin[HEAD_MAX];
    size_t before = (size_t)(write_prefix(f, begin) - begin), bad;

    P2P_TRY(p2pi_frame_head_check(&f->head, buf, len));
    if (len != p2pi_reals_frame_bytes(f))
        return p2p_fail(P2P_EPROTO, "message: %zu bytes: expected %zu", len, p2pi_reals_frame_bytes(f));
    for (size_t i = P2PI_FRAME_FLAGS; i < before; i++)
        if (buf[i] != begin[i])
            return p2p_fail(P2P_EPROTO, "message: byte %zu is 0x%02x: expected 0x%02x, from the configuration", i,
                            buf[i], begin[i]);
    if ((bad = p2pi_reals_first_bad(f->head.real, buf + before, f->count, f->head.type)) < f->count)
        return p2p_fail(P2P_EPROTO, "message: value %zu is not finite", bad);
    p2pi_reals_load(f->head.real, buf + before, values);
    return P2P_OK;
}

/* Stores factor * values in t->y, or adds a times that to it. A target without a vector only validates a message. */
void
p2pi_target_give(const p2pi_target *t, p2p_vec values)
{
    if (t->y.data == NULL)
        return;
    if (t->factor != 1)
        p2p_vec_scale(values, t->factor);
    if (t->add)
        p2p_vec_axpy(t->y, t->a, p2p_view_of(values));
    else
        p2p_vec_copy(t->y, p2p_view_of(values));
}

void
p2pi_target_scatter(const p2pi_target *t, const uint32_t *index, p2p_vec values)
{
    if (t->factor != 1)
        p2p_vec_scale(values, t->factor);
    if (t->add)
        p2pi_scatter_add(t->y, index, t->a, p2p_view_of(values));
    else
        p2pi_scatter(t->y, index, p2p_view_of(values));
}

/* Write the reals without a frame header, for a collective that sums them over the nodes. */
p2p_status
p2pi_reals_stage_write(p2pi_real real, p2p_view values, uint8_t *buf)
{
    size_t stored = p2pi_reals_store(real, values, buf);

    return stored < values.dim ? p2pi_real_overflow(real, "value", p2p_vec_get(values, stored)) : P2P_OK;
}

p2p_status
p2pi_reals_stage_mean(p2pi_real real, p2p_vector_shape shape, const uint8_t *buf, p2p_vec mean)
{
    size_t bad = p2pi_reals_first_bad(real, buf, mean.dim, shape.type);

    if (bad < mean.dim)
        return p2p_fail(P2P_EPROTO, "reduced stage: sum %zu is not finite", bad);
    p2pi_reals_load(real, buf, mean);
    p2pi_divide(mean, (double)shape.nodes);
    return P2P_OK;
}
