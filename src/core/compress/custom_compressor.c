/* The scheme that adapts an application's custom compressor to the internal interface (custom_compressor.h). */
#include "core/compress/custom_compressor.h"

#include "core/base/sized.h"
#include "core/compress/compress_draws.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/operand.h"

#include <math.h>

/* The frames of all registered compressors have one number, because the order of the registrations is arbitrary. */
enum { OWN_FAMILY = 255 };

enum {
    PERMITTED_TRAITS = P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE | P2P_COMPRESSOR_RANDOM |
                       P2P_COMPRESSOR_CORRELATED | P2P_COMPRESSOR_LOSSLESS
};

typedef struct {
    p2p_vec decoded;
    void *work;
} own_work;

static const p2p_compressor_definition *
table_of(const p2pi_codec *c)
{
    return &((const p2pi_custom_compressor *)c->part[0].member)->table;
}

/* ---- messages */

static p2p_compressor_call
call_of(const p2pi_codec *c, const p2p_message_context *env)
{
    return (p2p_compressor_call){ .size = sizeof(p2p_compressor_call),
                                  .param = c->part[0].param,
                                  .random = p2pi_draw(env, c->comp),
                                  .shared = p2pi_draw_shared(env, c->comp),
                                  .work = ((const own_work *)c->work)->work };
}

static p2p_status
own_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    p2p_compressor_call call = call_of(c, env);
    size_t written = 0;

    P2P_TRY(p2pi_check_input(x));
    P2P_TRY(table_of(c)->encode(&call, x, buf, &written));
    if (written < 1 || written > c->info.bound)
        return p2p_fail(P2P_EUSER, "encode wrote %zu bytes: expected 1 to %zu", written, c->info.bound);
    *len = written;
    return P2P_OK;
}

static p2p_status
own_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    const p2p_vec y = ((const own_work *)c->work)->decoded;
    p2p_compressor_call call = call_of(c, env);
    size_t bad;

    if (len < 1 || len > c->info.bound)
        return p2p_fail(P2P_EPROTO, "message: %zu bytes: expected 1 to %zu", len, c->info.bound);
    p2p_vec_zero(y);
    if (table_of(c)->decode(&call, buf, len, y) != P2P_OK)
        return P2P_EPROTO;
    if ((bad = p2p_vec_first_nonfinite(p2p_view_of(y))) < y.dim)
        return p2p_fail(P2P_EPROTO, "message: value %zu is not finite", bad);
    p2pi_target_give(t, y);
    return P2P_OK;
}

static double
own_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    (void)buf;
    return isnan(c->info.constants.bits_nominal) ? 8 * (double)len : c->info.constants.bits_nominal;
}

static const p2pi_scheme own_scheme = { .encode = own_encode,
                                        .decode = own_decode,
                                        .frame = p2pi_wrapped_frame,
                                        .unframe = p2pi_wrapped_unframe,
                                        .nominal = own_nominal };

/* ---- opening */

static p2p_status
check_info(const char *name, const p2pi_codec_info *info)
{
    const p2p_compressor_constants *k = &info->constants;

    if (info->bound < 1 || info->bound > UINT32_MAX)
        return p2p_fail(P2P_EINVAL, "compressor \"%s\": open returned a bound of %zu bytes: expected 1 to 4294967295",
                        name, info->bound);
    if (k->omega < 0 || isinf(k->omega) || k->delta <= 0 || k->delta > 1)
        return p2p_fail(
            P2P_EINVAL,
            "compressor \"%s\": open returned omega %g and delta %g: expected omega >= 0, 0 < delta <= 1, or NaN",
            name, k->omega, k->delta);
    if (k->traits & ~(unsigned)PERMITTED_TRAITS)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"%s\": open returned the traits %u: expected only P2P_COMPRESSOR_RANDOM, "
                        "P2P_COMPRESSOR_CORRELATED "
                        "and P2P_COMPRESSOR_LOSSLESS",
                        name, k->traits);
    return P2P_OK;
}

/* The constants decide these two traits, so a trait never lacks its constant. */
static void
classify(p2pi_codec_info *info)
{
    p2p_compressor_constants *k = &info->constants;

    k->traits &= ~(unsigned)(P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE);
    if (k->traits & P2P_COMPRESSOR_LOSSLESS) {
        k->omega = 0;
        k->delta = 1;
    }
    if (!isnan(k->delta))
        k->traits |= P2P_COMPRESSOR_CONTRACTIVE;
    if (!isnan(k->omega)) {
        k->traits |= P2P_COMPRESSOR_UNBIASED | (k->omega > 0 ? P2P_COMPRESSOR_RANDOM : 0);
        info->moment = 1 + k->omega;
        info->gain = 1;
    }
}

static p2p_status
own_open(p2pi_codec *c, p2pi_arena *arena)
{
    const p2p_compressor_definition *table = table_of(c);
    own_work *self = c->work;

    P2P_TRY(table->open(c->part[0].param, &c->shape, &c->info.bound, &c->info.constants));
    P2P_TRY(check_info(table->entry.name, &c->info));
    classify(&c->info);
    p2pi_scratch_vector(c, arena, &self->decoded);
    if (table->work_size > 0)
        p2pi_arena_scratch(arena, &self->work, c->shape.dim, table->work_size);
    return P2P_OK;
}

p2p_status
p2pi_custom_compressor_of(const p2p_compressor_definition *given, p2pi_custom_compressor *out)
{
    const p2p_compressor_definition *table = &out->table;

    P2P_TRY(p2pi_sized_read("compressor vtable", given, P2PI_SIZE_WITH(p2p_compressor_definition, decode),
                            &out->table, sizeof out->table));
    const bool is_described = table->entry.name != NULL && table->entry.help != NULL;
    const bool has_code = table->open != NULL && table->encode != NULL && table->decode != NULL;
    if (!is_described || !has_code)
        return p2p_fail(P2P_EINVAL, "compressor vtable \"%s\": name, help, open, encode and decode are required",
                        table->entry.name != NULL ? table->entry.name : "");
    out->member = (p2pi_compressor_vt){
        .entry = table->entry, .family = OWN_FAMILY, .scheme = &own_scheme, .work = sizeof(own_work), .open = own_open
    };
    return P2P_OK;
}
